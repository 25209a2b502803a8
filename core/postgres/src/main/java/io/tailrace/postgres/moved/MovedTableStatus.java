package io.tailrace.postgres.moved;

import java.util.List;
import java.util.Optional;

/**
 * The state of one table that {@code tailrace db move-in} took over from Debezium.
 *
 * @param table the qualified name under which it was last attached, quoted for SQL
 * @param slot the slot of the connector that it came from
 * @param carrier the table that has its trigger now, which differs from {@code table} after a rename
 * @param definitions the ids of its stored definitions
 * @param currentDefinition the one that was last in use; empty if that cannot be told any more
 * @param problem why its rows are not published, or may not have been, and the command that mends it
 * @param mayMissRows whether it is retired, or has a problem that lets an INSERT succeed without a copy in the outbox
 */
public record MovedTableStatus(
        String table,
        String slot,
        Optional<String> carrier,
        List<String> definitions,
        Optional<String> currentDefinition,
        Optional<String> problem,
        boolean mayMissRows) {}
