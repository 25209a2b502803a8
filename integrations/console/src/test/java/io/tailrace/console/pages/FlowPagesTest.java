package io.tailrace.console.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Response;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.operations.OperatorLog;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import io.tailrace.testkit.MutableClock;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

@RealParts
class FlowPagesTest {

    private static final String ID = "0190b7a0-0000-7000-8000-000000000001";
    private static final String TOKEN = UUID.randomUUID().toString();
    private static final ConsoleOptions WRITABLE = new ConsoleOptions(false, false);

    @Test
    void showsAndChangesOneSourceWhileAnotherIsDown(Stack stack) throws Exception {
        try (TcpProxy down = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            down.refuse();
            TailraceConfig config = config(
                    stack,
                    stack.bootstrapServers(),
                    List.of(
                            source(stack, "east", down.port()),
                            source(stack, "west", stack.postgres().port())));
            stack.createTopic("operations", 1);
            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name, ordering_key, place, status, halts) VALUES ('mail', 'k', 1, 'DEAD', true)");
            try (Console console = new Console(config, WRITABLE, Clock.systemUTC())) {
                shows(
                        console,
                        "",
                        "",
                        "Engine of west is not running",
                        "Router is not running",
                        "find?q=k",
                        "PostgreSQL of east could not be read",
                        "&lt;b&gt;</a> is 3 h late, with 1 due",
                        "Is it keeping up? No.");
                assertThat(send(console, "POST", "command-cancel", "id=" + ID).body())
                        .contains("[east, west]");

                String command = "source=west&name=<b>&id=" + ID;
                assertThat(send(console, "POST", "command-reschedule", command + "&at=soon")
                                .headers()
                                .get("Location"))
                        .startsWith("./command?at=soon&id=" + ID)
                        .endsWith("&source=west");
                send(console, "POST", "command-reschedule", command + "&at=2999-01-01T09:00");
                shows(console, "commands", command, "2999-01-01 09:00:00 UTC", "Run now", "--source west");
                send(console, "POST", "command-run-now", command);
                send(console, "POST", "name-pause", "source=west&name=*&channel=commands&why=maintenance");
                shows(console, "commands", "", "state=paused");
                shows(console, "names", "", "maintenance", "An operator must resume it");
                send(console, "POST", "name-resume", "source=west&name=*&channel=commands");
                send(console, "POST", "command-cancel", command);
                shows(console, "command", command, ">cancelled</span>");
            }
            assertThat(new OperatorLog(config).latest())
                    .extracting(OperatorLog.Entry::action)
                    .containsExactly(
                            "commands cancel",
                            "commands resume",
                            "commands pause",
                            "commands run-now",
                            "commands reschedule");
        }
    }

    @Test
    void listsLimitsAndWhetherRowsWait(Stack stack) throws Exception {
        TailraceConfig config = config(
                stack,
                stack.bootstrapServers(),
                List.of(source(stack, "west", stack.postgres().port())));
        stack.execute(
                "SELECT tailrace.confirm_limit('commands', 'partner', '{<b>*}', 'rate 5/s', 1)",
                "SELECT tailrace.confirm_limit('billing', 'bank', '{*}', 'max-running 2', 1)",
                "UPDATE tailrace.limit_rule SET confirmed_at = now() + interval '1 hour'",
                "SELECT tailrace.park_flow('commands', 'limit partner <b>', 'partner', NULL)");
        try (Console console = new Console(config, WRITABLE, Clock.systemUTC())) {
            shows(console, "names", "", "&lt;b&gt;*");
            assertThat(send(console, "GET", "names", "").body())
                    .containsSubsequence("bank", "max-running 2", "not reached", "partner", "rate 5/s", "rows wait");
        }
    }

    @Test
    void offersOnlyWhatCanWorkForARunningCommandAndAPause(Stack stack) throws Exception {
        TailraceConfig config = config(
                stack,
                stack.bootstrapServers(),
                List.of(source(stack, "west", stack.postgres().port())));
        stack.createTopic("operations", 1);
        stack.execute(
                "UPDATE tailrace.internal_command SET tenant_id = 'north', claim_token = gen_random_uuid(), claimed_until = now() + interval '1 hour'",
                "INSERT INTO tailrace.internal_command (command_name, tenant_id, hold) VALUES ('print', 'south', 'print')",
                "SELECT tailrace.hold_name('commands', 'print', 'missing', NULL, NULL, NULL)");
        String command = "name=<b>&tenant=north&id=" + ID;
        try (Console console = new Console(config, WRITABLE, Clock.systemUTC())) {
            shows(console, "command", command, "That run is not interrupted");
            assertThat(send(console, "GET", "command", command).body())
                    .doesNotContain("command-run-now", "command-reschedule");

            assertThat(send(console, "POST", "command-cancel", command)
                            .headers()
                            .get("Location"))
                    .contains("tenant=north");
            shows(console, "commands", command, "will not be retried", "--tenant=north");
            shows(console, "command", command, "cancellation requested");
            assertThat(send(console, "GET", "command", command).body()).doesNotContain("command-cancel");
            shows(console, "command", command, "Run 1", "It uses an attempt");
            send(console, "POST", "command-end-lease", command);
            shows(console, "command", command, ">due</span>");
            shows(console, "commands", "name=<b>&tenant=south", "No pending command matches");
            shows(console, "commands", "tenant=south&state=running", "No running command was found");

            shows(console, "names", "", "no handler");
            assertThat(send(console, "GET", "names", "").body()).doesNotContain("name-resume");

            stack.execute("SELECT tailrace.hold_name('commands', 'mail@north', 'broken', NULL, NULL, 1000)");
            send(console, "POST", "name-pause", "channel=commands&name=sales.*");
            shows(console, "names", "", "commands?name=mail&amp;tenant=north", "rows?name=sales.*&amp;status=pending");
            send(console, "POST", "name-pause", "channel=commands&name=*&tenant=east");
            shows(console, "names", "", "value=\"*@east\"", "rows?name=*&amp;status=pending&amp;tenant=east");
        }
    }

    @Test
    void countsACommandOnceThatFinishesBetweenTwoReads(Stack stack) throws Exception {
        TailraceConfig config = config(
                stack,
                stack.bootstrapServers(),
                List.of(source(stack, "west", stack.postgres().port())));
        try (Console console = new Console(config, WRITABLE, MutableClock.at(Instant.now()))) {
            shows(console, "", "", "is 3 h late, with 1 due");
            stack.execute("UPDATE tailrace.internal_command SET status = 'COMPLETED', completed_at = now()");

            shows(console, "commands", "", "status=completed");
            assertThat(send(console, "GET", "commands", "").body()).doesNotContain("state=due");
        }
    }

    @Test
    void cancelsOnlyTheCommandsThatTheConfirmationCounted(Stack stack) throws Exception {
        TailraceConfig config = config(
                stack,
                stack.bootstrapServers(),
                List.of(source(stack, "west", stack.postgres().port())));
        stack.createTopic("operations", 1);
        stack.execute(
                """
                INSERT INTO tailrace.internal_command (id, command_name, tenant_id, dedup_key, run_at)
                SELECT lpad(to_hex(n), 32, '0')::uuid, 'mail', CASE n WHEN 3 THEN 'south' ELSE 'north' END, n, now() + n * interval '1 hour'
                FROM generate_series(1, 1002) n""",
                "UPDATE tailrace.internal_command SET claim_token = gen_random_uuid(), claimed_until = now() + interval '1 hour' WHERE id = '%s'"
                        .formatted(new UUID(0, 1)));
        String north = "name=mail&tenant=north";
        try (Console console = new Console(config, WRITABLE, Clock.systemUTC())) {
            shows(console, "commands", north, "name=\"id." + new UUID(0, 2), "Cancel selected…");
            shows(console, "commands-cancel", north, "No command is selected");
            String ticked = north + "&id.%s=on&id.%s=on".formatted(new UUID(0, 2), new UUID(0, 3));
            shows(console, "commands-cancel", ticked, "Cancel 1 command<", "Only 1 of the 2 selected");
            String all = north + "&all=true";
            shows(
                    console,
                    "commands-cancel",
                    all,
                    "Cancel 1,000 commands",
                    "More commands match",
                    "1 of them is running");
            String ids = send(console, "GET", "commands-cancel", all)
                    .body()
                    .replaceFirst("(?s).*name=\"ids\" value=\"([^\"]*).*", "$1");

            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name, tenant_id) VALUES ('mail', 'north')",
                    "UPDATE tailrace.internal_command SET status = 'COMPLETED' WHERE id = '%s'"
                            .formatted(new UUID(0, 2)));
            assertThat(send(console, "POST", "commands-cancel", north + "&ids=" + ids + "+x")
                            .status())
                    .isEqualTo(400);
            send(console, "POST", "commands-cancel", north + "&ids=" + ids);
            shows(console, "commands-cancel", "name=mail&all=true", "Cancel 4 commands");
        }
        assertThat(new OperatorLog(config).latest())
                .extracting(OperatorLog.Entry::result)
                .containsExactly(
                        "998 cancelled; 1 no longer pending, and not changed; 1 running, and will not be retried");
    }

    @Test
    void showsAndChangesASchedule(Stack stack) throws Exception {
        TailraceConfig config = config(
                stack,
                stack.bootstrapServers(),
                List.of(source(stack, "west", stack.postgres().port())));
        stack.createTopic("operations", 1);
        stack.execute(
                "SELECT tailrace.declare_schedule('report', 'mail', cron => '0 2 * * *', zone => 'Europe/Berlin', ordering_key => '<b>')",
                "UPDATE tailrace.recurring_command SET next_at = '2999-01-01 01:00Z'");
        String name = "name=report";
        try (Console console = new Console(config, WRITABLE, Clock.systemUTC())) {
            shows(console, "schedules", "", "0 2 * * * (Europe/Berlin)", "2999-01-01 01:00:00 UTC");
            shows(console, "schedule", name, "2999-01-03 02:00:00 +01:00", "&lt;b&gt;", "no occurrences");
            send(console, "POST", "schedule-pause", name + "&why=<b>stocktaking");
            send(console, "POST", "schedule-run-now", name);
            shows(console, "schedule", name, "stocktaking", "Resume", "pending", "row?id=");
            send(console, "POST", "schedule-resume", name);
            send(console, "POST", "schedule-remove", name);
            shows(console, "schedule", name, "There is no schedule");
        }
        assertThat(new OperatorLog(config).latest())
                .extracting(OperatorLog.Entry::result)
                .containsExactly("removed", "resumed", "started", "paused");
    }

    @Test
    @Tag("long")
    void showsWhatIsKnownWhileServersAreDown(Stack stack) throws Exception {
        MutableClock clock = MutableClock.at(Instant.now());
        try (TcpProxy kafka = TcpProxy.to("127.0.0.1", stack.postgres().port());
                TcpProxy database = TcpProxy.to("127.0.0.1", stack.postgres().port())) {
            kafka.refuse();
            TailraceConfig config =
                    config(stack, "127.0.0.1:" + kafka.port(), List.of(source(stack, "west", database.port())));
            try (Console console = new Console(config, WRITABLE, clock)) {
                shows(console, "", "", "Kafka does not answer", "Engine is not running", "is 3 h late");
                database.refuse();
                clock.advance(Duration.ofMinutes(1));
                shows(console, "", "", "PostgreSQL could not be read", "Is it keeping up? Not known.");
            }
        }
    }

    @Test
    void dropsWhatAnEarlierVisitRead(Stack stack) throws Exception {
        MutableClock clock = MutableClock.at(Instant.now());
        try (TcpProxy database = TcpProxy.to("127.0.0.1", stack.postgres().port());
                Console console = new Console(
                        config(stack, stack.bootstrapServers(), List.of(source(stack, "west", database.port()))),
                        WRITABLE,
                        clock)) {
            shows(console, "", "", "Engine is not running", "is 3 h late");

            database.silence();
            clock.advance(Duration.ofHours(8));

            assertThat(send(console, "GET", "", "").body())
                    .doesNotContain("Engine is not running", "is 3 h late", "All is well");
            database.resume();
        }
    }

    private static Map<String, String> source(Stack stack, String name, int port) {
        return Map.of(
                "name",
                name,
                "host",
                "127.0.0.1",
                "port",
                "" + port,
                "database",
                stack.database(),
                "user",
                "postgres",
                "sslmode",
                "disable");
    }

    /** Also creates the tables, with one late command. */
    private static TailraceConfig config(Stack stack, String servers, List<Map<String, String>> sources)
            throws SQLException {
        TailraceConfig config = ConfigReader.readOrThrow(Map.<String, Object>of(
                        "namespace",
                        stack.namespace(),
                        "sources",
                        sources,
                        "kafka",
                        Map.of("bootstrap-servers", servers)))
                .subscribing(List.of(new SubscriptionConfig("billing", List.of("*"))));
        try (Connection connection = stack.connect()) {
            Schema.migrate(connection, TableNames.DEFAULT, Scope.ALL, Ownership.of(config.namespace(), "west"));
        }
        stack.execute("INSERT INTO tailrace.internal_command (id, command_name, run_at, created_at) VALUES ('" + ID
                + "', '<b>', '-infinity', now() - interval '3 hours')");
        return config;
    }

    private static void shows(Console console, String path, String query, String... texts) {
        await().pollInterval(Duration.ofMillis(10))
                .atMost(Duration.ofMinutes(3))
                .untilAsserted(
                        () -> assertThat(send(console, "GET", path, query).body())
                                .contains(texts)
                                .doesNotContain("<b>"));
    }

    private static Response send(Console console, String method, String path, String query) {
        String token = "tailrace_token=" + TOKEN;
        return console.handle(new Request(
                method, path, Request.decode(query + "&" + token), Map.of("cookie", token), "ops", Map.of()));
    }
}
