package io.tailrace.formats.registry;

import static io.tailrace.formats.registry.Clients.avro;
import static io.tailrace.formats.registry.Clients.avsc;
import static io.tailrace.formats.registry.Clients.decode;
import static io.tailrace.formats.registry.Clients.encode;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.fasterxml.jackson.databind.node.TextNode;
import io.tailrace.contract.config.Secret;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryRule;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.TestContracts;
import java.util.HexFormat;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.CopyOnWriteArrayList;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks what only Confluent's registry has: rules, contexts, GUIDs and its logins. The answers follow its source. */
class ConfluentFeaturesTest {

    private static final String ID = avsc("id", "int");
    private static final String CENTS = avsc("cents", "int");
    private static final String ENCRYPTED = ",'ruleSet':{'encodingRules':[{'name':'all','type':'ENCRYPT_PAYLOAD'}]}";

    private final Clients clients = new Clients();
    private final Gateway gateway = Gateway.plain();
    private final Registry registry = clients.of(gateway.url());
    private final Contract order = avro("id", "int");
    private final Bytes value = encode(7, order, "{\"id\":1}");
    private final Map<String, String> answers = new ConcurrentHashMap<>();

    ConfluentFeaturesTest() throws Exception {
        gateway.answer(exchange -> {
            String path = exchange.getRequestURI().toString();
            String lack = "{\"error_code\":" + (path.startsWith("/subjects") ? 40401 : 40403) + "}";
            Gateway.send(exchange, answers.containsKey(path) ? 200 : 404, answers.getOrDefault(path, lack));
        });
    }

