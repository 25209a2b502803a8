package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.ReleasedNames;
import io.tailrace.testkit.TcpProxy;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewTopic;

/** Runs the verbs against {@code tailrace dev}, and compares their JSON with the released fields. Not thread-safe. */
final class ReleasedJson {

    private static final String COMMAND = "0190b7a0-0000-7000-8000-000000000001";

    /** Gives the verbs a scheduled command, a key that waits for a missing handler, a secret, a schedule and a subscription. */
    static final String ROWS = """
            INSERT INTO tailrace.internal_command (id, command_name, tenant_id, run_at) VALUES ('%s', 'later', 'acme', now() + interval '1 day');
            INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id, payload) VALUES ('unhandled', 'k', 'acme', '{"password": "x"}');
            INSERT INTO tailrace.subscription_start VALUES ('billing', 'sales.*', now(), false);
            SELECT tailrace.change_pattern('billing', 'sales.*', 'OPENED', '{}', NULL, false);
            SELECT tailrace.declare_schedule('report', 'unhandled', '@yearly')""".formatted(COMMAND);

    private final ReleasedNames released = new ReleasedNames("cli/src/test/resources/json-fields.txt");
    private final JsonFields fields = new JsonFields();
    private final Path config;

    ReleasedJson(Path config) {
        this.config = config;
    }

    void assertCompatible(String deadLetterId) throws IOException {
        addInboundVerbs();
        once("commands pause", "later");
        poll("keys");
        once("schedules run-now", "report");
        poll("schedules list");
        poll("schedules show", "report");
        poll("schedules preview", "--cron", "@daily");
        for (String verb : List.of("pause", "resume", "remove")) {
            once("schedules " + verb, "report");
        }
        for (String verb : List.of(
                "status",
                "rows",
                "history",
                "log",
                "verify",
                "dlq list",
                "dlq groups",
                "commands count",
                "commands names",
                "commands list",
                "commands paused",
                "config show",
                "routes lint")) {
            poll(verb);
        }
        once("trace", deadLetterId);
        poll("trace", "k");
        poll("reconcile", "--dry-run");
        poll("routes explain", "sales.order-placed");
        poll("dlq show", deadLetterId);
        // The replay in steps has other fields than the dry run below, which waits for all fields of the verb.
        once("dlq replay", "--steps", deadLetterId);
        once("dlq replays");
        for (String verb : List.of("replay", "skip", "discard")) {
            poll("dlq " + verb, "--dry-run", deadLetterId);
        }
        addCommandActions();
        addSubscriptionVerbs();
        addContractVerbs();
        addTopicVerbs();
        Path invalid = Files.writeString(config.resolveSibling("wrong.yml"), "namespace: 1\n");
        add(invalid, "config check");
        Path foreign = Files.writeString(
                config.resolveSibling("foreign.yml"),
                Files.readString(config).replace("namespace: dev", "namespace: other"));
        add(foreign, "engine check");
        add(foreign, "db check");
        released.assertKept(fields.lines());
    }

    private void addCommandActions() throws IOException {
        poll("commands show", COMMAND);
        once("commands resume", "later");
        once("commands run-now", "--dry-run", COMMAND);
        once("commands reschedule", "--dry-run", "--at", "2999-01-01T00:00:00Z", COMMAND);
        once("commands requeue", "--dry-run", COMMAND);
        once("end-lease", "--dry-run", COMMAND);
        once("commands cancel", COMMAND);
        once("commands release", ConfigFile.read(config).source().name());
        once("commands purge", "--dry-run", "--older-than", "1d");
    }

    private void addSubscriptionVerbs() throws IOException {
        Path subscribed = configWith("subscribed.yml", "subscriptions: {billing: {events: ['sales.*']}}");
        add(subscribed, "subscriptions pause", "billing");
        add(subscribed, "subscriptions paused");
        Path renamed = configWith("renamed.yml", "subscriptions: {invoicing: {events: ['sales.*']}}");
        add(renamed, "subscriptions rename", "--dry-run", "billing", "invoicing");
        add(subscribed, "subscriptions resume", "billing");
        add(subscribed, "subscriptions rerun", "--dry-run", "--since", "1h", "billing");
        add(subscribed, "erase", "--dry-run", "--tenant", "acme");
        once("subscriptions forget", "--dry-run", "--pattern", "sales.*", "billing");
        once("subscriptions forget", "--dry-run", "billing");
    }

    /** The parts are running, so each verb is called in a way that changes nothing. */
    private void addTopicVerbs() throws IOException {
        once("topics grow", "--to", "12", "--dry-run");
        once("topics move", "--from", config.toString(), "--abort");
    }

    /** Comes first, because polling {@code status} waits for the fields of an inbound too. */
    private void addInboundVerbs() throws IOException {
        Path receiving = configWith("receiving.yml", "inbound: {shop: {topics: [shop.events.sales]}}");
        try (Admin admin = KafkaClients.admin(ConfigFile.read(config).kafka())) {
            AdminCalls.await(admin.createTopics(List.of(new NewTopic("shop.events.sales", 1, (short) 1)))
                    .all());
        }
        // Only the second seek has a position to start from.
        add(receiving, "subscriptions seek", "shop", "--to", "earliest");
        add(receiving, "subscriptions seek", "shop", "--to", "latest");
        add(receiving, "status");
    }

    private void addContractVerbs() throws IOException {
        Path contracts = Files.createDirectory(config.resolveSibling("drafts"));
        Files.writeString(contracts.resolve("sales.order-placed.v1.schema.json"), "{\"required\": [\"total\"]}");
        poll("contracts check", "--since", "1h", contracts.toString());
        // A registry is slow to start, and a failure has the same fields. The proxy forwards nothing.
        try (TcpProxy registry =
                TcpProxy.to("127.0.0.1", ConfigFile.read(config).source().port())) {
            registry.refuse();
            String section =
                    "contracts: {directory: '%s', registry: {url: 'http://127.0.0.1:%d', topics: [dev.events.sales]}}"
                            .formatted(contracts, registry.port());
            add(configWith("encoded.yml", section), "contracts publish");
        }
    }

    private Path configWith(String fileName, String section) throws IOException {
        return Files.writeString(config.resolveSibling(fileName), Files.readString(config) + "\n" + section + "\n");
    }

    /** Repeats a verb until it has printed its released fields, because some appear only once the parts have the rows. */
    private void poll(String verb, String... arguments) {
        await(verb)
                .pollInSameThread()
                .pollDelay(Duration.ZERO)
                .atMost(Duration.ofMinutes(1))
                .untilAsserted(() -> {
                    once(verb, arguments);
                    assertThat(released.lines())
                            .filteredOn(line -> line.startsWith(verb + ": ")
                                    && !fields.lines().contains(line))
                            .as("released fields that are missing")
                            .isEmpty();
                });
    }

    private void once(String verb, String... arguments) throws IOException {
        add(config, verb, arguments);
    }

    private void add(Path file, String verb, String... arguments) throws IOException {
        String[] options = {"-o", "json", "--config", file.toString()};
        CliResult result = CliRunner.tailrace(Stream.of(verb.split(" "), arguments, options)
                .flatMap(Stream::of)
                .toArray(String[]::new));
        fields.add(verb, result);
    }
}
