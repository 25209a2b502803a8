package io.tailrace.operations.trace;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.BreakerScope;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.operations.NamedSql;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.RowState;
import io.tailrace.operations.StoredSecrets;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.deadletter.RootCause;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.work.CancelRequests;
import io.tailrace.operations.work.LimitView;
import io.tailrace.operations.work.Runs;
import io.tailrace.operations.work.StateSql;
import io.tailrace.postgres.CorrectionTable;
import io.tailrace.postgres.IndexPlans;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.format.HeadersColumn;
import io.tailrace.postgres.outbox.OutboxReader;
import java.sql.Array;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Queries one source's tables for the events and commands being traced, and for ordering keys with waiting rows. Every
 * search for rows follows an index. Thread-safe.
 */
final class TableRows {

    private static final Map<String, String> PAUSE_CAUSES = Map.of(
            PauseKind.PAUSED.text(), "by an operator",
            PauseKind.BROKEN.text(), "by its circuit breaker",
            PauseKind.MISSING.text(), "no executor has a handler");

    static final int MAX_KEYS = 1_000;

    private static final String CONTENT = """
            SELECT id, ${name} AS ce_type, ${written} AS written, ordering_key AS ce_partitionkey, ${version} AS ce_eventversion,
                   tenant_id AS ce_tenantid, user_id AS ce_userid, user_roles AS ce_userroles,
                   correlation_id AS ce_correlationid, causation_id AS ce_causationid, traceparent,
                   coalesce(content_type, CASE WHEN payload IS NOT NULL THEN 'application/json'
                       WHEN payload_binary IS NOT NULL THEN 'application/octet-stream' END) AS "content-type",
                   CASE WHEN pg_column_size(payload) <= ${max_bytes} THEN left(payload::text, ${max_bytes} + 1) END AS payload,
                   substr(payload_binary, 1, ${max_bytes} + 1) AS payload_binary,
                   CASE WHEN octet_length(headers::text) <= ${max_bytes} THEN headers END AS headers
            FROM unnest(?::uuid[], ?::text[]) AS given (wanted, wanted_key),
                 LATERAL (SELECT * FROM ${table} WHERE id = wanted AND (wanted_key IS NULL OR coalesce(ordering_key, '') = wanted_key)
                          ORDER BY ${written} LIMIT 5) stored""";

    /** Gives commands and inbox rows the same columns, as {@code r}. */
    private static final String COMMANDS =
            "r AS NOT MATERIALIZED (SELECT *, xmax, command_name AS name, ?::text AS subscription, ?::text IS NOT NULL AS is_own FROM ${commands})";

    private static final String INBOX = """
            r AS NOT MATERIALIZED (SELECT d.*, d.xmax, event_id AS id, event_name AS name, created_at AS run_at, source = own AS is_own,
                                          NULL::text AS tenant_id
                                   FROM (SELECT ?::text AS channel, ?::text AS own) given JOIN ${inbox} d ON subscription = channel)""";

    private static final String STATE = """
            id, name AS ce_type, ordering_key AS ce_partitionkey, attempts, reason, created_at, first_failed_at, failed_at,
            completed_at, left(last_error, 8192) AS error, greatest(run_at, not_before, claimed_until) AS until, pause,
            coalesce(first_failed_at, greatest(created_at, run_at)) AS since, hold, tenant_id,
            (SELECT due FROM greatest(run_at, not_before) AS due
             WHERE due > created_at + interval '1 s' AND due <= coalesce(completed_at, now())) AS fell_due,
            claimed_until > statement_timestamp() AS is_leased, claim_token = id AND claimed_until IS NULL AS is_at_endpoint,
            claim_token IS NOT NULL AS has_token, ${awaits_lost_request c} AS is_lost, ${state} AS state, ${runs} AS runs
            FROM found c, LATERAL (SELECT max(p.kind) AS pause FROM ${schema.pause} p
                                   WHERE p.subscription = c.subscription AND (p.name = c.hold OR ${pause_covers_row})) paused""";

    private static final String QUEUED = "r WHERE is_own AND ${blocks_key r}";

    /** Steps from key to key, so a long queue hides no other key. */
    private static final String HEADS = """
            heads AS ((SELECT * FROM ${queued} AND ordering_key ${from_key} ? ORDER BY ordering_key, place LIMIT 1)
                      UNION ALL
                      SELECT n.* FROM heads h, LATERAL (SELECT * FROM ${queued} AND ordering_key > h.ordering_key
                                                        ORDER BY ordering_key, place LIMIT 1) n)""";

