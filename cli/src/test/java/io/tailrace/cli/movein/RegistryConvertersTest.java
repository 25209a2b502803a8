package io.tailrace.cli.movein;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.engine.movein.EventRouterConverter;
import io.tailrace.engine.movein.MovedTable;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.Arrays;
import java.util.List;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class RegistryConvertersTest {

    private static final String AVRO = "io.confluent.connect.avro.AvroConverter";
    private static final String DELEGATE = "value.converter.delegate.converter.type";
    private static final String FINISHED_BYTES = ConnectorConfigTest.PROPERTIES + """
            transforms.o.table.expand.json.payload=false
            value.converter=io.debezium.converters.BinaryDataConverter
            value.converter.delegate.converter.type=io.confluent.connect.avro.AvroConverter
            value.converter.delegate.converter.type.schemas.enable=true
            value.converter.delegate.converter.type.schema.registry.url=https://user:hidden@registry.example.com
            """;

    @TempDir
    Path directory;

    @ParameterizedTest
    @ValueSource(
            strings = {
                AVRO,
                "io.confluent.connect.protobuf.ProtobufConverter",
                "io.confluent.connect.json.JsonSchemaConverter",
                "io.apicurio.registry.utils.converter.AvroConverter"
            })
    void passesFinishedBytesOnWithoutTheDelegate(String delegate) throws IOException {
        ConnectorConfig config = read(FINISHED_BYTES.replace(AVRO, delegate));
        String stored = define(config, "bytea").toJson();
        EventRouterConverter converter = new EventRouterConverter("", MovedTable.fromJson(stored));

        assertThat(config.notes()).singleElement().asString().contains(delegate);
        assertThat(stored).doesNotContain("delegate", "hidden");
        assertThat(converter
                        .convert(List.of("1", "orders", "k", "\\x000000000702ff"))
                        .value())
                .containsExactly(0, 0, 0, 0, 7, 2, 0xff);
        assertThat(converter.convert(Arrays.asList("1", "orders", "k", null)).value())
                .isNull();
    }

    @ParameterizedTest
    @CsvSource({
        "text, ''",
        "jsonb, transforms.o.table.expand.json.payload=true",
        "text, transforms.o.route.tombstone.on.empty.payload=true",
        "bytea, transforms.o.table.fields.additional.placement=aggregatetype:envelope:type"
    })
    void refusesDelegateThatWouldSeeTheRows(String payloadType, String option) {
        assertThatThrownBy(() -> define(read(FINISHED_BYTES + option), payloadType))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll(DELEGATE + "=" + AVRO, "bytea", "contracts.registry.topics");
    }

    @Test
    void refusesConverterOfRowsAndNamesContracts() {
        assertThatThrownBy(() -> read(ConnectorConfigTest.PROPERTIES + "value.converter=" + AVRO))
                .isInstanceOf(StartRefused.class)
                .hasMessageContainingAll("value.converter=" + AVRO, "contracts.directory", "contracts.registry.topics");
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "key.converter=" + AVRO,
                "key.converter.delegate.converter.type=" + AVRO + "\nkey.converter=BinaryDataConverter",
                DELEGATE + "=com.example.OwnConverter",
                DELEGATE + "=" + AVRO + "\nvalue.converter=JsonConverter"
            })
    void refusesOtherUsesByName(String options) {
        assertThatThrownBy(() -> read(FINISHED_BYTES + options))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(options.lines().findFirst().orElseThrow() + " cannot be reproduced");
    }

    private ConnectorConfig read(String text) throws IOException {
        return new ConnectorConfig(Files.writeString(directory.resolve("connector"), text), null);
    }

    private static MovedTable define(ConnectorConfig config, String payloadType) {
        return config.define(
                "public",
                "outbox",
                Stream.of("id", "aggregatetype", "aggregateid", "payload")
                        .map(name -> new MovedTable.Column(
                                name, name.equals("payload") ? payloadType : "text", -1, "", true))
                        .toList());
    }
}
