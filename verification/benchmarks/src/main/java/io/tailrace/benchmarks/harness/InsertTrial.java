package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.record.Origin;
import io.tailrace.embedded.harness.SqlRunner;
import io.tailrace.embedded.harness.Statistics;
import java.io.IOException;
import java.lang.management.ManagementFactory;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.Collections;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.TimeUnit;
import java.util.function.ToDoubleFunction;
import org.postgresql.PGConnection;

/**
 * Times an application's INSERT with its commit. One connection writes the same rows in every {@link InsertForm}, in
 * short blocks and shuffled order, so that a change in the speed of the disk or the cores affects all forms alike. Not
 * thread-safe.
 */
public final class InsertTrial implements AutoCloseable {

    /** The contender whose server has the tables. */
    public static final Contender CONTENDER = Contender.TAILRACE_COMMANDS;

    private static final int BLOCK_ROWS = 50;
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
    private final Random order = new Random(1);
    private Origin origin = Origin.NONE;
    private int written;

    /**
     * What one row costs, with its commit.
     *
     * @param postgresCpuMicros of the connection's backend; 0 where Linux does not tell it
     */
    public record Cost(double micros, double clientCpuMicros, double postgresCpuMicros, double walBytes) {}

    private record Row(int number, String key, String payload, Origin origin) {}

    /** Uses the warm-up database, which no contender reads meanwhile. */
    public InsertTrial(BenchmarkEnvironment environment) throws SQLException {
        SqlRunner sql = environment.postgres(CONTENDER).warmUp().sql();
        sql.execute(
                RowSql.EVENT_ROUTER_TABLE, "CREATE PUBLICATION plain FOR TABLE outboxevent WITH (publish = 'insert')");
        this.client = TailraceClient.builder().origin(() -> origin).build();
        this.connection = sql.connect();
        this.backendTimes =
                Path.of("/proc/" + connection.unwrap(PGConnection.class).getBackendPID() + "/schedstat");
        connection.setAutoCommit(false);
    }

    /** Runs all forms without waiting for the disk, which compiles their code sooner. */
    public void warmUp(int seconds) throws SQLException {
        SqlRunner.execute(connection, "SET synchronous_commit = off");
        measure(seconds);
        SqlRunner.execute(connection, "RESET synchronous_commit");
        connection.commit();
    }

    /** Returns the median block of each form, and checks that the tables have all rows. */
    public Map<InsertForm, Cost> measure(int seconds) throws SQLException {
        Map<InsertForm, List<Cost>> blocks = new EnumMap<>(InsertForm.class);
        List<InsertForm> forms = new ArrayList<>(List.of(InsertForm.values()));
        long end = System.nanoTime() + TimeUnit.SECONDS.toNanos(seconds);
        do {
            List<Row> rows = nextRows();
            Collections.shuffle(forms, order);
            for (InsertForm form : forms) {
                blocks.computeIfAbsent(form, any -> new ArrayList<>()).add(block(form, rows));
            }
        } while (System.nanoTime() - end < 0);
        requireRows("outboxevent", written);
        requireRows("scheduled_tasks", written);
        requireRows(RowSql.outboxTable(), 2L * written);
        requireRows(CommandSql.COMMANDS, 2L * written);
        Map<InsertForm, Cost> costs = new EnumMap<>(InsertForm.class);
        blocks.forEach((form, all) -> costs.put(form, summary(all)));
        return costs;
    }

    @Override
    public void close() throws SQLException {
        connection.close();
    }

    /** The WAL is a mean, because the few blocks that split index pages belong to it. */
    private static Cost summary(List<Cost> blocks) {
        return new Cost(
                median(blocks, Cost::micros),
                median(blocks, Cost::clientCpuMicros),
                median(blocks, Cost::postgresCpuMicros),
                blocks.stream().mapToDouble(Cost::walBytes).average().orElseThrow());
    }

    private static double median(List<Cost> blocks, ToDoubleFunction<Cost> figure) {
        return Statistics.median(blocks.stream().map(figure::applyAsDouble).toList())
                .orElseThrow();
    }

    private Cost block(InsertForm form, List<Row> rows) throws SQLException {
        long wal = walPosition();
        long backend = backendCpuNanos();
        long own = ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime();
        long start = System.nanoTime();
        for (Row row : rows) {
            insert(form, row);
            connection.commit();
        }
        double nanosToMicrosPerRow = 1e-3 / rows.size();
        return new Cost(
                (System.nanoTime() - start) * nanosToMicrosPerRow,
                (ManagementFactory.getThreadMXBean().getCurrentThreadCpuTime() - own) * nanosToMicrosPerRow,
                (backendCpuNanos() - backend) * nanosToMicrosPerRow,
                (double) (walPosition() - wal) / rows.size());
    }

    /** Commands have no origin, because db-scheduler's table has no columns for it. */
    private void insert(InsertForm form, Row row) throws SQLException {
        origin = form == InsertForm.EVENT_JAVA ? row.origin() : Origin.NONE;
        switch (form) {
            case PLAIN_OUTBOX -> insertEvent(PLAIN_INSERT, row);
            case EVENT_SQL -> insertEvent(EVENT_INSERT, row);
            case EVENT_JAVA ->
                client.outbox()
                        .publish(connection, Event.of(EVENT).key(row.key()).json(row.payload()));
            case DB_SCHEDULER -> {
                byte[] data = row.payload().getBytes(StandardCharsets.UTF_8);
                SqlRunner.execute(connection, TASK_INSERT, COMMAND, row.key() + "/" + row.number(), data);
            }
            case COMMAND_SQL -> SqlRunner.execute(connection, COMMAND_INSERT, COMMAND, row.key(), row.payload());
            case COMMAND_JAVA ->
                client.commands()
                        .schedule(connection, Command.of(COMMAND).key(row.key()).json(row.payload()));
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
                .formatted(RowSql.KEY, RowSql.PAYLOAD, RowSql.ORIGIN, written, written + BLOCK_ROWS - 1);
        written += BLOCK_ROWS;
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
                .get(0);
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
        } catch (IOException e) {
            return 0;
        }
    }
}
