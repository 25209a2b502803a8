package io.tailrace.console.pages;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.web.Request;
import io.tailrace.console.web.Response;
import io.tailrace.console.web.Ui;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.operations.replay.job.ReplaySelection;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.function.IntFunction;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.serialization.StringSerializer;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RealParts
class DeadLetterPagesTest {

    private static final Instant START = Instant.parse("2020-01-01T00:00:00Z");
    private static final Map<String, String> COOKIE = Map.of("cookie", "tailrace_token=" + new UUID(1, 2));

    private TailraceConfig config;
    private Console console;

    @BeforeEach
    void start(Stack stack) {
        config = ConfigReader.readOrThrow(tree(stack).root());
        console = new Console(config, new ConsoleOptions(false, false), Clock.systemUTC());
        stack.createTopic("events.dlq", 1);
    }

    @AfterEach
    void close() {
        console.close();
    }

    @Test
    void groupsSearchesAndPages(Stack stack) {
        stack.createTopic("commands.dlq", 1);
        write(
                "events",
                0,
                60,
                n -> "order %s of u%s@example.org is unknown\nDetail: hidden".formatted(UUID.randomUUID(), n));
        write("events", 60, 62, _ -> "<b>Declined</b> \uD83D\uDCB3");
        write("commands", 62, 63, _ -> "timed out");

        String groups = get("dead-letters");
        assertThat(groups)
                .containsSubsequence(
                        "63 dead letters", "60 rows", "2 rows", "&lt;b&gt;Declined", "\uD83D\uDCB3", "1 row")
                .doesNotContain("<b>", "Detail");
        String firstPage = follow(groups, "60 rows");
        assertThat(rows(firstPage)).hasSize(50).startsWith(0);
        assertThat(rows(follow(firstPage, "Next"))).hasSize(10).endsWith(59);
        assertThat(rows(get("letters?text=dECLINED&page=9"))).containsExactly(60, 61);
        assertThat(rows(get("letters?key=key-7&name=sales.*"))).containsExactly(7);
        assertThat(rows(get("letters?since=2020-01-01T00:01:01Z&until=1h"))).containsExactly(61, 62);
        assertThat(get("letters?text=hidden")).contains("No dead letters match");
        assertThat(rows(get("letters?since=2020-01-01 00:01:01 UTC"))).containsExactly(61, 62);
        assertThat(List.of("letters?since=x", "dead-letters?since=1h&until=2h", "log?until=x"))
                .allSatisfy(address -> assertThat(get(address))
                        .containsOnlyOnce("aria-invalid")
                        .doesNotContain("<table"));
        assertThat(get("letters?key=@file")).contains("tailrace dlq list --key=@file");
        assertThat(List.of(
                        "letters?page=0",
                        "letters?channel=x",
                        "letters?error=x",
                        "discard?channel=events&since=x",
                        "discard"))
                .allMatch(address -> request(address).status() == 400);
    }

    @Test
    void theTabCountsOnlyTheNewestOfManyDeadLetters(Stack stack) {
        stack.createTopic("commands.dlq", 1);
        write("events", 0, 12_000, _ -> "failed");

        await().atMost(Duration.ofMinutes(2))
                .untilAsserted(() -> assertThat(request("").body()).containsPattern("dead letters: 1[01],\\d{3}\\+"));
    }

    @Test
    void discardsOnlyWhatWasConfirmedAndLogsIt(Stack stack) {
        List.of("operations", "events.retry").forEach(topic -> stack.createTopic(topic, 1));
        write("events", 0, 1, _ -> "failed");
        write("events", 2, 3, _ -> "failed");
        String groups = get("dead-letters");
        assertThat(groups).contains("At least 2 dead letters", "commands.dlq is missing");
        String outdated = follow(groups, "Discard…");
        write("events", 1, 2, _ -> "failed");
        write("events", 3, 4, _ -> "failed");

        String again = submit("discard", outdated, "Nothing was changed");
        String confirmation = get(again);
        assertThat(confirmation).contains("Discard 3 dead letters");
        String otherTab = get(again);
        submit("discard", confirmation, "3 discarded");
        submit("discard", confirmation, "3 discarded");
        submit("discard", otherTab, "Nothing was changed");

        String rest = get("letters");
        assertThat(rows(rest)).containsExactly(3);
        submit("skip", follow(rest, "Skip…"), "Row row-3 is unchanged");
        assertThat(get("log"))
                .containsSubsequence(
                        "dlq skip", "1 not-stopped", "night-shift", "dlq discard", "3 discarded", "&lt;test&gt;");
        assertThat(get("log?text=DISCARDED")).contains("dlq discard").doesNotContain("dlq skip");
    }

