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

/** Runs a proof in a directory of its own, prints what it has shown, and keeps the directory if that is not well. */
abstract class ProofRun extends Verb.WithOutput {

    /** What runs. */
    interface Proof {
        Shown run(Path directory, Consumer<String> progress, BooleanSupplier asked) throws IOException, SQLException;
    }

    /**
     * What it has shown.
     *
     * @param json as it is printed, in that order
     * @param isClean whether all is as promised
     * @param sentence says so to people
     * @param findings what is not, in words
     */
    record Shown(Map<String, Object> json, boolean isClean, String sentence, List<String> findings) {}

    @Option(
            names = "--seed",
            paramLabel = "<number>",
            description =
                    "Of the writers and the moments; printed with the result. It does not fix the machine's timing.")
    private Optional<Long> seed = Optional.empty();

    /** That which was given, or one that nobody has chosen. */
    long seed() {
        return seed.orElseGet(() -> (long) new Random().nextInt(Integer.MAX_VALUE));
    }

    /** Runs it; the exit code. */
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
                // A signal takes servers and children down while the proof still runs; what it then meets is no
                // finding.
                err.println("Ended before it was over: nothing is proved.");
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
