package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * The steps of a migration that let an engine capture the tables: publication, slot and source row. The caller runs each
 * in a transaction under the migration lock.
 *
 * <p>After a crash between slot and source row, the next run adopts the slot. Tables that were installed alone may have
 * rows that are older than the slot. The source row then gets a refusal, so that no engine starts before a recovery.
 *
 * @param changes receives a line for each change
 */
record CaptureSetup(Connection connection, TableNames tables, Ownership ownership, Consumer<String> changes) {

    private static final String STALE_ORIGIN = """
            SELECT FROM ${schema}.data_origin o, ${schema}.source s
            HAVING count(*) = 1 AND bool_or(o.namespace IS DISTINCT FROM s.namespace)""";

    private static final String OWN_ORIGIN =
            "UPDATE ${schema}.data_origin SET namespace = s.namespace, slot = s.slot, publication = s.publication FROM ${schema}.source s";

    private static final String NEVER_CAPTURED =
            "SELECT FROM ${schema}.data_origin HAVING count(*) = 1 AND count(namespace) = 0";

    private static final String ANY_ROW = "SELECT FROM ${outbox} UNION ALL SELECT FROM ${command} LIMIT 1";

    /** The tables' owner can then restore its own dump. */
    private static final String HAND_OVER_PUBLICATION = """
            DO $sql$
            BEGIN
                EXECUTE (SELECT pg_catalog.format('ALTER PUBLICATION %I OWNER TO %s', ${publication_text}, c.relowner::regrole)
                    FROM pg_catalog.pg_class c WHERE c.oid = ${command_text}::regclass);
            EXCEPTION WHEN insufficient_privilege THEN
                NULL;
            END
            $sql$""";

    private static final String EARLIER_ROWS =
            "The tables have rows from before the slot existed, which the engine would miss, so it does not start yet."
                    + " To deliver them, run tailrace engine recover --from-table. To leave them undelivered, run tailrace"
                    + " engine recover --accept-gap --why WHY";

    void ensurePublication() throws SQLException {
        if (PublicationCheck.exists(connection, ownership.publication())) {
            Migrator.requireNoDifferences(
                    PublicationCheck.differences(connection, tables, ownership.publication()),
                    "the publication does not match this release; rows committed since it was altered may not have been published");
        } else if (Source.read(connection, tables).isPresent()) {
            throw new StartRefused(
                    ("publication %s no longer exists; rows committed since it was dropped are not captured. %s. Otherwise recreate it "
                                    + "with %s, then publish the missed rows: tailrace engine recover --from-table")
                            .formatted(
                                    ownership.publication(),
                                    StartRefused.COPY_ADVICE,
                                    template()
                                            .fillResource("publication.sql")
                                            .replaceAll("(?m)^--.*\n", "")
                                            .replaceAll("\\s+", " ")
                                            .strip()));
        } else {
            SchemaJdbc.run(connection, template().fillResource("publication.sql"));
            run(HAND_OVER_PUBLICATION);
            changes.accept("created publication " + ownership.publication());
        }
    }

    void ensureSlotAndSource() throws SQLException {
        Optional<ExistingSlot> slot = ExistingSlot.read(connection, ownership.slot());
        Optional<Source> source = Source.read(connection, tables);
        if (source.isPresent()) {
            // After a move by the data alone, the row that the operator has kept may be that of the former database.
            if (exists(STALE_ORIGIN)) {
                run(OWN_ORIGIN);
            }
            slot.orElseThrow(() -> lostSlot(source.get())).requireOwnDatabase(connection);
            return;
        }
        // An engine may have delivered these rows, so a recovery could double them.
        if (!exists(NEVER_CAPTURED) && exists(ANY_ROW)) {
            throw new StartRefused(
                    ("%s or %s contains rows written before the slot existed, which cannot be captured. Fix: move them to "
                                    + "another table, migrate, and insert them again")
                            .formatted(tables.qualified(tables.outbox()), tables.qualified(tables.internalCommand())));
        }
        if (slot.isPresent()) {
            slot.get().requireUsable(connection);
            changes.accept("adopted slot " + ownership.slot() + " of an interrupted migration");
        } else {
            SchemaJdbc.run(connection, template().fillResource("slot.sql"));
            changes.accept("created slot " + ownership.slot());
        }
        // The dump of tables that were never captured is nobody's copy.
        run("UPDATE ${schema}.data_origin SET table_oid = tableoid WHERE namespace IS NULL");
        SchemaJdbc.run(connection, template().fillResource("source.sql"));
        // Only now, because the slot also misses the rows whose transactions it has waited for. A lock on the tables
        // would deadlock with that wait.
        if (exists(ANY_ROW)) {
            run("UPDATE ${schema}.source SET refusal = " + SqlTemplate.literal(EARLIER_ROWS));
        }
        changes.accept("recorded the owner of the tables: namespace %s, slot %s, publication %s"
                .formatted(ownership.namespace(), ownership.slot(), ownership.publication()));
    }

    /** Returns the advice on rows that are older than the slot, until a recovery has dealt with them. */
    Optional<String> notice() throws SQLException {
        return SchemaJdbc.first(
                connection,
                template()
                        .fill("SELECT refusal FROM ${schema}.source WHERE refusal IS NOT NULL AND started_at IS NULL"),
                row -> row.getString(1));
    }

    private StartRefused lostSlot(Source source) {
        return new StartRefused(
                ("slot %s, created at %s, no longer exists: rows committed since it was last read are not in Kafka. %s. Otherwise "
                                + "list them with tailrace engine recover --from-table --dry-run, then publish them with tailrace engine "
                                + "recover --from-table. Recreating the slot by hand would leave a gap")
                        .formatted(ownership.slot(), source.slotCreatedLsn(), StartRefused.COPY_ADVICE));
    }

    private boolean exists(String query) throws SQLException {
        return SchemaJdbc.exists(connection, template().fill(query));
    }

    private void run(String sql) throws SQLException {
        SchemaJdbc.run(connection, template().fill(sql));
    }

    private SqlTemplate template() {
        return SqlTemplate.of(tables).with(ownership);
    }
}
