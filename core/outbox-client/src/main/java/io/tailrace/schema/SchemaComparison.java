package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/**
 * Compares the actual schema definitions with the expected ones, and suggests a fix for each difference.
 *
 * <p>Additional objects are accepted, so that an older release runs on a newer schema. The exceptions are mandatory
 * columns, unique indexes and constraints, which can reject rows or become the key of captured records.
 */
final class SchemaComparison {

    static final String MIGRATE = "run tailrace db migrate";

    private static final String SUBSCRIBER_KEY =
            ". If logical replication has added it, tailrace db migrate drops it once the subscription is gone";

    /** The optional index for {@code ON CONFLICT (id)}; see {@code docs/use/inserts.md}. */
    private static final SchemaShape.Element UNIQUE_EVENT_ID =
            new SchemaShape.Element("outbox", "unique index", "btree (id)");

    private final TableNames tables;
    private final SchemaShape expected;
    private final SchemaShape actual;
    private final List<Difference> differences = new ArrayList<>();

    private SchemaComparison(TableNames tables, SchemaShape expected, SchemaShape actual) {
        this.tables = tables;
        this.expected = expected;
        this.actual = actual;
    }

    static List<Difference> compare(TableNames tables, SchemaShape expected, SchemaShape actual) {
        SchemaComparison comparison = new SchemaComparison(tables, expected, actual);
        comparison.expected.definitions().forEach(comparison::checkExpected);
        comparison.actual.definitions().forEach(comparison::checkAdditional);
        return List.copyOf(comparison.differences);
    }

    private void checkExpected(SchemaShape.Element element, String expectedValue) {
        String actualValue = actual.definitions().get(element);
        if (expectedValue.equals(actualValue)) {
            return;
        }
        boolean tableMissing =
                !element.relation().isEmpty() && !actual.relations().contains(element.relation());
        if (tableMissing) {
            if (element.kind().equals("relation")) {
                add(element, "the table", expectedValue, Difference.ABSENT, MIGRATE);
            }
            return;
        }
        switch (element.kind()) {
            case "relation" -> reportRelation(element, expectedValue, String.valueOf(actualValue));
            case "column" -> reportColumn(element, expectedValue, actualValue);
            case "nullability", "default" -> {
                // A missing column is reported once, not for each property.
                if (actualValue != null) {
                    reportColumnProperty(element, expectedValue, actualValue);
                }
            }
            case "function" ->
                add(element, "function " + element.name(), expectedValue, orAbsent(actualValue), MIGRATE);
            default -> reportIndexOrConstraint(element, expectedValue, actualValue);
        }
    }

    private void reportRelation(SchemaShape.Element element, String expectedValue, String actualValue) {
        boolean partitionedOutbox = element.relation().equals("outbox") && actualValue.equals("partitioned table");
        if (!partitionedOutbox) {
            add(element, "the table", expectedValue, actualValue, relationFix(element, actualValue));
        }
    }

    private String relationFix(SchemaShape.Element element, String actualValue) {
        if (actualValue.startsWith("unlogged")) {
            return "its rows are not written to the WAL; " + alterTable(element) + "SET LOGGED";
        }
        return switch (actualValue) {
            case "partitioned table without a DEFAULT partition" ->
                "rows that match no partition are rejected; CREATE TABLE %s PARTITION OF %s DEFAULT"
                        .formatted(tables.qualified("outbox_default"), tableOf(element));
            case "partitioned table with a partition that is not logged" ->
                "that partition's rows are not written to the WAL; ALTER TABLE <partition> SET LOGGED";
            default -> "rename it, or configure other names";
        };
    }

    private void reportColumn(SchemaShape.Element element, String expectedValue, @Nullable String actualValue) {
        String column = quotedIfNeeded(element.name());
        String fix;
        if (actualValue == null) {
            String notNull = "NOT NULL".equals(columnProperty(expected, element, "nullability")) ? " NOT NULL" : "";
            String defaultValue = String.valueOf(columnProperty(expected, element, "default"));
            fix = alterTable(element) + "ADD COLUMN " + column + " " + expectedValue + notNull
                    + (defaultValue.equals("none") ? "" : " DEFAULT " + defaultValue);
        } else {
            fix = alterTable(element) + "ALTER COLUMN " + column + " TYPE " + expectedValue + " USING " + column + "::"
                    + expectedValue + " /* if it is published, see docs/run/tables.md */";
        }
        add(element, "column " + element.name(), expectedValue, orAbsent(actualValue), fix);
    }

