package io.tailrace.contract.record;

/** Whether an event is written as a row of the outbox table or only as a WAL message. Both modes produce the same records and can be mixed. */
public enum OutboxMode {
    /** As a row of the outbox table, which can be queried and republished. */
    TABLE,
    /** As a WAL message only. This is cheaper, but the database keeps no copy once the WAL is recycled. */
    MESSAGE
}
