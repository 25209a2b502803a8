package io.tailrace.cli.verbs;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that the verbs report pauses, missing grants, what a migration has done, and a taken port. */
@RealParts
@Tag("long")
class OperatorChecksTest {

    @TempDir
    Path directory;

    @Test
    void statusShowsPauseAndDoesNotCallItsCommandsDue(Stack stack) throws Exception {
        configure(stack, 0);
        run("db", "migrate");
        stack.execute(
                "SELECT tailrace.pause_commands('mail', 'operator', 'maintenance')",
                "INSERT INTO tailrace.internal_command (command_name, ordering_key) VALUES ('mail', 'a'), ('ship', 'a'), ('ship', 'b')",
                "UPDATE tailrace.internal_command SET hold = 'mail', place = 1, turn = 1 WHERE command_name = 'mail'");

        assertThat(run("status").out())
                .contains("3 pending (1 due, 1 blocked, 1 paused)")
                .containsPattern("paused commands.* mail");
    }

    @Test
    void dbCheckReportsMissingGrants(Stack stack) throws Exception {
        configure(stack, 0);
        String role = stack.database() + "_app";
        stack.execute("CREATE ROLE " + role);
        run("db", "migrate", "--grant-insert-to", role);
        assertThat(run("db", "check", "--grant-insert-to", role).exitCode()).isZero();

        stack.execute("REVOKE INSERT ON tailrace.outbox FROM " + role);
        CliResult missing = run("db", "check", "--grant-to", role + ",misspelled", "-o", "json");
        assertThat(missing.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(missing.out())
                .contains(
                        "INSERT on outbox",
                        "EXECUTE on begin_delivery",
                        "db migrate --grant-to " + role,
                        "role misspelled");

        run("db", "migrate", "--grant-to", role);
        assertThat(run("db", "check", "--grant-to", role).exitCode()).isZero();
    }

    @Test
    void migrationChecksItsRolesBeforeItChangesAnything(Stack stack) throws Exception {
        configure(stack, 0);

        CliResult misspelt = run("db", "migrate", "--grant-to", "postgres,shopapp", "--grant-insert-to", "shopweb");
        assertThat(misspelt.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(misspelt.err()).contains("shopapp", "shopweb", "Nothing was changed");

        CliResult first = run("db", "migrate", "--grant-to", "public");
        assertThat(first.out().lines().limit(4))
                .satisfiesExactly(
                        line -> assertThat(line).isEqualTo("created schema tailrace"),
                        line -> assertThat(line).matches("applied \\d+ migration files"),
                        line -> assertThat(line).startsWith("created publication"),
                        line -> assertThat(line).matches("created slot \\w+"));
        assertThat(first.err()).containsOnlyOnce("max_slot_wal_keep_size");
        assertThat(run("db", "migrate").err()).doesNotContain("max_slot_wal_keep_size");
    }

    @Test
    void failedMigrationNamesWhatItLeavesBehind(Stack stack) throws Exception {
        configure(stack, 0);
        stack.execute("""
                CREATE FUNCTION refuse() RETURNS event_trigger LANGUAGE plpgsql AS $$ BEGIN
                    IF EXISTS (SELECT FROM pg_replication_slots WHERE database = current_database()) THEN
                        RAISE 'no grants today';
                    END IF;
                END $$;
                CREATE EVENT TRIGGER refuse ON ddl_command_start WHEN TAG IN ('GRANT') EXECUTE FUNCTION refuse()""");

        CliResult failed = run("db", "migrate", "--grant-to", "postgres");
        assertThat(failed.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(failed.err())
                .contains("no grants today", "migration files in schema tailrace", "publication tailrace_")
                .contains("slot tailrace_", "keeps WAL", "pg_drop_replication_slot");

        stack.execute("DROP FUNCTION refuse CASCADE");
        assertThat(run("db", "migrate", "--grant-to", "postgres").exitCode()).isZero();
    }

    @Test
    void dbCheckNamesWhatWouldStopASubscriber(Stack stack) throws Exception {
        configure(stack, 0);
        run("db", "migrate");
        stack.execute(
                "CREATE PUBLICATION everything FOR ALL TABLES",
                "CREATE PUBLICATION inserts FOR TABLE tailrace.outbox WITH (publish = 'insert')",
                "CREATE PUBLICATION listed FOR TABLE tailrace.outbox");
        String fix = "ALTER PUBLICATION listed ADD TABLE \"tailrace\".\"subscriber_signal\"";

        CliResult check = run("db", "check");
        assertThat(check.exitCode()).isZero();
        assertThat(check.err()).containsOnlyOnce("PostgreSQL subscriber").contains(fix);

        stack.execute(fix, "ALTER TABLE tailrace.internal_command REPLICA IDENTITY FULL");
        assertThat(run("db", "check").err())
                .containsOnlyOnce("PostgreSQL subscriber")
                .contains("publication everything", "internal_command", "Run tailrace db migrate");
        assertThat(run("db", "migrate").err()).doesNotContain("PostgreSQL subscriber");
    }

    @Test
    void takenPortIsRefusedBeforeAnyPartStarts(Stack stack) throws Exception {
        try (ServerSocket taken = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            configure(stack, taken.getLocalPort());
            // An engine that started would refuse the database, which is not migrated.
            assertThat(run("run", "engine").err()).contains("http: cannot listen");
        }
    }

    private void configure(Stack stack, int httpPort) throws Exception {
        Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 1, replication: 1, min-insync-replicas: 1}
                http: {host: 127.0.0.1, port: %d}
                """.formatted(
                stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers(), httpPort));
    }

    private CliResult run(String... arguments) {
        List<String> line = new ArrayList<>(List.of(arguments));
        line.addAll(List.of("-c", directory.resolve("tailrace.yml").toString()));
        return CliRunner.tailrace(line.toArray(String[]::new));
    }
}
