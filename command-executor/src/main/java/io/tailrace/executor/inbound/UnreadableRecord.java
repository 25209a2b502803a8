package io.tailrace.executor.inbound;

/** A record gives no event. The message is the cause, and quotes nothing from the record. */
final class UnreadableRecord extends Exception {
    private static final long serialVersionUID = 1L;

    UnreadableRecord(String cause) {
        super(cause, null, false, false);
    }
}
