package io.tailrace.engine.recovery;

import java.time.Instant;
import java.util.Optional;

/**
 * The options of one {@code engine recover} command.
 *
 * @param dryRun whether to only report the missing rows, leaving topics and slot unchanged
 * @param since events written earlier are left out; if empty, the raw topics' retention sets the limit
 * @param operator the operator, for the audit record
 * @param note the reason, for the audit record; may be empty
 */
public record RecoveryRequest(
        RecoveryMode mode, boolean dryRun, Optional<Instant> since, String operator, String note) {

    /** How a recovery deals with the gap. */
    public enum RecoveryMode {
        /** Publishes the table rows that are missing from the raw topics. */
        FROM_TABLE("from-table"),
        /** Continues without the missing rows. */
        ACCEPT_GAP("accept-gap");

        private final String text;

        RecoveryMode(String text) {
            this.text = text;
        }

        /** The name of the command-line option. */
        public String text() {
            return text;
        }
    }
}
