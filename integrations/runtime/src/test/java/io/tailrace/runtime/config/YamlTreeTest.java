package io.tailrace.runtime.config;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class YamlTreeTest {

    @Test
    void keepsScalarsAsStringsAndRecordsLineNumbers() {
        YamlTree tree = YamlTree.parse("f.yml", """
                # a comment
                namespace: on
                source:
                  port: 0666
                  password: "a: b"
                router:
                  routes:
                    rules:
                      - pattern: sales.*
                        topic: t
                """);
        assertThat(tree.root())
                .isEqualTo(Map.of(
                        "namespace",
                        "on",
                        "source",
                        Map.of("port", "0666", "password", "a: b"),
                        "router",
                        Map.of("routes", Map.of("rules", List.of(Map.of("pattern", "sales.*", "topic", "t"))))));
        assertThat(tree.lines())
                .containsEntry("namespace", 2)
                .containsEntry("source.port", 4)
                .containsEntry("router.routes.rules[0].topic", 10);
    }

    @Test
    void commaInAnUnquotedValueDoesNotPrintTheRest() {
        for (String password : List.of("ab,s3cret", "ab, s3cret ", "ab,s3cret,s3cret", "ab,s3cret:x")) {
            assertThatThrownBy(() -> YamlTree.parse("f.yml", "source: {password: %s, user: app}".formatted(password)))
                    .hasMessageContainingAll("source.password", "has a comma", "quote")
                    .hasMessageNotContaining("s3cret");
        }
        for (String valid :
                List.of("{user: app, password: }", "{user: app, password:}", "{user: app, password:, a: b}")) {
            assertThat(YamlTree.parse("f.yml", "source: " + valid).lines()).containsKey("source.password");
        }
    }

    @Test
    void refusesAPayloadThatLacksTheSpaceAfterAColon() {
        assertThatThrownBy(() -> YamlTree.parse("f.yml", "schedules: {report: {payload: {days:7}}}"))
                .hasMessageContaining("with a space after the colon")
                .hasMessageNotContaining("days");
        assertThat(YamlTree.parse("f.yml", "schedules: {report: {payload: {urn:a: 7, none: }}}")
                        .root()
                        .toString())
                .contains("{\"urn:a\": 7, \"none\": null}");
    }

    @Test
    void aPayloadInYamlBecomesJsonWithItsTypes() {
        assertThat(ConfigFile.read("f.yml", """
                namespace: shop
                source: {database: shop, user: app}
                kafka: {bootstrap-servers: "kafka:9092"}
                schedules:
                  report:
                    command: report
                    every: 1h30m
                    payload:
                      days: 7
                      texts: ["7", no, 0123, 2030-01-01, "a\\"\\\\\\n"]
                      a.b: {<<: {all: True}, price: 1.50, none: ~, empty: []}
                """).schedules().get(0).json()).contains("""
                        {"days": 7, "texts": ["7", "no", "0123", "2030-01-01", "a\\"\\\\\\u000a"], \
                        "a.b": {"price": 1.50, "none": null, "empty": [], "all": true}}""");
    }

    @Test
    void emptyOrCommentOnlyInputGivesEmptyTree() {
        assertThat(YamlTree.parse("f.yml", "").root()).isEmpty();
        assertThat(YamlTree.parse("f.yml", "# nothing\n").root()).isEmpty();
    }

    @Test
    void rejectsDuplicateKey() {
        assertThatThrownBy(() -> YamlTree.parse("f.yml", "http:\n  port: 1\n  host: x\n  port: 2\n"))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageContaining("line 4: http.port: is defined twice (line 2)");
    }

    @Test
    void reportsInvalidYamlByLineWithoutQuotingIt() {
        assertThatThrownBy(() -> YamlTree.parse("f.yml", "source:\n  password: 's3cret\n"))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageContaining("line 2: ")
                .hasMessageNotContaining("s3cret");
        assertThatThrownBy(() -> YamlTree.parse("f.yml", "- a\n- b\n"))
                .isInstanceOf(InvalidConfigException.class)
                .hasMessageStartingWith("f.yml: must contain one setting per line");
    }
}
