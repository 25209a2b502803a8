package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * The expected or actual definitions of a schema's tables, columns, indexes, constraints and functions. Immutable.
 *
 * <p>Table names are normalized to {@link TableNames#DEFAULT}, and the schema name to {@code <schema>}.
 */
final class SchemaShape {

    /**
     * Identifies one schema object or column property.
     *
     * @param relation the table; empty for functions
     * @param kind relation, column, nullability, default, index, unique index, constraint, check, foreign key or
     *     function
     * @param name the column or function name; for an index or constraint the definition, because its name is arbitrary
     */
    record Element(String relation, String kind, String name) implements Comparable<Element> {
        @Override
        public int compareTo(Element other) {
            int byRelation = relation.compareTo(other.relation);
            int byKind = byRelation != 0 ? byRelation : kind.compareTo(other.kind);
            return byKind != 0 ? byKind : name.compareTo(other.name);
        }
    }

    private final Map<Element, String> definitions;
    private final Set<String> relations;

    private SchemaShape(Map<Element, String> definitions) {
        this.definitions = definitions;
        this.relations = definitions.keySet().stream()
                .filter(element -> element.kind().equals("relation"))
                .map(Element::relation)
                .collect(Collectors.toUnmodifiableSet());
    }

    /** Loads the definitions that this release's migrations produce. {@code ShapeFilesTest} verifies the file. */
    static SchemaShape expected(Scope scope) {
        Map<Element, String> definitions = new TreeMap<>();
        for (String line : SqlTemplate.readResource(resourceName(scope)).lines().toList()) {
            String[] parts = line.split("\t", -1);
            definitions.put(new Element(parts[0], parts[1], parts[2]), parts[3]);
        }
        return new SchemaShape(definitions);
    }

    static String resourceName(Scope scope) {
        return scope == Scope.ALL ? "shape_all.tsv" : "shape_inbox.tsv";
    }

    /** Reads the actual definitions from the catalogs. Leaves the connection's settings unchanged. */
    static SchemaShape read(Connection connection, TableNames tables) throws SQLException {
        Map<Element, String> definitions = new TreeMap<>();
        SchemaJdbc.SqlAction read = () -> {
            // PostgreSQL qualifies only names that are outside the search_path.
            SchemaJdbc.run(
                    connection,
                    "SAVEPOINT tailrace_shape; SET LOCAL search_path = pg_catalog; SET LOCAL quote_all_identifiers = off; SET LOCAL standard_conforming_strings = on");
            SchemaJdbc.list(
                    connection,
                    SqlTemplate.readResource("shape.sql"),
                    row -> definitions.put(
                            new Element(row.getString(1), row.getString(2), row.getString(3)), row.getString(4)),
                    tables.outbox(),
                    tables.internalCommand(),
                    tables.schema());
            SchemaJdbc.run(connection, "ROLLBACK TO tailrace_shape; RELEASE tailrace_shape");
        };
        if (connection.getAutoCommit()) {
            SchemaJdbc.inTransaction(connection, read);
        } else {
            read.run();
        }
        return new SchemaShape(definitions);
    }

    Map<Element, String> definitions() {
        return definitions;
    }

    Set<String> relations() {
        return relations;
    }

    List<String> functions() {
        return definitions.keySet().stream()
                .filter(element -> element.kind().equals("function"))
                .map(Element::name)
                .toList();
    }

    /** Returns a copy with only the given relations and no functions. */
    SchemaShape restrictTo(List<String> relations) {
        Map<Element, String> kept = new TreeMap<>(definitions);
        kept.keySet().removeIf(element -> !relations.contains(element.relation()));
        return new SchemaShape(kept);
    }
}
