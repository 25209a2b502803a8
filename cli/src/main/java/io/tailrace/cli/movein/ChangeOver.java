package io.tailrace.cli.movein;

import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.engine.movein.MovedTable;
import io.tailrace.engine.source.MovedTables;
import io.tailrace.postgres.Sql;
import io.tailrace.postgres.moved.MovedTableCheck;
import io.tailrace.postgres.moved.MovedTableStatus;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Moves the capture of an outbox table from a running Debezium connector to Tailrace. Single use; a new instance
 * continues an interrupted move.
 *
 * <ol>
 * <li>The connector must confirm the current WAL position, which shows that it runs and has no backlog.
 * <li>One transaction locks the table, adds the trigger and turns the publication off, so each row takes one way.
 * <li>The engine waits at the first new row until the connector has confirmed that transaction, so order holds.
 * </ol>
 */
public final class ChangeOver {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(250);

    private final Connection connection;
    private final TableNames tables;
    private final String definitions;
    private final ConnectorConfig connector;
    private final OutboxTable table;
    private final MovedTable definition;
    private final MovedTrigger trigger;
    private final Optional<MovedTableStatus> before;
    private final boolean isMoved;
    private final List<String> notes = new ArrayList<>();

    /**
     * Checks the database without changing it.
     *
     * @param unrelatedSlots slots that do not read the connector's publication
     * @throws StartRefused if the table cannot be moved
     */
    public ChangeOver(
            Connection connection, TailraceConfig config, ConnectorConfig connector, List<String> unrelatedSlots)
            throws SQLException {
        this.connection = connection;
        this.tables = config.source().tables();
        this.definitions = tables.qualified(MovedTables.TABLE);
        this.connector = connector;
        Sql.run(connection, "SET search_path = pg_catalog, pg_temp");
        this.trigger = new MovedTrigger(connection, tables);
        List<MovedTableStatus> statuses = MovedTableCheck.statuses(connection, tables);
        if (statuses.stream().noneMatch(status -> status.slot().equals(connector.slot()))) {
            checkPlugin();
        }
        List<String> moved = statuses.stream()
                .flatMap(status -> Stream.concat(Stream.of(status.table()), status.carrier().stream()))
                .toList();
        this.table = OutboxTable.find(connection, connector, moved);
        this.before = trigger.status(table.qualified());
        // A table that has lost its trigger may have gone back to a connector, and must then change over again.
        this.isMoved = before.isPresent()
                && (before.get().carrier().equals(Optional.of(table.qualified())) || !connectorPublishes());
        this.definition = table.define(connection, connector);
        checkInstallation(config);
        if (isMoved) {
            checkSameConnector();
        } else {
            checkPublication();
            checkSlots(config.slot(), unrelatedSlots);
        }
        checkDelivery(config);
    }

    /** The differences between the connector and Tailrace that do not prevent the move. */
    public List<String> notes() {
        return List.copyOf(notes);
    }

    public String describe() {
        return isMoved
                ? "would update the options of %s, and finish its move if that was interrupted"
                        .formatted(table.qualified())
                : "would add trigger %s to %s, turn publication %s off, and wait for slot %s"
                        .formatted(OutboxTable.TRIGGER, table.qualified(), connector.publication(), connector.slot());
    }

    /** @param timeout applies to each wait for the connector */
    public void run(Duration timeout, Consumer<String> progress) throws SQLException {
        if (!isMoved) {
            progress.accept("waiting for the connector to catch up");
            awaitConnector(writeMessage(), timeout, "Nothing was changed");
        }
        progress.accept("locking " + table.qualified());
        trigger.inTransaction(table.qualified(), this::install);
        Optional<String> awaited = Sql.first(
                connection,
                "SELECT awaited_lsn FROM " + definitions
                        + " WHERE slot = ? AND awaited_lsn IS NOT NULL ORDER BY 1 DESC",
                row -> row.getString(1),
                connector.slot());
        if (awaited.isPresent()) {
            progress.accept("new rows go to Tailrace; waiting for the connector to publish its last rows");
            if (hasSlot()) {
                awaitConnector(
                        awaited.get(),
                        timeout,
                        "Tailrace's capture waits until it confirms, and then goes on by itself");
            } else {
                progress.accept("warning: slot %s is gone; insert any rows again that the connector had not published"
                        .formatted(connector.slot()));
            }
            Sql.run(connection, "UPDATE " + definitions + " SET awaited_lsn = NULL WHERE slot = ?", connector.slot());
        }
        if (before.filter(MovedTableStatus::mayMissRows).isPresent()) {
            progress.accept(MovedTableAdmin.MISSED_ROWS);
        }
        progress.accept("Tailrace publishes " + table.qualified() + cleanUpAdvice());
    }

