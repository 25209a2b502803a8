package io.tailrace.contract.route;

/** Whether a dead letter stops the later rows of its ordering key. */
public enum OnDeadLetter {
    /** Later rows of the key continue. */
    CONTINUE,
    /** Later rows wait until an operator replays, skips or discards the dead letter. */
    HALT_KEY
}