    private static final String SUBSCRIPTIONS_WITH_KEYS = """
            SELECT channel FROM unnest(?::text[]) AS given (channel),
                LATERAL (SELECT FROM ${inbox} r WHERE subscription = channel AND source = ? AND ${blocks_key r}
                         AND ordering_key IS NOT NULL ORDER BY ordering_key, place LIMIT 1) queued""";

    /** No index has the tenant, so this reads the waiting commands until it has enough keys. */
    private static final String KEYS_OF_TENANT =
            "SELECT DISTINCT ordering_key AS wanted FROM ${queued} AND ordering_key ${from_key} ? AND tenant_id = ?";

    private static final String KEYS_OF_ROWS = """
            SELECT DISTINCT ordering_key AS wanted
            FROM (SELECT ?::text AS first_key) bound, unnest(?::uuid[]) AS ids (given_id),
                 LATERAL (SELECT * FROM ${queued} AND id = given_id LIMIT 1) queued WHERE ordering_key ${from_key} first_key""";

    private static final String HEADS_OF_KEYS = """
            heads AS (SELECT n.* FROM (${keys} ORDER BY 1 LIMIT ${max_keys}) chosen,
                      LATERAL (SELECT * FROM ${queued} AND ordering_key = wanted ORDER BY ordering_key, place LIMIT 1) n)""";

    /** The keys share a budget of rows to count. */
    private static final String COUNTED = """
            found AS (SELECT *, least(10000, 100000 / count(*) OVER ()) AS cap FROM (SELECT * FROM heads LIMIT ${max_keys}) listed)
            SELECT cap, (SELECT count(*) FROM (SELECT FROM ${queued} AND ordering_key = c.ordering_key AND place > c.place
                                               ORDER BY place LIMIT c.cap) counted) AS behind,""";

    private final TailraceConfig config;
    private final TableNames tables;
    private final OperatorDatabase database;

    /** @param config of one source */
    TableRows(TailraceConfig config, OperatorDatabase database) {
        this.database = database;
        this.config = config;
        this.tables = config.source().tables();
    }

    List<DeclaredSecret> secrets() {
        return StoredSecrets.read(config.source(), database);
    }

    /**
     * Adds the events and commands that have these ids.
     *
     * @param maxBytes larger payloads are not read
     */
    void addTo(Map<String, FoundRows> all, int maxBytes, List<String> gaps) {
        List<UUID> uuids =
                all.values().stream().flatMap(found -> found.uuid.stream()).toList();
        if (uuids.isEmpty()) {
            return;
        }
        List<RowFacts> events = read("reading a row", connection -> {
            Array ids = Sql.array(connection, "uuid", uuids, id -> id);
            List<RowFacts> stored = readContent(connection, Topics.EVENTS, maxBytes, all);
            readContent(connection, Topics.COMMANDS, maxBytes, all);
            StateSql states = StateSql.read(connection, tables);
            for (String channel : KafkaProgress.executorChannels(config)) {
                readStates(connection, channel, ids, states, all);
            }
            for (CorrectionTable.Entry entry : new CorrectionTable(tables).entries(connection, uuids)) {
                Objects.requireNonNull(all.get(entry.id().toString())).rows.stream()
                        .filter(row -> row.source.equals(config.ceSource()) && row.kind.equals(Topics.EVENTS))
                        .flatMap(row -> Stream.ofNullable(row.channels.get(entry.subscription())))
                        .forEach(facts -> facts.step("Payload corrected", Optional.of(entry.correctedAt())));
            }
            return stored;
        });
        if (events.stream().anyMatch(event -> event.tableRows > 1)) {
            gaps.add(
                    "Several events of %s share an id, a name and a key, so their steps cannot be told apart. A subscription handles only one of them; if they differ, tailrace verify lists the others."
                            .formatted(config.ceSource()));
        }
    }

    /** Notes which of this source's rows were erased or deleted. */
    void markRemoved(FoundRows found) {
        for (RowFacts row : found.rows) {
            if (found.uuid.isPresent() && row.source.equals(config.ceSource())) {
                row.isRemoved = read(
                        "reading a row", connection -> RemovedRows.contain(connection, tables, found.uuid.get(), row));
            }
        }
    }

    /** Returns the first {@link #MAX_KEYS} waiting keys of each channel, or only the given key. */
    List<WaitingKey> keys(Optional<String> key, List<String> gaps) {
        return inEachChannel(gaps, (connection, channel, states) -> heads(connection, channel, key, states));
    }

