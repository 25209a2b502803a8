package io.tailrace.cli.movein;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.engine.movein.MovedTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.Arguments;
import org.junit.jupiter.params.provider.MethodSource;

/** Tests that a connector gives the same definition in each form in which it is kept. */
class ConnectorFileTest {

    private static final String CLASS = "io.debezium.connector.postgresql.PostgresConnector";

    private static final List<List<String>> OPTIONS = List.of(
            List.of("connector.class", CLASS),
            List.of("topic.prefix", "shop"),
            List.of("transforms", "o"),
            List.of("transforms.o.type", "io.debezium.transforms.outbox.EventRouter"),
            List.of("transforms.o.route.topic.regex", "(?<routedByValue>\\w+)"),
            List.of("transforms.o.route.topic.replacement", "shop.${routedByValue}"),
            List.of("key.converter", "org.apache.kafka.connect.json.JsonConverter"),
            List.of("value.converter", "org.apache.kafka.connect.json.JsonConverter"));

    private static final String PROPERTIES = lines("%s=%s\n").replace("\\", "\\\\");
    private static final String MEMBERS = lines("\"%s\": \"%s\",\n").replace("\\", "\\\\");
    private static final String JSON = "{\n" + MEMBERS + "\"tasks.max\": 1\n}";
    private static final String NAMED = "{\"name\": \"orders\", \"config\": " + JSON + "}";

    private static final String STRIMZI =
            """
            apiVersion: kafka.strimzi.io/v1
            kind: KafkaConnector
            metadata:
              name: orders
            spec:
              class: %s
              config:
                database.password: ${secrets:shop/db:password}
            """.formatted(CLASS) + lines("    %s: %s\n").replaceAll(".*(connector\\.class|converter).*\n", "");

    private static final String STRIMZI_WORKER = "kind: KafkaConnect\nspec:\n  replicas: 1\n";

    @TempDir
    Path directory;

    static Stream<Arguments> forms() {
        String withVariables = JSON.replace("\"tasks.max\": 1", "\"database.port\": $PORT");
        return Stream.of(
                Arguments.of("c.json", "// orders\n{ /* all */\n" + MEMBERS + "}"),
                Arguments.of("c.json", "[" + NAMED + ", {\"config\": {\"connector.class\": \"FileStreamSink\"}}]"),
                Arguments.of("c.json", "{\"orders\": {\"info\": " + NAMED + "}}"),
                Arguments.of("c.json.tpl", withVariables),
                Arguments.of(
                        "c.sh",
                        "#!/bin/sh\n# curl -d '{\"connector.class\": \"old\"}'\nf() { :; }\ncurl ${URL} -d '"
                                + NAMED.replace("\"tasks.max\": 1", "\"database.user\": \"'\"$USER\"'\"") + "' | jq ."),
                Arguments.of(
                        "c.sh",
                        "curl -d @- <<EOF\n"
                                + withVariables.replace("\\", "\\\\").replace("${", "\\${") + "\nEOF\n"),
                Arguments.of("c.sh", "curl -d @- <<'EOF'\n" + JSON + "\nEOF\n"),
                Arguments.of("c.sh", "curl -d \"" + JSON.replaceAll("[\\\\\"$]", "\\\\$0") + "\""),
                Arguments.of("c.http", "PUT /connectors/orders/config\nContent-Type: application/json\n\n" + JSON),
                Arguments.of(
                        "c.sql",
                        "-- orders\nCREATE SOURCE CONNECTOR orders WITH (\n" + lines("'%s' = '%s',\n")
                                + "'tasks.max' = 1);"),
                Arguments.of(
                        "c.tf",
                        "resource \"connector\" \"orders\" {\n  config = {\n\"database.user\" = var.user\n"
                                + lines("\"%s\" = \"%s\"\n")
                                        .replace("\\", "\\\\")
                                        .replace("${", "$${") + "  }\n}"),
                Arguments.of("c.yaml", "---\nkind: Role\nrules: !other []\n---\n" + STRIMZI + "---\n" + STRIMZI_WORKER),
                Arguments.of("c", STRIMZI_WORKER + "--- # the connector\n" + STRIMZI),
                Arguments.of("c.yml", lines("%s: '%s'\n")),
                Arguments.of("c.yaml", "kind: ConfigMap\ndata:\n  c.properties: |\n" + PROPERTIES.indent(4)),
                Arguments.of(
                        "compose.yml",
                        """
                        services:
                          connect:
                            environment:
                              - CONFIG_STORAGE_TOPIC=configs
                          register:
                            command: |
                        """
                                + ("curl -d '"
                                                + JSON.replaceAll(".*converter.*\n", "")
                                                        .replace("${", "$${") + "'")
                                        .indent(6)),
                Arguments.of("c.properties", PROPERTIES.replaceAll("=(org|io\\.debezium\\.connector)[\\w.]*\\.", "=")));
    }

