package io.tailrace.runtime.parts;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import java.time.Duration;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one independent engine or executor per source database, and presents them as a single part. An instance that is
 * refused, fails or waits is named in the health report and does not affect the others. Failed instances are recreated
 * periodically, so a repair needs no process restart. Thread-safe.
 */
public final class MultiSourcePart implements Part {

    private static final Logger LOG = LoggerFactory.getLogger(MultiSourcePart.class);

    /** Balances the delay after a repair against the load that failed starts put on the servers. */
    private static final Duration RESTART_INTERVAL = Duration.ofSeconds(30);

    private final String name;

    /** Keyed by source name, in configuration order. */
    private final Map<String, SourceSupervisor> parts;

    private final Duration restartInterval;
    private final BackgroundLoop restarts;

    private MultiSourcePart(String name, Map<String, SourceSupervisor> parts, Duration restartInterval) {
        this.name = name;
        this.parts = parts;
        this.restarts = BackgroundLoop.every(
                "tailrace-%s-restart".formatted(name),
                restartInterval,
                () -> forEachInParallel(SourceSupervisor::restartIfFailed),
                bug -> LOG.error("Unexpected error while restarting the {} of a source; retrying", name, bug));
        this.restartInterval = restartInterval;
    }

    /**
     * Returns a composite part, or the plain part if there is only one source.
     *
     * @param factory creates an unstarted part; called again for each restart
     */
    static Part of(TailraceConfig config, Function<TailraceConfig, Part> factory) {
        return of(config, factory, RESTART_INTERVAL);
    }

    public static Part of(TailraceConfig config, Function<TailraceConfig, Part> factory, Duration restartInterval) {
        List<TailraceConfig> configs = config.eachSource();
        if (configs.size() == 1) {
            return factory.apply(configs.getFirst());
        }
        Map<String, SourceSupervisor> parts = new LinkedHashMap<>();
        configs.forEach(singleSource -> {
            String source = singleSource.source().name();
            parts.put(source, new SourceSupervisor(source, restartInterval, () -> factory.apply(singleSource)));
        });
        return new MultiSourcePart(parts.values().iterator().next().part().name(), parts, restartInterval);
    }

    @Override
    public String name() {
        return name;
    }

    /**
     * Starts all instances in parallel, so that a slow database does not delay the others.
     *
     * @throws StartRefused if no instance starts, with the reason of each
     */
    @Override
    public void start() {
        forEachInParallel(SourceSupervisor::start);
        List<String> refusals = new ArrayList<>();
        parts.forEach((source, part) ->
                part.refusal().ifPresent(refusal -> refusals.add("source %s: %s".formatted(source, refusal))));
        if (refusals.size() == parts.size()) {
            throw new StartRefused(refusals);
        }
        restarts.startAfter(restartInterval);
    }

    /**
     * Ready when all instances are ready. Failed only when all have failed, because a process restart would also stop
     * the working ones.
     */
    @Override
    public Health health() {
        Map<String, Health> healths = new LinkedHashMap<>();
        parts.forEach((source, part) -> healths.put(source, part.health()));
        return combineHealth(healths);
    }

    static Health combineHealth(Map<String, Health> healths) {
        List<State> states = healths.values().stream().map(Health::state).toList();
        List<String> remarks = new ArrayList<>();
        healths.forEach((source, health) -> {
            if (!health.isReady() || !health.detail().isEmpty()) {
                remarks.add("source %s is %s %s"
                        .formatted(source, health.state().name().toLowerCase(Locale.ROOT), oneLine(health.detail()))
                        .strip());
            }
        });
        String detail = String.join("; ", remarks);
        if (states.contains(State.STANDBY) && healths.values().stream().allMatch(Health::isAvailable)) {
            return new Health(State.STANDBY, detail, true);
        }
        if (states.stream().distinct().count() == 1) {
            return new Health(states.getFirst(), detail);
        }
        if (states.contains(State.FAILED) || states.contains(State.WAITING)) {
            return new Health(State.WAITING, detail);
        }
        return new Health(states.contains(State.STANDBY) ? State.STANDBY : State.STARTING, detail);
    }

    private static String oneLine(String detail) {
        return detail.lines().map(String::strip).collect(Collectors.joining("; "));
    }

    /** Closes all instances in parallel, so that their stop timeouts do not add up. */
    @Override
    public void close() {
        restarts.stop();
        forEachInParallel(SourceSupervisor::close);
    }

    /** Waits for the action to finish on all instances, and rethrows the first exception. */
    private void forEachInParallel(Consumer<SourceSupervisor> action) {
        List<CompletableFuture<Void>> running = new ArrayList<>();
        parts.entrySet()
                .forEach(entry -> running.add(CompletableFuture.runAsync(
                        () -> action.accept(entry.getValue()),
                        task -> Daemons.start("tailrace-%s-of-%s".formatted(name, entry.getKey()), task))));
        try {
            CompletableFuture.allOf(running.toArray(CompletableFuture[]::new)).join();
        } catch (CompletionException e) {
            if (e.getCause() instanceof RuntimeException cause) {
                throw cause;
            }
            throw e;
        }
    }
}
