package io.tailrace.engine.source;

import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.schema.CapturedColumns;
import java.math.BigDecimal;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * Reads the rows that a {@link TableTopicComparison} found missing from the raw topics. Values have the same form as in the WAL
 * stream. Each method returns the number of rows read.
 */
public record MissingRows(Connection connection, TableNames tables) {

    /** Each row may hold a payload of a megabyte. */
    private static final int FETCH_SIZE = 64;

    private static final String EVENTS = """
            SELECT %s FROM %s t JOIN tailrace_lacking_event l ON l.id = t.id AND l.part = t.tableoid AND l.location = t.ctid
             WHERE l.reached ORDER BY l.inserted, t.occurred_at, t.id, l.n""";

    private static final String COMMANDS = """
            SELECT %s FROM %s t JOIN tailrace_lacking_command l USING (id) WHERE l.status = 'PENDING' AND NOT l.met
            WINDOW tx AS (PARTITION BY t.xmin::text, t.ordering_key)
            ORDER BY CASE WHEN t.run_at < min(t.created_at) OVER tx - interval '1 s' THEN min(t.created_at) OVER tx
                ELSE greatest(t.run_at, t.created_at) END, t.run_at, written, t.id""";

    /** A requeued command is recognized by zero attempts together with a last error. */
    private static final String CONTROLS = """
            WITH told AS (SELECT DISTINCT ON (id) id, not_before FROM tailrace_record WHERE kind <> 'EVENT' ORDER BY id, ord DESC),
            pending AS (
                SELECT c.*, c.xmin::text::bigint AS row_xid, CASE coalesce(c.not_before, c.run_at)
                           WHEN 'infinity' THEN 9223372036854775807 WHEN '-infinity' THEN 0
                           ELSE greatest(ceil(extract(epoch FROM coalesce(c.not_before, c.run_at)) * 1000), 0)::bigint END AS due
                  FROM %s c WHERE c.status = 'PENDING')
            SELECT json_build_object('schema', ?::text, 'act',
                       CASE WHEN c.place IS NOT NULL AND c.attempts = 0 AND c.last_error IS NOT NULL AND c.announced_at IS NULL
                            THEN '%s' ELSE '%s' END,
                       'id', c.id, 'name', c.command_name, 'key', c.ordering_key, 'turn', c.turn, 'place', c.place, 'runAt', c.due)::text AS content,
                   c.row_xid, CASE WHEN isfinite(c.created_at) THEN extract(epoch FROM c.created_at) ELSE 0 END AS written
              FROM pending c LEFT JOIN told USING (id)
             WHERE c.place IS NOT NULL OR told.not_before <> c.due
             ORDER BY c.place, greatest(c.run_at, c.created_at), c.id""";

    /** Receives one row at a time. */
    public interface RowSink {
        /**
         * @param xid the transaction that wrote the row's current version
         * @param micros {@code occurred_at} or {@code created_at}, because no column has the commit time
         * @param values of the captured columns, in their order
         */
        void accept(long xid, long micros, @Nullable Object[] values);
    }

    /** Reads the missing events in insert order. */
    public long readEvents(RowSink sink) throws SQLException {
        String columns = selectList(CapturedColumns.OUTBOX, "occurred_at");
        return read(EVENTS.formatted(columns, tables.qualified(tables.outbox())), CapturedColumns.OUTBOX, sink);
    }

    /** Reads the missing pending commands that have not reached an executor, ordered by due time. */
    public long readCommands(RowSink sink) throws SQLException {
        String columns = selectList(CapturedColumns.COMMAND, "created_at");
        return read(
                COMMANDS.formatted(columns, tables.qualified(tables.internalCommand())), CapturedColumns.COMMAND, sink);
    }

    /**
     * Derives from the rows the control messages that may have been lost, each as one JSON string. A pending command
     * gets one if it has reached an executor, or if its last record has a different due time. A router that already
     * knows the revision ignores the message. A message has the time of its row's insert, because the present would tell
     * the router that the commands which the new slot still holds have been read.
     */
    public long readControlMessages(RowSink sink) throws SQLException {
        return read(
                CONTROLS.formatted(
                        tables.qualified(tables.internalCommand()),
                        ControlAction.REQUEUE.text(),
                        ControlAction.RESCHEDULE.text()),
                List.of("content"),
                sink,
                tables.schema());
    }

    private long read(String query, List<String> columns, RowSink sink, String... parameters) throws SQLException {
        try (PreparedStatement statement = connection.prepareStatement(query)) {
            for (int i = 0; i < parameters.length; i++) {
                statement.setString(i + 1, parameters[i]);
            }
            statement.setFetchSize(FETCH_SIZE);
            ResultSet row = statement.executeQuery();
            long count = 0;
            while (row.next()) {
                @Nullable Object[] values = new Object[columns.size()];
                for (int i = 0; i < values.length; i++) {
                    values[i] = columns.get(i).equals("run_at") ? runAt(row.getString(i + 1)) : row.getObject(i + 1);
                }
                long micros = row.getBigDecimal("written").movePointRight(6).longValue();
                sink.accept(row.getLong("row_xid"), micros, values);
                count++;
            }
            return count;
        }
    }

    private static String selectList(List<String> columns, String timeColumn) {
        return columns.stream().map(MissingRows::selectExpression).collect(Collectors.joining(", "))
                + ", t.xmin::text::bigint AS row_xid"
                + ", CASE WHEN isfinite(t.%1$s) THEN extract(epoch FROM t.%1$s) ELSE 0 END AS written"
                        .formatted(timeColumn);
    }

    private static String selectExpression(String column) {
        return switch (column) {
            case "payload_binary" -> "t.payload_binary";
            case "run_at" ->
                "CASE WHEN isfinite(t.run_at) THEN extract(epoch FROM t.run_at)::text ELSE t.run_at::text END";
            default -> "t." + column + "::text";
        };
    }

    private static @Nullable String runAt(@Nullable String text) {
        return text == null || text.endsWith("infinity")
                ? text
                : instant(new BigDecimal(text)).toString();
    }

    static Instant instant(BigDecimal seconds) {
        return Instant.ofEpochSecond(
                seconds.longValue(),
                seconds.remainder(BigDecimal.ONE).movePointRight(9).longValue());
    }
}
