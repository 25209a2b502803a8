package io.tailrace.cli.verbs.db;

import io.tailrace.contract.Plural;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.postgres.Sql;
import io.tailrace.schema.Schema;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * What {@code db migrate} has installed in a database. Two readings show what a failed run has left behind. The list of
 * its steps would not, because a rollback undoes a step, except that it leaves a new slot.
 *
 * @param files the number of applied migration files
 */
record MigrationFootprint(TailraceConfig config, long files, boolean hasPublication, boolean hasSlot) {

    private static final String QUERY = """
            SELECT EXISTS (SELECT FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
                    WHERE n.nspname = ? AND c.relname = 'schema_version'
                        AND has_schema_privilege(n.oid, 'USAGE') AND has_table_privilege(c.oid, 'SELECT')),
                EXISTS (SELECT FROM pg_catalog.pg_publication WHERE pubname = ?),
                EXISTS (SELECT FROM pg_catalog.pg_replication_slots WHERE slot_name = ? AND database = current_database())""";

    /** @param config with one source */
    static MigrationFootprint read(Connection connection, TailraceConfig config) throws SQLException {
        String count = "SELECT count(*) FROM " + config.source().tables().qualified("schema_version");
        return Sql.one(
                connection,
                QUERY,
                row -> new MigrationFootprint(
                        config,
                        row.getBoolean(1) ? Sql.one(connection, count, files -> files.getLong(1)) : 0,
                        row.getBoolean(2),
                        row.getBoolean(3)),
                config.source().tables().schema(),
                config.publication(),
                config.slot());
    }

    /** Returns the steps of a run that began here. A first installation gets one line for all its files. */
    List<String> shorten(List<String> steps) {
        List<String> applied =
                steps.stream().filter(step -> step.startsWith(Schema.APPLIED)).toList();
        if (files > 0 || applied.isEmpty()) {
            return steps;
        }
        List<String> lines = new ArrayList<>(steps);
        lines.removeAll(applied);
        lines.add(steps.indexOf(applied.getFirst()), Schema.APPLIED + Plural.of(applied.size(), "migration file"));
        return lines;
    }

    /** Returns a warning if a slot was created since this reading, and nothing limits its WAL. */
    Optional<String> unlimitedSlot(Connection connection) throws SQLException {
        return !hasSlot
                        && read(connection, config).hasSlot()
                        && Sql.isTrue(connection, "SELECT current_setting('max_slot_wal_keep_size') = '-1'")
                ? Optional.of(("max_slot_wal_keep_size is not set, so while no engine runs, slot %s keeps WAL without"
                                + " limit and can fill the disk")
                        .formatted(config.slot()))
                : Optional.empty();
    }

    /** Describes what was added since this reading. Connects again, because the failure may have ended the session. */
    Optional<String> leftBehind() {
        MigrationFootprint now;
        try (Connection connection =
                Sessions.of(config.source(), SessionPurpose.SCHEMA).open()) {
            now = read(connection, config);
        } catch (SQLException _) {
            return Optional.of(
                    "The migration may have left some of its steps behind%s. Run it again when the database answers."
                            .formatted(hasSlot ? "" : ", among them a slot, which keeps WAL"));
        }
        List<String> added = new ArrayList<>();
        if (now.files > files) {
            added.add("%s in schema %s"
                    .formatted(
                            Plural.of(now.files - files, "applied migration file"),
                            config.source().tables().schema()));
        }
        if (now.hasPublication && !hasPublication) {
            added.add("publication " + config.publication());
        }
        String slotAdvice = "";
        if (now.hasSlot && !hasSlot) {
            added.add("slot " + config.slot());
            slotAdvice = (" The slot keeps WAL from now on, so if you give the installation up, drop it:"
                            + " SELECT pg_drop_replication_slot('%s')")
                    .formatted(config.slot());
        }
        return added.isEmpty()
                ? Optional.empty()
                : Optional.of("The migration has failed, and has left behind: %s. Another run continues from there.%s"
                        .formatted(String.join(", ", added), slotAdvice));
    }
}
