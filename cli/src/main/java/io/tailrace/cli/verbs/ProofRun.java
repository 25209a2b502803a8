package io.tailrace.cli.verbs;

import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Logging;
import io.tailrace.cli.output.Output;
import io.tailrace.cli.runtime.Lifetime;
import io.tailrace.embedded.Directories;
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
abstract class ProofRun extends Verb.WithOutput {

    /** A fault-injection test that reports progress and can be cancelled. */
    interface Proof {
        Shown run(Path directory, Consumer<String> progress, BooleanSupplier asked) throws IOException, SQLException;
    }

    /**
     * The result of a proof.
     *
     * @param json the fields to print, in order
     * @param isClean whether all guarantees held
     * @param sentence printed on success
     * @param findings a description of each violation
     */
    record Shown(Map<String, Object> json, boolean isClean, String sentence, List<String> findings) {}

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
        Path directory = Files.createTempDirectory("tailrace-proof-");
        PrintWriter err = err();
        Logging.to(directory.resolve("proof.log"));
        try (Lifetime lifetime = Lifetime.begin()) {

            try {
                return judge(proof.run(directory, err::println, () -> isAsked(lifetime)), directory);
            } catch (IOException | SQLException | RuntimeException failed) {
                if (!isAsked(lifetime)) {
                    throw failed;
                }
                // A signal also stops the servers and child processes. The resulting errors are not violations.
                err.println("The proof was interrupted: nothing is proved.");
                Directories.delete(directory);
                return Exit.FAILED;
            }
        }
    }

    private int judge(Shown shown, Path directory) {
        print(shown);
        if (shown.isClean()) {
            Directories.delete(directory);
            return Exit.DONE;
        }
        shown.findings().forEach(err()::println);
        err().println("Data and logs are kept in " + directory);
        return Exit.FAILED;
    }

    private void print(Shown shown) {
        if (output.isJson()) {
            output.json(shown.json());
            return;
        }
        Output.Row row = new Output.Row();
        shown.json().forEach(row::with);
        output.one(row);
        output.out().println(shown.isClean() ? shown.sentence() : "NOT RIGHT.");
    }

    private static boolean isAsked(Lifetime lifetime) {
        try {
            return lifetime.isAskedToEnd(Duration.ZERO);
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return true;
        }
    }
}
