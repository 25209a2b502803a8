package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.problems;
import static io.tailrace.contract.config.ConfigFixture.read;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.record.Bytes;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class ContractsConfigTest {
    private static final String URL = "https://registry.invalid/api";
    private static final Contract FIRST = new Given("sales.paid", 1, List.of("$.\"card\""));
    private static final Contracts LOADED = new Contracts(List.of(
            FIRST,
            new Given("sales.paid", 2, List.of("$.\"card\"", "$.\"iban\"")),
            new Given("sales.placed", 1, List.of())));

    private static final Surroundings WITH_CONTRACTS = new Surroundings() {
        @Override
        public Optional<String> variable(String name) {
            return Optional.empty();
        }

        @Override
        public String file(String path) {
            return "";
        }

        @Override
        public Contracts contracts(String location) {
            return LOADED;
        }
    };

    private record Given(String name, int version, List<String> secretPaths) implements Contract {
        @Override
        public String file() {
            return name;
        }

        @Override
        public String recordName() {
            return "shop.Paid";
        }

        @Override
        public String fingerprint() {
            return "";
        }

        @Override
        public String contentType() {
            return "";
        }

        @Override
        public Checked check(Bytes json) {
            return Checked.fits(json);
        }
    }

    @Test
    void everyCopyKeepsTheContractsAndTheSecretsOfAllVersions() {
        TailraceConfig config = read(
                minimalWith("contracts.directory", "any", "redact.events", Map.of("sales.paid", List.of("pin"))),
                WITH_CONTRACTS);
        TailraceConfig completed = ConfigReader.complete(
                        config, Map.of(List.of("subscriptions", "billing", "events"), List.of("sales.*")))
                .match(valid -> valid, problems -> {
                    throw new AssertionError(problems);
                });

        for (TailraceConfig copy : List.of(
                config,
                completed,
                config.of(config.source()),
                config.with(config.router()),
                Settings.fitted(config, "a test", Map.of()))) {
            assertThat(copy.contracts().contracts()).isSameAs(LOADED);
            assertThat(copy.redact().events())
                    .isEqualTo(Map.of("sales.paid", List.of("pin", "$.\"card\"", "$.\"iban\"")));
        }
        assertThat(config.with(RedactConfig.NONE).redact().events())
                .isEqualTo(Map.of("sales.paid", List.of("$.\"card\"", "$.\"iban\"")));
    }

    @ParameterizedTest
    @CsvSource({"topic-record, sales-shop.Paid", "topic, sales-value", "record, shop.Paid"})
    void selectsTopicsAndNamesSubjects(String subjects, String subject) {
        ContractsConfig config = read(
                        minimalWith(
                                "contracts.directory",
                                "any",
                                "contracts.registry",
                                Map.of("url", URL, "topics", List.of("sales", "*.avro"), "subjects", subjects)),
                        WITH_CONTRACTS)
                .contracts();

        assertThat(List.of("sales", "sales-old", "stock.avro", "stock.avro.old"))
                .filteredOn(config::encodes)
                .containsExactly("sales", "stock.avro");
        assertThat(config.subject("sales", FIRST)).isEqualTo(subject);
    }

    @Test
    void warnsOfEncodedTopicsToWhichNoRouteLeads() {
        String reached = "sales-avro,sales-*,old.sales.v1,old.*,*.v1,shop.events.stock,shop.*";
        Map<String, Object> tree = minimalWith(
                "contracts.directory",
                "any",
                "contracts.registry",
                Map.of("url", URL, "topics", reached + ",sales-arvo,stock-*,old.*.v2"),
                "router.routes.rules",
                List.of(Map.of("pattern", "sales.*", "topic", "sales-avro", "legacy-topic", "old.{context}.v1")));

        assertThat(IneffectiveSettings.find(read(tree, WITH_CONTRACTS), Set.of()))
                .satisfiesExactly(
                        line -> assertThat(line).contains("topics: sales-arvo has no effect", "mean sales-avro?"),
                        line -> assertThat(line).contains("topics: stock-* has no effect", "add a rule"),
                        line -> assertThat(line).contains("topics: old.*.v2 has no effect"));
    }

    @Test
    void aRegistryNeedsNoDirectoryAndFollowsItsToken() {
        Map<String, String> files = new HashMap<>(Map.of("/token", "first\n"));
        TailraceConfig config = read(
                minimalWith(
                        "contracts.registry.url", URL + "/",
                        "contracts.registry.authorization", "Bearer ${file:/token}",
                        "contracts.registry.ssl.keystore.password", "hidden"),
                ConfigFixture.environment(Map.of(), files));
        RegistrySettings registry = config.contracts().registry().orElseThrow();
        files.put("/token", "second");

        assertThat(registry.url()).hasToString(URL);
        assertThat(registry.authorization().orElseThrow().current()).isEqualTo("Bearer second");
        assertThat(registry.ssl()).containsOnlyKeys("keystore.password");
        assertThat(config.contracts().contracts().all()).isEmpty();
        assertThat(Settings.list(config) + " " + registry).doesNotContain("first", "second", "hidden");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            url           | https://me:hidden@registry.invalid   | contracts.registry.url: must not contain a user
            url           | https://registry.invalid?key=hidden  | contracts.registry.url: must be one address
            url           | registry.invalid:8081                | contracts.registry.url: must be one address
            url           | https://a.invalid/,b.invalid         | contracts.registry.url: must be one address
            url           | https://a.invalid,http://b.invalid   | contracts.registry.url: mixes http and https
            headers.Host  | hidden                               | contracts.registry.headers.Host: is not a header
            authorization | hidden                               | contracts.registry.authorization: must be the header's whole value
            topics        | sales                                | contracts.registry.topics: needs contracts.directory
            """)
    void refusesAMistakeWithoutQuotingIt(String key, String value, String problem) {
        assertThat(problems(minimalWith("contracts.registry.url", URL, "contracts.registry." + key, value)))
                .singleElement()
                .asString()
                .startsWith(problem)
                .doesNotContain("hidden");
    }

    @Test
    void takesTheLoginsOfOtherRegistryClients() {
        for (Object urls : List.of(URL + "/, https://b.invalid", List.of(URL, "https://b.invalid"))) {
            TailraceConfig config = read(
                    minimalWith(
                            "contracts.registry",
                            Map.of(
                                    "url",
                                    urls,
                                    "authorization",
                                    "key:hidden",
                                    "headers",
                                    Map.of("target-sr-cluster", "hidden"))),
                    WITH_CONTRACTS);
            RegistrySettings registry = config.contracts().registry().orElseThrow();

            assertThat(registry.urls()).map(Object::toString).containsExactly(URL, "https://b.invalid");
            assertThat(registry.headers()).containsOnlyKeys("target-sr-cluster");
            assertThat(Settings.list(config) + " " + registry).doesNotContain("hidden");
        }
    }

    @Test
    void refusesEncodingWithoutARegistry() {
        Map<String, Object> tree = minimalWith("contracts.directory", "any", "contracts.registry.topics", "{name}");

        assertThat(problems(tree, Map.of(), WITH_CONTRACTS))
                .satisfiesExactlyInAnyOrder(
                        problem -> assertThat(problem).startsWith("contracts.registry.url: is missing"),
                        problem -> assertThat(problem).contains("is neither a topic's name nor a pattern"));
    }

    @Test
    void namesTheLibraryThatContractsNeed(@TempDir Path directory) {
        assertThat(problems(minimalWith("contracts.directory", directory.toString())))
                .singleElement()
                .asString()
                .contains("contracts.directory: ", "io.tailrace:tailrace-formats");
    }
}
