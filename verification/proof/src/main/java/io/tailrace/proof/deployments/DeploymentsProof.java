package io.tailrace.proof.deployments;

import io.tailrace.proof.ProofAbortedException;
import io.tailrace.proof.ProofResult;
import io.tailrace.proof.Testbed;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.IntStream;

/**
 * Runs the proof of deployments for consecutive seeds. They share one pair of servers and run side by side, because a
 * seed often waits.
 *
 * @param seed the first seed
 * @param releases how many each seed draws; those that deploy a change again come on top
 * @param parallel how many seeds run at a time
 */
public record DeploymentsProof(long seed, int seeds, int releases, int parallel) {

    /** The server's connections and replication slots suffice for this many. */
    private static final int MAX_PARALLEL = 10;

    public DeploymentsProof {
        if (seeds < 1 || releases < 1) {
            throw new IllegalArgumentException("--seeds and --releases must be 1 or more");
        }
        if (parallel < 1 || parallel > MAX_PARALLEL) {
            throw new IllegalArgumentException("--parallel must be from 1 to " + MAX_PARALLEL);
        }
    }

    /** @throws ProofAbortedException if an installation does not start, or the proof is cancelled */
    public ProofResult run(Path directory, Consumer<String> progress, BooleanSupplier cancelled)
            throws IOException, SQLException {
        try (Testbed testbed = new Testbed(directory, progress, cancelled);
                ExecutorService threads = Executors.newFixedThreadPool(parallel)) {
            List<Callable<Findings>> runs = IntStream.range(0, seeds)
                    .<Callable<Findings>>mapToObj(i -> () -> SeedRun.run(testbed, seed + i, releases, cancelled))
                    .toList();
            List<Findings> all = new ArrayList<>();
            for (Future<Findings> run : threads.invokeAll(runs)) {
                all.add(run.get());
            }
            return Findings.total(all);
        } catch (ExecutionException e) {
            throw new ProofAbortedException(e);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new ProofAbortedException(e);
        }
    }
}
