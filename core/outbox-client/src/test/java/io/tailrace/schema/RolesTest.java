package io.tailrace.schema;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.TableNames;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Repository;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Statement;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Verifies each cell of the privilege table in {@code docs/reference/roles.md}. */
@RealParts
class RolesTest {

    private static final String ID = "'0190b7a0-0000-7000-8000-000000000001'";

    /** Maps the first cell of a table row to statements that are either all allowed or all denied. */
    private static final Map<String, List<String>> ACTIONS = Map.ofEntries(
            Map.entry(
                    "Write unsigned messages with `pg_logical_emit_message`, before the REVOKE",
                    List.of("SELECT pg_logical_emit_message(true, 'tailrace.outbox', 'x')")),
            Map.entry(
                    "Publish events with any id, name, key, user and tenant",
                    List.of(
                            "INSERT INTO tailrace.outbox (id, event_name, user_id, tenant_id) VALUES (:id, 'a.b', 'u', 't')",
                            "SELECT tailrace.emit('a.b', id => :id, tenant_id => 't')")),
            Map.entry(
                    "Schedule commands with any name, key, user and tenant",
                    List.of(
                            "INSERT INTO tailrace.internal_command (command_name, user_id, tenant_id) VALUES ('a', 'u', 't')")),
            Map.entry(
                    "Learn the id of a pending command from its dedup key",
                    List.of(
                            "SELECT 1 WHERE (SELECT scheduled FROM tailrace.schedule_command('a', 'invoice', 'ignore')) = :id")),
            Map.entry(
                    "Read the state of any command by its id, without its payload or error",
                    List.of("SELECT 1 FROM tailrace.command_state(:id) WHERE state = 'WAITING'")),
            Map.entry(
                    "Cancel, move, replace, requeue or skip any command by its id",
                    List.of(
                            "SELECT 1 WHERE tailrace.cancel_command(:id) = 'OK'",
                            "SELECT 1 WHERE tailrace.request_cancel(:id) = 'OK'",
                            "SELECT 1 WHERE tailrace.reschedule_command(:id, now()) = 'OK'",
                            "SELECT tailrace.run_command_now(:id)",
                            "SELECT tailrace.replace_command(:id)",
                            "SELECT tailrace.requeue_command(:id)",
                            "SELECT tailrace.skip_command(:id)")),
            Map.entry(
                    "Declare, change or remove any schedule that no executor has declared",
                    List.of(
                            "SELECT tailrace.declare_schedule('a', 'a', '@daily')",
                            "SELECT tailrace.remove_schedule('a')")),
            Map.entry(
                    "List, pause, resume, run or advance schedules",
                    List.of(
                            "SELECT tailrace.list_schedules()",
                            "SELECT tailrace.list_occurrences('a')",
                            "SELECT tailrace.pause_schedule('a')",
                            "SELECT tailrace.resume_schedule('a')",
                            "SELECT tailrace.run_schedule_now('a')",
                            "SELECT tailrace.drop_schedule('a')",
                            "SELECT tailrace.advance_schedule('a', :id, '{}', now(), false)",
                            "SELECT tailrace.reject_schedule('a', :id, 'x')",
                            "SELECT tailrace.adopt_schedule('a', 'a', '@daily', NULL, NULL, NULL, NULL, NULL, NULL, NULL, 'starting')",
                            "SELECT tailrace.due_schedules('{}', true)",
                            "SELECT tailrace.settle_schedules(true)",
                            "SELECT tailrace.measure_schedules(1)",
                            "SELECT tailrace.rewind_schedules()")),
            Map.entry(
                    "List limits, or change what they count",
                    List.of(
                            "SELECT tailrace.list_limits()",
                            "SELECT tailrace.sync_permits('commands', :id, 1, '[]', 1000)",
                            "SELECT tailrace.wake_limited('commands')",
                            "DELETE FROM tailrace.limit_spent")),
            Map.entry(
                    "Read the key that signs messages",
                    List.of("SELECT FROM tailrace.message_signing WHERE key IS NOT NULL")),
            Map.entry(
                    "Sign a message of its own making",
                    List.of(
                            "SELECT tailrace.write_message('tailrace.outbox', 'x')",
                            "SELECT tailrace.write_control('{}')",
                            "UPDATE tailrace.message_key SET unsigned_until = 'infinity'")),
            Map.entry(
                    "Mark an event as handled for an executor's subscription",
                    List.of(
                            "SELECT tailrace.begin_delivery('shipping', :id)",
                            "SELECT tailrace.complete_delivery('shipping', :id)",
                            "SELECT tailrace.purge_inbox('shipping', '30 days')",
                            "DELETE FROM tailrace.inbox_owner")),
            Map.entry(
                    "Mark any event as handled, under a name that is not reserved",
                    List.of("SELECT tailrace.complete_delivery('billing', :id)")),
            Map.entry(
                    "Declare a secret, which dead letters, errors and the audit feed then lack",
                    List.of("SELECT tailrace.declare_secret('event', '*', 'card')")),
            Map.entry("Have a secret erased from finished rows", List.of("""
                            DO $$ BEGIN
                                PERFORM tailrace.declare_secret('event', '*', 'card', true);
                                IF NOT EXISTS (SELECT FROM tailrace.secret_path WHERE erases) THEN RAISE insufficient_privilege; END IF;
                            END $$""")),
            Map.entry(
                    "Remove a declared secret",
                    List.of(
                            "SELECT tailrace.forget_secret('event', '*', 'card')",
                            "DELETE FROM tailrace.secret_path",
                            "UPDATE tailrace.secret_path SET erases = true")),
            Map.entry(
                    "Add a pattern to a subscription for which `inbox_owner` lists the role",
                    List.of("SELECT tailrace.change_pattern('shared', 'a.*', 'OPENED', '{}', NULL, false)")),
            Map.entry(
                    "Add a pattern to any other subscription",
                    List.of(
                            "SELECT tailrace.change_pattern('shipping', 'a.*', 'OPENED', '{}', NULL, false)",
                            "SELECT tailrace.change_pattern('unreserved', 'a.*', 'OPENED', '{}', NULL, false)")),
            Map.entry(
                    "End, move or backdate a pattern, or change what it waits for",
                    List.of(
                            "SELECT tailrace.change_pattern('shared', 'a.*', 'ENDED', '{}', NULL, false)",
                            "SELECT tailrace.change_pattern('shared', 'a.*', 'MOVED', '{shipping}', NULL, false)",
                            "SELECT tailrace.change_pattern('shared', 'a.*', 'RECEIVED', '{}', NULL, false)",
                            "SELECT tailrace.change_pattern('shared', 'a.*', 'OPENED', '{shipping}', NULL, false)",
                            "SELECT tailrace.change_pattern('shared', 'a.*', 'OPENED', '{}', '2000-01-01', false)",
                            "SELECT tailrace.change_pattern('shared', 'a.*', 'OPENED', '{}', NULL, true)",
                            "SELECT tailrace.forget_patterns('shared')",
                            "SELECT tailrace.add_pattern_wait('shared', 'a.*', 'MOVING', 'shipping', 'a.*', now())",
                            "SELECT tailrace.delete_pattern_wait('shared', 'a.*', 'MOVING', 'shipping', 'a.*')",
                            "DELETE FROM tailrace.subscription_pattern",
                            "DELETE FROM tailrace.subscription_wait")),
            Map.entry(
                    "Mark a command as completed",
                    List.of(
                            "UPDATE tailrace.internal_command SET status = 'COMPLETED'",
                            "INSERT INTO tailrace.internal_command (command_name, status) VALUES ('a', 'COMPLETED')",
                            "SELECT tailrace.complete_command(:id, 0, 0)")),
            Map.entry(
                    "Pause or resume commands and subscriptions",
                    List.of(
                            "SELECT tailrace.pause_commands('a')",
                            "SELECT tailrace.resume_commands('a')",
                            "SELECT tailrace.pause_events('billing')",
                            "SELECT tailrace.resume_events('billing')")),
            Map.entry(
                    "Read or delete events, commands and inbox rows in the tables",
                    List.of(
                            "SELECT count(*) FROM tailrace.outbox",
                            "SELECT count(*) FROM tailrace.internal_command",
                            "SELECT count(*) FROM tailrace.delivery",
                            "DELETE FROM tailrace.outbox",
                            "DELETE FROM tailrace.internal_command",
                            "DELETE FROM tailrace.delivery")),
            Map.entry(
                    "Use the replication slot: read every payload, or skip rows",
                    List.of(
                            "SELECT pg_replication_slot_advance(slot_name, confirmed_flush_lsn) FROM pg_replication_slots WHERE database = current_database()")),
            Map.entry(
                    "Call `pg_logical_emit_message` after the REVOKE",
                    List.of("SELECT pg_logical_emit_message(true, 'tailrace.control', 'x')")));

