package io.tailrace.executor.claim;

import io.tailrace.contract.name.TableNames;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.List;
import java.util.Optional;
import java.util.UUID;

/**
 * Locks the inbox rows of one subscription and writes their outcomes. An event gets its row with its first stamp.
 * Immutable.
 *
 * <p>A claim takes the same advisory lock as {@code Inbox.once}. A replay revives a dead row in the claim's
 * transaction, at the dead letter's revision, so two replays run it only once.
 */
public final class InboxTable extends RowTable {

    private final String claimSql;
    private final Completion completion;

    /** @param limit the server ends a claim's transaction after this time */
    public InboxTable(String subscription, TableNames names, Duration limit) {
        super(
                names,
                subscription,
                "delivery",
                DatabaseRequirements.INBOX,
                "t.subscription = q.subscription AND t.event_id = q.id",
                limit);
        this.completion = Completion.of("", names.qualified("complete_claimed_delivery") + "(?,?,?,?,?,?,?,?,?)");
        this.claimSql = select("claim_delivery", 10) + "; " + SAVEPOINT;
    }

    @Override
    public Claim claim(Connection connection, ClaimRequest request) throws SQLException {
        EventContent event = request.requireEvent();
        Sql.RowMapper<ClaimedRow> content = row -> new ClaimedRow(
                event.name(),
                request.orderingKey(),
                event.payload(),
                event.contentType(),
                event.headersJson(),
                event.origin(),
                readProgress(row, null),
                row.getLong("lag_ms"));
        return Sql.one(
                connection,
                claimSql,
                row -> readClaim(row, request, null, content),
                channel,
                request.id(),
                request.source(),
                Sql.text(request.orderingKey()),
                request.place().packed(),
                request.revision(),
                event.replay(),
                request.rejected(),
                event.raw().committedMillis(),
                limitMillis);
    }

    @Override
    Completion completion(Connection connection) {
        return completion;
    }

    @Override
    Object[] completionParameters(Claim claim) {
        return rowParameters(claim.request(), claim.xid());
    }

    @Override
    public List<Stamp> stampBlocked(Connection connection, String orderingKey, long after, List<ClaimRequest> queued)
            throws SQLException {
        List<EventContent> events =
                queued.stream().map(ClaimRequest::requireEvent).toList();
        return callBatchStamp(
                connection,
                "stamp_deliveries_behind",
                channel,
                queued.get(0).source(),
                orderingKey,
                after,
                Sql.array(connection, "uuid", queued, ClaimRequest::id),
                Sql.array(connection, "integer", queued, ClaimRequest::revision),
                Sql.array(connection, "bigint", queued, row -> row.place().packed()),
                Sql.array(connection, "text", events, EventContent::name),
                Sql.array(connection, "integer", events, event -> event.raw().partition()),
                Sql.array(connection, "bigint", events, event -> event.raw().offset()));
    }

    @Override
    public void markDeadLettersPublished(Connection connection, List<UUID> ids, List<Integer> revisions)
            throws SQLException {
        Sql.run(
                connection,
                select("announced_deliveries", 3),
                channel,
                connection.createArrayOf("uuid", ids.toArray()),
                connection.createArrayOf("integer", revisions.toArray()));
    }

    @Override
    Optional<Stamp> stampAs(Connection connection, String state, Claim claim, Object... values) throws SQLException {
        Sql.run(connection, select("open_delivery", 8), rowParameters(claim.request()));
        return callStamp(connection, "stamp_delivery_" + state, List.of(channel, claim.id()), claim, values);
    }

    /** The parameters of the functions that insert an inbox row. */
    private Object[] rowParameters(ClaimRequest request, Object... fence) {
        EventContent event = request.requireEvent();
        List<Object> parameters = new ArrayList<>(List.of(channel, request.id(), request.revision()));
        Collections.addAll(parameters, fence);
        Collections.addAll(parameters, event.name(), request.source(), Sql.text(request.orderingKey()));
        parameters.add(event.raw().knownPartition());
        parameters.add(event.raw().knownOffset());
        return parameters.toArray();
    }
}
