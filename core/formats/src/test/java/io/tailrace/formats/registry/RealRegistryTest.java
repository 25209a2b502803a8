package io.tailrace.formats.registry;

import static io.tailrace.formats.registry.Clients.avro;
import static io.tailrace.formats.registry.Clients.contract;
import static io.tailrace.formats.registry.Clients.decode;
import static io.tailrace.formats.registry.Clients.encode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.testkit.RegistryServer;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.MethodOrderer;
import org.junit.jupiter.api.Order;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.TestMethodOrder;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Runs the client against a real registry. */
@Tag("servers")
@Tag("long")
@TestMethodOrder(MethodOrderer.OrderAnnotation.class)
class RealRegistryTest {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final String PAYLOAD = "{\"total\":{\"cents\":1999,\"currency\":{\"code\":\"EUR\"}}}";

    /** In each format, an order refers to money, which refers to a currency. */
    private static final Map<String, String> FILES = Map.of(
            "order.v1.avsc", """
            {"type": "record", "name": "shop.Order", "fields": [{"name": "total", "type": "Money"}]}""",
            "common/money.avsc", """
            {"type": "record", "name": "shop.Money",
             "fields": [{"name": "cents", "type": "int"}, {"name": "currency", "type": "Currency"}]}""",
            "common/currency.avsc", """
            {"type": "record", "name": "shop.Currency", "fields": [{"name": "code", "type": "string"}]}""",
            "order.v1.proto", """
            syntax = "proto3"; import "common/money.proto";
            message Other {}
            message Order { Money total = 1; }""",
            "common/money.proto", """
            syntax = "proto3"; import "common/currency.proto";
            message Money { int32 cents = 1; Currency currency = 2; }""",
            "common/currency.proto", """
            syntax = "proto3"; message Currency { string code = 1; }""",
            "order.v1.schema.json", """
            {"type": "object", "properties": {"total": {"$ref": "common/money.schema.json"}}}""",
            "common/money.schema.json", """
            {"type": "object", "properties": {"cents": {"type": "integer"}, "currency": {"$ref": "currency.schema.json"}}}""",
            "common/currency.schema.json", """
            {"type": "object", "properties": {"code": {"type": "string"}}}""");

    private final RegistryServer server = RegistryServer.shared();
    private final Clients clients = new Clients();
    private final Registry registry = clients.of(server.url());

    @ParameterizedTest
    @ValueSource(strings = {".avsc", ".proto", ".schema.json"})
    void aContractIsPublishedOnceFoundAndDecodedAlsoAfterARestartInAnOutage(String ending) throws Exception {
        Contract order = order(ending, FILES);
        String subject = "orders" + ending;
        assertThat(registry.find(subject, order)).isEmpty();

        int id = registry.publish(subject, order);

        assertThat(registry.publish(subject, order)).isEqualTo(id);
        assertThat(server.call("GET", "/subjects/" + subject + "/versions", null))
                .isEqualTo("[1]");
        assertThat(registry.find(subject, order)).hasValue(id);
        assertThat(registry.confirms(id, order)).isTrue();
        assertThat(registry.confirms(id, avro("other", "int"))).isFalse();
        assertThat(decode(registry, encode(id, order, PAYLOAD))).isEqualTo(PAYLOAD);

        assertThat(decode(registry, encode(id, order, PAYLOAD), order.fingerprint()))
                .isEqualTo(PAYLOAD);

        server.beginOutage();
        Registry restarted = clients.of(server.url());
        assertThat(decode(restarted, encode(id, order, PAYLOAD))).isEqualTo(PAYLOAD);
        assertThatThrownBy(() -> restarted.decode(encode(id + 1, order, PAYLOAD), ""))
                .isInstanceOf(RegistryUnavailableException.class);
        assertThatThrownBy(() -> restarted.confirms(id, order)).isInstanceOf(RegistryUnavailableException.class);
    }

