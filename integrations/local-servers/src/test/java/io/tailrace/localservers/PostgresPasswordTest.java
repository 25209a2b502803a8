package io.tailrace.localservers;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.localservers.harness.SqlRunner;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.attribute.PosixFilePermissions;
import java.sql.DriverManager;
import java.sql.SQLException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@Tag("servers")
class PostgresPasswordTest {

    private static final String OPEN_RULES = """
            local   all           all                  trust
            host    all           all   127.0.0.1/32   trust # as before
            host    replication   all   127.0.0.1/32   trust
            host    all           all   10.0.0.0/8     reject
            """;

    @TempDir
    private Path data;

    @Test
    void everyStartEndsWithThePasswordOfTheFileAndNoOther() throws Exception {
        try (EmbeddedPostgres fresh = start()) {
            assertClosed(fresh, "postgres");
            // The driver finds the password by itself.
            new SqlRunner(fresh.jdbcUrl())
                    .execute(
                            "SELECT pg_create_logical_replication_slot('kept', 'pgoutput')",
                            "CREATE USER app; ALTER ROLE postgres PASSWORD NULL");
            fresh.stopImmediate();
        }

        // The directory of an earlier release, after a crash.
        Files.writeString(data.resolve("pg_hba.conf"), OPEN_RULES);
        Files.delete(data.resolve("pgpass"));
        try (EmbeddedPostgres converted = start()) {
            assertClosed(converted, "postgres");
            assertClosed(converted, "app");
            assertThat(data.resolve("pg_hba.conf")).hasContent(OPEN_RULES.replace("trust", "scram-sha-256"));
            SqlRunner sql = new SqlRunner(converted.jdbcUrl());
            assertThat(sql.texts("SELECT slot_name FROM pg_replication_slots")).containsExactly("kept");
            sql.execute("ALTER ROLE postgres PASSWORD 'guessed'");
        }

        // The file no longer fits the data, as after a restore.
        try (EmbeddedPostgres repaired = start()) {
            assertClosed(repaired, "postgres");
        }

        Files.writeString(data.resolve("pgpass"), "db.example:5432:shop:me:mine\n");
        assertThatThrownBy(this::start).hasMessageContaining("was not written by Tailrace");
        assertThat(data.resolve("pgpass")).content().contains("mine");
    }

    private EmbeddedPostgres start() {
        return EmbeddedPostgres.builder()
                .dataDirectory(data)
                .setting("fsync", "off")
                .start();
    }

    private void assertClosed(EmbeddedPostgres server, String role) throws IOException, SQLException {
        String url = server.jdbcUrl().replace("user=postgres", "user=" + role);
        assertThatThrownBy(
                        () -> DriverManager.getConnection(url, role, "guessed").close())
                .hasMessageContaining("password authentication failed");
        Path file = data.resolve("pgpass");
        assertThat(Files.getPosixFilePermissions(file)).isEqualTo(PosixFilePermissions.fromString("rw-------"));
        String password = Files.readString(file).strip().replaceFirst("(?s).*:", "");
        DriverManager.getConnection(url, role, password).close();
        assertThat(data.resolve("server.log")).content().doesNotContain(password);
    }
}