    /**
     * Like {@link #keys}, for the keys in which a row of the tenant waits.
     *
     * @param inboxRows by subscription, an event of the tenant for each key, because inbox rows have no tenant
     */
    List<WaitingKey> keysOfTenant(
            String tenant, Map<String, List<UUID>> inboxRows, Optional<String> key, List<String> gaps) {
        return inEachChannel(gaps, (connection, channel, states) -> {
            boolean areCommands = WorkTable.of(channel) == WorkTable.COMMANDS;
            NamedSql sql = forKeys(channel, key).with("max_keys", MAX_KEYS);
            String keys = sql.fill(areCommands ? KEYS_OF_TENANT : KEYS_OF_ROWS);
            Object selector = areCommands
                    ? tenant
                    : Sql.array(connection, "uuid", inboxRows.getOrDefault(channel, List.of()), id -> id);
            String selection = sql.with("keys", keys).fill(HEADS_OF_KEYS + ", " + COUNTED);
            return readHeads(connection, channel, states, selection, List.of(key.orElse(""), selector));
        });
    }

    private interface HeadReader {
        List<WaitingKey> read(Connection connection, String channel, StateSql states) throws SQLException;
    }

    private List<WaitingKey> inEachChannel(List<String> gaps, HeadReader heads) {
        return read("listing waiting keys", connection -> {
            List<WaitingKey> all = new ArrayList<>();
            StateSql states = StateSql.read(connection, tables);
            for (String channel : channelsWithKeys(connection)) {
                List<WaitingKey> keys = heads.read(connection, channel, states);
                if (keys.size() == MAX_KEYS) {
                    gaps.add("Only the alphabetically first %s keys of %s in %s were read. Give a key to look it up."
                            .formatted(MAX_KEYS, channel, config.ceSource()));
                }
                all.addAll(keys);
            }
            return all;
        });
    }

    /** Leaves out the subscriptions in which no key waits, so that they cost no statement. */
    private List<String> channelsWithKeys(Connection connection) throws SQLException {
        List<String> channels = new ArrayList<>(List.of(Topics.COMMANDS));
        if (!config.subscriptions().isEmpty()) {
            channels.addAll(Sql.list(
                    connection,
                    WorkTable.INBOX.sql(tables).fill(SUBSCRIPTIONS_WITH_KEYS),
                    row -> row.getString(1),
                    Sql.array(connection, "text", config.subscriptionNames(), name -> name),
                    config.ceSource()));
        }
        return channels;
    }

    /** Synchronized, so that concurrent lookups use one connection at a time. */
    private synchronized <T> T read(String operation, OperatorDatabase.SqlCallback<T> work) {
        return database.read(operation, connection -> {
            // Statistics from before a backlog would make the planner read all of it for each key.
            IndexPlans.force(connection);
            return work.apply(connection);
        });
    }

    private <T> List<T> query(
            Connection connection,
            StateSql states,
            String channel,
            String selection,
            List<Object> values,
            Sql.RowMapper<T> mapper)
            throws SQLException {
        WorkTable table = WorkTable.of(channel);
        String sql = table.sql(tables)
                .with("selection", selection)
                .with("state", states.of(table))
                .with("runs", states.runs(table))
                .with("pause_covers_row", BreakerScope.sqlCovers("p.name", "c.name", "c.tenant_id"))
                .fill("WITH RECURSIVE " + (table == WorkTable.COMMANDS ? COMMANDS : INBOX) + ", ${selection} " + STATE);
        List<Object> parameters = new ArrayList<>(List.of(channel, config.ceSource()));
        parameters.addAll(values);
        return Sql.list(connection, sql, mapper, parameters.toArray());
    }

    private List<RowFacts> readContent(Connection connection, String kind, int max, Map<String, FoundRows> all)
            throws SQLException {
        NamedSql columns = kind.equals(Topics.EVENTS)
                ? NamedSql.of(tables)
                        .with("table", tables.qualified(tables.outbox()))
                        .with("name", "event_name")
                        .with("written", "occurred_at")
                        .with("version", "event_version")
                : WorkTable.COMMANDS.sql(tables).with("written", "created_at").with("version", "NULL");
        String sql = columns.with("max_bytes", max).fill(CONTENT);
        Sql.RowMapper<RowFacts> content = found -> {
            Bytes payload = HeadersColumn.parse(found.getString("headers")).isReadable()
                    ? OutboxReader.readPayload(found)
                    : null;
            Headers.Builder headers = headerColumns(found);
            HeadersColumn.everyString(found.getString("headers"))
                    .entries()
                    .forEach(entry -> headers.add(entry.key(), entry.value()));
            FoundRows ofId = Objects.requireNonNull(all.get(found.getString("id")));
            RowFacts row = kind.equals(Topics.EVENTS)
                    ? ofId.event(config.ceSource(), headers.build())
                    : ofId.row(config.ceSource(), kind);
            row.tableRows++;
            row.channel(row.kind).step(RowTrace.Step.Kind.WRITTEN, "Written to the table", time(found, "written"));
            row.copies.add(
                    new StoredEvent(headers.build(), payload == null || payload.length() > max ? null : payload));
            return row;
        };
        List<UUID> ids = new ArrayList<>();
        List<@Nullable String> keys = new ArrayList<>();
        for (FoundRows found : all.values()) {
            // A key that was listed for an event must not hide a command with the same id.
            boolean isAnyKey = found.keys.isEmpty() || kind.equals(Topics.COMMANDS);
            for (String key : isAnyKey ? Collections.<@Nullable String>singleton(null) : found.keys) {
                found.uuid.ifPresent(id -> {
                    ids.add(id);
                    keys.add(key);
                });
            }
        }
        return Sql.list(
                connection,
                sql,
                content,
                connection.createArrayOf("uuid", ids.toArray()),
                connection.createArrayOf("text", keys.toArray()));
    }

