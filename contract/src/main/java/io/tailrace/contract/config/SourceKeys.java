package io.tailrace.contract.config;

import io.tailrace.contract.name.TableNames;
import java.util.ArrayList;
import java.util.List;

/** The keys of a source, wherever one stands. */
final class SourceKeys {

    /** Its last segment: a source without it is called as its database. */
    static final String NAME = "name";

    final Key<String> name;
    final Key<String> host;
    final Key<Integer> port;
    final Key<String> database;
    final Key<String> user;
    final Key<String> password;
    final Key<String> sslMode;
    final List<Key<String>> tls;
    final Key<String> properties;
    final Key<String> schema;
    final Key<String> outbox;
    final Key<String> internalCommand;

    /** @param section where they stand, such as {@code source} */
    SourceKeys(String section) {
        name = Key.of(
                section + "." + NAME,
                ValueType.TEXT,
                "Used in slot, publication, groups and `ce_source`: 1 to %d letters, digits, `_`, `-`, `.`. Cannot be changed."
                        .formatted(SourceConfig.MAX_NAME_LENGTH));
        host = Key.of(section + ".host", Addresses.DATABASE_HOST, "PostgreSQL host.")
                .byDefault("localhost");
        port = Key.of(section + ".port", ValueType.NUMBER, "PostgreSQL port.")
                .between(1, 65_535)
                .byDefault(5432);
        database = Key.of(section + ".database", Addresses.DATABASE, "Database name.");
        user = Key.of(section + ".user", ValueType.TEXT, "Login role.");
        password = Key.of(section + ".password", ValueType.TEXT, "Its password.")
                .byDefault("")
                .asSecret();
        sslMode = Key.of(
                        section + ".sslmode",
                        ValueType.oneOf(List.of("disable", "allow", "prefer", "require", "verify-ca", "verify-full")),
                        "As in libpq.")
                .byDefault("prefer");
        tls = tls(section);
        properties = optional(section + ".properties.*", "JDBC driver properties. Never printed.")
                .asSecret();
        schema = Key.of(section + ".tables.schema", ValueType.TEXT, "Schema name.")
                .byDefault(TableNames.DEFAULT.schema());
        outbox = Key.of(section + ".tables.outbox", ValueType.TEXT, "Event table.")
                .byDefault(TableNames.DEFAULT.outbox());
        internalCommand = Key.of(section + ".tables.internal-command", ValueType.TEXT, "Command table.")
                .byDefault(TableNames.DEFAULT.internalCommand());
    }

    /** In the order of the reference page. */
    List<Key<?>> all() {
        List<Key<?>> all = new ArrayList<>(List.of(name, host, port, database, user, password, sslMode));
        all.addAll(tls);
        all.addAll(List.of(properties, schema, outbox, internalCommand));
        return all;
    }

    private static List<Key<String>> tls(String section) {
        return List.of(
                optional(section + ".sslrootcert", "Trusted authorities: a PEM file or `system`."),
                optional(section + ".sslcert", "Client certificate file (PEM)."),
                optional(section + ".sslkey", "Client key file."),
                optional(section + ".sslpassword", "Password of an encrypted `sslkey`.")
                        .asSecret());
    }

    private static Key<String> optional(String path, String description) {
        return Key.of(path, ValueType.TEXT, description).byDefault("");
    }
}
