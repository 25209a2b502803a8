package io.tailrace.schema;

import io.tailrace.contract.name.TableNames;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The database roles of an installation, and the SQL that gives each its rights. Several parts may have the same role.
 *
 * @param owner runs the migrations, and so owns the schema
 * @param operator runs the verbs that look at rows or change them
 */
public record PartRoles(String owner, String engine, String executor, String operator) {

    /**
     * Returns the script that creates the roles. It can be run again.
     *
     * @throws IllegalArgumentException if a name cannot be quoted
     */
    public String createScript(String database) {
        SqlTemplate template = SqlTemplate.of(TableNames.DEFAULT)
                .withName("database", database)
                .withName("owner", owner)
                .withName("engine", engine);
        String logins = Stream.of(owner, engine, executor, operator)
                .distinct()
                .map(role -> template.withRole(role).fillResource("role_login.sql"))
                .collect(Collectors.joining());
        return "-- Tailrace's roles. Run this as the administrator before the first migration, and then set their passwords.\n"
                + InstallScript.wrapInTransaction(logins + "\n" + template.fillResource("role_rights.sql"));
    }

    /**
     * Returns the script that grants the tables and functions. It can be run again. A migration passes its new
     * functions on by itself, but not every right on a table, so the page of an upgrade may ask for that.
     *
     * @throws IllegalArgumentException if a name cannot be quoted
     */
    public String grantScript(TableNames tables) {
        SqlTemplate template = SqlTemplate.of(tables);
        String grants = String.join(
                "\n",
                template.withRole(engine).fillResource("grants_engine.sql"),
                "-- The executor. It first gets an application's grants, for handlers that publish or schedule.\n"
                        + new RoleGrant(executor, RoleGrant.Kind.EXECUTOR).sql(tables, Scope.ALL),
                RoleGrant.withFunctions(template).withRole(operator).fillResource("grants_operator.sql"));
        return "-- The rights of Tailrace's parts. Run this as the owner after the first migration, and again if an upgrade asks for it.\n"
                + InstallScript.wrapInTransaction(grants);
    }
}
