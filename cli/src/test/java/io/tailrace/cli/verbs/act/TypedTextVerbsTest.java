package io.tailrace.cli.verbs.act;

import static org.assertj.core.api.Assertions.assertThat;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.cli.CliRunner;
import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TcpProxy;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** A verb does what the operator means by a pasted or mistyped argument, or refuses, and says which it did. */
@RealParts
class TypedTextVerbsTest {

    private static final String PAUSES = "SELECT subscription || '/' || name FROM tailrace.pause";

    @TempDir
    private Path directory = Path.of("");

    @BeforeEach
    void migrate(Stack stack) throws Exception {
        stack.startFrom(SchemaUpdate.of("template").withoutSlot()::run);
        configure(stack, stack.bootstrapServers(), Map.of());
        run(0, "db migrate");
    }

    @Test
    void pauseTrimsNamesAndResumeTriesTheExactTextFirst(Stack stack) throws Exception {
        run(0, "commands pause", "a ", "\tb\r\n", "\u00a0c\u202f", "\ufeffd\u200b @north");
        assertThat(texts(stack, PAUSES))
                .containsExactlyInAnyOrder("commands/a", "commands/b", "commands/c", "commands/d@north");

        for (String impossible : List.of("mail digest", " ", "mail.digest,", "mail@", "mail@n*")) {
            run(ExitCodes.USAGE, "commands pause", "first", impossible);
        }
        assertThat(texts(stack, PAUSES)).hasSize(4);

        stack.execute("SELECT tailrace.pause_commands('a ')", "SELECT tailrace.pause_events('billing ')");
        run(0, "commands resume", "a ", "b\u00a0", " d@north");
        run(0, "subscriptions resume", "billing ");
        assertThat(texts(stack, PAUSES)).containsExactlyInAnyOrder("commands/a", "commands/c");
    }

    @Test
    void pauseTakesATenantWithBlanksOnlyIfItIsStoredSo(Stack stack) throws Exception {
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, tenant_id) VALUES ('a', 'globex'), ('a', 'odd ')");

        assertThat(run(ExitCodes.USAGE, "commands pause", "a@globex\u00a0").err())
                .contains("ends with a blank");
        run(0, "commands pause", "a@odd ", "a@globex");
        run(ExitCodes.FAILED, "commands resume", "a@globex ");