    /** The order matters: a connector that restarts without its publication creates it again, and doubles the rows. */
    private String cleanUpAdvice() throws SQLException {
        List<String> statements = new ArrayList<>();
        if (hasSlot()) {
            statements.add("SELECT pg_drop_replication_slot('%s');".formatted(connector.slot()));
        }
        statements.addAll(Sql.list(
                connection,
                "SELECT format('DROP PUBLICATION %I;', pubname) FROM pg_publication WHERE pubname = ? AND NOT pubinsert",
                row -> row.getString(1),
                connector.publication()));
        return statements.isEmpty() ? "" : ". Delete the connector, and only then run: " + String.join(" ", statements);
    }

    private boolean hasSlot() throws SQLException {
        return Sql.isTrue(
                connection,
                "SELECT true FROM pg_replication_slots WHERE slot_name = ? AND database = current_database()",
                connector.slot());
    }

    private boolean connectorPublishes() throws SQLException {
        return hasSlot()
                && Sql.isTrue(
                        connection,
                        "SELECT pubinsert FROM pg_publication JOIN pg_publication_tables USING (pubname) WHERE pubname = ? AND schemaname = ? AND tablename = ?",
                        connector.publication(),
                        table.schema(),
                        table.name());
    }

    private void checkInstallation(TailraceConfig config) throws SQLException {
        if (config.outbox().mode() != OutboxMode.TABLE) {
            throw new StartRefused(
                    "rows of a table taken over from Debezium pass through the outbox table: set outbox.mode to table");
        }
        String outbox = tables.qualified(tables.outbox());
        require(
                "Tailrace's slot is missing, or the outbox's trigger is disabled: run tailrace db migrate",
                """
                SELECT true FROM pg_trigger t JOIN pg_proc f ON f.oid = t.tgfoid, pg_replication_slots
                 WHERE tgrelid = to_regclass(?) AND tgenabled <> 'D' AND strpos(prosrc, ?) > 0 AND slot_name = ?""",
                outbox,
                MovedTables.ROW_NAME,
                config.slot());
        require(
                "source.user must own %s, %s and publication %s: grant it the owners' roles"
                        .formatted(outbox, table.qualified(), connector.publication()),
                """
                SELECT bool_and(pg_has_role(relowner, 'USAGE'))
                  FROM (SELECT relowner FROM pg_class WHERE oid IN (?::regclass, ?::regclass)
                        UNION SELECT pubowner FROM pg_publication WHERE pubname = ?) owners""",
                outbox,
                table.qualified(),
                connector.publication());
    }

    /** Only pgoutput reads a publication, and so can be turned off by the transaction that adds the trigger. */
    private void checkPlugin() throws SQLException {
        String plugin = Sql.first(
                        connection,
                        "SELECT plugin FROM pg_replication_slots WHERE slot_name = ? AND plugin IS NOT NULL",
                        row -> row.getString(1),
                        connector.slot())
                .orElseGet(connector::plugin);
        if (!plugin.equals("pgoutput")) {
            throw new StartRefused(
                    "the connector decodes with %s, which has no publication that the move could turn off: first change it to plugin.name=pgoutput, as docs/run/debezium.md describes"
                            .formatted(plugin));
        }
    }