    @Test
    void discardsOneTenantOfAGroup(Stack stack) {
        List.of("operations", "events.retry", "commands.dlq").forEach(topic -> stack.createTopic(topic, 1));
        write("events", 0, 5, _ -> "failed");

        String south = follow(get("dead-letters"), "<span> south");
        assertThat(south).contains("2 dead letters", "--tenant &#x27; south&#x27;");
        assertThat(submit("discard", follow(south, "Discard…"), "2 discarded"))
                .startsWith("./dead-letters?")
                .endsWith("tenant=+south");
        assertThat(get("discard?channel=events&from=./names")).contains("href=\"./letters?channel=events\">Back");

        assertThat(rows(get("letters"))).containsExactly(0, 2, 4);
        assertThat(rows(get("letters?tenant=north"))).containsExactly(0, 2, 4);
        assertThat(get("letters?tenant=nort")).contains("No dead letters match");
    }

    @Test
    void noTickNeverSelectsAll(Stack stack) {
        List.of("operations", "events.retry", "commands.dlq").forEach(topic -> stack.createTopic(topic, 1));
        write("events", 0, 2, _ -> "failed");
        String list = get("letters?channel=events");

        assertThat(List.of(tick("replay", list), tick("discard", list), "replay?selected=", "skip?selected=cut-off"))
                .allSatisfy(address -> assertThat(get(address))
                        .contains("No dead letter is selected")
                        .doesNotContain("method=\"post\"", "Command line"));
        String confirmation = get("discard?channel=events");
        String withoutTicks = confirmation + hidden("selected", "") + hidden("channels", "events");
        submit("discard", withoutTicks, "Nothing was changed");
        assertThat(rows(get("letters"))).containsExactly(0, 1);
    }

    @Test
    void ticksTellApartTheDeadLettersOfOneRowId(Stack stack) {
        restart(tree(stack)
                .set("subscriptions.billing.events", List.of("sales.*"))
                .root());
        List.of("operations", "raw.events", "events.retry", "commands.dlq", "billing.dlq", "billing.retry")
                .forEach(topic -> stack.createTopic(topic, 1));
        // One event has died in two channels, and two other events have its row id.
        write("events", 0, 3, _ -> "row-0", n -> "events " + n + " failed");
        write("billing", 0, 2, _ -> "row-0", n -> "billing " + n + " failed");
        String list = get("letters");
        assertThat(causes(list)).containsExactly("events 0", "events 1", "events 2", "billing 0", "billing 1");

        String preview = get(tick("replay", list, 1, 3));
        assertThat(causes(preview)).containsExactly("events 1", "billing 0");
        assertThat(fields(preview).getOrDefault("selection", "").split(","))
                .extracting(ReplaySelection::parse)
                .extracting(
                        each -> each.channel() + " " + each.filter().rowIds().size())
                .containsExactly("events 1", "billing 1");

        String next =
                submit("discard", get(tick("discard", list, 1, 3)), "1 discarded. Discard in billing: 1 discarded.");
        assertThat(causes(get(next))).containsExactly("events 0", "events 2", "billing 1");
        assertThat(get("log")).containsSubsequence("--channel events --id row-0~", "; --channel billing --id row-0~");
    }

    @Test
    void ticksTellApartTheSourcesOfOneCommandId(Stack stack) {
        List.of("operations", "events.retry", "commands.dlq").forEach(topic -> stack.createTopic(topic, 1));
        List<Map<String, Object>> sources = Stream.of("books", "shop")
                .map(name -> Map.<String, Object>of(
                        "name",
                        name,
                        "host",
                        "127.0.0.1",
                        "port",
                        stack.postgres().port(),
                        "database",
                        name,
                        "user",
                        "postgres"))
                .toList();
        Map<String, Object> root = tree(stack).set("sources", sources).root();
        root.remove("source");
        restart(root);
        List<TailraceConfig> each = config.eachSource();
        for (int source = 0; source < 2; source++) {
            config = each.get(source);
            write("commands", source, source + 1, _ -> "row-0", n -> "source " + n + " failed");
        }
        String list = get("letters");
        assertThat(list).containsSubsequence("/books<", "source 0", "/shop<", "source 1");

        String next = submit("discard", get(tick("discard", list, 1)), "1 discarded");
        assertThat(causes(get(next))).containsExactly("source 0");
    }

    @Test
    void tickedDeadLettersThatAreGoneAreNotReplacedByOthers(Stack stack) {
        List.of("operations", "raw.events", "events.retry", "commands.dlq")
                .forEach(topic -> stack.createTopic(topic, 1));
        write("events", 0, 4, _ -> "failed");
        String list = get("letters");
        String outdated = get(tick("discard", list, 0, 1, 2));
        submit("discard", get(tick("discard", list, 1)), "1 discarded");

        String confirmation = get(submit("discard", outdated, "Nothing was changed"));
        assertThat(List.of(confirmation, get(tick("replay", list, 0, 1, 2)))).allSatisfy(page -> {
            assertThat(page).contains("1 of the 3 selected dead letters is no longer in the list");
            assertThat(rows(page)).containsExactly(0, 2);
        });
        String otherTab = get(tick("discard", list, 0, 2));
        submit("discard", confirmation, "2 discarded");

        submit("discard", otherTab, "Nothing was changed");
        assertThat(get(tick("replay", list, 0, 1, 2)))
                .contains("None of the selected dead letters is in the list any more")
                .doesNotContain("Start replay");
        assertThat(rows(get("letters"))).containsExactly(3);
    }

