package io.tailrace.runtime.parts;

import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import java.time.Duration;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Supervises the engine or executor of one source, and replaces it with a new instance after a failure. Thread-safe,
 * provided that starts do not overlap.
 */
final class SourceSupervisor {

    private static final Logger LOG = LoggerFactory.getLogger(SourceSupervisor.class);

    /** LSNs, sizes and ages. A refusal is logged again only if its text changes apart from these. */
    private static final Pattern VARYING_NUMBERS = Pattern.compile("[0-9A-Fa-f]+/[0-9A-Fa-f]+|\\d+");

    private final String source;
    private final Supplier<Part> factory;
    private final Duration restartInterval;

    // Guarded by this, because close may race with a restart.
    private Part part;
    private boolean closed;

    /** Why the last start or the part failed; null after a successful start. */
    private volatile @Nullable String refusal;

    /** @param factory creates an unstarted part */
    SourceSupervisor(String source, Duration restartInterval, Supplier<Part> factory) {
        this.source = source;
        this.factory = factory;
        this.restartInterval = restartInterval;
        this.part = factory.get();
    }

    synchronized Part part() {
        return part;
    }

    Optional<String> refusal() {
        return Optional.ofNullable(refusal);
    }

    /** Starts the part. A failure is logged and reported in the health, but not thrown. */
    void start() {
        start(part());
    }

    /**
     * Replaces the part if it has failed. The health reports the old failure until the replacement has started. Does
     * not throw.
     */
    void restartIfFailed() {
        Part previous = part();
        if (refusal == null) {
            Health current = previous.health();
            if (current.state() != State.FAILED) {
                return;
            }
            // The part has already logged this failure.
            refusal = current.detail();
        }
        // Close first, to release the resources that the replacement needs.
        try {
            previous.close();
        } catch (RuntimeException e) {
            LOG.warn("The {} of source {} did not close cleanly", previous.name(), source, e);
        }
        Part next;
        try {
            synchronized (this) {
                if (closed) {
                    return;
                }
                next = factory.get();
                part = next;
            }
        } catch (StartRefused refused) {
            recordRefusal(previous, String.valueOf(refused.getMessage()));
            return;
        } catch (RuntimeException e) {
            recordFailure(previous, e);
            return;
        }
        start(next);
    }

    private void start(Part starting) {
        String previous = refusal;
        try {
            starting.start();
            refusal = null;
            if (previous != null && !isClosed()) {
                LOG.info("The {} of source {} has restarted", starting.name(), source);
            }
        } catch (StartRefused refused) {
            recordRefusal(starting, String.valueOf(refused.getMessage()));
        } catch (RuntimeException e) {
            recordFailure(starting, e);
        }
    }

    private void recordRefusal(Part failedPart, String text) {
        if (isNewFailure(refusal, text)) {
            LOG.error(
                    "The {} of source {} refused to start, other sources continue; retrying every {} s: {}",
                    failedPart.name(),
                    source,
                    restartInterval.toSeconds(),
                    text);
        }
        refusal = text;
    }

    private void recordFailure(Part failedPart, RuntimeException e) {
        // A part that was closed before its start also throws.
        if (isNewFailure(refusal, e.toString()) && !isClosed()) {
            LOG.error("The {} of source {} failed unexpectedly, other sources continue", failedPart.name(), source, e);
        }
        refusal = e.toString();
    }

    private static boolean isNewFailure(@Nullable String previous, String current) {
        return previous == null
                || !VARYING_NUMBERS
                        .matcher(previous)
                        .replaceAll("#")
                        .equals(VARYING_NUMBERS.matcher(current).replaceAll("#"));
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    Health health() {
        String reason = refusal;
        return reason == null || isClosed() ? part().health() : new Health(State.FAILED, "refused: " + reason);
    }

    /** Closes the part, which also aborts a start in progress. */
    void close() {
        Part last;
        synchronized (this) {
            closed = true;
            last = part;
        }
        last.close();
    }
}