    /** A table that is moved already is better off with its trigger, so its problems become notes. */
    private void checkDelivery(TailraceConfig config) throws SQLException {
        DeliveryOptions delivery = connector.delivery(config);
        List<String> problems = new ArrayList<>(delivery.problems());
        // Engines store their limit, less up to 1% for compression.
        if (problems.isEmpty()
                && delivery.maxRecordBytes() > DeliveryOptions.DEFAULT_REQUEST_BYTES
                && Sql.isTrue(
                        connection,
                        "SELECT max_record_bytes < 0.99 * ? FROM %s".formatted(tables.qualified(TableNames.SOURCE)),
                        delivery.maxRecordBytes())) {
            problems.add(
                    "the connector delivers records of %d bytes, but the engine last started with a lower topics.max-message-bytes: restart engines and routers with the new value"
                            .formatted(delivery.maxRecordBytes()));
        }
        if (!isMoved && !problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        notes.addAll(connector.notes());
        notes.addAll(problems);
        notes.addAll(delivery.notes());
    }

    /** A second connector's options would replace the first one's, while its publication would stay on. */
    private void checkSameConnector() {
        Optional<String> other = before.map(MovedTableStatus::slot).filter(slot -> !slot.equals(connector.slot()));
        if (other.isPresent()) {
            throw new StartRefused(
                    "%s was moved from slot %s, and only one connector of a table can be moved: pass that connector's file"
                            .formatted(table.qualified(), other.get()));
        }
    }

    private void checkPublication() throws SQLException {
        require(
                "this server may decode open transactions with an outdated publication, which would duplicate rows: update it to 15.13, 16.9, 17.5 or later",
                """
                SELECT v % 10000 >= CASE v / 10000 WHEN 15 THEN 13 WHEN 16 THEN 9 WHEN 17 THEN 5 ELSE 0 END
                  FROM CAST(current_setting('server_version_num') AS int) v""");
        require(
                "%s is a partition: capture its parent, with publish_via_partition_root".formatted(table.qualified()),
                "SELECT NOT relispartition FROM pg_class WHERE oid = ?::regclass",
                table.qualified());
        require(
                "publication %s omits rows or columns of %s: publish all inserts, without row filter or column list"
                        .formatted(connector.publication(), table.qualified()),
                """
                SELECT pubinsert AND rowfilter IS NULL AND attnames::text[] @> ? FROM pg_publication JOIN pg_publication_tables USING (pubname)
                 WHERE pubname = ? AND schemaname = ? AND tablename = ?""",
                Sql.array(connection, "text", definition.columns(), MovedTable.Column::name),
                connector.publication(),
                table.schema(),
                table.name());
    }

    /** PostgreSQL does not record which publication a slot reads. */
    private void checkSlots(String ownSlot, List<String> unrelated) throws SQLException {
        List<String> slots = new ArrayList<>(Sql.list(
                connection,
                "SELECT slot_name FROM pg_replication_slots WHERE database = current_database() AND plugin = 'pgoutput' AND slot_name <> ?",
                row -> row.getString(1),
                ownSlot));
        if (!slots.remove(connector.slot())) {
            throw new StartRefused("this database has no pgoutput slot %s: check slot.name and plugin.name"
                    .formatted(connector.slot()));
        }
        slots.removeAll(unrelated);
        if (!slots.isEmpty()) {
            throw new StartRefused(
                    "publication %s will be turned off for all its readers. If no other slot reads it, add --unrelated-slots %s; otherwise give the connector its own publication"
                            .formatted(connector.publication(), String.join(",", slots)));
        }
    }

    private void install() throws SQLException {
        String id = trigger.install(table, connector.slot(), definition, before);
        if (!isMoved) {
            // Unlike DROP TABLE, this works for all kinds of publication, and a restarted connector does not undo it.
            Sql.run(
                    connection,
                    "ALTER PUBLICATION " + TableNames.quoted(connector.publication()) + " SET (publish = '')");
            Sql.run(
                    connection,
                    "UPDATE " + definitions + " SET awaited_lsn = pg_current_wal_insert_lsn() WHERE id = ?::uuid",
                    id);
        }
    }

    private void awaitConnector(String lsn, Duration timeout, String consequence) throws SQLException {
        Deadline deadline = Deadline.after(timeout);
        StopSignal pause = new StopSignal();
        while (!Sql.isTrue(
                connection,
                "SELECT confirmed_flush_lsn >= ?::pg_lsn FROM pg_replication_slots WHERE slot_name = ?",
                lsn,
                connector.slot())) {
            writeMessage();
            if (deadline.isExpired() || !pause.sleep(POLL_INTERVAL)) {
                throw new VerbFailedException(
                        "Slot %s has not confirmed position %s. Check that the connector runs, then repeat the command. %s."
                                .formatted(connector.slot(), lsn, consequence));
            }
        }
    }

    /** An idle connector confirms nothing, but messages reach it whatever its publication holds. Returns the position. */
    private String writeMessage() throws SQLException {
        return text("SELECT pg_logical_emit_message(true, 'tailrace.move-in', '')");
    }

    private void require(String problem, String sql, Object... parameters) throws SQLException {
        if (!Sql.isTrue(connection, sql, parameters)) {
            throw new StartRefused(problem);
        }
    }

    private String text(String sql, Object... parameters) throws SQLException {
        return Sql.one(connection, sql, row -> row.getString(1), parameters);
    }
}
