package io.tailrace.runtime.parts;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.EngineOperations;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.topic.PipelineTopics;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.IdentityHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Starts and stops the engine, router and executor of this process. They close in pipeline order. Thread-safe.
 */
public final class RunningParts implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(RunningParts.class);

    /** The time allowed for shutdown in addition to the wait for running handlers. */
    public static final Duration STOP_OVERHEAD = Duration.ofSeconds(7);

    private final Duration closeTimeout;

    /** In pipeline order. */
    private final List<Part> parts;

    /** @param stopTimeout the stop timeout of the process; the parts get one second less */
    public RunningParts(List<Part> parts, Duration stopTimeout) {
        this.parts = List.copyOf(parts);
        this.closeTimeout = stopTimeout.minusSeconds(1);
    }

    /**
     * Starts all parts in reverse pipeline order, or closes them all if one fails to start.
     *
     * @throws io.tailrace.contract.StartRefused from the first part that refuses
     */
    public RunningParts start() {
        List<Part> reversed = new ArrayList<>(parts);
        Collections.reverse(reversed);
        return startInOrder(reversed);
    }

    /**
     * Like {@link #start()}, but starts the parts together if all topics exist. Otherwise they take turns, so that no
     * part creates topics after another has refused.
     */
    public RunningParts start(TailraceConfig config) {
        // The look-up and the parts then wait only once for a client that cannot be created.
        Shared<SharedKafka> clients = SharedKafka.hold(config.kafka());
        try (clients) {
            return parts.size() > 1 && new PipelineTopics(config).allExist() ? startTogether() : start();
        }
    }

    /**
     * Like {@link #start(TailraceConfig)}, but an engine that will probably refuse goes first, before the others create their topics.
     * The verdict stays the engine's, because it may have to record a gap, or start as a standby.
     */
    public RunningParts startChecked(TailraceConfig config) {
        boolean mayRefuse = parts.size() > 1
                && parts.getFirst().name().equals("engine")
                && config.eachSource().stream().allMatch(each -> new EngineOperations(each).isSourceUnfit());
        return mayRefuse ? startInOrder(parts) : start(config);
    }

    /** Waits for all starts before it closes any part. Of several refusals, it throws the one that {@link #start()} would. */
    RunningParts startTogether() {
        Map<Part, Throwable> failures = Collections.synchronizedMap(new IdentityHashMap<>());
        awaitAll(parts.stream()
                .map(part -> Daemons.start("tailrace-start-" + part.name(), () -> {
                    try {
                        part.start();
                    } catch (RuntimeException | Error e) {
                        failures.put(part, e);
                    }
                }))
                .toList());
        if (failures.isEmpty()) {
            return this;
        }
        close();
        Throwable failure = parts.stream()
                .flatMap(part -> Stream.ofNullable(failures.get(part)))
                .reduce((_, later) -> later)
                .orElseThrow();
        if (failure instanceof Error error) {
            throw error;
        }
        throw (RuntimeException) failure;
    }

    /** Passes an interrupt on, because it ends a part's wait for its servers. */
    private static void awaitAll(List<Thread> threads) {
        boolean interrupted = false;
        for (Thread thread : threads) {
            while (thread.isAlive()) {
                try {
                    thread.join();
                } catch (InterruptedException _) {
                    interrupted = true;
                    threads.forEach(Thread::interrupt);
                }
            }
        }
        if (interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private RunningParts startInOrder(List<Part> ordered) {
        try {
            ordered.forEach(Part::start);
            return this;
        } catch (RuntimeException | Error e) {
            close();
            throw e;
        }
    }

    /** The time that parts need to stop if an executor is among them. */
    public static Duration stopTimeout(TailraceConfig config) {
        return config.executor().stopTimeout().plus(STOP_OVERHEAD);
    }

    /** Returns the parts in pipeline order. */
    public List<Part> all() {
        return parts;
    }

    public void reload(RouterConfig changed) {
        parts.forEach(part -> part.reload(changed));
    }

    public boolean areReady() {
        return parts.stream().allMatch(part -> part.health().isReady());
    }

    public Optional<Part> firstFailed() {
        return parts.stream()
                .filter(part -> part.health().state() == Health.State.FAILED)
                .findFirst();
    }

    /** Closes all parts. Parts that exceed the timeout are logged and abandoned. */
    @Override
    public void close() {
        List<String> open =
                new CopyOnWriteArrayList<>(parts.stream().map(Part::name).toList());
        CompletableFuture<Void> closing =
                CompletableFuture.runAsync(() -> closeInOrder(open), task -> Daemons.start("tailrace-close", task));
        try {
            closing.get(closeTimeout.toMillis(), TimeUnit.MILLISECONDS);
        } catch (TimeoutException _) {
            LOG.error(
                    "Parts of this process (engine, router or executor) did not close within {} s of shutdown and are abandoned: {}",
                    closeTimeout.toSeconds(),
                    open);
        } catch (ExecutionException bug) {
            LOG.error("Failed to close the engine, router or executor of this process during shutdown", bug.getCause());
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
        }
    }

    private void closeInOrder(List<String> open) {

        for (Part part : parts) {
            try {
                part.close();
            } catch (RuntimeException e) {
                LOG.error("Shutdown continues although part={} did not close cleanly", part.name(), e);
            }
            open.remove(part.name());
        }
    }
}
