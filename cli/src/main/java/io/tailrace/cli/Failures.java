package io.tailrace.cli;

import com.fasterxml.jackson.core.JacksonException;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.contract.StartRefused;
import io.tailrace.embedded.EmbeddedStartException;
import io.tailrace.operations.OperationFailed;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.proof.ProofStuck;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.AccessDeniedException;
import java.nio.file.FileAlreadyExistsException;
import java.nio.file.FileSystemException;
import java.nio.file.InvalidPathException;
import java.nio.file.NoSuchFileException;
import java.sql.SQLException;
import java.util.Optional;
import org.apache.kafka.common.KafkaException;
import picocli.CommandLine;
import picocli.CommandLine.IExecutionExceptionHandler;
import picocli.CommandLine.ParseResult;

/** From what a verb threw to words and an exit code: expected ones in one line, bugs with their stack. */
final class Failures implements IExecutionExceptionHandler {

    @Override
    public int handleExecutionException(Exception thrown, CommandLine line, ParseResult parsed) {
        PrintWriter err = line.getErr();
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

    /** A failure of this machine's files, disks or sockets. */
    private static Optional<String> ofMachine(Throwable cause) {
        if (cause instanceof FileSystemException file) {
            return Optional.of(
                    "Cannot use %s: %s. Correct that, or name another path.".formatted(file.getFile(), reason(file)));
        }
        boolean isOfMachine = cause instanceof InvalidPathException
                || (cause instanceof IOException && !(cause instanceof JacksonException));
        return isOfMachine ? Optional.of("Input or output failed: " + cause) : Optional.empty();
    }

    /** Java gives the common file errors no text but the path. */
    static String reason(IOException failure) {
        if (failure instanceof AccessDeniedException) {
            return "permission denied for user " + System.getProperty("user.name");
        }
        if (failure instanceof NoSuchFileException) {
            return "no such file or directory";
        }
        if (failure instanceof FileAlreadyExistsException) {
            return "it exists and is not a directory";
        }
        String reason = failure instanceof FileSystemException file ? file.getReason() : failure.getMessage();
        return reason == null ? failure.getClass().getSimpleName() : reason;
    }
}
