package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Recognizes and repairs Tailrace's tables without their migration history, as a dump of the schema alone leaves them.
 * A migration does not repair them, because the data may still follow, and would then conflict with the new rows. An
 * adoption does, and so does {@link TablesScript}, because some frameworks build each database from such a dump.
 */
final class LostHistory {

    static final String INSERT_KEY =
            "INSERT INTO ${schema}.message_key (unsigned_until) VALUES ('-infinity') ON CONFLICT DO NOTHING";

    private LostHistory() {}

    /** A migration records its first file before it creates a function, so an interrupted one never looks like this. */
    static boolean isLost(MigrationHistory history, SchemaShape actual) {
        return history.entries().isEmpty()
                && actual.relations().contains(TableNames.DELIVERY)
                && actual.functions().contains("begin_delivery(subscription text, event_id uuid)");
    }

    static StartRefused refusal(TableNames tables, SchemaShape actual) {
        String fix = actual.relations().contains(TableNames.SOURCE)
                ? "to use it as a new database, run tailrace db migrate --adopt-copy. If it replaces the original, restore the data too"
                : "restore that table's rows too, from pg_dump --data-only --table '%s'"
                        .formatted(tables.qualified("schema_version"));
        return new StartRefused(
                "schema %s has Tailrace's tables, but schema_version is empty, as after restoring a dump of the schema alone. Fix: %s"
                        .formatted(tables.schema(), fix));
    }

    /**
     * Records the versions up to the first whose tables are missing. That finds the dump's release, because the first
     * version of each release adds a table. Version 23 does not, but version 25 repeats its work. Version 26 does not
     * either, so it counts as missing if version 27 is. The migration then applies the rest, and compares the result.
     */
    static void restore(Connection connection, SqlTemplate template, SchemaShape actual) throws SQLException {
        int lastWithTable = Migration.ALL.stream()
                .filter(file -> !file.tables().isEmpty())
                .mapToInt(Migration::version)
                .max()
                .orElseThrow();
        int firstMissing = Migration.ALL.stream()
                .filter(file -> !actual.relations().containsAll(file.tables()))
                .mapToInt(file -> file.version() == 27 ? 26 : file.version())
                .min()
                .orElse(lastWithTable + 1);
        for (Migration file : Migration.ALL) {
            if (file.kind() != Migration.Kind.REPEATABLE && file.version() < firstMissing) {
                SchemaJdbc.run(connection, file.recordSql(template));
            }
        }
        if (actual.relations().contains("message_key")) {
            SchemaJdbc.run(connection, template.fill(INSERT_KEY));
        }
    }
}
