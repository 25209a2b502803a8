package io.tailrace.schema;

import static io.tailrace.schema.Difference.ABSENT;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;

/** Checks that a PostgreSQL publication has the tables, columns and options that the engine needs. */
public final class PublicationCheck {

    private static final String PUBLISHED = "published";

    /** The consequence of a misconfigured publication. */
    public enum Effect {
        /** The server skips rows and does not report it. */
        SKIPS_ROWS,
        /** The engine would read incomplete rows, or changes that are not Tailrace's. */
        WRONG_CONTENT,
        /** The server sends columns that the engine ignores. */
        WASTE
    }

    /**
     * One misconfiguration of the publication.
     *
     * @param problem completes the sentence "The publication ..."
     */
    public record Finding(Effect effect, String problem, Difference difference) {}

    private final TableNames tables;
    private final String quotedName;
    private final List<Finding> findings = new ArrayList<>();

    private PublicationCheck(TableNames tables, String name) {
        this.tables = tables;
        this.quotedName = TableNames.quoted(name);
    }

    static boolean exists(Connection connection, String name) throws SQLException {
        return Publication.read(connection, name).isPresent();
    }

    static List<Difference> differences(Connection connection, TableNames tables, String name) throws SQLException {
        Optional<Publication> publication = Publication.read(connection, name);
        if (publication.isEmpty()) {
            return List.of(
                    new Difference(
                            "publication " + TableNames.quoted(name),
                            "the publication",
                            "present",
                            ABSENT,
                            "rows committed meanwhile are not published; run tailrace db migrate, which creates it or prints the steps"));
        }
        return findings(publication.get(), tables, name).stream()
                .map(Finding::difference)
                .toList();
    }

    /** Empty if the publication is as the migration creates it. */
    public static List<Finding> findings(Publication publication, TableNames tables, String name) {
        PublicationCheck check = new PublicationCheck(tables, name);
        check.checkOptions(publication.options());
        check.checkTable(publication, tables.outbox(), CapturedColumns.OUTBOX);
        check.checkTable(publication, tables.internalCommand(), CapturedColumns.COMMAND);
        publication.tables().stream().filter(table -> !table.isCaptured(tables)).forEach(check::reportForeignTable);
        return check.findings;
    }

    /** The captured tables with their columns, as CREATE PUBLICATION takes them. */
    public static String tableList(TableNames tables) {
        return "%s (%s), %s (%s)"
                .formatted(
                        tables.qualified(tables.outbox()),
                        String.join(", ", CapturedColumns.OUTBOX),
                        tables.qualified(tables.internalCommand()),
                        String.join(", ", CapturedColumns.COMMAND));
    }

    private void checkOptions(Set<String> enabled) {
        String onlyInsert = alter("SET (publish = 'insert')");
        if (!enabled.contains("insert")) {
            add(Effect.SKIPS_ROWS, "does not publish INSERT", "insert", "true", "false", onlyInsert);
        }
        for (String option : List.of("update", "delete", "truncate")) {
            if (enabled.contains(option)) {
                add(Effect.WRONG_CONTENT, "publishes more than INSERT", option, "false", "true", onlyInsert);
            }
        }
        String viaRoot = "publish_via_partition_root";
        if (!enabled.contains(viaRoot)) {
            String fix = alter("SET (" + viaRoot + " = true)");
            add(Effect.SKIPS_ROWS, "does not publish partitions as their root table", viaRoot, "true", "false", fix);
        }
        for (String option : List.of("FOR ALL TABLES", "FOR TABLES IN SCHEMA")) {
            if (enabled.contains(option)) {
                String fix = "DROP PUBLICATION " + quotedName
                        + " while nothing is written, then tailrace db migrate, which creates it or prints the steps";
                add(Effect.WRONG_CONTENT, "is " + option, option, "false", "true", fix);
            }
        }
    }

    private void checkTable(Publication publication, String name, List<String> expectedColumns) {
        String table = tables.qualified(name);
        String of = " of table " + table;
        String fix = alter("SET TABLE " + tableList(tables));
        Optional<Publication.Table> entry = publication.tables().stream()
                .filter(each -> each.isCaptured(tables) && each.name().equals(name))
                .findAny();
        if (entry.isEmpty()) {
            add(Effect.SKIPS_ROWS, "does not publish " + table, "table " + table, PUBLISHED, ABSENT, fix);
            return;
        }
        if (entry.get().filtered()) {
            add(Effect.SKIPS_ROWS, "filters the rows of " + table, "row filter" + of, ABSENT, "present", fix);
        }
        List<String> columns = entry.get().columns();
        String waste = "publishes columns that are not captured";
        if (columns.isEmpty()) {
            add(Effect.WASTE, waste, "column list" + of, String.join(", ", expectedColumns), "all columns", fix);
            return;
        }
        List<String> missing = expectedColumns.stream()
                .filter(column -> !columns.contains(column))
                .sorted()
                .toList();
        String incomplete = "leaves out columns of %s that are captured: %s. Rows captured meanwhile lack them"
                .formatted(table, String.join(", ", missing));
        missing.forEach(
                column -> add(Effect.WRONG_CONTENT, incomplete, "column " + column + of, PUBLISHED, ABSENT, fix));
        columns.stream()
                .filter(column -> !expectedColumns.contains(column))
                .forEach(column -> add(Effect.WASTE, waste, "column " + column + of, ABSENT, PUBLISHED, fix));
    }

    private void reportForeignTable(Publication.Table table) {
        String name = TableNames.quoted(table.schema()) + "." + TableNames.quoted(table.name());
        String problem = "also publishes %s.%s, which is not a captured table".formatted(table.schema(), table.name());
        add(Effect.WRONG_CONTENT, problem, "table " + name, ABSENT, PUBLISHED, alter("DROP TABLE " + name));
    }

    private String alter(String change) {
        return "ALTER PUBLICATION " + quotedName + " " + change;
    }

    private void add(Effect effect, String problem, String what, String expected, String actual, String fix) {
        findings.add(
                new Finding(effect, problem, new Difference("publication " + quotedName, what, expected, actual, fix)));
    }
}
