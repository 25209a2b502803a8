package io.tailrace.executor.queue;

/** A due record in the form in which it waits for a worker. Immutable. */
public interface QueuedRecord {

    long offset();

    /** Equal for rows that must run in order: the ordering key, or the offset for an unkeyed row. A consumer reads one source. */
    Object queueKey();

    /** See {@link DueRecord}. */
    boolean isFromLane();

    /** The flow according to the record's headers. */
    Flow flow();

    /** A hash of the record's user and roles. */
    int userHash();

    /** The size of the payload in the record that was read. */
    int payloadBytes();

    /** Estimates the heap that this record takes while it waits, with its entries in the queue. */
    long heapBytes();

    DueRecord unpack();
}