    private void readStates(
            Connection connection, String channel, Array ids, StateSql states, Map<String, FoundRows> all)
            throws SQLException {
        Map<String, List<WaitingKey>> queues = new HashMap<>();
        String selection = "found AS (SELECT * FROM r WHERE id = ANY (?)) SELECT";
        query(connection, states, channel, selection, List.of(ids), found -> {
            Optional<RowFacts> row = rowOfState(found, channel, Objects.requireNonNull(all.get(found.getString("id"))));
            if (row.isEmpty()) {
                return false;
            }
            RowFacts.Channel facts = readState(found, row.get(), channel, states.limits());
            RowState state = facts.progress.state();
            String key = found.getString("ce_partitionkey");
            // A scheduled command joins its key's queue only when it is due.
            if (key != null && (state == RowState.STOPPED || (state.isPending() && state != RowState.SCHEDULED))) {
                if (!queues.containsKey(key)) {
                    queues.put(key, heads(connection, channel, Optional.of(key), states));
                }
                facts.queue = queues.get(key).stream().findFirst();
            }
            String id = found.getString("id");
            if (state == RowState.RUNNING
                    && channel.equals(Topics.COMMANDS)
                    && !CancelRequests.among(connection, tables, List.of(UUID.fromString(id)))
                            .isEmpty()) {
                String lease = facts.progress.detail().isEmpty() ? "" : facts.progress.detail() + "; ";
                facts.progress = facts.progress.with(state, lease + CancelRequests.NOTE);
            }
            if (state == RowState.BLOCKED
                    && facts.queue.stream().allMatch(queue -> queue.head().id().equals(id))) {
                // The key has moved on between the two statements.
                facts.progress = facts.progress.with(RowState.DUE);
            }
            return true;
        });
    }

    private Optional<RowFacts> rowOfState(ResultSet state, String channel, FoundRows found) throws SQLException {
        if (channel.equals(Topics.COMMANDS)) {
            return Optional.of(found.row(config.ceSource(), channel));
        }
        boolean mayBeErased = state.getString("ce_partitionkey") == null
                && RowState.CANCELLED.name().equals(state.getString("state"));
        Headers headers = (mayBeErased ? Headers.builder() : headerColumns(state)).build();
        Optional<RowFacts> event = found.eventOfInboxRow(config.ceSource(), channel, headers);
        event.filter(row -> row.copies.isEmpty()).ifPresent(row -> row.isKeyErased = mayBeErased);
        return event;
    }

    private static RowFacts.Channel readState(ResultSet found, RowFacts row, String channel, LimitView limits)
            throws SQLException {
        RowFacts.Channel facts = row.channel(channel);
        facts.progress = progress(found, channel, limits);
        RowState state = facts.progress.state();
        if (state == RowState.COMPLETED && row.tableRows > 1) {
            facts.progress = facts.progress.with(state, "for only one of the events with this id");
        }
        if (row.copies.isEmpty()) {
            row.copies.add(new StoredEvent(headerColumns(found).build(), null));
        }
        if (row.kind.equals(Topics.EVENTS)) {
            facts.step("Received", time(found, "created_at"));
        }
        facts.failures(time(found, "first_failed_at"), time(found, "failed_at"));
        facts.step(state == RowState.CANCELLED ? RowFacts.CANCELLED_STEP : "Completed", time(found, "completed_at"));
        facts.step("Fell due", time(found, "fell_due"));
        return facts;
    }

    private List<WaitingKey> heads(Connection connection, String channel, Optional<String> key, StateSql states)
            throws SQLException {
        String selection = forKeys(channel, key)
                .with("max_keys", key.isPresent() ? 1 : MAX_KEYS)
                .fill(HEADS + ", " + COUNTED);
        return readHeads(connection, channel, states, selection, List.of(key.orElse("")));
    }

