package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.testkit.Repository;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Collectors;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests what {@code config print} derives from a configuration. {@code SetupsTest} runs the scripts on real servers. */
class ConfigPrintTest {

    private static final String SHOP = """
            namespace: shop
            source: {database: shop, user: tailrace}
            kafka: {bootstrap-servers: "localhost:9092"}
            """;

    @TempDir
    Path directory;

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            sales.*        | orders              | --topic orders
            sales.*        | w.{context}         | --topic w.sales
            sales.*        | w.{name}            | prefixed --topic w.sales.
            sales.*        | {context}-{version} | prefixed --topic sales-
            sales.order    | w.{name}.v{version} | prefixed --topic w.sales.order.v
            sales.order.v2 | w.{name}.v{version} | --topic w.sales.order.v2
            *              | w.{context}.events  | prefixed --topic w.
            """)
    void routeGivesTheNarrowestName(String pattern, String topic, String resource) throws IOException {
        List<String> acls = print(route(pattern, "legacy-topic", topic), "acls")
                .out()
                .lines()
                .toList();
        String name = resource.substring(resource.indexOf("--topic"));

        assertThat(acls.stream().filter(line -> (line + " ").contains(name + " ")))
                .hasSize(3)
                .allMatch(line -> line.contains("prefixed") == resource.contains("prefixed"))
                .anyMatch(line -> line.matches(".*tailrace_router .*Write.*"))
                .anyMatch(line -> line.matches(".*tailrace_executor .*Read.*"))
                .anyMatch(line -> line.matches(".*tailrace_operator .*Read.*"));
    }

    @Test
    void defaultRouteLetsOnlyTheRouterWriteItsPrefix() throws IOException {
        assertThat(print(SHOP, "acls").out().lines().filter(line -> line.endsWith("--topic shop.events.")))
                .singleElement()
                .asString()
                .contains("User:tailrace_router --operation Write --resource-pattern-type prefixed");
    }

    @Test
    void routeWithoutAPrefixOpensNoTopicAndWarns() throws IOException {
        CliResult result = print(route("*", "topic", "{context}.events"), "acls");

        assertThat(result.out()).isEqualTo(print(SHOP, "acls").out());
        assertThat(result.err()).contains("begins with a placeholder");
    }

    @Test
    void declaredSubscriptionCountsLikeAConfiguredOne() throws IOException {
        for (String script : List.of("acls", "topics")) {
            assertThat(print(SHOP, script, "--subscription", "billing").out())
                    .contains("--topic shop.billing.retry")
                    .isEqualTo(print(SHOP + "subscriptions: {billing: {events: [sales.*]}}", script)
                            .out());
        }
    }

    @Test
    void operatorCanCreateTheTopicsOfARenamedSubscription() throws IOException {
        assertThat(print(SHOP, "acls", "--subscription", "invoicing").out().lines())
                .filteredOn(line -> line.contains("tailrace_operator") && line.contains("Create"))
                .singleElement()
                .asString()
                .contains("shop.invoicing.retry", "shop.invoicing.dlq");
    }

    @Test
    void inboundAddsThePrivateTopicAndOnlyReadsTheSenders() throws IOException {
        String config = SHOP + "inbound: {crm: {topics: [leads]}}";
        List<String> acls = print(config, "acls").out().lines().toList();

        assertThat(acls)
                .filteredOn(line -> line.contains("--topic leads"))
                .hasSize(2)
                .anyMatch(line -> line.contains("tailrace_executor --operation Read --topic"))
                .anyMatch(line -> line.contains("tailrace_operator --operation Read --topic"));
        assertThat(acls).noneMatch(line -> line.contains("inbound-events"));
        assertThat(print(config, "topics").out())
                .contains("--create --topic shop.subscription-stream ")
                .doesNotContain("inbound-events");
    }

    @Test
    void subscriptionThatOnlyAnApplicationDeclaresGetsItsStream() throws IOException {
        assertThat(print(SHOP, "topics").out()).doesNotContain("subscription-stream");
        assertThat(print(SHOP, "topics", "--subscription", "audits").out())
                .containsPattern("--create --topic shop.subscription-stream .*--partitions 12 ");
        assertThat(print(SHOP, "acls", "--subscription", "audits").out())
                .containsPattern("tailrace_router --operation Write .*--topic shop.subscription-stream")
                .containsPattern("tailrace_executor --operation Create .*--topic shop.subscription-stream")
                .containsPattern("tailrace_executor --operation Delete .*--group shop.executor.audits\\.\\s");
    }

    @Test
    void withoutAutoCreateOnlyTheRoutersStateCanBeCreated() throws IOException {
        assertThat(print(SHOP + "topics: {auto-create: false}", "acls").out().lines())
                .filteredOn(line -> line.contains("Create") || line.contains("AlterConfigs"))
                .singleElement()
                .asString()
                .endsWith("--topic shop.router-");
    }

    @Test
    void shellPassesAnyPrincipalOnUnchanged() throws Exception {
        String principal = "CN=O'Brien $HOME `x`,OU=\"a\\b\"; *";
        String script = print(SHOP, "acls", "--user", "all=" + principal).out();
        Path file = Files.writeString(directory.resolve("acls.sh"), script.replace("kafka-acls.sh", "printf '%s\\n'"));

        Process shell = new ProcessBuilder("sh", file.toString())
                .redirectErrorStream(true)
                .start();

        assertThat(new String(shell.getInputStream().readAllBytes(), StandardCharsets.UTF_8).lines())
                .filteredOn(word -> word.contains("User:"))
                .containsOnly("User:" + principal);
        assertThat(shell.waitFor()).isZero();
    }

    @Test
    void partsOwnNameWinsOverAll() throws IOException {
        assertThat(print(SHOP, "roles", "--user", "executor=shop_app", "--user", "all=tailrace")
                        .out())
                .containsOnlyOnce("CREATE ROLE \"tailrace\"")
                .contains("CREATE ROLE \"shop_app\"")
                .doesNotContain("\"shop_app\" REPLICATION", "tailrace_");
    }

    @Test
    void totalsFollowTheConfiguration() throws IOException {
        String config = route("sales.*", "topic", "orders") + "topics: {partitions: 4, replication: 2}";

        // 13 internal topics, 3 of the subscription, its stream and the destination have 4 partitions each.
        // 4 small ones have 5.
        assertThat(print(config, "topics", "--subscription", "billing").out())
                .startsWith("# Namespace shop has 22 topics, with 77 partitions and 154 replicas.\n")
                .contains("--create --topic orders --partitions 4 --replication-factor 2");
    }

    @Test
    void newNamespaceIsSmallButItsDestinationsAreNot() throws IOException {
        String config = route("sales.*", "topic", "orders");

        assertThat(print(config, "topics", "--subscription", "a", "--subscription", "b", "--subscription", "c")
                        .out())
                .startsWith("# Namespace shop has 28 topics, with 95 partitions")
                .contains("--topic orders --partitions 12", "--topic shop.audit-feed --partitions 3")
                .contains("For an existing one, state its count");
    }

    @Test
    void referenceShowsTheTotalsOfTheDefaults() throws IOException {
        String totals = print(SHOP, "topics").out().lines().limit(2).collect(Collectors.joining("\n"));

        assertThat(Files.readString(Repository.path("docs/reference/topics.md")))
                .contains(totals);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            roles --user console=a          | knows no part 'console'
            grants --user executor=public   | one role or principal
            acls --user all=*               | one role or principal
            roles --user all=               | one role or principal
            roles --user owner=a$sql$b      | may not contain
            acls --subscription a;b         | is invalid
            """)
    void refusesNamesThatWouldGrantSomethingElse(String arguments, String message) throws IOException {
        CliResult result = print(SHOP, arguments.split(" "));

        assertThat(result.exitCode()).isEqualTo(2);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).contains(message);
    }

    @Test
    void sqlIsForOneSource() throws IOException {
        String config = SHOP.replaceFirst("source: .*", "sources: [{database: a, user: u}, {database: b, user: u}]");

        assertThat(print(config, "roles").err()).contains("--source (a, b)");
        assertThat(print(config, "roles", "--source", "b").out()).contains("ON DATABASE \"b\"");
        assertThat(print(config, "acls").exitCode()).isZero();
        assertThat(print(config, "topics").exitCode()).isZero();
    }

    private static String route(String pattern, String key, String topic) {
        return SHOP + "router: {routes: {rules: [{pattern: '%s', %s: '%s'}]}}\n".formatted(pattern, key, topic);
    }

    private CliResult print(String config, String... arguments) throws IOException {
        Path file = Files.writeString(directory.resolve("tailrace.yml"), config);
        List<String> line = new ArrayList<>(List.of("config", "print", "--config", file.toString()));
        line.addAll(List.of(arguments));
        return CliRunner.tailrace(line.toArray(String[]::new));
    }
}
