package io.tailrace.kafka.history;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Reporter;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.util.UUID;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Records the history of one part. Every second it samples the part's {@link Activity} and health. It uses the system's
 * clock, because the reports of all parts share one time axis. Thread-safe; single use.
 */
public final class HistoryRecorder {

    private static final Logger LOG = LoggerFactory.getLogger(HistoryRecorder.class);
    private static final Duration SAMPLE_INTERVAL = Duration.ofSeconds(1);

    private final Clock clock = Clock.systemUTC();
    private final Activity activity = new Activity();
    private final TailraceConfig config;
    private final Part part;

    // Guarded by this, because a stop can race with the start.
    private boolean mayStart;
    private @Nullable Recording recording;

    /** @param part is not called before {@link #start}, so its constructor may pass it */
    public HistoryRecorder(TailraceConfig config, Part part) {
        this.config = config;
        this.part = part;
        this.mayStart = config.topics().history();
    }

    public Activity activity() {
        return activity;
    }

    /** Begins to record, and runs the part's start. A refusal is recorded, and ends the recording. */
    public void start(Runnable startPart) {
        synchronized (this) {
            if (mayStart) {
                mayStart = false;
                recording = new Recording().start();
            }
        }
        try {
            startPart.run();
        } catch (StartRefused refused) {
            stop(() -> {});
            throw refused;
        }
        sampleNow();
    }

    /** A standby can take over before the next regular sample. */
    private synchronized void sampleNow() {
        if (recording != null) {
            recording.sampler.wake();
        }
    }

    /** Runs the part's shutdown, and then writes the last report. That adds at most a second. */
    public void stop(Runnable stopPart) {
        Recording ending;
        synchronized (this) {
            mayStart = false;
            ending = recording;
            recording = null;
        }
        if (ending == null) {
            stopPart.run();
            return;
        }
        try (ending) {
            // The shutdown overwrites the health that may tell its cause.
            ending.cutter.sample(part.health(), clock.instant());
            stopPart.run();
        }
    }

    /** Avoids {@code InetAddress}, which can wait for DNS. */
    private static String host() {
        try {
            return Files.readString(Path.of("/proc/sys/kernel/hostname")).strip();
        } catch (IOException notLinux) {
            return System.getenv().getOrDefault("HOSTNAME", "");
        }
    }

    private final class Recording implements AutoCloseable {

        private final HistoryWriter writer = new HistoryWriter(config, part.name());
        private final ReportCutter cutter;
        private final BackgroundLoop sampler;

        Recording() {
            String source =
                    part.name().equals(Reporter.ROUTER) ? "" : config.source().name();
            Reporter reporter = new Reporter(UUID.randomUUID(), part.name(), source, host());
            cutter = new ReportCutter(reporter, activity, clock.instant(), writer::write);
            sampler = BackgroundLoop.every(
                    "tailrace-history-" + part.name(),
                    SAMPLE_INTERVAL,
                    this::sample,
                    bug -> LOG.error("Unexpected error while recording the history; rows are not affected", bug));
        }

        Recording start() {
            writer.start();
            sampler.start();
            return this;
        }

        private void sample() {
            Health health = part.health();
            cutter.sample(health, clock.instant());
            if (health.isAvailable()) {
                writer.allowTopicCreation();
            }
        }

        @Override
        public void close() {
            sampler.stop();
            cutter.stop(clock.instant());
            writer.close();
        }
    }
}
