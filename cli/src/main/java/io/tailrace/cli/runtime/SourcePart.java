package io.tailrace.cli.runtime;

import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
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
final class SourcePart {

    private static final Logger LOG = LoggerFactory.getLogger(SourcePart.class);

    /** LSNs, sizes and ages. A refusal is logged again only if its text changes apart from these. */
    private static final Pattern FIGURES = Pattern.compile("[0-9A-Fa-f]+/[0-9A-Fa-f]+|\\d+");

    private final String source;
    private final Supplier<Part> maker;
    private final Duration againAfter;

    // Guarded by this, because close may race with a restart.
    private Part part;
    private boolean closed;

    /** The last reloaded settings. A replacement needs them, because it is created from the startup configuration. */
    private @Nullable RouterConfig reloaded;

    /** Why the last start or the part failed; null after a successful start. */
    private volatile @Nullable String refusal;

    /** @param maker creates an unstarted part */
    SourcePart(String source, Duration againAfter, Supplier<Part> maker) {
        this.source = source;
        this.maker = maker;
        this.againAfter = againAfter;
        this.part = maker.get();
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
     * not throw, because that would end the restart loop of all sources.
     */
    void startAgain() {
        Part before = part();
        if (refusal == null) {
            Health now = before.health();
            if (now.state() != State.FAILED) {
                return;
            }
            // The part has already logged this failure.
            refusal = now.detail();
        }
        // Close first, to release the resources that the replacement needs.
        try {
            before.close();
        } catch (RuntimeException bug) {
            LOG.warn("The {} of source {} did not close cleanly", before.name(), source, bug);
        }
        Part next;
        try {
            synchronized (this) {
                if (closed) {
                    return;
                }
                next = maker.get();
                part = next;
                if (reloaded != null) {
                    next.reload(reloaded);
                }
            }
        } catch (StartRefused refused) {
            refused(before, String.valueOf(refused.getMessage()));
            return;
        } catch (RuntimeException bug) {
            failed(before, bug);
            return;
        }
        start(next);
    }

    private void start(Part starting) {
        String before = refusal;
        try {
            starting.start();
            refusal = null;
            if (before != null && !isClosed()) {
                LOG.info("The {} of source {} has restarted", starting.name(), source);
            }
        } catch (StartRefused refused) {
            refused(starting, String.valueOf(refused.getMessage()));
        } catch (RuntimeException bug) {
            failed(starting, bug);
        }
    }

    private void refused(Part which, String text) {
        if (isNews(refusal, text)) {
            LOG.error(
                    "The {} of source {} refused to start, other sources continue; retrying every {} s: {}",
                    which.name(),
                    source,
                    againAfter.toSeconds(),
                    text);
        }
        refusal = text;
    }

    private void failed(Part which, RuntimeException bug) {
        // A part that was closed before its start also throws.
        if (isNews(refusal, bug.toString()) && !isClosed()) {
            LOG.error("The {} of source {} failed unexpectedly, other sources continue", which.name(), source, bug);
        }
        refusal = bug.toString();
    }

    private static boolean isNews(@Nullable String before, String now) {
        return before == null
                || !FIGURES.matcher(before)
                        .replaceAll("#")
                        .equals(FIGURES.matcher(now).replaceAll("#"));
    }

    private synchronized boolean isClosed() {
        return closed;
    }

    Health health() {
        String said = refusal;
        return said == null || isClosed() ? part().health() : new Health(State.FAILED, "refused: " + said);
    }

    synchronized void reload(RouterConfig changed) {
        part.reload(changed);
        reloaded = changed;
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