    @Test
    void privilegesMatchDocumentedTable(Stack stack) throws Exception {
        List<String[]> lines = Files.readAllLines(Repository.path("docs/reference/roles.md")).stream()
                .filter(line -> line.startsWith("| "))
                .skip(1)
                .map(line -> line.substring(2).split(" \\| ?"))
                .toList();
        assertThat(lines).extracting(line -> line[0]).containsExactlyInAnyOrderElementsOf(ACTIONS.keySet());
        List<String> roles = List.of("_login", "_insert", "_inbox", "_engine").stream()
                .map(stack.namespace()::concat)
                .toList();
        for (String role : roles) {
            stack.execute("CREATE ROLE " + role);
        }
        try (Connection connection = stack.connect()) {
            Grants grants = new Grants(List.of(roles.get(2)), List.of(roles.get(1)));
            Schema.migrate(
                    connection, TableNames.DEFAULT, Scope.ALL, SchemaTestDatabase.ownership(stack), grants, _ -> {});
            String engine = roles.get(3);
            stack.execute(
                    "ALTER ROLE " + engine + " REPLICATION",
                    "GRANT USAGE ON SCHEMA tailrace TO " + engine,
                    "GRANT SELECT, UPDATE ON tailrace.source TO " + engine,
                    "INSERT INTO tailrace.internal_command (id, command_name, dedup_key) VALUES (" + ID
                            + ", 'a', 'invoice')");
            stack.execute("SELECT tailrace.wake_held('shipping', 1)");
            for (String role : roles) {
                stack.execute("INSERT INTO tailrace.inbox_owner VALUES ('shared', '" + role + "')");
            }
            Schema.acceptUnsignedMessages(connection, TableNames.DEFAULT);
            String notice = Schema.messageNotice(connection, TableNames.DEFAULT).orElseThrow();
            connection.setAutoCommit(false);
            check(connection, roles, lines.get(0));
            stack.execute(notice.substring(notice.indexOf("REVOKE"), notice.lastIndexOf(';')) + ", " + engine);
            for (String[] line : lines.subList(1, lines.size())) {
                check(connection, roles, line);
            }
        } finally {
            stack.execute("DROP OWNED BY " + String.join(", ", roles), "DROP ROLE " + String.join(", ", roles));
        }
    }

    private static void check(Connection connection, List<String> roles, String[] line) throws SQLException {
        for (String sql : ACTIONS.getOrDefault(line[0], List.of())) {
            for (int column = 0; column < roles.size(); column++) {
                assertThat(attempt(connection, roles.get(column), sql))
                        .as("%s: %s", roles.get(column), sql)
                        .isEqualTo(line[column + 1]);
            }
        }
    }

    private static String attempt(Connection connection, String role, String sql) throws SQLException {
        try (Statement statement = connection.createStatement()) {
            statement.execute("SET LOCAL SESSION AUTHORIZATION " + role);
            boolean isQuery = statement.execute(sql.replace(":id", ID));
            return !isQuery || statement.getResultSet().next() ? "yes" : "no rows";
        } catch (SQLException e) {
            return "42501".equals(e.getSQLState()) ? "no" : e.toString();
        } finally {
            connection.rollback();
        }
    }
}
