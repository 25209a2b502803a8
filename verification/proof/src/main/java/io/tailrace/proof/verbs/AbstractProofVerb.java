package io.tailrace.proof.verbs;

import io.tailrace.cli.output.CliLogging;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.localservers.Directories;
import io.tailrace.localservers.ServerPackage;
import io.tailrace.proof.ProofAbortedException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Random;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import picocli.CommandLine.Option;

/**
 * Base class of the {@code prove} verbs, which run a fault-injection test in a temporary directory and print its
 * result. The directory is kept if the test fails.
 */
abstract class AbstractProofVerb extends Verb.WithOutput {

    /** A fault-injection test that reports progress and can be cancelled. */
    interface Proof {
        PrintableResult run(Path directory, Consumer<String> progress, BooleanSupplier cancelled)
                throws IOException, SQLException;
    }

    /**
     * The result of a proof.
     *
     * @param json the fields to print, in order
     * @param passed whether all guarantees held
     * @param successMessage printed on success
     * @param findings a description of each violation
     */
    record PrintableResult(Map<String, Object> json, boolean passed, String successMessage, List<String> findings) {}

    @Option(
            names = "--seed",
            paramLabel = "<number>",
            description =
                    "Random seed for workload and faults, printed with the result. Timing still varies between runs.")
    private Optional<Long> seed = Optional.empty();

    /** Returns the given seed, or a random one. */
    long seed() {
        return seed.orElseGet(() -> (long) new Random().nextInt(Integer.MAX_VALUE));
    }

    /** Runs the proof and returns the exit code. */
    int prove(Proof proof) throws IOException, SQLException {
        ServerPackage.requireInstalled();
        Path directory = Files.createTempDirectory("tailrace-proof-");
        PrintWriter err = err();
        CliLogging.redirectTo(directory.resolve("proof.log"));
        try (GracefulShutdown shutdown = GracefulShutdown.install()) {

            try {
                return report(proof.run(directory, err::println, () -> isCancelled(shutdown)), directory);
            } catch (IOException | SQLException | RuntimeException e) {
                if (!isCancelled(shutdown)) {
                    throw e;
                }
                // A signal also stops the servers and child processes. The resulting errors are not violations.
                err.println("The proof was interrupted: nothing is proved.");
                Directories.delete(directory);
                return ExitCodes.FAILED;
            }
        } catch (ProofAbortedException e) {
            throw new VerbFailedException(e.getMessage() + KafkaErrors.advice(e));
        }
    }

    private int report(PrintableResult result, Path directory) {
        print(result);
        if (result.passed()) {
            Directories.delete(directory);
            return ExitCodes.OK;
        }
        result.findings().forEach(err()::println);
        err().println("Data and logs are kept in " + directory);
        return ExitCodes.FAILED;
    }

    private void print(PrintableResult result) {
        if (output.isJson()) {
            output.printJson(result.json());
            return;
        }
        ResultPrinter.OutputRow row = new ResultPrinter.OutputRow();
        result.json().forEach(row::with);
        output.printRow(row);
        output.out().println(result.passed() ? result.successMessage() : "NOT RIGHT.");
    }

    private static boolean isCancelled(GracefulShutdown shutdown) {
        try {
            return shutdown.isRequestedWithin(Duration.ZERO);
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            return true;
        }
    }
}
