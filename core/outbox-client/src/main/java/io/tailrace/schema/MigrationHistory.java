package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;

/**
 * The schema migrations already applied to a database, read from {@code schema_version}, highest version first. Decides
 * which files a database needs.
 */
record MigrationHistory(List<Entry> entries) {

    record Entry(int version, String description, String checksum) {}

    static MigrationHistory read(Connection connection, SqlTemplate template) throws SQLException {
        return new MigrationHistory(SchemaJdbc.list(
                connection,
                template.fill(
                        "SELECT version, description, checksum FROM ${schema}.schema_version ORDER BY version DESC"),
                row -> new Entry(row.getInt(1), row.getString(2), row.getString(3))));
    }

    /** Whether any file of this part of the schema was applied. */
    boolean has(Scope part) {
        return Migration.ALL.stream()
                .anyMatch(file -> file.part() == part && find(file).isPresent());
    }

    /** @throws StartRefused if a versioned file was applied with a different checksum */
    boolean needs(Migration file) {
        Entry applied = find(file).orElse(null);
        if (applied == null) {
            return true;
        }
        if (applied.checksum().equals(file.checksum())) {
            return false;
        }
        if (file.kind() == Migration.Kind.REPEATABLE) {
            return applied.version() <= file.version();
        }
        throw new StartRefused(
                ("%s was applied with different content (checksum %s in the database, %s in this release), so a modified "
                                + "build created this schema. Fix: run that build, or start with an empty schema")
                        .formatted(file.label(), applied.checksum(), file.checksum()));
    }

    private Optional<Entry> find(Migration file) {
        return entries.stream()
                .filter(entry -> entry.description().equals(file.description()))
                .filter(entry -> file.kind() == Migration.Kind.REPEATABLE || entry.version() == file.version())
                .findFirst();
    }
}