    /** The statements select only the given key, or else all keys from the empty one on. */
    private NamedSql forKeys(String channel, Optional<String> key) {
        NamedSql sql = WorkTable.of(channel).sql(tables);
        return sql.with("queued", sql.fill(QUEUED)).with("from_key", key.isPresent() ? "=" : ">=");
    }

    private List<WaitingKey> readHeads(
            Connection connection, String channel, StateSql states, String selection, List<Object> values)
            throws SQLException {
        return query(connection, states, channel, selection, values, row -> {
            Instant since = time(row, "since").orElse(Instant.EPOCH);
            var head = new WaitingKey.Head(
                    row.getString("id"),
                    text(row, "ce_type"),
                    Optional.ofNullable(row.getString("tenant_id")),
                    since,
                    progress(row, channel, states.limits()).withShortError(),
                    RootCause.parse(text(row, "error")).text());
            long behind = row.getLong("behind");
            Optional<String> found = Optional.of(text(row, "ce_partitionkey"));
            return new WaitingKey(channel, config.ceSource(), found, head, behind, behind == row.getLong("cap"));
        });
    }

    private static RowProgress progress(ResultSet row, String channel, LimitView limits) throws SQLException {
        RowState state = RowState.valueOf(row.getString("state"));
        boolean isLeased = state == RowState.RUNNING && row.getBoolean("is_leased");
        boolean isAtEndpoint = state == RowState.RUNNING && row.getBoolean("is_at_endpoint");
        boolean isAnswerLost = isLeased && row.getBoolean("is_lost");
        int attempts = row.getInt("attempts");
        Optional<Instant> succeededAt = time(row, "completed_at").filter(_ -> state == RowState.COMPLETED);
        Runs runs = Runs.parse(row.getString("runs"), attempts, succeededAt);
        String detail = switch (state) {
            case DEAD, STOPPED -> text(row, "reason");
            case CANCELLED -> runs.count() > 0 || hasUnloggedRun(row) ? RowProgress.EFFECT_UNKNOWN : "";
            case PAUSED -> PAUSE_CAUSES.getOrDefault(text(row, "pause"), "");
            case LIMITED -> describeLimits(row, channel, limits);
            default ->
                isAnswerLost
                        ? "its answer was lost"
                        : isLeased
                                ? "leased to an external handler"
                                : isAtEndpoint ? "its endpoint is still working" : "";
        };
        boolean isTimed = isLeased || isAtEndpoint || state == RowState.SCHEDULED || state == RowState.RETRYING;
        Optional<Instant> until = isTimed ? time(row, "until") : Optional.empty();
        return new RowProgress(state, detail, until, attempts, text(row, "error"), runs, isAnswerLost);
    }

    /** A cancellation leaves the token of an expired lease, and the error of a request whose failure was not stamped yet. */
    private static boolean hasUnloggedRun(ResultSet row) throws SQLException {
        return row.getBoolean("has_token") || text(row, "error").startsWith("Unavailable");
    }

    private static String describeLimits(ResultSet row, String channel, LimitView limits) throws SQLException {
        List<String> delaying = limits.delaying(text(row, "ce_type"), text(row, "tenant_id"));
        return LimitConfig.limitOfHold(text(row, "hold")).map(List::of).orElse(delaying).stream()
                .map(name -> limits.find(channel, name)
                        .map(limit -> name + ": " + limit.description())
                        .orElse(name))
                .collect(Collectors.joining("; "));
    }

    /** Reads the columns that are named like a header. */
    private static Headers.Builder headerColumns(ResultSet row) throws SQLException {
        Headers.Builder headers = Headers.builder();
        for (int column = 1; column <= row.getMetaData().getColumnCount(); column++) {
            Optional<HeaderName> name = HeaderName.of(row.getMetaData().getColumnLabel(column));
            if (name.isPresent()) {
                headers.putIfPresent(name.get(), row.getString(column));
            }
        }
        return headers;
    }

    private static String text(ResultSet row, String column) throws SQLException {
        return Objects.requireNonNullElse(row.getString(column), "");
    }

    /** Returns empty for null and for infinity. */
    private static Optional<Instant> time(ResultSet row, String column) throws SQLException {
        return Optional.ofNullable(row.getObject(column, OffsetDateTime.class))
                .filter(time -> !time.equals(OffsetDateTime.MAX) && !time.equals(OffsetDateTime.MIN))
                .map(OffsetDateTime::toInstant);
    }
}
