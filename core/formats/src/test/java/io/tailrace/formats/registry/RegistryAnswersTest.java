package io.tailrace.formats.registry;

import static io.tailrace.formats.registry.Clients.avro;
import static io.tailrace.formats.registry.Clients.avsc;
import static io.tailrace.formats.registry.Clients.contract;
import static io.tailrace.formats.registry.Clients.decode;
import static io.tailrace.formats.registry.Clients.encode;
import static io.tailrace.formats.registry.Clients.settings;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaLabel;
import io.tailrace.contract.record.Bytes;
import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.net.URI;
import java.time.Duration;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.atomic.AtomicReference;
import java.util.concurrent.locks.LockSupport;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.Timeout;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Checks the answers that come from a gateway or a sick registry, and how often the client asks. */
@Timeout(value = 120, threadMode = Timeout.ThreadMode.SEPARATE_THREAD)
class RegistryAnswersTest {

    private static final String NO_SCHEMA = "{\"error_code\":40403}";

    private final Clients clients = new Clients();
    private final Gateway gateway = Gateway.plain();
    private final Registry registry = clients.of(gateway.url());
    private final Contract order = avro("id", "int");
    private final Bytes value = encode(7, order, "{\"id\":4711}");

    RegistryAnswersTest() throws Exception {}