    private void reportColumnProperty(SchemaShape.Element element, String expectedValue, String actualValue) {
        String what = element.kind() + " of column " + element.name();
        String change;
        if (element.kind().equals("default")) {
            change = expectedValue.equals("none") ? "DROP DEFAULT" : "SET DEFAULT " + expectedValue;
        } else {
            change = expectedValue.equals("NULL") ? "DROP NOT NULL" : "SET NOT NULL";
        }
        add(
                element,
                what,
                expectedValue,
                actualValue,
                alterTable(element) + "ALTER COLUMN " + quotedIfNeeded(element.name()) + " " + change);
    }

    private void reportIndexOrConstraint(
            SchemaShape.Element element, String expectedValue, @Nullable String actualValue) {
        boolean isIndex = element.kind().endsWith("index");
        String fix;
        if (actualValue != null) {
            fix = "REINDEX TABLE CONCURRENTLY " + tableOf(element);
        } else if (isIndex) {
            fix = (element.kind().startsWith("unique") ? "CREATE UNIQUE INDEX ON " : "CREATE INDEX ON ")
                    + tableOf(element) + " USING " + element.name();
        } else {
            fix = alterTable(element) + "ADD " + element.name();
        }
        add(element, element.kind() + " " + element.name(), expectedValue, orAbsent(actualValue), fix);
    }

    private void checkAdditional(SchemaShape.Element element, String actualValue) {
        boolean isTailraceTable = expected.relations().contains(element.relation());
        boolean isOptionalIndex = element.equals(UNIQUE_EVENT_ID) && actualValue.equals("valid");
        if (!isTailraceTable || isOptionalIndex || expected.definitions().containsKey(element)) {
            return;
        }
        if (element.kind().equals("column")
                && "NOT NULL".equals(columnProperty(actual, element, "nullability"))
                && "none".equals(columnProperty(actual, element, "default"))) {
            add(
                    element,
                    "column " + element.name(),
                    Difference.ABSENT,
                    actualValue + " NOT NULL without a default",
                    alterTable(element) + "ALTER COLUMN " + quotedIfNeeded(element.name())
                            + " DROP NOT NULL, or give it a default");
        } else if (element.kind().equals("unique index") || element.kind().equals("constraint")) {
            add(
                    element,
                    element.kind() + " " + element.name(),
                    Difference.ABSENT,
                    actualValue,
                    "drop the index or constraint, because it can reject rows"
                            + (element.name().startsWith("PRIMARY KEY (id") ? SUBSCRIBER_KEY : ""));
        }
    }

    private void add(SchemaShape.Element element, String what, String expectedValue, String actualValue, String fix) {
        String where = element.relation().isEmpty() ? TableNames.quoted(tables.schema()) : tableOf(element);
        differences.add(new Difference(
                where,
                withConfiguredNames(what),
                withConfiguredNames(expectedValue),
                withConfiguredNames(actualValue),
                withConfiguredNames(fix)));
    }

    private String alterTable(SchemaShape.Element element) {
        return "ALTER TABLE " + tableOf(element) + " ";
    }

    private String tableOf(SchemaShape.Element element) {
        return switch (element.relation()) {
            case "outbox" -> tables.qualified(tables.outbox());
            case "internal_command" -> tables.qualified(tables.internalCommand());
            default -> tables.qualified(element.relation());
        };
    }

    private String withConfiguredNames(String text) {
        return text.replace("<schema>.internal_command", tables.qualified(tables.internalCommand()))
                .replace("<schema>.outbox", tables.qualified(tables.outbox()))
                .replace("<schema>", TableNames.quoted(tables.schema()));
    }

    private static @Nullable String columnProperty(SchemaShape shape, SchemaShape.Element element, String kind) {
        Map<SchemaShape.Element, String> all = shape.definitions();
        return all.get(new SchemaShape.Element(element.relation(), kind, element.name()));
    }

    private static String orAbsent(@Nullable String actualValue) {
        return actualValue == null ? Difference.ABSENT : actualValue;
    }

    private static String quotedIfNeeded(String column) {
        return column.matches("[a-z_]+") && !column.equals("by") ? column : TableNames.quoted(column);
    }
}