    @AfterEach
    void stopGateway() {
        gateway.close();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'type':'ENCRYPT','kind':'TRANSFORM','mode':'WRITEREAD','tags':['PII'] | refused
            'type':'ENCRYPT','tags':['OTHER','EXTERNAL']                          | refused
            'type':'ENCRYPT','tags':['SHARED']                                    | refused
            'type':'ENCRYPT'                                                      | refused
            'type':'CEL_FIELD','kind':'TRANSFORM','mode':'WRITE','tags':['PII']   | refused
            'type':'OWN','tags':['OTHER']                                         | refused
            'type':'CEL','kind':'CONDITION','mode':'WRITE'                        | named
            'type':'JSONATA','kind':'TRANSFORM','mode':'UPGRADE'                  | named
            'type':'ENCRYPT','tags':['OTHER']                                     | no effect
            'type':'ENCRYPT','tags':['PII'],'disabled':true                       | no effect
            """)
    void aRuleThatChangesThePayloadIsRefusedAndAnyOtherIsNamed(String rule, String verdict) throws Exception {
        answer("/subjects/shared/versions/1?deleted=true", tagged("SHARED"), "");
        answer("/schemas/ids/7", tagged("PII"), """
                ,'references':[{'name':'shared','subject':'shared','version':1}],
                'metadata':{'tags':{'Order.id':['EXTERNAL']}},
                'ruleSet':{'enableAt':'ALL','domainRules':[{'name':'protect',%s}]}""".formatted(rule));

        List<RegistryRule> rules = registry.rules("orders", OptionalInt.of(7), order);

        assertThat(RegistryRule.refusal(rules).isPresent()).isEqualTo(verdict.equals("refused"));
        assertThat(RegistryRule.warning(rules).contains("protect")).isEqualTo(!verdict.equals("no effect"));
    }

    @Test
    void aRuleOfTheSubjectsLatestVersionCountsForAnOlderId() throws Exception {
        answer("/schemas/ids/7", ID, "");
        answer("/schemas/ids/8", ID, ENCRYPTED);
        answers.put("/subjects/orders/versions", "[1,2]");
        answer("/subjects/orders/versions/2", ID, ",'id':8" + ENCRYPTED);

        assertThat(registry.rules("orders", OptionalInt.of(7), order))
                .containsExactly(new RegistryRule("all", "ENCRYPT_PAYLOAD", true));
    }

    @Test
    void aTagThatWasAddedToTheContractAfterItsRegistrationSelectsARule() throws Exception {
        Contract contract = TestContracts.avroField("'string','confluent:tags':['PII']");
        answer(
                "/schemas/ids/7",
                TestContracts.json("{'type':'record','name':'Paid','fields':[{'name':'a','type':'string'}]}")
                        .utf8(),
                ",'ruleSet':{'domainRules':[{'name':'protect','type':'ENCRYPT','tags':['PII']}]}");

        assertThat(registry.confirms(7, contract)).isTrue();
        assertThat(registry.rules("orders", OptionalInt.of(7), contract))
                .containsExactly(new RegistryRule("protect", "ENCRYPT", true));
    }

    @ParameterizedTest
    @CsvSource({"placed, false", "paid, true", "refunded, true", "wrapped, true"})
    void aTagInASharedFileCountsForTheMessagesThatContainIt(String event, boolean isRefused) throws Exception {
        String shared = """
                syntax = 'proto3'; package shop; import 'google/protobuf/any.proto';
                message Placed { string message = 1; /* message Paid { */ }
                message Paid { message Placed { string iban = 1 TAG; } Placed by = 1; }
                message Refunded { map<string, Paid.Placed> to = 1; }
                message Wrapped { google.protobuf.Any content = 1; }""";
        String tagged = shared.replace("TAG", "[(confluent.field_meta) = {tags: ['PII']}]");
        answer(
                "/schemas/ids/7",
                TestContracts.json(tagged).utf8(),
                ",'schemaType':'PROTOBUF','ruleSet':{'domainRules':[{'name':'a','type':'ENCRYPT','tags':['PII']}]}");

        for (String own : List.of(tagged, shared.replace("TAG", ""))) {
            Contract contract = TestContracts.load(
                            "sales." + event + ".v1.proto", "import 'shop/e.proto';", "shop/e.proto", own)
                    .all()
                    .get(0);
            Optional<String> refusal = RegistryRule.refusal(registry.rules("orders", OptionalInt.of(7), contract));

            assertThat(refusal.isPresent()).isEqualTo(isRefused);
            assertThat(refusal.orElse("")).doesNotContain("disabled");
        }
    }

    @Test
    void anEncryptedPayloadIsNotMisreadEvenAfterARestartInAnOutage() throws Exception {
        answer("/schemas/ids/7", ID, ENCRYPTED);
        assertThat(decode(registry, value)).contains("the rule all (ENCRYPT_PAYLOAD)");
        assertThat(decode(registry, value, order.fingerprint()))
                .as("no router encrypts")
                .isEqualTo("{\"id\":1}");

        gateway.answer(503, "");
        assertThat(decode(clients.of(gateway.url()), value)).contains("the rule all (ENCRYPT_PAYLOAD)");
    }

    @Test
    void anIdMeansTheSchemaOfItsTopicsContext() throws Exception {
        rememberWithoutTopic();
        answer("/schemas/ids/7", ID, "");
        answer(
                "/schemas/ids/7?subject=payments-value",
                "\"Order\"",
                ",'subject':':.bank:payments-value','references':[{'name':'Order','subject':'shared','version':1}]");
        answer("/subjects/%3A.bank%3Ashared/versions/1?deleted=true", CENTS, "");

        assertThat(registry.decode(value, "", "orders").json()).isEqualTo(Bytes.utf8("{\"id\":1}"));
        assertThat(registry.decode(value, "", "payments").json()).isEqualTo(Bytes.utf8("{\"cents\":1}"));
        assertThat(registry.decode(value, order.fingerprint(), "payments").json())
                .isEqualTo(Bytes.utf8("{\"id\":1}"));
    }

    @Test
    void anIdThatWasRememberedWithoutItsTopicStillCounts() throws Exception {
        rememberWithoutTopic();
        answer("/schemas/ids/7", CENTS, "");
        assertThatThrownBy(() -> registry.decode(value, "", "orders")).hasMessageContaining("to another schema");

        gateway.answer(503, "");
        assertThat(clients.of(gateway.url()).decode(value, "", "orders").json()).isEqualTo(Bytes.utf8("{\"id\":1}"));
    }

    @Test
    void aGuidNamesASchema() throws Exception {
        Bytes framed = Bytes.of(HexFormat.of().parseHex("01" + "89abcdef00010002800300000000000a" + "02"));
        try (Gateway older = Gateway.plain()) {
            older.answer(404, "no upstream");
            assertThatThrownBy(() -> decode(clients.of(older.url()), framed))
                    .isInstanceOf(RegistryUnavailableException.class);
            older.answer(exchange ->
                    Gateway.send(exchange, exchange.getRequestURI().getPath().endsWith("/types") ? 200 : 404, "[]"));
            assertThat(decode(clients.of(older.url()), framed)).contains("lacks the schema 89abcdef-");
        }

        answer("/schemas/guids/89abcdef-0001-0002-8003-00000000000a", ID, "");
        assertThat(decode(registry, framed)).isEqualTo("{\"id\":1}");
    }

    @ParameterizedTest
    @CsvSource({
        "key:secret, Basic a2V5OnNlY3JldA==",
        "Basic key:secret, Basic a2V5OnNlY3JldA==",
        "Basic a2V5OnNlY3JldA==, Basic a2V5OnNlY3JldA==",
        "Bearer a:b, Bearer a:b"
    })
    void sendsTheLoginAndFurtherHeaders(String configured, String sent) throws Exception {
        List<String> seen = new CopyOnWriteArrayList<>();
        gateway.answer(exchange -> {
            seen.add(exchange.getRequestHeaders().getFirst("Authorization"));
            seen.add(exchange.getRequestHeaders().getFirst("target-sr-cluster"));
            Gateway.send(exchange, 404, "{\"error_code\":40403}");
        });

        clients.of(new RegistrySettings(
                        List.of(gateway.url()),
                        Optional.of(Secret.of(configured)),
                        Map.of("target-sr-cluster", Secret.of("lsrc-1")),
                        Map.of()))
                .confirms(7, order);

        assertThat(seen).containsExactly(sent, "lsrc-1");
    }

    @Test
    void triesTheNextAddressAndStaysWithIt() throws Exception {
        answer("/schemas/ids/7", ID, "");
        try (Gateway silent = Gateway.plain();
                Gateway sick = Gateway.plain()) {
            silent.answer(_ -> {});
            Registry several = clients.of(new RegistrySettings(
                    List.of(silent.url(), sick.url(), gateway.url()), Optional.empty(), Map.of(), Map.of()));

            assertThat(several.confirms(7, order)).isTrue();
            assertThat(several.confirms(8, order)).isFalse();
            assertThat(sick.requests()).hasSize(1);

            gateway.answer(503, "");
            assertThatThrownBy(() -> several.confirms(7, order)).isInstanceOf(RegistryUnavailableException.class);
        }
    }

    /** As version 0.4 stores an id. */
    private void rememberWithoutTopic() {
        clients.put(
                gateway.url() + "schemas/ids/7",
                "{\"type\":\"AVRO\",\"schema\":" + TextNode.valueOf(ID) + ",\"references\":{}}");
    }

    private void answer(String path, String schema, String more) {
        answers.put(path, "{\"schema\":" + TextNode.valueOf(schema) + more.replace('\'', '"') + "}");
    }

    private static String tagged(String tag) {
        return ID.replace("\"int\"", "\"int\",\"confluent:tags\":[\"" + tag + "\"]");
    }
}
