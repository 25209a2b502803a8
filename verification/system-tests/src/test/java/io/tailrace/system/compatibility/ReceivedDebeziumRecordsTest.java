package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.movein.EventRouterConverter;
import io.tailrace.engine.movein.MovedTable;
import io.tailrace.engine.movein.MovedTable.Column;
import io.tailrace.executor.inbound.InboundDecoder;
import io.tailrace.executor.inbound.ReceivedRow;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

/** Decodes what Debezium's real {@code EventRouter} and Kafka Connect's real converters make of an outbox row. */
class ReceivedDebeziumRecordsTest {

    private static final String ID = "0191b3c4-5d6e-7f80-9a1b-2c3d4e5f6a7b";
    private static final String PAYLOAD = "{\"total\":42,\"note\":\"é \\\"x\\\"\"}";

    private static final Map<String, String> STRING = Map.of("", "org.apache.kafka.connect.storage.StringConverter");
    private static final Map<String, String> WITH_SCHEMA = Map.of("", "org.apache.kafka.connect.json.JsonConverter");
    private static final Map<String, String> WITHOUT_SCHEMA =
            Map.of("", "org.apache.kafka.connect.json.JsonConverter", ".schemas.enable", "false");
    private static final List<Map<String, String>> CONVERTERS = List.of(STRING, WITH_SCHEMA, WITHOUT_SCHEMA);

    private final InboundDecoder decoder = new InboundDecoder(
            new InboundConfig(
                    "shop",
                    List.of("orders"),
                    "sales.{eventType}",
                    false,
                    InboundConfig.Encoding.PLAIN,
                    Optional.empty(),
                    Optional.empty(),
                    Optional.empty()),
            ConfigReader.readOrThrow(Map.of(
                    "namespace",
                    "billing",
                    "source",
                    Map.of("database", "billing", "user", "billing"),
                    "kafka",
                    Map.of("bootstrap-servers", "localhost:9092"))),
            () -> new RoutesConfig(RoutesConfig.Default.NONE, List.of()),
            (_, _, _) -> Decoded.unreadable("no registry"));

    @Test
    void everyChoiceOfConvertersGivesTheSameEvent() throws Exception {
        for (Map<String, String> key : CONVERTERS) {
            for (Map<String, String> value : CONVERTERS) {
                for (Map<String, String> header : List.of(Map.<String, String>of(), WITH_SCHEMA, WITHOUT_SCHEMA)) {
                    assertIsTheEvent(receive(table(key, value, header, false), "order-1", PAYLOAD));
                }
            }
        }
    }

    @Test
    void anExpandedPayloadIsTheSame() throws Exception {
        for (Map<String, String> value : List.of(WITH_SCHEMA, WITHOUT_SCHEMA)) {
            assertIsTheEvent(receive(table(STRING, value, Map.of(), true), "order-1", PAYLOAD));
        }
    }

    @Test
    void nullStaysNull() throws Exception {
        for (Map<String, String> converter : CONVERTERS) {
            ReceivedRow row = receive(table(converter, converter, Map.of(), false), null, null);
            assertThat(row.name()).isEqualTo("sales.OrderPlaced");
            assertThat(row.key()).isEqualTo("orders-0");
            assertThat(row.payload()).isNull();
        }
    }

    private static void assertIsTheEvent(ReceivedRow row) {
        assertThat(row.id()).hasToString(ID);
        assertThat(row.name()).isEqualTo("sales.OrderPlaced");
        assertThat(row.key()).isEqualTo("order-1");
        assertThat(row.origin().tenantId()).isEqualTo("acme");
        assertThat(row.payload()).isEqualTo(Bytes.utf8(PAYLOAD));
        assertThat(row.isJson()).isTrue();
    }

    private static MovedTable table(
            Map<String, String> key, Map<String, String> value, Map<String, String> header, boolean expands) {
        Map<String, String> converters = new HashMap<>();
        Map.of("key", key, "value", value, "header", header)
                .forEach((use, options) ->
                        options.forEach((name, text) -> converters.put(use + ".converter" + name, text)));
        return new MovedTable(
                "shop.public.outbox",
                "shop",
                Map.of(
                        "table.fields.additional.placement",
                        "type:header:eventType,tenant:header:ce_tenantid",
                        "table.expand.json.payload",
                        Boolean.toString(expands)),
                converters,
                List.of(
                        new Column("id", "uuid", -1, "", false),
                        new Column("aggregatetype", "text", -1, "", false),
                        new Column("aggregateid", "text", -1, "", true),
                        new Column("type", "text", -1, "", false),
                        new Column("tenant", "text", -1, "", false),
                        new Column("payload", "json", -1, "", true)));
    }

    @SuppressWarnings("NullAway") // It does not see a nullable type argument in another module.
    private ReceivedRow receive(MovedTable table, @Nullable String key, @Nullable String payload) throws Exception {
        EventRouterConverter.Converted sent = new EventRouterConverter("run", table)
                .convert(Arrays.<@Nullable String>asList(ID, "order", key, "OrderPlaced", "acme", payload));
        byte[] recordKey = null;
        for (Headers.Entry entry : sent.headers().entries()) {
            recordKey = entry.key().equals(VerbatimHeaders.KEY) ? entry.array() : recordKey;
        }
        ConsumerRecord<byte[], byte[]> record = new ConsumerRecord<>("orders", 0, 0, recordKey, sent.value());
        sent.headers().entries().stream()
                .filter(entry -> entry.key().startsWith(VerbatimHeaders.HEADER_PREFIX))
                .forEach(entry -> record.headers()
                        .add(entry.key().substring(VerbatimHeaders.HEADER_PREFIX.length()), entry.array()));
        return decoder.decode(record, "topic-id").row();
    }
}
