package io.tailrace.engine.capture;

import io.tailrace.contract.record.OutboxMode;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs warnings about unexpected WAL content, each at most once per run. Not thread-safe. */
final class Surprises {

    private static final Logger LOG = LoggerFactory.getLogger(Surprises.class);

    private final String slot;
    private final OutboxMode mode;
    private boolean toldOfOtherMode;
    private boolean toldOfLooseMessage;
    private boolean toldOfForeignControl;

    Surprises(String slot, OutboxMode mode) {
        this.slot = slot;
        this.mode = mode;
    }

    /** Warns if an event was written in a mode other than the configured one. */
    void event(OutboxMode way) {
        if (way == mode || toldOfOtherMode) {
            return;
        }
        toldOfOtherMode = true;
        if (way == OutboxMode.MESSAGE) {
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

    void looseMessage() {
        if (!toldOfLooseMessage) {
            toldOfLooseMessage = true;
            LOG.warn(
                    "Ignored a non-transactional tailrace.outbox message, because its writer may have rolled back. Call "
                            + "tailrace.emit(…), or pg_logical_emit_message with transactional set to true. slot={}",
                    slot);
        }
    }

    void foreignControl(String problem) {
        if (!toldOfForeignControl) {
            toldOfForeignControl = true;
            LOG.warn(
                    "Dropped an invalid tailrace.control message: {}. Further invalid messages are dropped without a warning."
                            + " Tailrace's SQL functions do not write them; find the application that does. slot={}",
                    problem,
                    slot);
        }
    }
}
