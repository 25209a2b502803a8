package io.tailrace.schema;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RedactConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.redact.DeclaredSecret;
import io.tailrace.contract.redact.DeclaredSecrets;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Comparator;
import java.util.List;
import java.util.function.Function;

/** Reads and extends the table {@code secret_path}, in the connection's current transaction. Thread-safe. */
public record SecretTable(TableNames tables) {

    private static final String EXISTS = """
            SELECT FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
            WHERE n.nspname = ? AND c.relname = ?""";

    private static final Comparator<DeclaredSecret> LOCK_ORDER = Comparator.comparing(DeclaredSecret::kind)
            .thenComparing(DeclaredSecret::pattern)
            .thenComparing(DeclaredSecret::path);

    /** Returns the stored paths. */
    public List<DeclaredSecret> read(Connection connection) throws SQLException {
        return SchemaJdbc.list(
                connection,
                "SELECT kind, pattern, path, erases FROM %s ORDER BY 1 DESC, 2, 3"
                        .formatted(tables.qualified(TableNames.SECRET_PATH)),
                row -> new DeclaredSecret(row.getString(1), row.getString(2), row.getString(3), row.getBoolean(4)));
    }

    /** Returns the stored paths together with those of the settings. */
    public DeclaredSecrets readWith(Connection connection, RedactConfig own) throws SQLException {
        return own.with(read(connection));
    }

    /**
     * Stores the paths. They apply to every row that commits after this transaction.
     *
     * @return false if there are paths, but Tailrace's tables are not installed yet
     * @throws StartRefused if there are paths, and the tables are of an older release
     */
    public boolean declare(Connection connection, List<DeclaredSecret> secrets) throws SQLException {
        if (secrets.isEmpty()) {
            return true;
        }
        if (!has(connection, TableNames.SOURCE)) {
            return false;
        }
        if (!has(connection, TableNames.SECRET_PATH)) {
            throw new StartRefused(
                    ("the secrets of redact and of the contracts cannot be stored, so other parts would show them:"
                                    + " Tailrace's tables in schema %s are older than this release. Fix: %s")
                            .formatted(tables.schema(), StartRefused.MIGRATION_ADVICE));
        }
        List<DeclaredSecret> sorted = secrets.stream().sorted(LOCK_ORDER).toList();
        return SchemaJdbc.exists(
                connection,
                "SELECT %s(kind, pattern, path, erases::boolean) FROM unnest(?::text[], ?::text[], ?::text[], ?::text[])"
                                .formatted(tables.qualified("declare_secret"))
                        + " AS declared (kind, pattern, path, erases)",
                column(connection, sorted, DeclaredSecret::kind),
                column(connection, sorted, DeclaredSecret::pattern),
                column(connection, sorted, DeclaredSecret::path),
                column(connection, sorted, each -> String.valueOf(each.erases())));
    }

    private boolean has(Connection connection, String table) throws SQLException {
        return SchemaJdbc.exists(connection, EXISTS, tables.schema(), table);
    }

    private static Object column(
            Connection connection, List<DeclaredSecret> secrets, Function<DeclaredSecret, String> value)
            throws SQLException {
        return connection.createArrayOf("text", secrets.stream().map(value).toArray());
    }
}
