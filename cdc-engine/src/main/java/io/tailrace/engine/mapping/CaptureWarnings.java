package io.tailrace.engine.mapping;

import io.tailrace.contract.record.OutboxMode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs warnings about unexpected WAL content, each at most once per run. Not thread-safe. */
final class CaptureWarnings {

    private static final Logger LOG = LoggerFactory.getLogger(CaptureWarnings.class);

    private final String slot;
    private final OutboxMode mode;
    private boolean modeMismatchLogged;
    private boolean nonTransactionalLogged;
    private boolean invalidControlLogged;

    CaptureWarnings(String slot, OutboxMode mode) {
        this.slot = slot;
        this.mode = mode;
    }

    /** Warns if an event was written in a mode other than the configured one. */
    void checkMode(OutboxMode actualMode) {
        if (actualMode == mode || modeMismatchLogged) {
            return;
        }
        modeMismatchLogged = true;
        if (actualMode == OutboxMode.MESSAGE) {
            LOG.warn(
                    "Events arrive as WAL messages although outbox.mode is table. They are published, but cannot be recovered"
                            + " from the table. If this is intended, set outbox.mode: message. slot={}",
                    slot);
        } else {
            LOG.warn(
                    "Events arrive as outbox rows although outbox.mode is message. They are published, but still cost a table"
                            + " insert each. slot={}",
                    slot);
        }
    }

    void warnNonTransactional() {
        if (!nonTransactionalLogged) {
            nonTransactionalLogged = true;
            LOG.warn(
                    "Ignored a non-transactional tailrace.outbox message, because its writer may have rolled back. Call "
                            + "tailrace.emit(…) instead. slot={}",
                    slot);
        }
    }

    void warnInvalidControl(String problem) {
        if (!invalidControlLogged) {
            invalidControlLogged = true;
            LOG.warn(
                    "Dropped an invalid tailrace.control message: {}. Further invalid messages are dropped without a warning."
                            + " Tailrace's SQL functions do not write them; find the application that does. slot={}",
                    problem,
                    slot);
        }
    }
}
