package io.tailrace.contract.route;

/** Whether a dead letter stops the later rows of its ordering key. */
public enum OnDeadLetter {
    /** Later rows of the key continue. */
    CONTINUE,
    /** Later rows wait until an operator replays, skips or discards the dead letter. */
    HALT_KEY,
    /**
     * The default: {@link #HALT_KEY}, except for a key that nobody gave as a request for order. Such are the keys that the
     * receiver invents, and those of a moved table's rows and of a schedule's commands.
     */
    AUTO;

    /** @param keyAsksForOrder false for the keys that {@link #AUTO} excepts */
    public boolean stopsKey(boolean keyAsksForOrder) {
        return this == HALT_KEY || (this == AUTO && keyAsksForOrder);
    }
}
