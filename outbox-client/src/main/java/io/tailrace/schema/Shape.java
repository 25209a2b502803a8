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
final class Shape {

    /**
     * Identifies one schema object or column property.
     *
     * @param relation the table; empty for functions
     * @param kind relation, column, nullability, default, index, unique index, constraint, check, foreign key or
     *     function
     * @param name the column or function name; for an index or constraint the definition, because its name is arbitrary
     */
    record Aspect(String relation, String kind, String name) implements Comparable<Aspect> {
        @Override
        public int compareTo(Aspect other) {
            int byRelation = relation.compareTo(other.relation);
            int byKind = byRelation != 0 ? byRelation : kind.compareTo(other.kind);
            return byKind != 0 ? byKind : name.compareTo(other.name);
        }
    }

    private final Map<Aspect, String> definitions;

    private Shape(Map<Aspect, String> definitions) {
        this.definitions = definitions;
    }

    /** Loads the definitions that this release's migrations produce. {@code ShapeFilesTest} verifies the file. */
    static Shape expected(Scope scope) {
        Map<Aspect, String> definitions = new TreeMap<>();
        for (String line : Template.resource(fileOf(scope)).split("\n")) {
            String[] parts = line.split("\t", -1);
            definitions.put(new Aspect(parts[0], parts[1], parts[2]), parts[3]);
        }
        return new Shape(definitions);
    }

    static String fileOf(Scope scope) {
        return scope == Scope.ALL ? "shape_all.tsv" : "shape_inbox.tsv";
    }

    /** Reads the actual definitions from the catalogs. Leaves the connection's settings unchanged. */
    static Shape read(Connection connection, TableNames tables) throws SQLException {
        Map<Aspect, String> definitions = new TreeMap<>();
        Jdbc.Work read = () -> {
            // PostgreSQL qualifies only names that are outside the search_path.
            Jdbc.run(
                    connection,
                    "SAVEPOINT tailrace_shape; SET LOCAL search_path = pg_catalog; SET LOCAL quote_all_identifiers = off; SET LOCAL standard_conforming_strings = on");
            Jdbc.list(
                    connection,
                    Template.resource("shape.sql"),
                    row -> definitions.put(
                            new Aspect(row.getString(1), row.getString(2), row.getString(3)), row.getString(4)),
                    tables.outbox(),
                    tables.internalCommand(),
                    tables.schema());
            Jdbc.run(connection, "ROLLBACK TO tailrace_shape; RELEASE tailrace_shape");
        };
        if (connection.getAutoCommit()) {
            Jdbc.transaction(connection, read);
        } else {
            read.run();
        }
        return new Shape(definitions);
    }

    Map<Aspect, String> definitions() {
        return definitions;
    }

    Set<String> relations() {
        return definitions.keySet().stream()
                .filter(aspect -> aspect.kind().equals("relation"))
                .map(Aspect::relation)
                .collect(Collectors.toSet());
    }

    List<String> functions() {
        return definitions.keySet().stream()
                .filter(aspect -> aspect.kind().equals("function"))
                .map(Aspect::name)
                .toList();
    }

    /** Returns a copy with only the given relations and no functions. */
    Shape only(List<String> relations) {
        Map<Aspect, String> kept = new TreeMap<>(definitions);
        kept.keySet().removeIf(aspect -> !relations.contains(aspect.relation()));
        return new Shape(kept);
    }

    /** Formats the definitions as the file that {@link #expected} reads. */
    String print() {
        return definitions.entrySet().stream()
                .map(entry -> String.join(
                                "\t",
                                entry.getKey().relation(),
                                entry.getKey().kind(),
                                entry.getKey().name(),
                                entry.getValue())
                        + "\n")
                .collect(Collectors.joining());
    }
}