    @Test
    void anOlderVersionIsFoundThatAnotherClientRegisteredWithReferencesAndHints() throws Exception {
        String hinted = FILES.getOrDefault("common/currency.avsc", "")
                .replace("\"string\"", "{\"type\": \"string\", \"avro.java.string\": \"String\"}");
        register("foreign-currency", hinted);
        int id = register(
                "foreign",
                FILES.getOrDefault("common/money.avsc", ""),
                Map.<String, Object>of("name", "shop.Currency", "subject", "foreign-currency", "version", 1));
        register("foreign", Clients.avsc("later", "int"));
        Contract money = contract("common/money.avsc", FILES);
        String payload = "{\"cents\":1,\"currency\":{\"code\":\"EUR\"}}";

        assertThat(registry.find("foreign", money)).hasValue(id);
        assertThat(decode(registry, encode(id, money, payload))).isEqualTo(payload);
    }

    @Test
    void anIncompatibleVersionIsRefusedWithItsFileAndSubject() throws Exception {
        registry.publish("strict", avro("id", "string"));
        server.requireCompatibility("strict");

        assertThatThrownBy(() -> registry.publish("strict", avro("id", "boolean")))
                .isInstanceOf(InvalidContractException.class)
                .hasMessageStartingWith("order.v1.avsc: the registry refuses the schema as incompatible")
                .hasMessageContaining("subject strict")
                .hasMessageNotContaining("no reason given");
    }

    /** This registry identifies a schema by its own text alone. */
    @Test
    void anIdThatMeansOlderReferencesIsNotReturned() throws Exception {
        Map<String, String> files = new HashMap<>(Map.of(
                "order.v1.proto", "syntax = \"proto3\"; import \"part.proto\"; message Order { Part part = 1; }",
                "part.proto", "syntax = \"proto3\"; message Part { int32 a = 1; }"));
        registry.publish("changing", order(".proto", files));
        files.put("part.proto", "syntax = \"proto3\"; message Part { string b = 2; }");

        assertThatThrownBy(() -> registry.publish("changing", order(".proto", files)))
                .isInstanceOf(InvalidContractException.class)
                .hasMessageContaining("which is another schema");
    }

    @Test
    void anUnknownIdIsAnOutageOnlyIfARouterWroteIt() throws Exception {
        Bytes value = encode(1_000_000, avro("id", "int"), "{\"id\":1}");

        assertThat(decode(registry, value)).contains("lacks the schema 1000000");
        assertThatThrownBy(() -> registry.decode(value, "f0")).isInstanceOf(RegistryUnavailableException.class);
    }

    /** Runs first, so that its schema has the id that the emptied registry gives out first. */
    @Test
    @Order(1)
    void anEmptiedRegistryIsNoticed() throws Exception {
        Contract order = avro("order", "int");
        Contract payment = avro("cents", "int");
        int id = registry.publish("emptied", order);
        assertThat(decode(registry, encode(id, order, "{\"order\":4711}"))).isEqualTo("{\"order\":4711}");

        server.restartEmpty();
        clients.pass(Duration.ofSeconds(30));

        assertThat(registry.confirms(id, order)).isFalse();
        assertThat(decode(registry, encode(id, order, "{\"order\":4711}"))).isEqualTo("{\"order\":4711}");

        assertThat(registry.publish("emptied", payment)).isEqualTo(id);
        clients.pass(Duration.ofSeconds(1));

        assertThat(registry.confirms(id, order)).isFalse();
        Bytes paid = encode(id, payment, "{\"cents\":5}");
        assertThatThrownBy(() -> decode(registry, paid)).hasMessageContaining("to another schema");
        assertThatThrownBy(() -> decode(registry, paid, order.fingerprint())).hasMessageContaining("another schema");
        assertThat(decode(registry, paid, payment.fingerprint())).isEqualTo("{\"cents\":5}");
    }

    private static Contract order(String ending, Map<String, String> all) throws InvalidContractException {
        Map<String, String> files = new HashMap<>(all);
        files.keySet().removeIf(file -> !file.endsWith(ending));
        return contract("order.v1" + ending, files);
    }

    private int register(String subject, String schema, Object... references) throws Exception {
        String body =
                JSON.writeValueAsString(Map.<String, Object>of("schema", schema, "references", List.of(references)));
        return JSON.readTree(server.call("POST", "/subjects/" + subject + "/versions", body))
                .path("id")
                .intValue();
    }
}
