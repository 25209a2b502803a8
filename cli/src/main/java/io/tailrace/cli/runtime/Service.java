package io.tailrace.cli.runtime;

import io.micrometer.prometheusmetrics.PrometheusMeterRegistry;
import io.tailrace.cli.config.ConfigOption;
import io.tailrace.cli.config.TextFile;
import io.tailrace.cli.output.Exit;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import java.io.PrintWriter;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Runs the selected parts, the HTTP endpoints and configuration reloading until shutdown is requested or a part fails. */
public record Service(TailraceConfig config, Set<PartName> names, HandlerJars jars, ConfigOption file) {

    private static final Duration LOOK_EVERY = Duration.ofMillis(250);

    /** The time allowed for shutdown in addition to the wait for running handlers. */
    private static final Duration STOP_OVERHEAD = Duration.ofSeconds(7);

    /**
     * Starts the parts and blocks until they are closed.
     *
     * @param onReady runs once, when all parts first become ready
     * @return the exit code
     */
    public int run(Lifetime lifetime, PrintWriter err, Runnable onReady) throws InterruptedException {
        if (names.contains(PartName.EXECUTOR)) {
            lifetime.allow(config.executor().stopTimeout().plus(STOP_OVERHEAD));
        }
        PrometheusMeterRegistry metrics = Metrics.registry();
        List<Part> parts = names.stream()
                .map(name -> name.make(
                        name == PartName.EXECUTOR ? jars.applyTo(config) : config,
                        jars.handlers(),
                        metrics,
                        Clock.systemUTC()))
                .toList();
        try (RunningParts running = new RunningParts(parts, lifetime.stopWithin()).start();
                ConfigReload reload = watchFile(running);
                HttpListener http =
                        config.http().enabled() ? HttpListener.start(config.http(), metrics, running::all) : null) {
            return watch(running, lifetime, err, onReady);
        }
    }

    /** Handles SIGHUP whichever parts run: the signal must not end a process that has nothing to reload. */
    private ConfigReload watchFile(RunningParts running) {
        Path path = file.file();
        ConfigReload reload = new ConfigReload(
                () -> TextFile.read(path), file::reread, config, running::reload, ConfigReload.LOOK_EVERY);
        Hangup.listen(reload::ask);
        return reload;
    }

    private static int watch(RunningParts running, Lifetime lifetime, PrintWriter err, Runnable onReady)
            throws InterruptedException {
        boolean wasReady = false;
        while (!lifetime.isAskedToEnd(LOOK_EVERY)) {
            Optional<Part> failed = running.failed();
            if (failed.isPresent()) {
                err.println("The %s has failed: %s"
                        .formatted(failed.get().name(), failed.get().health().detail()));
                return Exit.FAILED;
            }
            if (!wasReady && running.areReady()) {
                wasReady = true;
                onReady.run();
            }
        }
        return Exit.DONE;
    }
}
