package io.tailrace.kafka.history;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.SafeText;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Notices a thread that does not finish one row, and names the row for the part's health and log. It counts samples
 * instead of reading a clock, so a pause of the whole process blames no row. Thread-safe.
 */
public final class RowWatch {
    private static final Logger LOG = LoggerFactory.getLogger(RowWatch.class);

    /** Begins the health detail, by which {@code status} tells a stuck part from one that is not running. */
    public static final String STUCK = "a thread is stuck on one row";

    private static final class Work {
        final Supplier<String> row;

        /** Guarded by the watch. */
        long samples;

        volatile @Nullable String problem;

        Work(Supplier<String> row) {
            this.row = row;
        }
    }

    private final String part;
    private final Duration limit;
    private final Map<Thread, Work> current = new ConcurrentHashMap<>();

    public RowWatch(String part, Duration limit) {
        this.part = part;
        this.limit = limit;
    }

    /** Returns an unstarted loop that samples every second. */
    public BackgroundLoop sampler() {
        return BackgroundLoop.every(
                "tailrace-" + part + "-watch",
                Duration.ofSeconds(1),
                this::sample,
                bug -> LOG.error("Unexpected error while watching the {}; rows are not affected", part, bug));
    }

    /**
     * Watches the calling thread until it calls {@link #end}.
     *
     * @param row names the row without its payload; called on another thread
     */
    public void begin(Supplier<String> row) {
        current.put(Thread.currentThread(), new Work(row));
    }

    public void end() {
        Work work = current.remove(Thread.currentThread());
        if (work != null && work.problem != null) {
            LOG.info("The {} has finished the row on which it was stuck: {}", part, SafeText.whole(work.row.get()));
        }
    }

    /** Counts one second for each row in progress. */
    public synchronized void sample() {
        current.forEach((thread, work) -> {
            if (work.samples++ == limit.toSeconds()) {
                String problem = "%s for over %d s, and the rows behind it wait: %s"
                        .formatted(STUCK, limit.toSeconds(), SafeText.whole(work.row.get()));
                work.problem = problem;
                Throwable where = new Throwable("the stack of " + thread.getName());
                where.setStackTrace(thread.getStackTrace());
                LOG.error("In the {}, {}", part, problem, where);
            }
        });
    }

    /** Names a row on which a thread is stuck; empty if there is none. */
    public Optional<String> problem() {
        return current.values().stream()
                .flatMap(work -> Optional.ofNullable(work.problem).stream())
                .findFirst();
    }
}