    @Test
    void aChannelThatFailsDoesNotHideWhatWasDiscardedInAnother(Stack stack) {
        List.of("operations", "events.retry", "commands.dlq").forEach(topic -> stack.createTopic(topic, 1));
        write("events", 0, 1, _ -> "failed");
        // This database has no schema, so no command can be cancelled.
        write("commands", 1, 2, n -> new UUID(0, n).toString(), _ -> "commands 1 failed");

        String confirmation = get(tick("discard", get("letters"), 0, 1));
        String next = submit("discard", confirmation, "Discard in events: 1 discarded. Discard in commands failed: ");
        assertThat(get(next)).contains("1 dead letter<", "commands 1 failed");
    }

    private static ConfigTree tree(Stack stack) {
        return new ConfigTree(stack.postgres().port(), stack.namespace(), stack.bootstrapServers());
    }

    private void restart(Map<String, Object> settings) {
        console.close();
        config = ConfigReader.readOrThrow(settings);
        console = new Console(config, new ConsoleOptions(false, false), Clock.systemUTC());
    }

    /** Returns the address to which the list's form leads when the checkboxes at these positions are ticked. */
    private static String tick(String path, String list, int... positions) {
        List<String> names = matches("type=\"checkbox\" name=\"([^\"]+)\"", list);
        Map<String, String> fields = fields(list.substring(list.indexOf("class=\"letters\"")));
        IntStream.of(positions).forEach(position -> fields.put(names.get(position), "on"));
        return Ui.address(path, fields);
    }

    private static String hidden(String name, String value) {
        return Ui.hidden(Map.of(name, value)).render();
    }

    private static List<String> causes(String page) {
        return matches("(\\w+ \\d) failed<", page);
    }

    private static List<String> matches(String regex, String page) {
        return Pattern.compile(regex)
                .matcher(page)
                .results()
                .map(found -> found.group(1))
                .toList();
    }

    private static Map<String, String> fields(String page) {
        return Pattern.compile("type=\"hidden\" name=\"(\\w+)\" value=\"([^\"]*)\"")
                .matcher(page)
                .results()
                .collect(Collectors.toMap(
                        field -> field.group(1), field -> field.group(2).replace("&amp;", "&")));
    }

    private Response request(String address) {
        String[] parts = (address.replace("./", "") + "?").split("\\?", -1);
        return console.handle(new Request("GET", parts[0], Request.decode(parts[1]), COOKIE, "viewer", Map.of()));
    }

    private String get(String address) {
        return await().atMost(Duration.ofMinutes(2))
                .pollInterval(Duration.ofMillis(1))
                .until(() -> request(address).body(), page -> page.contains("aria-busy=\"false\""));
    }

    private String follow(String page, String caption) {
        Pattern link = Pattern.compile("href=\"([^\"]*)\"[^>]*>" + caption);
        return get(
                link.matcher(page).results().findFirst().orElseThrow().group(1).replace("&amp;", "&"));
    }

    /** Posts the page's form, and returns the next address. */
    private String submit(String action, String page, String expectedNotice) {
        Map<String, String> fields = fields(page);
        fields.put("why", "<test>");
        Response response = console.handle(new Request("POST", action, fields, COOKIE, "night-shift", Map.of()));
        assertThat(response.status()).as(response.body()).isEqualTo(303);
        String next = response.headers().getOrDefault("Location", "");
        assertThat(request(next).body()).contains(expectedNotice);
        return next;
    }

    private static List<Integer> rows(String page) {
        return matches("<code>row-(\\d+)<", page).stream().map(Integer::valueOf).toList();
    }

    private void write(String channel, int from, int to, IntFunction<String> error) {
        write(channel, from, to, n -> "row-" + n, error);
    }

    /** Row n failed n seconds after {@link #START}. */
    private void write(String channel, int from, int to, IntFunction<String> id, IntFunction<String> error) {
        Map<String, Object> settings = Map.<String, Object>of(
                "bootstrap.servers", config.kafka().bootstrapServers(), "max.in.flight.requests.per.connection", 1);
        try (var producer = new KafkaProducer<>(settings, new StringSerializer(), new StringSerializer())) {
            for (int n = from; n < to; n++) {
                var letter = new ProducerRecord<>(config.topicNames().deadLetters(channel), id.apply(n), "{}");
                Map.of(
                                HeaderName.CE_TYPE,
                                "sales.order-placed",
                                HeaderName.CE_SOURCE,
                                config.ceSource(),
                                HeaderName.CE_PARTITIONKEY,
                                "key-" + n,
                                HeaderName.CE_TENANTID,
                                n % 2 == 0 ? "north" : " south",
                                HeaderName.SEQ,
                                "1:" + n,
                                HeaderName.REASON,
                                "no-route",
                                HeaderName.FAILED_AT,
                                Long.toString(START.plusSeconds(n).toEpochMilli()),
                                HeaderName.ERROR_MESSAGE,
                                error.apply(n))
                        .forEach((name, value) -> letter.headers()
                                .add(name.key(), Bytes.utf8(value).array()));
                var _ = producer.send(letter);
            }
        }
    }
}