        assertThat(texts(stack, PAUSES)).containsExactlyInAnyOrder("commands/a@odd ", "commands/a@globex");
    }

    @Test
    void pauseNamesTheVersionsThatGoOnRunning(Stack stack) throws Exception {
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name) SELECT unnest('{mail,mail.v2,mail.v3,mail.vip,mailer.v2}'::text[])",
                "INSERT INTO tailrace.subscription_start VALUES ('billing', 'sales.*', now(), false)",
                """
                INSERT INTO tailrace.delivery (subscription, event_id, event_name)
                VALUES ('billing', gen_random_uuid(), 'sales.placed.v2'), ('crm', gen_random_uuid(), 'sales.placed.v3')""");

        assertThat(run(0, "commands pause mail.v2").err()).contains("go on running: mail, mail.v3.");
        assertThat(run(0, "commands pause mail").err()).contains("go on running: mail.v3.");
        assertThat(run(0, "commands pause mail mail.v3").err()).doesNotContain("running");
        assertThat(run(0, "subscriptions pause billing sales.placed").err())
                .contains("go on running: sales.placed.v2.");
    }

    @Test
    void pauseSaysThatNoRecentRowHasANameOrTenant(Stack stack) throws Exception {
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, tenant_id) VALUES ('mail', 'acme')",
                "INSERT INTO tailrace.outbox (event_name, tenant_id) VALUES ('sales.placed', 'globex')",
                "INSERT INTO tailrace.subscription_start VALUES ('billing', 'sales.*', now(), false)");

        assertThat(run(0, "commands pause mial mail@amce sales.*").err())
                .contains(
                        "No recent row has the name mial.",
                        "No recent row has the tenant 'amce'.",
                        "No recent row has a name that matches sales.*.");
        assertThat(run(0, "subscriptions pause billing sales.palced *@gloebx").err())
                .contains("the name sales.palced.", "the tenant 'gloebx'.");
        assertThat(texts(stack, PAUSES)).hasSize(5);
        assertThat(run(0, "commands pause mail ma*@acme *").err()).isEmpty();
        assertThat(run(0, "subscriptions pause billing * sales.placed@globex").err())
                .doesNotContain("No recent row");

        // An event of emit has only an inbox row, which lacks its tenant.
        stack.execute("""
                INSERT INTO tailrace.delivery (subscription, event_id, event_name, status)
                VALUES ('billing', gen_random_uuid(), 'sales.emitted', 'COMPLETED')""");
        assertThat(run(0, "subscriptions pause billing sales.emitted@initech").err())
                .doesNotContain("recent row");

        stack.execute("""
                INSERT INTO tailrace.internal_command (id, command_name)
                SELECT gen_random_uuid(), 'random' FROM generate_series(1, 51000)""");
        assertThat(run(0, "commands pause mail@acme").err()).doesNotContain("No recent row");
    }

    @Test
    void subscriptionsArePausedWhileKafkaIsSilent(Stack stack) throws Exception {
        stack.execute("INSERT INTO tailrace.subscription_start VALUES ('billing', 'sales.*', now(), false)");
        assertThat(run(ExitCodes.USAGE, "subscriptions pause biling").err()).contains("no subscription", "billing");
        run(ExitCodes.USAGE, "subscriptions pause commands");

        String[] address = stack.bootstrapServers().split(":", 2);
        try (TcpProxy kafka = TcpProxy.to(address[0], Integer.parseInt(address[1]))) {
            kafka.silence();
            configure(
                    stack,
                    "127.0.0.1:" + kafka.port(),
                    Map.of("default.api.timeout.ms", "500", "request.timeout.ms", "500"));

            assertThat(run(0, "subscriptions pause", "billing\n").err()).doesNotContain("verified");
            assertThat(run(0, "subscriptions pause crm").err()).contains("crm could not be verified");
            run(ExitCodes.USAGE, "subscriptions pause", "no such");
            assertThat(run(0, "subscriptions paused").out()).contains("billing", "crm");
            run(0, "subscriptions resume crm");
            assertThat(run(ExitCodes.FAILED, "end-lease --dry-run --channel=billing " + UUID.randomUUID())
                            .out())
                    .contains("not-leased");
        }
        assertThat(texts(stack, PAUSES)).containsExactly("billing/*");
    }

    @Test
    void searchesTryBothSpellings(Stack stack) throws Exception {
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id, place, status, halts)
                VALUES ('mail.plain', 'k', 't', 1, 'DEAD', true), ('mail.padded', E'k\\t', 't ', 2, 'DEAD', true),
                    ('mail.other', 'x', 'y', 3, 'DEAD', true)""");

        for (String verb : List.of("commands list", "rows", "keys")) {
            for (String filter : List.of("--key=k\t", "--tenant=t ")) {
                assertThat(tailrace(verb + " -o json", filter).out())
                        .as(verb + filter)
                        .contains("mail.plain", "mail.padded")
                        .doesNotContain("mail.other");
            }
        }
        assertThat(tailrace("trace", "x\u00a0").out()).contains("mail.other");
        assertThat(run(0, "rows", "--name=mail.other\u00a0").out()).contains("mail.other");
        assertThat(run(0, "commands list", "--name=mail.other\n").out()).contains("mail.other");
        assertThat(run(0, "commands count", "--name= mail.*").out()).containsPattern("stopped +3");
        stack.execute("UPDATE tailrace.internal_command SET status = 'PENDING', halts = false");
        assertThat(run(0, "commands names", "--tenant=t ").out()).contains("mail.plain", "mail.padded");
    }

    @Test
    void otherVerbsTrimNames(Stack stack) throws Exception {
        stack.execute(
                "SELECT tailrace.declare_schedule('report', 'a', every => '1 day')",
                "INSERT INTO tailrace.internal_command (command_name) VALUES ('mail'), ('mail ')");
        String pending = "SELECT command_name FROM tailrace.internal_command WHERE status = 'PENDING'";

        run(0, "schedules pause", "report\u00a0");
        assertThat(run(0, "schedules show", " report").out()).contains("paused");
        run(ExitCodes.USAGE, "commands cancel --channel=commands", "--name=ma il");
        run(0, "commands cancel", "--channel=commands\t", "--name=mail ");
        assertThat(texts(stack, pending)).containsExactly("mail");
        run(0, "commands cancel --channel=commands", "--name=mail\n");
        assertThat(texts(stack, pending)).isEmpty();
    }

    @Test
    void actionsOnDeadLettersNeverTrimAKeyOrTenant(Stack stack) throws Exception {
        writeLetters(stack, "k", "odd", "odd ");
        String events = " --channel=events -o json";

        for (String filter : List.of("--key=", "--tenant=")) {
            assertThat(run(0, "dlq list" + events, filter + "odd ").out()).contains("row-1", "row-2");
            assertThat(run(0, "dlq groups" + events, filter + "k\u00a0").out()).contains("row-0");
            for (String verb : List.of("replay", "skip", "discard")) {
                assertThat(run(ExitCodes.USAGE, "dlq " + verb + events, filter + "k\u00a0")
                                .err())
                        .contains("ends with a blank");
            }
            assertThat(run(0, "dlq discard --dry-run" + events, filter + "odd ").out())
                    .contains("row-2")
                    .doesNotContain("row-1");
        }
        run(ExitCodes.USAGE, "dlq discard" + events, "--name=sales placed");
        assertThat(run(0, "dlq list", "--channel=events\u00a0", "--name=sales.placed\u00a0")
                        .out())
                .contains("row-0", "row-1", "row-2");
    }

    @Test
    void eraseNeverTrimsAKeyOrTenant(Stack stack) throws Exception {
        TailraceConfig config = ConfigFile.read(directory.resolve("tailrace.yml"));
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(config.topicNames(), config.topics()).all(List.of()));
        }
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id)
                VALUES ('mail.plain', 'k', 't'), ('mail.padded', 'odd ', 'odd ')""");

        for (String filter : List.of("--key=k ", "--tenant=t\n")) {
            assertThat(run(ExitCodes.REFUSED, "erase --wait=0", filter).err()).contains("ends with a blank");
        }
        CliResult stored = run(0, "erase --dry-run", "--tenant=odd ", "--name=mail.* ");
        assertThat(stored.out() + stored.err()).contains("mail.padded").doesNotContain("blank", "mail.plain");
    }

    @Test
    void rescheduleRefusesATimeOverAMinutePast(Stack stack) throws Exception {
        UUID id = UUID.randomUUID();
        stack.execute(
                "INSERT INTO tailrace.internal_command (id, command_name, run_at) VALUES ('%s', 'a', '2999-01-01Z')"
                        .formatted(id));
        String isDue = "SELECT (run_at <= now())::text FROM tailrace.internal_command";
        String verb = "commands reschedule %s --at=".formatted(id);

        assertThat(run(ExitCodes.USAGE, verb + Instant.now().minusSeconds(61)).err())
                .contains("is in the past");
        assertThat(texts(stack, isDue)).containsExactly("false");

        run(0, verb + Instant.now().minusSeconds(1));
        assertThat(texts(stack, isDue)).containsExactly("true");
    }

    /** Each text is the key and the tenant of one dead letter. */
    private static void writeLetters(Stack stack, String... texts) throws Exception {
        String topic = stack.createTopic("events.dlq", 1);
        try (var producer =
                KafkaClients.producer(ClientSettings.producer(new KafkaConfig(stack.bootstrapServers(), Map.of())))) {
            for (int n = 0; n < texts.length; n++) {
                var letter = new ProducerRecord<>(topic, utf8("row-" + n), new byte[1]);
                letter.headers()
                        .add("ce_type", utf8("sales.placed"))
                        .add("ce_partitionkey", utf8(texts[n]))
                        .add("ce_tenantid", utf8(texts[n]));
                producer.send(letter).get();
            }
        }
    }

    private static byte[] utf8(String text) {
        return text.getBytes(StandardCharsets.UTF_8);
    }

    private static List<String> texts(Stack stack, String query) throws SQLException {
        return new SqlRunner(stack.jdbcUrl()).texts(query);
    }

    private void configure(Stack stack, String brokers, Map<String, String> kafkaProperties) throws IOException {
        new ObjectMapper()
                .writeValue(
                        directory.resolve("tailrace.yml").toFile(),
                        new ConfigTree(stack.postgres().port(), stack.database(), brokers)
                                .set("namespace", stack.namespace())
                                .set("kafka.properties", kafkaProperties)
                                .root());
    }

    private CliResult run(int exitCode, String words, String... typed) {
        CliResult result = tailrace(words, typed);
        assertThat(result.exitCode())
                .as("%s %s: %s", words, List.of(typed), result.err())
                .isEqualTo(exitCode);
        return result;
    }

    /** @param typed arguments that may have blanks */
    private CliResult tailrace(String words, String... typed) {
        return CliRunner.tailrace(
                Stream.of(words.split(" "), typed, new String[] {"--config=" + directory.resolve("tailrace.yml")})
                        .flatMap(Stream::of)
                        .toArray(String[]::new));
    }
}
