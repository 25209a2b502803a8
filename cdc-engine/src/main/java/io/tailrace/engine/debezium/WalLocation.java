package io.tailrace.engine.debezium;

/**
 * The location of a change in the WAL, with its transaction id and commit time.
 *
 * @param commitLsn end of the previous commit
 * @param txId 32-bit transaction id; 0 outside a transaction
 * @param lsn the change's LSN, comparable only within its transaction
 * @param commitMicros commit time in microseconds since 1970 by the database's clock; outside a transaction that of the
 *     previous commit, and 0 if unknown
 */
public record WalLocation(long commitLsn, long txId, long lsn, long commitMicros) {}
