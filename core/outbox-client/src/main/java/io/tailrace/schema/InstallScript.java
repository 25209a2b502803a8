package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;

/** Generates the psql script for a new installation, with the same steps as {@link Migrator}. */
final class InstallScript {

    private static final String HEADER = """
            -- Tailrace: %s, for a new installation. Run it once:
            --     psql -v ON_ERROR_STOP=1 -d <database> -f <this file>
            -- A second run stops at the first table and changes nothing.
            """;

    private InstallScript() {}

    static String generate(TableNames tables, Scope scope, Ownership ownership, Grants grants) {
        boolean captured = scope == Scope.ALL;
        SqlTemplate template = SqlTemplate.of(tables).with(ownership).with("captured", Boolean.toString(captured));
        StringBuilder out = new StringBuilder(
                HEADER.formatted(captured ? "tables, functions, publication and slot" : "the inbox of a handler"));
        out.append(wrapInTransaction(template.fillResource("checks.sql")
                + "\n" + Backups.readScript()
                + template.fill("CREATE SCHEMA IF NOT EXISTS ${schema};\n\n")
                + template.fillResource("schema_version.sql")));
        for (Migration migration : Migration.of(scope)) {
            // In a new installation, an existing function or view belongs to the application.
            out.append(wrapInTransaction(migration.sql(template).replaceAll("(?m)^( *CREATE) OR REPLACE", "$1")));
        }
        if (captured) {
            out.append(wrapInTransaction(template.fillResource("publication.sql")));
            out.append("\n").append(template.fillResource("slot.sql"));
            out.append(wrapInTransaction(template.fillResource("source.sql")));
        }
        grants.sql(template, scope).values().forEach(sql -> out.append(wrapInTransaction(sql)));
        return out.append(wrapInTransaction(Backups.adviceScript(template))).toString();
    }

    static String wrapInTransaction(String sql) {
        return "\nBEGIN;\n\n" + sql + "\nCOMMIT;\n";
    }
}
