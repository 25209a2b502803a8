package io.tailrace.engine.source;

import io.tailrace.engine.source.SourceFacts.Publication;
import io.tailrace.engine.source.SourceFacts.Table;
import java.sql.Array;
import java.sql.Connection;
import java.sql.PreparedStatement;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;

/** Reads the engine's publication from the catalogs. Stateless. */
record PublicationReader(Preflight expected) {

    /** An altered catalog row has another xmin, which freezing preserves. A table that was dropped and added has another entry. */
    private static final String QUERY = """
            WITH p AS (SELECT xmin AS changed_by, * FROM pg_publication WHERE pubname = ?),
            entry AS (
                SELECT r.prrelid, r.xmin AS changed_by, format('%s/%s', r.oid, r.xmin) AS version
                  FROM pg_publication_rel r JOIN p ON p.oid = r.prpubid
                  JOIN pg_class c ON c.oid = r.prrelid JOIN pg_namespace n ON n.oid = c.relnamespace
                 WHERE n.nspname = ? AND c.relname IN (?, ?))
            SELECT oid::text AS id, pubinsert, pubupdate, pubdelete, pubtruncate, pubviaroot,
                   concat_ws(' ', format('%s/%s', pubowner, changed_by),
                             (SELECT string_agg(version, ' ' ORDER BY prrelid) FROM entry)) AS version,
                   ARRAY(SELECT version FROM entry WHERE changed_by IN (
                             SELECT a.xmin FROM pg_attribute a JOIN entry e ON a.attrelid = e.prrelid)) AS with_table
              FROM p
            """;

    Optional<Publication> read(Connection sql) throws SQLException {
        try (PreparedStatement statement = sql.prepareStatement(QUERY)) {
            statement.setString(1, expected.publicationName());
            statement.setString(2, expected.tables().schema());
            statement.setString(3, expected.tables().outbox());
            statement.setString(4, expected.tables().internalCommand());
            try (ResultSet row = statement.executeQuery()) {
                if (!row.next()) {
                    return Optional.empty();
                }
                return Optional.of(new Publication(
                        row.getString("id"),
                        row.getBoolean("pubinsert"),
                        row.getBoolean("pubupdate"),
                        row.getBoolean("pubdelete"),
                        row.getBoolean("pubtruncate"),
                        row.getBoolean("pubviaroot"),
                        publishedTables(sql),
                        row.getString("version"),
                        texts(row.getArray("with_table"))));
            }
        }
    }

    private List<Table> publishedTables(Connection sql) throws SQLException {
        String query = "SELECT schemaname, tablename, attnames, rowfilter FROM pg_publication_tables WHERE pubname = ?";
        try (PreparedStatement statement = sql.prepareStatement(query)) {
            statement.setString(1, expected.publicationName());
            try (ResultSet row = statement.executeQuery()) {
                List<Table> tables = new ArrayList<>();
                while (row.next()) {
                    tables.add(new Table(
                            row.getString("schemaname"),
                            row.getString("tablename"),
                            texts(row.getArray("attnames")),
                            row.getString("rowfilter") != null));
                }
                return tables;
            }
        }
    }

    private static Set<String> texts(@Nullable Array array) throws SQLException {
        Set<String> texts = new HashSet<>();
        if (array != null) {
            for (Object element : (Object[]) array.getArray()) {
                texts.add(String.valueOf(element));
            }
        }
        return texts;
    }
}
