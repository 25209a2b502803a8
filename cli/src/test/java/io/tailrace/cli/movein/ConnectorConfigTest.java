package io.tailrace.cli.movein;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.engine.movein.EventRouterConverter;
import io.tailrace.engine.movein.MovedTable;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

class ConnectorConfigTest {

    static final String PROPERTIES = """
            connector.class=io.debezium.connector.postgresql.PostgresConnector
            database.password=hidden
            database.user=${env:USER}
            topic.prefix=shop
            transforms=o
            transforms.o.type=io.debezium.transforms.outbox.EventRouter
            transforms.o.table.expand.json.payload=true
            key.converter=org.apache.kafka.connect.storage.StringConverter
            value.converter=org.apache.kafka.connect.json.JsonConverter
            value.converter.basic.auth.user.info=hidden
            """;

    @TempDir
    Path directory;

    @Test
    void readsAllFormatsAlikeAndStoresNoPassword() throws IOException {
        String json = PROPERTIES
                .lines()
                .map(line -> '"' + line.replace("=", "\": \"") + '"')
                .collect(Collectors.joining(",\n", "{", "}"))
                .replace("\"true\"", "true");
        String expected = define(PROPERTIES);
        assertThat(expected).contains("table.expand.json.payload").doesNotContain("hidden");
        for (String text : List.of(PROPERTIES, json, "{\"name\": \"n\", \"config\": " + json + ", \"tasks\": []}")) {
            assertThat(define("\uFEFF" + text.replace("\n", " \r\n"))).isEqualTo(expected);
        }
        assertThatThrownBy(() -> define("{\n\"database.password\": hidden}"))
                .hasMessageContaining("line 2")
                .hasMessageNotContaining("hidden");
        assertThatThrownBy(() -> define(PROPERTIES.replace("key.converter", "#")))
                .hasMessageContainingAll("key.converter", "--worker");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "connector.class=io.debezium.connector.mysql.MySqlConnector",
                "value.converter=io.confluent.connect.avro.AvroConverter",
                "value.converter=io.debezium.converters.BinaryDataConverter",
                "transforms=o,unwrap",
                "transforms=",
                "transforms.o.tracing.span.context.field=span",
                "transforms.o.route.topic.replacement=${env:TOPIC}",
                "transforms.o.negate=true",
                "column.mask.with.3.chars=.*",
                "skipped.operations=c",
                "producer.override.partitioner.class=Custom",
                "producer.override.value.serializer=Custom",
                "column.exclude.list=.*payload",
                "post.processors=reselect",
                "converters=custom",
                "schema.name.adjustment.mode=avro",
                "slot.stream.params=origin=none",
                "lsn.flush.mode=manual",
                "transforms.o.predicate=p\npredicates.p.type=HasHeaderKey",
                "transforms=f,o\ntransforms.f.predicate=p\npredicates.p.type=TopicNameMatches\npredicates.p.pattern=shop.*",
                "transforms=o,f\ntransforms.f.predicate=p\npredicates.p.type=RecordIsTombstone",
                "slot.name=$SLOT"
            })
    void refusesOptionByName(String option) {
        assertThatThrownBy(() -> define(PROPERTIES + option))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(option.substring(0, option.indexOf('=')));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "unknown.option=1",
                "table.whitelist=public.other",
                "transforms.o.table.field.event.payload.id=other",
                "transforms.o.table.op.invalid.behavior=fatal",
                "header.converter.schemas.enable=false"
            })
    void notesOptionWithoutEffect(String option) throws IOException {
        assertThat(define(PROPERTIES + option)).isEqualTo(define(PROPERTIES));
        ConnectorConfig config = read(PROPERTIES + option);
        assertThat(config.notes()).singleElement().asString().contains(option.substring(0, option.indexOf('=')));
        assertThat(config.captures("public", "outbox")).isTrue();
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "column.exclude.list=public.outbox.note",
                "column.mask.with.3.chars=public.users.name",
                "field.name.adjustment.mode=avro",
                "skip.messages.without.change=true",
                "publish.via.partition.root=true",
                "producer.override.partitioner.ignore.keys=false",
                "transforms.o.predicate=p\ntransforms.o.negate=true\npredicates.p.type=RecordIsTombstone",
                "transforms.o.predicate=p\ntransforms.o.negate=true\npredicates.p.type=TopicNameMatches\npredicates.p.pattern=__.*",
                "transforms=f,o\ntransforms.f.predicate=p\npredicates.p.type=TopicNameMatches\npredicates.p.pattern=.*message",
                "transforms=o,f\ntransforms.f.predicate=p\npredicates.p.type=TopicNameMatches\npredicates.p.pattern=__debezium-heartbeat.*"
            })
    void acceptsOptionThatLeavesTheseRecordsAlone(String option) throws IOException {
        assertThat(define(PROPERTIES + option)).isEqualTo(define(PROPERTIES));
    }

    @Test
    void keepsEmptyArraysIfTheConnectorDoes() throws IOException {
        MovedTable table = MovedTable.fromJson(define(PROPERTIES + """
                value.converter.schemas.enable=false
                transforms.o.table.json.payload.empty.array.behavior=optional_string"""));

        assertThat(new EventRouterConverter("", table)
                        .convert(List.of("1", "orders", "k", "{\"items\": []}"))
                        .value())
                .asString(StandardCharsets.UTF_8)
                .isEqualTo("{\"items\":[]}");
    }

    /** The command line has OpenTelemetry on its class path, which EventRouter notices. */
    @Test
    void treatsDebeziumsTracingColumnAsAnyOther() throws IOException {
        MovedTable table = read(PROPERTIES + "transforms.o.table.fields.additional.placement=tracingspancontext:header")
                .define(
                        "public",
                        "outbox",
                        Stream.of("id", "aggregatetype", "aggregateid", "payload", "tracingspancontext")
                                .map(name -> new MovedTable.Column(name, "text", -1, "", true))
                                .toList());

        assertThat(new EventRouterConverter("", table)
                        .convert(List.of("1", "orders", "k", "{}", "a=b"))
                        .headers()
                        .entries())
                .anyMatch(header -> header.key().endsWith("tracingspancontext"));
    }

    @Test
    void followsOldListsOnlyInFileOfDebezium1() throws IOException {
        ConnectorConfig config =
                read(PROPERTIES.replace("topic.prefix", "database.server.name") + "table.whitelist=public.outbox");

        assertThat(config.captures("public", "outbox")).isTrue();
        assertThat(config.captures("public", "other")).isFalse();
    }

    private ConnectorConfig read(String text) throws IOException {
        return new ConnectorConfig(Files.writeString(directory.resolve("connector"), text), null);
    }

    private String define(String text) throws IOException {
        return read(text)
                .define(
                        "public",
                        "outbox",
                        Stream.of("id", "aggregatetype", "aggregateid", "payload")
                                .map(name -> new MovedTable.Column(name, "text", -1, "", true))
                                .toList())
                .toJson();
    }
}
