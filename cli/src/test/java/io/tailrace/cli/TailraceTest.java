package io.tailrace.cli;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.ExitCodes;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Assertions;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.MethodSource;
import org.junit.jupiter.params.provider.ValueSource;
import picocli.CommandLine;

class TailraceTest {

    private static final String VALID_CONFIG = """
            namespace: shop
            source: {database: shop, user: app, password: s3cret, port: 1}
            kafka: {bootstrap-servers: "127.0.0.1:1"}
            """;

    @TempDir
    Path directory;

    static Stream<CommandLine> verbs() {
        return withSubcommands(Tailrace.commandLine());
    }

    private static Stream<CommandLine> withSubcommands(CommandLine line) {
        return Stream.concat(
                Stream.of(line), line.getSubcommands().values().stream().flatMap(TailraceTest::withSubcommands));
    }

    @ParameterizedTest
    @MethodSource("verbs")
    void everyVerbAndOptionHasDescription(CommandLine verb) {
        assertThat(verb.getUsageMessage()).contains("Usage: ");
        assertThat(verb.getCommandSpec().usageMessage().description())
                .as(verb.getCommandSpec().qualifiedName())
                .isNotEmpty();
        verb.getCommandSpec()
                .options()
                .forEach(option -> assertThat(option.description())
                        .as(verb.getCommandSpec().qualifiedName() + " " + option.longestName())
                        .isNotEmpty());
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "",
                "dlq",
                "dlq lst",
                "run nothing",
                "dlq list --reason tired",
                "dlq list --of Mails",
                "dlq replay",
                "dlq discard",
                "dlq list --limit 0",
                "dlq list --after x",
                "dlq list --id ,",
                "commands list --limit 0",
                "commands show nothing",
                "commands purge",
                "commands purge --older-than 1s",
                "dlq list -o xml"
            })
    void invalidCommandLineExitsWithUsageCode(String line) {
        CliResult result = CliRunner.tailrace(line.isEmpty() ? new String[0] : line.split(" "));
        assertThat(result.exitCode()).isEqualTo(ExitCodes.USAGE);
        assertThat(result.out()).isEmpty();
        assertThat(result.err()).isNotEmpty();
    }

    @Test
    void configCheckWarnsOfSourceThatIsNoUriReference() throws IOException {
        String yaml =
                "namespace: shop\nkafka: {bootstrap-servers: 'localhost:9092'}\nsource: {user: u, database: my shop%s}\n";
        CliResult unnamed = CliRunner.tailrace(
                "config",
                "check",
                "--file-only",
                "-c",
                writeConfig(yaml.formatted("")).toString());
        assertThat(unnamed.exitCode()).isEqualTo(ExitCodes.OK);
        assertThat(unnamed.err()).contains("ce_source 'shop/my shop' is not a URI reference", "Set source.name");

        CliResult named = CliRunner.tailrace(
                "config",
                "check",
                "--file-only",
                "-c",
                writeConfig(yaml.formatted(", name: main")).toString());
        assertThat(named.err()).isEmpty();
    }

    @Test
    void configCheckReportsAllProblems() throws IOException {
        Path file = writeConfig("namespace: shop\nsource:\n  prot: 5432\n  database: shop\n");
        CliResult result = CliRunner.tailrace("config", "check", "-c", file.toString());
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.err())
                .contains(
                        "3 problems",
                        "line 3: source.prot: is not known; did you mean source.port?",
                        "  source.user: is missing",
                        "  kafka.bootstrap-servers: is missing");
        CliResult json = CliRunner.tailrace("config", "check", "-c", file.toString(), "-o", "json");
        assertThat(json.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(json.out()).contains("\"key\" : \"source.prot\"", "\"line\" : 3");
    }

    @Test
    void configCheckNamesEachWebhookWithAPrivateAddressThatIsNotAllowed() throws IOException {
        Path file = writeConfig(VALID_CONFIG + """
                executor:
                  webhooks:
                    shop.*: {url: "http://127.0.0.1:8000/s3cret"}
                    six: {url: "http://[::1]:8000"}
                    allowed: {url: "http://127.0.0.1:8000", allow-private: true}
                    named: {url: "https://localhost.invalid"}
                subscriptions:
                  crm: {events: [shop.*], webhook: {url: "http://localhost:8000"}}
                """);
        CliResult result = CliRunner.tailrace("config", "check", "--file-only", "-c", file.toString());
        assertThat(result.exitCode()).isZero();
        assertThat(result.err().lines())
                .satisfiesExactly(
                        line -> assertThat(line)
                                .isEqualTo("warning: executor.webhooks.shop.* can send nothing: 127.0.0.1 is not a"
                                        + " public address; set executor.webhooks.shop.*.allow-private: true"),
                        line -> assertThat(line).contains("executor.webhooks.six.allow-private"),
                        line -> assertThat(line).contains("subscriptions.crm.webhook.allow-private"));
    }

    @Test
    void configCheckAcceptsValidFileWithoutPrintingSecrets() throws IOException {
        CliResult result = CliRunner.tailrace(
                "config", "check", "--config", writeConfig(VALID_CONFIG).toString());
        assertThat(result.exitCode()).isZero();
        assertThat(result.out())
                .contains("is good: namespace shop, source shop/shop")
                .doesNotContain("s3cret");
    }

    @Test
    void reportsUnreachableDatabaseInOneLine() throws IOException {
        CliResult result = CliRunner.tailrace(
                "commands", "list", "-c", writeConfig(VALID_CONFIG).toString());
        assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(result.err())
                .isEqualTo(
                        "PostgreSQL at localhost:1 (source.host, source.port in %s) does not answer. Is it running?%n"
                                .formatted(directory.resolve("tailrace.yml")));
    }

    @ParameterizedTest
    @ValueSource(strings = {"dlq list", "dlq show x", "dlq replay --all --of events"})
    void reportsUnreachableKafkaQuicklyInOneLine(String verb) throws IOException {
        List<String> line = new ArrayList<>(List.of(verb.split(" ")));
        line.addAll(List.of("-c", writeConfig(VALID_CONFIG).toString()));
        // Kafka's client would give up only after a minute.
        CliResult result =
                Assertions.assertTimeout(Duration.ofSeconds(59), () -> CliRunner.tailrace(line.toArray(String[]::new)));
        assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(result.err())
                .isEqualTo("Kafka at 127.0.0.1:1 (kafka.bootstrap-servers in %s) does not answer. Is it running?%n"
                        .formatted(directory.resolve("tailrace.yml")));
    }

    @Test
    void statusReportsUnreadableValuesAsUnknown() throws IOException {
        CliResult result =
                CliRunner.tailrace("status", "-c", writeConfig(VALID_CONFIG).toString());
        assertThat(result.exitCode()).isEqualTo(ExitCodes.FAILED);
        assertThat(result.out())
                .startsWith("UNKNOWN: PostgreSQL could not be read")
                .containsPattern("slot +unknown: PostgreSQL cannot be used")
                .containsPattern("position +unknown: Kafka cannot be used")
                .doesNotContain("none");
        assertThat(result.err().lines()).hasSize(2);
    }

    @Test
    void reportsMissingConfigFile() {
        CliResult result =
                CliRunner.tailrace("status", "-c", directory.resolve("nope.yml").toString());
        assertThat(result.exitCode()).isEqualTo(ExitCodes.REFUSED);
        assertThat(result.err()).contains("nope.yml: does not exist");
    }

    @ParameterizedTest
    @ValueSource(strings = {"dlq list", "dlq replay", "dlq discard", "keys", "commands list", "commands names"})
    void refusesAnEmptyTenantBeforeItReadsAnything(String verb) {
        CliResult result = CliRunner.tailrace((verb + " --tenant=").split(" "));

        assertThat(result.err()).startsWith("--tenant is empty");
        assertThat(result.exitCode()).isEqualTo(2);
    }

    @Test
    void suggestsClosestVerbOrOption() {
        assertThat(CliRunner.tailrace("dlq", "lsit").err())
                .isEqualTo("There is no verb 'lsit'. Did you mean 'list'?%nRun `tailrace dlq --help` for usage.%n"
                        .formatted());
        assertThat(CliRunner.tailrace("replay").err())
                .startsWith("There is no verb 'replay'. Did you mean 'dlq replay'?");
        assertThat(CliRunner.tailrace("dlq", "list", "--limt", "3").err())
                .startsWith("There is no option '--limt'. Did you mean '--limit'")
                .hasLineCount(2);
        assertThat(CliRunner.tailrace("commands", "cancel", "foo").err())
                .startsWith("'foo' is not a row id (a UUID)")
                .hasLineCount(2);
        assertThat(CliRunner.tailrace("dlq", "list", "--limit", "x").err())
                .contains("--limit")
                .hasLineCount(2);
    }

    @Test
    void acceptsOfForChannel() {
        CommandLine line = Tailrace.commandLine();
        assertThat(line.parseArgs("dlq", "list", "--of", "events").asCommandLineList())
                .isEqualTo(line.parseArgs("dlq", "list", "--channel", "events").asCommandLineList());
    }

    @ParameterizedTest
    @MethodSource("verbs")
    void lazyLoadingKeepsHelpComplete(CommandLine verb) {
        String line = (verb.getCommandSpec().qualifiedName() + " --help").substring("tailrace ".length());
        assertThat(CliRunner.tailrace(line.split(" ")).out()).isEqualTo(verb.getUsageMessage());
    }

    @Test
    void loadsOnlyTheRequestedVerb() {
        assertThat(Tailrace.commandLine("dlq", "list").getSubcommands()).containsOnlyKeys("dlq");
        assertThat(CliRunner.tailrace("help", "dlq").out()).contains("replay");
    }

    @Test
    void dbScriptNeedsNoDatabase() throws IOException {
        CliResult result = CliRunner.tailrace(
                "db", "script", "-c", writeConfig(VALID_CONFIG).toString());
        assertThat(result.exitCode()).isZero();
        assertThat(result.out()).contains("CREATE TABLE", "tailrace_shop_shop");
        CliResult inbox = CliRunner.tailrace(
                "db",
                "script",
                "--only",
                "inbox",
                "-c",
                writeConfig(VALID_CONFIG).toString());
        assertThat(inbox.out()).contains("CREATE TABLE").doesNotContain("PUBLICATION");
    }

    @Test
    void scriptOfTheTablesNeedsNoConfiguration() {
        CliResult result = CliRunner.tailrace("db", "script", "--only", "tables");
        assertThat(result.out()).contains("CREATE TABLE").doesNotContain("CREATE PUBLICATION", "COMMIT;");
        assertThat(CliRunner.tailrace("db", "script", "--only", "tables", "--partition-outbox")
                        .err())
                .contains("needs the publication");
    }

    @Test
    void listOptionsIgnoreExtraSpacesAndCommas() {
        assertThat(ConfigOption.splitList(" a, b ,,\tc\t, a,")).containsExactly("a", "b", "c");
        assertThat(ConfigOption.splitList(" , ")).isEmpty();
    }

    private Path writeConfig(String text) throws IOException {
        return Files.writeString(directory.resolve("tailrace.yml"), text);
    }
}
