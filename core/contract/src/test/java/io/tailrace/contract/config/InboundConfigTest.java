package io.tailrace.contract.config;

import static io.tailrace.contract.config.ConfigFixture.minimal;
import static io.tailrace.contract.config.ConfigFixture.minimalWith;
import static io.tailrace.contract.config.ConfigFixture.read;
import static io.tailrace.contract.config.ConfigFixture.tree;
import static io.tailrace.contract.config.ConfigFixture.withSources;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.InboundConfig.Encoding;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

class InboundConfigTest {

    private static final String PRIVATE = "shop.inbound-events";

    @Test
    void readsDefaultsAndStatedValues() {
        TailraceConfig config = read(minimalWith(
                "inbound.crm.topics", List.of("crm.events.lead", "${UNSET:-crm}.events.deal"),
                "inbound.erp.topics", "a, b",
                "inbound.erp.event-name", "erp.{eventType}",
                "inbound.erp.trust-roles", "true",
                "inbound.erp.encoding", "plain"));

        assertThat(InboundConfig.of(config))
                .containsExactly(
                        new InboundConfig(
                                "crm",
                                List.of("crm.events.lead", "crm.events.deal"),
                                "{ce_type}",
                                false,
                                Encoding.PLAIN,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()),
                        new InboundConfig(
                                "erp",
                                List.of("a", "b"),
                                "erp.{eventType}",
                                true,
                                Encoding.PLAIN,
                                Optional.empty(),
                                Optional.empty(),
                                Optional.empty()));
        assertThat(InboundConfig.of(read(minimal()))).isEmpty();
    }

    @Test
    void survivesTheDeclarationsOfHandlers() {
        TailraceConfig config = ConfigReader.complete(
                        read(minimalWith("inbound.crm.topics", "a")),
                        Map.of(List.of("subscriptions", "billing", "events"), List.of("crm.*")))
                .match(valid -> valid, _ -> read(minimal()));

        assertThat(InboundConfig.of(config)).extracting(InboundConfig::name).containsExactly("crm");
    }

    @Test
    void eventNameTakesHeadersAsText() {
        RecordTemplate erp = new RecordTemplate("{area}.{type}");

        assertThat(erp.fill(Map.of("area", "$1\\", "type", "{area}")::get).map(RecordTemplate.Filled::text))
                .contains("$1\\.{area}");
        assertThat(erp.fill(Map.of("area", "sales")::get)).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            inbound.crm.topics     | crm.*                | must list its topics by name
            inbound.crm.topics     | 'a,'                 | must list its topics by name
            inbound.crm.topics     | a,a                  | which inbound.crm already reads
            inbound.erp.topics     | leads                | which inbound.crm already reads
            inbound.crm.topics     | shop.raw.events      | names the internal topic
            inbound.crm.topics     | other.inbound-events | names the internal topic
            inbound.crm.event-name | placed               | gives no valid name
            inbound.crm.event-name | sales.{type          | gives no valid name
            inbound.crm.event-name | tailrace.{type}      | is reserved
            inbound.crm.event-id   | positon              | could give all records one id
            inbound.crm.event-id   | {id:none}            | could give all records one id
            inbound.crm.event-id   | {@topic}             | could give all records one id
            inbound.crm.event-id   | {order}-{line        | could give all records one id
            inbound.crm.key        | customer             | has an ordering key that is not a template
            inbound.crm.source     | other                | set source to shop
            inbound.Crm.topics     | a                    | has an invalid name
            inbound.erp.encoding   | plain                | is missing
            """)
    void refuses(String key, String value, String problem) {
        assertThatThrownBy(() -> read(minimalWith("inbound.crm.topics", "leads", key, value)))
                .hasMessageContaining(problem);
    }

    @Test
    void eachOfSeveralSourcesHasItsOwnEntries() {
        Map<String, Object> file = withSources(tree("database", "a", "user", "u"), tree("database", "b", "user", "u"));
        file.putAll(tree("inbound.one.topics", "shop.events.sales"));
        assertThatThrownBy(() -> read(file)).hasMessageContaining("set source to a or b");

        file.putAll(tree(
                "inbound.one.topics", "shop.events.sales",
                "inbound.one.source", "a",
                "inbound.two.topics", "shop.events.sales",
                "inbound.two.source", "b"));
        TailraceConfig config = read(file);

        assertThat(InboundConfig.of(config)).hasSize(2);
        assertThat(InboundConfig.of(config.eachSource().get(1)))
                .extracting(InboundConfig::name)
                .containsExactly("two");
    }

    @Test
    void anotherClusterIsRefusedWithoutAdviceToMoveTheService() {
        for (String key : List.of("bootstrap-servers", "kafka.bootstrap-servers")) {
            Map<String, Object> file =
                    minimalWith("inbound.crm.topics", "leads", "inbound.crm." + key, "other.invalid:9092");

            assertThatThrownBy(() -> read(file))
                    .hasMessageContaining("can read only this service's own Kafka cluster")
                    .hasMessageNotContaining("did you mean");
        }
    }

    @Test
    void ruleMayNameThePrivateTopicOnlyWithoutInbound() {
        Map<String, Object> file =
                minimalWith("router.routes.rules", List.of(Map.of("pattern", "sales.*", "topic", PRIVATE)));
        assertThat(read(file).router().routes().rules()).hasSize(1);

        file.putAll(tree("inbound.crm.topics", "leads"));
        assertThatThrownBy(() -> read(file)).hasMessageContaining("needs the topic " + PRIVATE);
    }
}
