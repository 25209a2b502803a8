package io.tailrace.cli;

import com.fasterxml.jackson.core.JacksonException;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.SpellingSuggestion;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.localservers.EmbeddedStartException;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.config.TextFile;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.IParameterExceptionHandler;
import picocli.CommandLine.ParameterException;
import picocli.CommandLine.ParseResult;
import picocli.CommandLine.UnmatchedArgumentException;

/** Converts invalid arguments and exceptions to an error message and an exit code. Only bugs print a stack trace. */
final class CliErrorHandler implements IExecutionExceptionHandler, IParameterExceptionHandler {

    @Override
    public int handleExecutionException(Exception error, CommandLine commandLine, ParseResult parsed) {
        PrintWriter err = commandLine.getErr();
        if (error instanceof UsageError) {
            return printUsageError(commandLine, String.valueOf(error.getMessage()));
        }
        if (error instanceof StartRefused) {
            err.println(ProgramName.inMessage("Refused: " + error.getMessage()));
            return ExitCodes.REFUSED;
        }
        if (error instanceof InvalidConfigException) {
            err.println(error.getMessage());
            return ExitCodes.REFUSED;
        }
        if (error instanceof VerbFailedException
                || error instanceof ConnectFailure
                || error instanceof OperationFailedException
                || error instanceof EmbeddedStartException) {
            err.println(SafeText.multiLine(ProgramName.inMessage(error.getMessage() + KafkaErrors.advice(error))));
            return ExitCodes.FAILED;
        }
        if (error instanceof KafkaException || error instanceof SQLException) {
            // PostgreSQL's messages can quote a row.
            err.println(SafeText.multiLine(
                    error.getClass().getSimpleName() + ": " + error.getMessage() + KafkaErrors.advice(error)));
            return ExitCodes.FAILED;
        }
        Optional<String> ioErrorMessage = io.tailrace.kafka.client.FailureKinds.causes(error)
                .flatMap(cause -> ioErrorMessage(cause).stream())
                .findFirst();
        if (ioErrorMessage.isPresent()) {
            err.println(ioErrorMessage.get());
            return ExitCodes.FAILED;
        }
        err.println("This is a bug in Tailrace:");
        error.printStackTrace(err);
        return ExitCodes.FAILED;
    }

    /** Describes a file, disk or socket error. Returns empty for other exceptions. */
    private static Optional<String> ioErrorMessage(Throwable cause) {
        if (cause instanceof FileSystemException file) {
            return Optional.of("Cannot use %s: %s. Correct that, or specify another path."
                    .formatted(file.getFile(), TextFile.describeError(file)));
        }
        boolean isIoError = cause instanceof InvalidPathException
                || (cause instanceof IOException && !(cause instanceof JacksonException));
        return isIoError ? Optional.of("Input or output failed: " + cause) : Optional.empty();
    }

    @Override
    public int handleParseException(ParameterException error, String[] arguments) {
        CommandLine commandLine = error.getCommandLine();

        if (arguments.length == 0) {
            commandLine.usage(commandLine.getErr());
            return ExitCodes.USAGE;
        }
        return printUsageError(commandLine, message(error));
    }

    private static int printUsageError(CommandLine commandLine, String message) {
        commandLine.getErr().println(SafeText.escaped(message));
        commandLine
                .getErr()
                .println("Run `%s --help` for usage."
                        .formatted(commandLine.getCommandSpec().qualifiedName()));
        return ExitCodes.USAGE;
    }

    private static String message(ParameterException error) {
        CommandLine commandLine = error.getCommandLine();
        if (error instanceof UnmatchedArgumentException unmatched) {
            String argument = unmatched.getUnmatched().getFirst();
            if (unmatched.isUnknownOption()) {
                return unknownArgumentMessage("option", argument, unmatched.getSuggestions());
            }
            if (commandLine.getParent() == null && argument.equals("prove")) {
                return "The proofs are not installed. Run `./tailrace prove` in a checkout of Tailrace's sources.";
            }
            if (!commandLine.getSubcommands().isEmpty()) {
                return unknownArgumentMessage("verb", argument, similarVerbs(commandLine, argument));
            }
            return "The argument '%s' is one too many for `%s`."
                    .formatted(argument, commandLine.getCommandSpec().qualifiedName());
        }
        String message = String.valueOf(error.getMessage());
        // Drop picocli's prefix "Invalid value for positional parameter at index 0 (<id>)": the converter's message is
        // enough.
        return message.startsWith("Invalid value for positional parameter")
                        && error.getCause() instanceof CommandLine.TypeConversionException cause
                ? String.valueOf(cause.getMessage())
                : message;
    }

    /** Returns the verbs of that name in the groups, or else the closest spelling. */
    private static List<String> similarVerbs(CommandLine commandLine, String argument) {
        List<String> inGroups = commandLine.getSubcommands().values().stream()
                .filter(group -> group.getSubcommands().containsKey(argument))
                .map(group -> group.getCommandName() + " " + argument)
                .distinct()
                .toList();
        List<String> verbs = List.copyOf(commandLine.getSubcommands().keySet());
        return inGroups.isEmpty()
                ? SpellingSuggestion.of(argument, verbs).stream().toList()
                : inGroups;
    }

    private static String unknownArgumentMessage(String kind, String argument, List<String> suggestions) {
        return "There is no %s '%s'.".formatted(kind, argument)
                + (suggestions.isEmpty() ? "" : " Did you mean '%s'?".formatted(String.join("' or '", suggestions)));
    }
}
