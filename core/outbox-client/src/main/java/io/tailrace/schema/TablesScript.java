package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Generates the statement that installs or upgrades the tables and functions alone, for tools that can only run SQL. It
 * chooses its files by the rules of {@link MigrationHistory} and {@link LostHistory}, and shares their history.
 */
final class TablesScript {

    private TablesScript() {}

    static String generate(TableNames tables, Grants grants) {
        SqlTemplate names = SqlTemplate.of(tables);
        return FunctionHeirs.withQueries(Backups.withQueries(names, "former_backup_roles"), "former_functions")
                .with("checks", names.with("captured", "false").fillResource("checks.sql"))
                .with("unsigned_messages", names.fillResource(UnsignedMessages.QUESTION))
                .with("schema_version", names.fillResource("schema_version.sql"))
                .with("tables", rows(Migration.ALL.stream().flatMap(file -> tableRows(file, tables))))
                .with("versions", rows(versioned().map(TablesScript::entry)))
                .with("version", Integer.toString(Migration.NEWEST_VERSION))
                .with("insert_key", names.fill(LostHistory.INSERT_KEY))
                .with("max_attempts", Integer.toString(MigrationLock.MAX_ATTEMPTS))
                .with("files", rows(Migration.ALL.stream().map(file -> fileRow(file, names))))
                .with(
                        "grants",
                        names.fillResource("insert_views.sql")
                                + String.join("", grants.sql(names, Scope.ALL).values()))
                .fillResource("tables_script.sql");
    }

    private static Stream<Migration> versioned() {
        return Migration.ALL.stream().filter(file -> file.kind() != Migration.Kind.REPEATABLE);
    }

    private static Stream<String> tableRows(Migration file, TableNames tables) {
        return file.tables().stream()
                .map(name -> switch (name) {
                    case "outbox" -> tables.outbox();
                    case "internal_command" -> tables.internalCommand();
                    default -> name;
                })
                .map(name -> file.version() + ", " + SqlTemplate.literal(tables.qualified(name)));
    }

    private static String entry(Migration file) {
        return "%s, '%s', '%s'".formatted(file.version(), file.description(), file.checksum());
    }

    private static String fileRow(Migration file, SqlTemplate names) {
        Migration introducer = file.introducedBy();
        return "%s, %s, $tailrace_file$\n%s$tailrace_file$"
                .formatted(
                        entry(file),
                        file.kind() == Migration.Kind.REPEATABLE
                                ? "'%s %s'".formatted(introducer.version(), introducer.description())
                                : "NULL",
                        file.sql(names));
    }

    private static String rows(Stream<String> values) {
        return values.map(row -> "(" + row + ")").collect(Collectors.joining(",\n"));
    }
}
