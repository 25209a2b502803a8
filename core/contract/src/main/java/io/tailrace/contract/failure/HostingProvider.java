package io.tailrace.contract.failure;

import io.tailrace.contract.name.TableNames;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The hosting provider of a PostgreSQL server, detected from its roles. Used only to select advice in error messages;
 * privileges are always checked on the server.
 */
public enum HostingProvider {
    AMAZON(
            "rds_replication",
            "run GRANT rds_replication TO %s as the master user",
            "set rds.logical_replication = 1 in the parameter group (Aurora: the cluster's) and reboot the writer"),
    ALLOYDB(
            "alloydbsuperuser",
            "run ALTER ROLE %s REPLICATION as a member of alloydbsuperuser",
            "set the database flag alloydb.logical_decoding to on"),
    CLOUD_SQL(
            "cloudsqlsuperuser",
            "run ALTER ROLE %s REPLICATION as a member of cloudsqlsuperuser",
            "set the database flag cloudsql.logical_decoding to on"),
    AZURE(
            "azure_pg_admin",
            "run ALTER ROLE %s REPLICATION as the server's administrator",
            "set the server parameter wal_level to logical in Azure and restart the server"),
    NEON(
            "neon_superuser",
            "in place of %s use a role created with Neon's console, CLI or API",
            "enable logical replication in the settings of the Neon project"),
    SUPABASE(
            "supabase_admin",
            "run ALTER ROLE %s REPLICATION as postgres, or connect as postgres",
            "restore Supabase's default, wal_level = logical"),
    OTHER("", "run ALTER ROLE %s REPLICATION", "run ALTER SYSTEM SET wal_level = 'logical' and restart the server");

    private final String markerRole;
    private final String replicationAdvice;
    private final String walLevelAdvice;

    HostingProvider(String markerRole, String replicationAdvice, String walLevelAdvice) {
        this.markerRole = markerRole;
        this.replicationAdvice = replicationAdvice;
        this.walLevelAdvice = walLevelAdvice;
    }

    /** Returns SQL that selects the name of the matching constant. */
    public static String detectionQuery() {
        return Stream.of(values())
                .filter(hosting -> hosting != OTHER)
                .map(hosting ->
                        "WHEN pg_catalog.to_regrole('%s') IS NOT NULL THEN '%s'".formatted(hosting.markerRole, hosting))
                .collect(Collectors.joining(" ", "SELECT CASE ", " ELSE 'OTHER' END"));
    }

    /** Returns advice on granting the replication privilege to a role. */
    public String replicationAdvice(String role) {
        return replicationAdvice.formatted(TableNames.quoted(role));
    }

    /** Returns advice on setting {@code wal_level} to {@code logical}. */
    public String walLevelAdvice() {
        return walLevelAdvice;
    }
}
