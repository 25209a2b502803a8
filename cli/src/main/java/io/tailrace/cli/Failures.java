package io.tailrace.cli;

import com.fasterxml.jackson.core.JacksonException;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.cli.config.ConfigRefused;
import io.tailrace.cli.config.TextFile;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.VerbFailed;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.Suggestion;
import io.tailrace.embedded.EmbeddedStartException;
import io.tailrace.operations.OperationFailed;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.proof.ProofStuck;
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
final class Failures implements IExecutionExceptionHandler, IParameterExceptionHandler {

    @Override
    public int handleExecutionException(Exception thrown, CommandLine line, ParseResult parsed) {
        PrintWriter err = line.getErr();
        if (thrown instanceof UsageError) {
            return usageError(line, String.valueOf(thrown.getMessage()));
        }
        if (thrown instanceof StartRefused) {
            err.println("Refused: " + thrown.getMessage());
            return Exit.REFUSED;
        }
        if (thrown instanceof ConfigRefused) {
            err.println(thrown.getMessage());
            return Exit.REFUSED;
        }
        if (thrown instanceof VerbFailed
                || thrown instanceof ConnectFailure
                || thrown instanceof OperationFailed
                || thrown instanceof EmbeddedStartException
                || thrown instanceof ProofStuck) {
            err.println(thrown.getMessage() + KafkaErrors.advice(thrown));
            return Exit.FAILED;
        }
        if (thrown instanceof KafkaException || thrown instanceof SQLException) {
            err.println(thrown.getClass().getSimpleName() + ": " + thrown.getMessage() + KafkaErrors.advice(thrown));
            return Exit.FAILED;
        }
        Optional<String> ofMachine = io.tailrace.broker.Failures.causes(thrown)
                .flatMap(cause -> ofMachine(cause).stream())
                .findFirst();
        if (ofMachine.isPresent()) {
            err.println(ofMachine.get());
            return Exit.FAILED;
        }
        err.println("This is a bug in Tailrace:");
        thrown.printStackTrace(err);
        return Exit.FAILED;
    }

    /** Describes a file, disk or socket error. Returns empty for other exceptions. */
    private static Optional<String> ofMachine(Throwable cause) {
        if (cause instanceof FileSystemException file) {
            return Optional.of("Cannot use %s: %s. Correct that, or specify another path."
                    .formatted(file.getFile(), TextFile.reason(file)));
        }
        boolean isOfMachine = cause instanceof InvalidPathException
                || (cause instanceof IOException && !(cause instanceof JacksonException));
        return isOfMachine ? Optional.of("Input or output failed: " + cause) : Optional.empty();
    }

    @Override
    public int handleParseException(ParameterException wrong, String[] arguments) {
        CommandLine line = wrong.getCommandLine();

        if (arguments.length == 0) {
            line.usage(line.getErr());
            return Exit.USAGE;
        }
        return usageError(line, message(wrong));
    }

    private static int usageError(CommandLine line, String message) {
        line.getErr().println(message);
        line.getErr()
                .println("Run `%s --help` for usage."
                        .formatted(line.getCommandSpec().qualifiedName()));
        return Exit.USAGE;
    }

    private static String message(ParameterException wrong) {
        CommandLine line = wrong.getCommandLine();
        if (wrong instanceof UnmatchedArgumentException unmatched) {
            String word = unmatched.getUnmatched().get(0);
            if (unmatched.isUnknownOption()) {
                return unknown("option", word, unmatched.getSuggestions());
            }
            if (!line.getSubcommands().isEmpty()) {
                List<String> verbs = List.copyOf(line.getSubcommands().keySet());
                return unknown("verb", word, Suggestion.of(word, verbs).stream().toList());
            }
        }
        String message = String.valueOf(wrong.getMessage());
        // Drop picocli's prefix "Invalid value for positional parameter at index 0 (<id>)": the converter's message is
        // enough.
        return message.startsWith("Invalid value for positional parameter")
                        && wrong.getCause() instanceof CommandLine.TypeConversionException cause
                ? String.valueOf(cause.getMessage())
                : message;
    }

    private static String unknown(String kind, String word, List<String> similar) {
        return "There is no %s '%s'.".formatted(kind, word)
                + (similar.isEmpty() ? "" : " Did you mean '%s'?".formatted(String.join("' or '", similar)));
    }
}