    @ParameterizedTest(name = "{index} {0}")
    @MethodSource("forms")
    void readsEachFormAlike(String name, String text) throws IOException {
        MovedTable expected = define(read("expected", PROPERTIES));
        assertThat(expected.router()).containsValues("(?<routedByValue>\\w+)", "shop.${routedByValue}");

        assertThat(define(read(name, text))).isEqualTo(expected);
        assertThat(define(read(name, "\uFEFF" + text.replace("\n", "\r\n")))).isEqualTo(expected);
    }

    @Test
    void refusesPropertiesInLatin1() throws IOException {
        Path file = Files.writeString(directory.resolve("c"), "# Aufträge\n" + PROPERTIES, StandardCharsets.ISO_8859_1);
        assertThatThrownBy(() -> new ConnectorConfig(file, null)).hasMessageContaining("save the file as UTF-8");
    }

    @Test
    void translatesDebeziumServer() throws IOException {
        String server = PROPERTIES
                        .replaceAll("(?m)^transforms", "debezium.$0")
                        .replaceAll("(?m)^(connector|topic)", "debezium.source.$0")
                        .replace("${", "$${")
                + """
                debezium.transforms.o.table.fields.additional.placement=id:header,part:partition
                debezium.format.key=simplestring
                debezium.format.value.schemas.enable=false
                debezium.sink.kafka.producer.key.serializer=org.apache.kafka.common.serialization.StringSerializer
                debezium.sink.type=""";

        MovedTable definition = define(read("application.properties", server + "kafka"));

        assertThat(definition.router()).containsValues("shop.${routedByValue}", "id:header");
        assertThat(definition.converters())
                .isEqualTo(Map.of(
                        "key.converter", "org.apache.kafka.connect.storage.StringConverter",
                        "value.converter", "org.apache.kafka.connect.json.JsonConverter",
                        "value.converter.schemas.enable", "false",
                        "header.converter", "org.apache.kafka.connect.json.JsonConverter"));
        assertThatThrownBy(() -> read("application.properties", server + "redis"))
                .hasMessageContainingAll("redis", "only to Kafka");
    }

    @Test
    void asksForNameOrValueThatItCannotKnow() throws IOException {
        Path file = Files.writeString(
                directory.resolve("two.sh"),
                "curl -d '%s'\ncurl -d '%s'"
                        .formatted(NAMED, NAMED.replace("orders", "bills").replace("\"shop\"", "\"${env:PREFIX}\"")));

        assertThatThrownBy(() -> new ConnectorConfig(file, null)).hasMessageContainingAll("orders", "bills", "--name");
        assertThatThrownBy(() -> new ConnectorConfig(file, null, "bills", Map.of()))
                .hasMessageContaining("--set 'topic.prefix=<value>'");
        assertThat(define(new ConnectorConfig(file, null, "bills", Map.of("topic.prefix", "bills")))
                        .logicalName())
                .isEqualTo("bills");
    }

    @Test
    void takesWorkersConvertersFromSet() throws IOException {
        Path file = Files.writeString(directory.resolve("c.yaml"), STRIMZI);

        assertThatThrownBy(() -> new ConnectorConfig(file, null))
                .hasMessageContainingAll(
                        "--worker", "--set key.converter=JsonConverter --set value.converter=JsonConverter");
        Map<String, String> set = Map.of(
                "key.converter", "JsonConverter", "value.converter", "Json", "value.converter.schemas.enable", "false");
        assertThat(define(new ConnectorConfig(file, null, null, set)).converters())
                .hasSize(3)
                .containsEntry("value.converter.schemas.enable", "false");
    }

    @Test
    void namesTrueCauseOfUnreadableFile() {
        assertThatThrownBy(() -> read("c.yaml", STRIMZI.replace("shop\n", "{{ .Values.prefix }}\n")))
                .hasMessageContaining("helm template");
        assertThatThrownBy(() -> read("c.properties", lines("%s=\"%s\"\n"))).hasMessageContaining("in quotes");
        assertThatThrownBy(() -> read("c.sh", "curl -d @connector.json $URL"))
                .hasMessageContaining("no connector.class");
        assertThatThrownBy(() -> read("c.sh", "curl -d '" + NAMED.replace("\"shop\",", "\"shop\"") + "'\n" + JSON))
                .hasMessageContaining("not valid JSON: correct line 4");
        assertThatThrownBy(() -> read("c.sh", NAMED + "\n" + NAMED.replace("\"shop\"", "\"other\"")))
                .hasMessageContaining("no name tells apart");
    }

    private ConnectorConfig read(String name, String text) throws IOException {
        return new ConnectorConfig(Files.writeString(directory.resolve(name), text), null);
    }

    private static MovedTable define(ConnectorConfig config) {
        return config.define(
                "public",
                "outbox",
                Stream.of("id", "aggregatetype", "aggregateid", "payload")
                        .map(name -> new MovedTable.Column(name, "text", -1, "", true))
                        .toList());
    }

    private static String lines(String template) {
        return OPTIONS.stream()
                .map(option -> template.formatted(option.get(0), option.get(1)))
                .collect(Collectors.joining());
    }
}
