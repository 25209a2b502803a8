package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.OnDuplicate;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.record.Origin;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Statistics;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.LongStream;
import org.postgresql.PGConnection;

/** Times an application's INSERT with its commit, in each {@link InsertForm} on one connection. Not thread-safe. */
public final class InsertTrial {

    private static final int TURN_ROWS = 500;

    /** Enough rows of each form for the JIT compiler to optimize its code. */
    private static final int UNFLUSHED_TURNS = 10;

    private static final String EVENT = "sales.order-placed";
    private static final String COMMAND = "send-reminder";

    private static final String EVENT_VALUES = "?, ?, ?::json, ?, ?, ?, ?, ?, ?)";
    private static final String PLAIN_INSERT =
            "INSERT INTO outboxevent (id, aggregatetype, type, aggregateid, payload, " + RowSql.ORIGIN_COLUMNS
                    + ") VALUES (gen_random_uuid(), 'order', " + EVENT_VALUES;
    private static final String EVENT_INSERT = "INSERT INTO " + RowSql.outboxTable()
            + " (event_name, ordering_key, payload, " + RowSql.ORIGIN_COLUMNS + ") VALUES (" + EVENT_VALUES;
    private static final String TASK_INSERT =
            "INSERT INTO scheduled_tasks (task_name, task_instance, task_data, execution_time, picked, version)"
                    + " VALUES (?, ?, ?, now(), false, 1)";
    private static final String COMMAND_INSERT =
            "INSERT INTO " + CommandSql.COMMANDS + " (command_name, ordering_key, payload) VALUES (?, ?, ?::json)";

    private final Connection connection;
    private final Path backendTimes;
    private final TailraceClient client;
    private final Map<String, Integer> rowsByTable = new HashMap<>();
    private Origin origin = Origin.NONE;
    private int written;

    private record Row(int number, String key, String payload, Origin origin) {}

    private InsertTrial(SqlRunner sql) throws SQLException {
        sql.execute(
                RowSql.EVENT_ROUTER_TABLE, "CREATE PUBLICATION plain FOR TABLE outboxevent WITH (publish = 'insert')");
        this.client = TailraceClient.builder().origin(() -> origin).build();
        this.connection = sql.connect();
        this.backendTimes =
                Path.of("/proc/" + connection.unwrap(PGConnection.class).getBackendPID() + "/schedstat");
        connection.setAutoCommit(false);
    }

    /** Starts a server, and runs all forms without waiting for the disk, which compiles their code sooner. */
    public static InsertTrial start(BenchmarkEnvironment environment) throws SQLException {
        InsertTrial trial = new InsertTrial(environment
                .startPostgres(Contender.TAILRACE_COMMANDS)
                .measured()
                .sql());
        Connection connection = environment.closeLater(trial.connection);
        SqlRunner.execute(connection, "SET synchronous_commit = off");
        for (int i = 0; i < UNFLUSHED_TURNS; i++) {
            for (InsertForm form : InsertForm.values()) {
                trial.turn(form);
            }
        }
        SqlRunner.execute(connection, "RESET synchronous_commit");
        connection.commit();
        return trial;
    }

    /** Returns the median time and the mean costs of a row, and checks that the table has all rows. */
    public Turn turn(InsertForm form) throws SQLException {
        List<Row> rows = nextRows();
        long[] nanos = new long[TURN_ROWS];
        long wal = walPosition();
        long backend = backendCpuNanos();
        long own = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        for (int i = 0; i < TURN_ROWS; i++) {
            long start = System.nanoTime();
            insert(form, rows.get(i));
            connection.commit();
            nanos[i] = System.nanoTime() - start;
        }
        own = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - own;
        Turn turn = new Turn(Map.of(
                Figure.POSTGRES_CPU_PER_ROW, (backendCpuNanos() - backend) / 1e3 / TURN_ROWS,
                Figure.CPU_PER_ROW, own / 1e3 / TURN_ROWS,
                Figure.WAL_PER_ROW, (double) (walPosition() - wal) / TURN_ROWS,
                Figure.MICROS_PER_ROW, Statistics.quantile(nanos, 0.5) / 1e3,
                Figure.SECONDS, LongStream.of(nanos).sum() / 1e9));
        String table = tableOf(form);
        requireRows(table, rowsByTable.merge(table, TURN_ROWS, Integer::sum));
        return turn;
    }

