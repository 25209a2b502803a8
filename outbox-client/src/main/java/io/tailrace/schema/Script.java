package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;

/** Generates the psql script for a new installation, with the same steps as {@link Migrator}. */
final class Script {

    private static final String HEAD = """
            -- Tailrace: %s, for a new installation. Run it once:
            --     psql -v ON_ERROR_STOP=1 -d <database> -f <this file>
            -- A second run stops at the first table and changes nothing.
            """;

    private Script() {}

    static String of(TableNames tables, Scope scope, Ownership ownership, Grants grants) {
        boolean captured = scope == Scope.ALL;
        Template template = Template.of(tables).with(ownership).with("captured", Boolean.toString(captured));
        StringBuilder out = new StringBuilder(
                HEAD.formatted(captured ? "tables, functions, publication and slot" : "the inbox of a handler"));
        out.append(transaction(template.fillResource("checks.sql")
                + template.fill("\nCREATE SCHEMA IF NOT EXISTS ${schema};\n\n")
                + template.fillResource("schema_version.sql")));
        for (Migration migration : Migration.of(scope)) {
            // In a new installation, an existing function or view belongs to the application.
            out.append(transaction(migration.sql(template).replaceAll("(?m)^( *CREATE) OR REPLACE", "$1")));
        }
        if (captured) {
            out.append(transaction(template.fillResource("publication.sql")));
            out.append("\n").append(template.fillResource("slot.sql"));
            out.append(transaction(template.fillResource("source.sql")));
        }
        grants.sql(template, scope).values().forEach(sql -> out.append(transaction(sql)));
        return out.toString();
    }

    static String transaction(String sql) {
        return "\nBEGIN;\n\n" + sql + "\nCOMMIT;\n";
    }
}