    @AfterEach
    void stopGateway() {
        gateway.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            404 | <html>no upstream</html>                | 404, but not as a registry does
            404 | {"error_code":404}                      | 404 (error 404), but not as a registry does
            200 | <html>sign in</html>                    | 200, but not as a registry does
            200 | {}                                      | 200, but not as a registry does
            401 | {"message":"hunter2 is wrong"}          | 401; check contracts.registry.authorization
            403 | {"error_code":40301}                    | 403 (error 40301); check contracts.registry.authorization
            409 | <html>hunter2</html>                    | with 409
            429 | ''                                      | with 429
            500 | {"error_code":40403,"message":"broken"} | with 500
            """)
    void onlyTheRegistrysErrorCodeIsDefinite(int status, String body, String problem) {
        gateway.answer(status, body);

        assertThatThrownBy(() -> registry.confirms(7, order))
                .isInstanceOf(RegistryUnavailableException.class)
                .hasMessageContaining(problem)
                .hasMessageNotContaining("hunter2");
        assertThatThrownBy(() -> registry.find("orders", order)).isInstanceOf(RegistryUnavailableException.class);
        assertThatThrownBy(() -> registry.decode(value, "")).isInstanceOf(RegistryUnavailableException.class);
    }

    @Test
    void aReadOnlyRegistryIsUnavailableForPublishing() {
        gateway.answer(exchange -> {
            boolean reads = exchange.getRequestMethod().equals("GET");
            Gateway.send(exchange, reads ? 404 : 422, "{\"error_code\":" + (reads ? 40401 : 42205) + "}");
        });

        assertThatThrownBy(() -> registry.publish("a b/c", order))
                .isInstanceOf(RegistryUnavailableException.class)
                .hasMessageContaining("is read-only");
        assertThat(gateway.requests()).containsOnly("/subjects/a%20b%2Fc/versions");
    }

    @Test
    void aRedirectIsNotFollowed() {
        gateway.answer(exchange -> {
            exchange.getResponseHeaders().set("Location", gateway.url() + "elsewhere");
            Gateway.send(exchange, 302, "");
        });

        assertThatThrownBy(() -> registry.confirms(7, order)).hasMessageContaining("302, a redirect");
        assertThat(gateway.requests()).containsExactly("/schemas/ids/7");
    }

    @Test
    void theAuthorizationIsReadForEachRequestAndNeverShown() throws Exception {
        AtomicReference<String> token = new AtomicReference<>("Bearer one\n");
        Secret secret = Secret.of("", () -> Optional.ofNullable(token.get()));
        Registry secured = clients.of(settings(gateway.url(), Optional.of(secret), Map.of()));
        List<String> seen = new CopyOnWriteArrayList<>();
        gateway.answer(exchange -> {
            seen.add(exchange.getRequestHeaders().getFirst("Authorization"));
            Gateway.send(exchange, 404, NO_SCHEMA);
        });

        assertThat(secured.confirms(7, order)).isFalse();
        token.set("Bearer two");
        assertThat(secured.confirms(7, order)).isFalse();
        token.set("Bearer hunter2\nX-More: 1");
        assertThatThrownBy(() -> secured.confirms(7, order))
                .hasMessageContaining("is not one line of ASCII")
                .hasMessageNotContaining("hunter2");

        assertThat(seen).containsExactly("Bearer one", "Bearer two");
    }

    @Test
    void anEndlessAnswerIsCutOff() {
        gateway.answer(exchange -> {
            exchange.sendResponseHeaders(200, 0);
            while (true) {
                exchange.getResponseBody().write(new byte[65_536]);
            }
        });

        assertThatThrownBy(() -> registry.confirms(7, order)).hasMessageContaining("answered with more than 4 MiB");
    }

    @ParameterizedTest
    @ValueSource(strings = {"HTTP/1.1 200 OK\r\nX-Slow: ", "HTTP/1.1 200 OK\r\nContent-Length: 1000000\r\n\r\n"})
    void anAnswerThatTricklesIsCutOff(String beginning) throws Exception {
        try (ServerSocket listener = new ServerSocket(0, 1, InetAddress.getLoopbackAddress())) {
            new Thread(() -> trickle(listener, beginning)).start();
            URI url = URI.create("http://127.0.0.1:" + listener.getLocalPort());
            Registry slow = clients.of(settings(url, Optional.empty(), Map.of()), Duration.ofSeconds(1));

            assertThatThrownBy(() -> slow.confirms(7, order)).hasMessageEndingWith("did not answer within 1 s");
        }
    }

    @ParameterizedTest
    @ValueSource(strings = {"", "00000000", "7b2269643a317d", "00ffffffff02"})
    void aValueWithoutTheFrameIsUnreadableWithoutARequest(String hex) throws Exception {
        assertThat(decode(registry, Bytes.of(HexFormat.of().parseHex(hex))))
                .contains("does not begin with a zero byte");
        assertThat(gateway.requests()).isEmpty();
    }

    @Test
    void aSchemaThatCannotBeUsedMakesItsRecordsUnreadable() throws Exception {
        gateway.answer(200, "{\"schemaType\":\"XML\",\"schema\":\"<a/>\"}");

        assertThat(registry.decode(value, "").problem()).startsWith("the schema 7 cannot be used");
        assertThat(registry.confirms(7, order)).isFalse();
    }

    @Test
    void endlessReferencesAreNotFollowed() throws Exception {
        gateway.answer(exchange -> Gateway.send(exchange, 200, """
                {"schema": "%s", "references": [{"name": "n%d", "subject": "s", "version": 1}]}
                """.formatted(
                        "x".repeat(500_000), gateway.requests().size())));

        assertThat(decode(registry, value)).contains("it has more than 2 MiB or 500 references");
    }

    @Test
    void anIdIsConfirmedEveryThirtySecondsAndAfterAStart() throws Exception {
        gateway.answer(200, schema("id"));
        assertThat(decode(registry, value)).isEqualTo("{\"id\":4711}");

        gateway.answer(200, schema("cents"));
        clients.pass(Duration.ofSeconds(29));
        assertThat(decode(registry, value)).isEqualTo("{\"id\":4711}");
        assertThat(gateway.requests()).hasSize(1);
        clients.pass(Duration.ofSeconds(1));
        assertThatThrownBy(() -> decode(registry, value)).hasMessageContaining("the id 7 to another schema");
        assertThatThrownBy(() -> decode(clients.of(gateway.url()), value))
                .hasMessageContaining("the id 7 to another schema");
    }

    @Test
    void aReusedIdIsRefusedUntilTheRegistryIsRestored() throws Exception {
        gateway.answer(200, schema("id"));
        decode(registry, value);
        clients.pass(Duration.ofSeconds(30));

        gateway.answer(200, schema("cents"));
        assertThatThrownBy(() -> decode(registry, value)).isInstanceOf(RegistryUnavailableException.class);
        gateway.answer(503, "");
        assertThatThrownBy(() -> decode(registry, value)).isInstanceOf(RegistryUnavailableException.class);
        gateway.answer(404, NO_SCHEMA);
        assertThatThrownBy(() -> decode(registry, value)).isInstanceOf(RegistryUnavailableException.class);

        gateway.answer(200, schema("id").replace(",", ", "));
        assertThat(decode(registry, value)).isEqualTo("{\"id\":4711}");
    }

    @Test
    void aRoutersRecordIsReadOnlyWithTheSchemaThatWroteIt() throws Exception {
        String payment = avro("cents", "int").fingerprint();
        String neverSeen = avro("count", "int").fingerprint();
        gateway.answer(200, schema("id"));
        assertThat(decode(registry, value, order.fingerprint())).isEqualTo("{\"id\":4711}");

        gateway.answer(200, schema("cents"));
        assertThat(decode(registry, value, payment)).isEqualTo("{\"cents\":4711}");
        assertThatThrownBy(() -> decode(registry, value, neverSeen))
                .isInstanceOf(RegistryUnavailableException.class)
                .hasMessageContaining("than the sender used");

        gateway.answer(503, "");
        Registry restarted = clients.of(gateway.url());
        assertThat(decode(restarted, value, order.fingerprint())).isEqualTo("{\"id\":4711}");
        assertThat(decode(restarted, value, payment + " a-later-word")).isEqualTo("{\"cents\":4711}");
        assertThat(gateway.requests()).hasSize(3);
    }

    @ParameterizedTest
    @ValueSource(strings = {"{\"order_id\":1,\"next\":{\"order_id\":2}}", "{\"orderId\":1,\"next\":{\"orderId\":2}}"})
    void protobufFieldsArriveAsTheyWereSpelt(String json) throws Exception {
        String text = "syntax = \"proto3\"; message Order { int32 order_id = 1; Order next = 2; }";
        Contract proto = contract("order.v1.proto", Map.of("order.v1.proto", text));
        gateway.answer(200, "{\"schemaType\":\"PROTOBUF\",\"schema\":" + TextNode.valueOf(text) + "}");
        Checked checked = proto.check(Bytes.utf8(json));
        SchemaLabel label = new SchemaLabel(proto.fingerprint(), checked.hasDeclaredNames());

        assertThat(decode(registry, encode(7, proto, json), label.text())).isEqualTo(json);
    }

    /** A receiver compares its own with those that senders of other releases have written. */
    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            .avsc        | {"type":"record","name":"Order","fields":[{"name":"id","type":"int"}]} | e4aedf07642f7436
            .proto       | syntax = "proto3"; message Order { int32 id = 1; }                     | 91b8248cdd284d86
            .schema.json | {"type":"object"}                                                      | 97f7948e61772daf
            """)
    void fingerprintsNeverChange(String ending, String text, String beginning) throws Exception {
        String file = "order.v1" + ending;

        assertThat(contract(file, Map.of(file, text)).fingerprint()).startsWith(beginning);
    }

    @Test
    void anOutageCostsOneRequestInThirtySecondsForAllKnownIds() throws Exception {
        Bytes other = encode(8, order, "{\"id\":1}");
        gateway.answer(200, schema("id"));
        decode(registry, value);
        decode(registry, other);
        gateway.answer(503, "");
        clients.pass(Duration.ofSeconds(30));

        for (int i = 0; i < 3; i++) {
            assertThat(decode(registry, value)).isEqualTo("{\"id\":4711}");
            assertThat(decode(registry, other)).isEqualTo("{\"id\":1}");
        }

        assertThat(gateway.requests()).hasSize(3);
    }

    private static String schema(String field) {
        return "{\"schema\":" + TextNode.valueOf(avsc(field, "int")) + "}";
    }

    /** Sends a byte so often that no read times out. */
    private static void trickle(ServerSocket listener, String beginning) {
        try (Socket socket = listener.accept()) {
            socket.getOutputStream().write(Bytes.utf8(beginning).array());
            while (!listener.isClosed()) {
                socket.getOutputStream().write('x');
                LockSupport.parkNanos(Duration.ofMillis(50).toNanos());
            }
        } catch (IOException _) {
            // The client has given up, as it should.
        }
    }
}