    private static String tableOf(InsertForm form) {
        return switch (form) {
            case PLAIN_OUTBOX -> "outboxevent";
            case EVENT_SQL, EVENT_JAVA -> RowSql.outboxTable();
            case SCHEDULED_TASK -> "scheduled_tasks";
            case COMMAND_SQL, COMMAND_JAVA, DEDUPLICATED, DEDUPLICATED_TENANT -> CommandSql.COMMANDS;
        };
    }

    /** Commands have no origin beyond a tenant, because db-scheduler's table has no columns for it. */
    private void insert(InsertForm form, Row row) throws SQLException {
        origin = switch (form) {
            case EVENT_JAVA -> row.origin();
            case DEDUPLICATED_TENANT -> new Origin(row.origin().tenantId(), null, null, null, null, null);
            default -> Origin.NONE;
        };
        switch (form) {
            case PLAIN_OUTBOX -> insertEvent(PLAIN_INSERT, row);
            case EVENT_SQL -> insertEvent(EVENT_INSERT, row);
            case EVENT_JAVA ->
                client.outbox()
                        .publish(connection, Event.of(EVENT).key(row.key()).json(row.payload()));
            case SCHEDULED_TASK -> {
                byte[] data = row.payload().getBytes(StandardCharsets.UTF_8);
                SqlRunner.execute(connection, TASK_INSERT, COMMAND, row.key() + "/" + row.number(), data);
            }
            case COMMAND_SQL -> SqlRunner.execute(connection, COMMAND_INSERT, COMMAND, row.key(), row.payload());
            case COMMAND_JAVA ->
                client.commands()
                        .schedule(connection, Command.of(COMMAND).key(row.key()).json(row.payload()));
            case DEDUPLICATED, DEDUPLICATED_TENANT ->
                client.commands()
                        .schedule(
                                connection,
                                Command.of(COMMAND)
                                        .key(row.key())
                                        .json(row.payload())
                                        .dedup("reminder-" + row.number(), OnDuplicate.IGNORE));
        }
    }

    private void insertEvent(String statement, Row row) throws SQLException {
        Origin from = row.origin();
        SqlRunner.execute(
                connection,
                statement,
                EVENT,
                row.key(),
                row.payload(),
                from.tenantId(),
                from.userId(),
                from.userRoles(),
                from.correlationId(),
                from.causationId(),
                from.traceparent());
    }

    /** The server makes the values, so that they are those of the other benchmarks. */
    private List<Row> nextRows() throws SQLException {
        String query = "SELECT n, %s, %s, %s FROM generate_series(%d, %d) n"
                .formatted(RowSql.KEY, RowSql.PAYLOAD, RowSql.ORIGIN, written, written + TURN_ROWS - 1);
        written += TURN_ROWS;
        return SqlRunner.list(
                connection,
                query,
                row -> new Row(
                        row.getInt(1),
                        row.getString(2),
                        row.getString(3),
                        new Origin(
                                row.getString(4),
                                row.getString(5),
                                row.getString(6),
                                row.getString(7),
                                row.getString(8),
                                row.getString(9))));
    }

    private void requireRows(String table, long expected) throws SQLException {
        long rows = SqlRunner.list(connection, "SELECT count(*) FROM " + table, row -> row.getLong(1))
                .getFirst();
        connection.commit();
        if (rows != expected) {
            throw new IllegalStateException("%s has %d rows of %d".formatted(table, rows, expected));
        }
    }

    private long walPosition() throws SQLException {
        long position = WalPosition.of(connection);
        connection.commit();
        return position;
    }

    private long backendCpuNanos() {
        try {
            return Long.parseLong(Files.readString(backendTimes).split(" ", 2)[0]);
        } catch (IOException _) {
            return 0;
        }
    }
}
