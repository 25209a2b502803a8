package io.tailrace.operations;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;

/**
 * The two tables of work for handlers. Their rows have the same life, so a statement for both is written once, with these
 * {@linkplain NamedSql placeholders}:
 *
 * <table>
 * <caption>Placeholders</caption>
 * <tr><td>{@code ${table}}, {@code ${id}}, {@code ${name}}</td><td>the table, and its columns for a row's id and name</td></tr>
 * <tr><td>{@code ${channel r}}</td><td>the channel of the row {@code r}: {@code commands}, or its subscription</td></tr>
 * <tr><td>{@code ${tenant r}}</td><td>its tenant, which an inbox row does not have</td></tr>
 * <tr><td>{@code ${run_at r}}</td><td>when it is first due</td></tr>
 * <tr><td>{@code ${is_row r q}}</td><td>whether it is the row with {@code q.channel} and {@code q.id}</td></tr>
 * <tr><td>{@code ${same_key r s}}</td><td>whether two rows are ordered by the same key</td></tr>
 * <tr><td>{@code ${blocks_key r}}</td><td>whether later rows of its key must wait for it</td></tr>
 * <tr><td>{@code ${key_order}}</td><td>the columns of the index that has those rows</td></tr>
 * <tr><td>{@code ${awaits_lost_request r}}</td><td>whether it waits for the time limit of a webhook's request that has ended
 *     without its answer</td></tr>
 * </table>
 *
 * <p>{@code verify} has statements of its own, so that it cannot share a mistake with what it checks.
 */
public enum WorkTable {
    COMMANDS,
    INBOX;

    /** Repeats the condition of the partial index on key and place, and that of the index before schema version 11. */
    private static final String BLOCKS_KEY =
            "${row}.place IS NOT NULL AND ${row}.status IN ('PENDING', 'DEAD') AND (${row}.status = 'PENDING' OR ${row}.halts)";

    /** No worker holds such a lease, so its token is null, the row's id or the nil UUID. */
    private static final String AWAITS_LOST_REQUEST = """
            (${row}.status = 'PENDING' AND ${row}.claimed_until > statement_timestamp()
                AND coalesce(${row}.claim_token, ${row}.${id}) IN (${row}.${id}, '00000000-0000-0000-0000-000000000000'))""";

    /** @param channel {@code commands} or a subscription */
    public static WorkTable of(String channel) {
        return channel.equals(Topics.COMMANDS) ? COMMANDS : INBOX;
    }

    public NamedSql sql(TableNames tables) {
        NamedSql both = NamedSql.of(tables)
                .withRule("blocks_key", BLOCKS_KEY)
                .withRule("awaits_lost_request", AWAITS_LOST_REQUEST);
        return switch (this) {
            case COMMANDS ->
                both.with("table", both.fill("${commands}"))
                        .with("id", "id")
                        .with("name", "command_name")
                        .with("key_order", "ordering_key, place")
                        .withRule("channel", "'" + Topics.COMMANDS + "'")
                        .withRule("tenant", "${row}.tenant_id")
                        .withRule("run_at", "${row}.run_at")
                        .withRule("is_row", "${row}.id = ${other}.id")
                        .withRule("same_key", "${row}.ordering_key = ${other}.ordering_key");
            case INBOX ->
                both.with("table", both.fill("${inbox}"))
                        .with("id", "event_id")
                        .with("name", "event_name")
                        .with("key_order", "subscription, source, ordering_key, place")
                        .withRule("channel", "${row}.subscription")
                        .withRule("tenant", "NULL")
                        .withRule("run_at", "${row}.created_at")
                        .withRule("is_row", "${row}.subscription = ${other}.channel AND ${row}.event_id = ${other}.id")
                        .withRule(
                                "same_key",
                                "${row}.subscription = ${other}.subscription AND ${row}.source = ${other}.source"
                                        + " AND ${row}.ordering_key = ${other}.ordering_key");
        };
    }
}
