package io.tailrace.contract.config;

import io.tailrace.contract.name.TableNames;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Pattern;

/**
 * Connection settings of one PostgreSQL database whose events and commands Tailrace processes.
 *
 * @param name used in the slot, publication, {@code ce_source}, groups and transactional ids; defaults to the database
 *     name
 * @param host the engine needs a direct address; the other parts may use a pooler
 * @param port 1 to 65535
 * @param user needs LOGIN and REPLICATION for the engine, and table privileges for the executor
 * @param password may be empty
 * @param sslMode disable, allow, prefer, require, verify-ca or verify-full
 * @param tables the schema and table names
 * @param properties additional JDBC driver properties: the configured TLS keys, {@code source.properties}, and {@code
 *     user} if it may change
 */
public record SourceConfig(
        String name,
        String host,
        int port,
        String database,
        String user,
        Secret password,
        String sslMode,
        TableNames tables,
        Map<String, Secret> properties) {

    /** PostgreSQL's limit for database names. */
    static final int MAX_NAME_LENGTH = 63;

    private static final Pattern NAME = Pattern.compile("[A-Za-z0-9_.-]{1," + MAX_NAME_LENGTH + "}");

    public SourceConfig {
        Objects.requireNonNull(name, "name");
        Objects.requireNonNull(host, "host");
        Objects.requireNonNull(database, "database");
        Objects.requireNonNull(user, "user");
        Objects.requireNonNull(password, "password");
        Objects.requireNonNull(sslMode, "sslMode");
        Objects.requireNonNull(tables, "tables");
        properties = Map.copyOf(properties);
        ConfigKeys.SOURCE_PORT.validate(port);
        // The default name is exempt, because a database name may contain any character.
        if (!name.equals(database) && !NAME.matcher(name).matches()) {
            throw new IllegalArgumentException("name '%s' must be 1 to %d characters of A-Z, a-z, 0-9, '_', '-' and '.'"
                    .formatted(name, MAX_NAME_LENGTH));
        }
    }

    /** Creates a source without additional driver properties. */
    public SourceConfig(
            String name,
            String host,
            int port,
            String database,
            String user,
            Secret password,
            String sslMode,
            TableNames tables) {
        this(name, host, port, database, user, password, sslMode, tables, Map.of());
    }

    /** Creates a source named after its database. */
    public SourceConfig(
            String host, int port, String database, String user, Secret password, String sslMode, TableNames tables) {
        this(database, host, port, database, user, password, sslMode, tables);
    }

    /** Returns a copy with file-backed secrets reread, as the next login will use them. */
    public SourceConfig current() {
        Map<String, Secret> refreshed = new HashMap<>(properties);
        refreshed.replaceAll((_, value) -> Secret.of(value.current()));
        return new SourceConfig(
                name,
                host,
                port,
                database,
                refreshed.getOrDefault("user", Secret.of(user)).reveal(),
                Secret.of(password.current()),
                sslMode,
                tables,
                refreshed);
    }

    /** Whether both sources refer to the same tables. Compares the settings only; host aliases are not detected. */
    boolean sharesTablesWith(SourceConfig other) {
        return host.equalsIgnoreCase(other.host)
                && port == other.port
                && database.equals(other.database)
                && tables.equals(other.tables);
    }

    /** Returns the JDBC URL, without credentials. */
    public String jdbcUrl() {
        return "jdbc:postgresql://%s:%s/%s?sslmode=%s%s"
                .formatted(
                        host,
                        port,
                        java.net.URLEncoder.encode(database, java.nio.charset.StandardCharsets.UTF_8),
                        sslMode,
                        // The driver would take the first host that answers, even a standby.
                        host.contains(",") ? "&targetServerType=preferPrimary" : "");
    }
}
