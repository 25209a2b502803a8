package io.tailrace.formats;

import static io.tailrace.formats.TestContracts.json;
import static io.tailrace.formats.TestContracts.load;
import static io.tailrace.formats.TestContracts.problems;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.formats.proto.ProtoFormat;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.LoadedContract;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks which type of a file a contract means, and what happens if the file does not show it. */
class TypeChoiceTest {

    private static final String PROTO3 = "syntax = 'proto3'; package shop;\n";
    private static final String EVENTS = PROTO3 + """
            message OrderPlacedEvent { string order_id = 1; }
            message OrderCancelledEvent { string order_id = 1; string iban = 2 [debug_redact = true]; }
            """;
    private static final String RECORDS = """
            [{'type':'record','name':'shop.OrderCancelledEvent','fields':[
               {'name':'id','type':'int'},{'name':'iban','type':'string','x-secret':true}]},
             {'type':'record','name':'shop.OrderPlacedEvent','fields':[{'name':'id','type':'int'}]}]""";

    @Test
    void contractsShareTheFileThatTheyImport() throws Exception {
        String importing = PROTO3 + "import 'events.proto';\n// tailrace:message ";

        List<Contract> both = load(
                        "events.proto", EVENTS,
                        "sales.cancelled.v1.proto", importing + "OrderCancelledEvent\n",
                        "sales.placed.v1.proto", importing + "OrderPlacedEvent\n")
                .all();

        assertThat(both)
                .extracting(Contract::recordName)
                .containsExactly("shop.OrderCancelledEvent", "shop.OrderPlacedEvent");
        assertThat(both).extracting(each -> each.secretPaths().size()).containsExactly(1, 0);
        assertThat(((LoadedContract) both.get(0)).compiled().source())
                .isSameAs(((LoadedContract) both.get(1)).compiled().source());
        assertThat(both.get(0).fingerprint()).isSameAs(both.get(1).fingerprint());
    }

    @Test
    void copiesOfOneFileMeanTheirOwnTypes() throws Exception {
        for (String ending : List.of("proto", "avsc")) {
            String text = ending.equals("proto") ? EVENTS : RECORDS;

            List<Contract> both = load(
                            "sales.order-cancelled.v1." + ending, text, "sales.order-placed.v1." + ending, text)
                    .all();

            assertThat(both)
                    .extracting(Contract::recordName)
                    .containsExactly("shop.OrderCancelledEvent", "shop.OrderPlacedEvent");
            assertThat(both).allMatch(each -> each.doubt().isEmpty());
            assertThat(both.get(0).secretPaths()).containsExactly("$.\"iban\"");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            message Sale {}                                                            | Sale           | false
            message Sale { map<string, Line> a = 1; } message Line { Sale of = 1; }    | Sale           | false
            message Sale { State.E a = 1; } message State { enum E { NEW = 0; } }      | Sale           | false
            message Sale { oneof of { PaidEvent paid = 1; } } message PaidEvent {}     | Sale           | false
            message PaidEvent { PaidData a = 1; } message PaidData {} message B {}     | PaidEvent      | false
            message PaidEvent { Paid a = 1; } message Paid {}                          | Paid           | false
            message AddedV2 {} message PaidV1 {} message PaidV2 {}                     | PaidV2         | false
            message A {} message SalesPaidEvent {} message Unpaid {}                   | SalesPaidEvent | false
            message Sale { Undo.E a = 1; } message Undo { E b = 1; enum E { NEW = 0; } } | Sale         | true
            message PaidEvent { int32 a = 1; } message Paid { int32 a = 1; }           | Paid           | true
            message Sale { PaidData.E a = 1; } message PaidData { E b = 1; enum E { A = 0; } } | Sale   | true
            message Sale {} message Refund {}                                          | Sale           | true
            message Line {} message Sale { Line a = 1; }                               | Line           | true
            message Sale {} message PaidEvent { Sale a = 1; }                          | Sale           | true
            message Undo { int32 a = 1; PaidV2 b = 2; } message PaidV2 { int32 a = 1; } | Undo          | true
            message Paid {} message PaidV2 {}                                          | Paid           | true
            message Paid {} message SalesPaid {}                                       | Paid           | true
            message Paid {} message PAID {}                                            | Paid           | true
            message A {} message PaidEvent {} message PaidMessage {}                   | A              | true
            message Paid {} message B {} // tailrace:message B                         | B              | false
            message A {} message B {} /* Tailrace: message = .shop.B */                | B              | false
            option go_package = '// tailrace:message B'; message Paid {} message B {}  | Paid           | false
            """)
    void onlyAFactOrAStatementEndsTheDoubt(String messages, String chosen, boolean isInDoubt) throws Exception {
        Contract contract = load("sales.paid.v2.proto", PROTO3 + messages).all().get(0);

        assertThat(contract.recordName()).isEqualTo("shop." + chosen);
        assertThat(contract.doubt().isPresent()).isEqualTo(isInDoubt);
    }

    @Test
    void aDoubtNamesTheCandidatesAndHidesTheSecretsOfAll() throws Exception {
        for (Contracts loaded : List.of(load("sales.voided.v1.proto", EVENTS), load("sales.voided.v1.avsc", RECORDS))) {
            Contract contract = loaded.all().get(0);

            assertThat(contract.recordName()).isEqualTo("shop.OrderPlacedEvent");
            assertThat(contract.doubt().orElse("")).contains("shop.OrderPlacedEvent, shop.OrderCancelledEvent");
            assertThat(contract.secretPaths()).containsExactly("$.\"iban\"");
        }
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            message Paid {} message PaidV2 {}                  | Paid      | true
            message PaidEvent {} message PaidEventV2 {}        | PaidEvent | true
            message A {} message PaidV2 {}                     | A         | true
            message A {} message PaidEvent {} message PaidV2 {} | PaidEvent | true
            message PaidV2 {} message PaidV3 {}                | PaidV3    | false
            message PaidV1 {} message Paid {} message PaidV4 {} | Paid     | false
            """)
    void anEarlierVersionsTypeMayStillBeMeant(String messages, String chosen, boolean isInDoubt) throws Exception {
        Contract contract = load("sales.paid.v3.proto", PROTO3 + messages).all().get(0);

        assertThat(contract.recordName()).isEqualTo("shop." + chosen);
        assertThat(contract.doubt().isPresent()).isEqualTo(isInDoubt);
    }

    @Test
    void eventsMayShareATypeThatUsesAllOthers() throws Exception {
        String text = PROTO3 + """
                message AccountChange { string id = 1; Account.Kind kind = 2; }
                message Account { string id = 1; enum Kind { A = 0; } }""";

        assertThat(load("bank.opened.v1.proto", text, "bank.closed.v1.proto", text)
                        .all())
                .allMatch(each -> each.recordName().equals("shop.AccountChange")
                        && each.doubt().isPresent());
        assertThat(problems("bank.opened.v1.proto", text, "bank.account-change.v1.proto", text))
                .hasSize(1);
    }

    @Test
    void aSuffixedRivalInAnImportOnlyRaisesADoubt() throws Exception {
        String text = EVENTS + "message OrderCancelled {}";

        Contracts loaded = load("sales.order-cancelled.v1.proto", "import 'shop/e.proto';", "shop/e.proto", text);

        assertInDoubt(loaded.all().get(0), "shop.OrderCancelled");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            message Paid { string a = 1 [(confluent.field_meta).tags = 'PII']; }                    | true
            message Paid { string a = 1 [(confluent.field_meta) = { doc: 'a', tags: ['PII'] }]; }   | true
            message Paid { repeated string tags = 1 [(confluent.field_meta) = { doc: 'a' }]; }      | false
            message Paid {} message Undone { string a = 1 [(confluent.field_meta).tags = 'PII']; }  | false
            """)
    void onlyTheTagsOfTheChosenTypeCount(String messages, boolean hasTags) throws Exception {
        assertThat(load("sales.paid.v1.proto", PROTO3 + messages).all().get(0).hasTags())
                .isEqualTo(hasTags);
    }

    @Test
    void aSuffixedRivalKeepsItsSecretsAndStopsNoProcess() throws Exception {
        String text = EVENTS + "message OrderCancelled { string order_id = 1; }";

        assertThat(load("sales.order-cancelled.v1.proto", text, "billing.order-cancelled.v1.proto", text)
                        .all())
                .allSatisfy(each -> assertInDoubt(each, "shop.OrderCancelled"));
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            proto | message Undone { string id = 1; Created of = 2; } message Created { string id = 1; IBAN }
            proto | message Undone { PlacedEvent of = 1; } message PlacedEvent { string id = 1; IBAN }
            avsc  | [{'type':'record','name':'shop.Created','fields':[IBAN]},{'type':'record','name':'shop.Undone','fields':[{'name':'of','type':'Created'}]}]
            """)
    void aTypeThatIsNamedLikeAnotherEventIsInDoubt(String ending, String types) throws Exception {
        String text = ending.equals("proto")
                ? PROTO3 + types.replace("IBAN", "string iban = 2 [debug_redact = true];")
                : types.replace("IBAN", "{'name':'iban','type':'string','x-secret':true}");

        List<Contract> both = load("sales.placed.v1." + ending, text, "sales.undone.v1." + ending, text)
                .all();

        assertInDoubt(both.get(0), "shop.Undone");
        assertThat(both.get(1).doubt()).isEmpty();
        assertThat(load("sales.placed.v1." + ending, text).doubts()).isEmpty();
    }

    @Test
    void anImportedMessageWithTheEventsNameRivalsTheFilesOwn() throws Exception {
        String meta = "message Meta { string order_id = 1; }";

        assertInDoubt(importing(meta), "Meta");
        assertThat(importing(meta + " // tailrace:message Meta").doubt()).isEmpty();
        assertThat(importing("message Envelope { shop.OrderCancelledEvent data = 1; }")
                        .doubt())
                .isEmpty();
        assertThat(importing("message OrderCancelled {}").doubt()).isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'$ref':'shop/e.json'}                      | true
            {'allOf':[{'$ref':'shop/e.json'}]}          | true
            {'$ref':'shop/e.json','required':['a']}     | false
            {'$ref':'#/$defs/B','$defs':{'B':{}}}       | false
            """)
    void aReferenceToAFileOfDefinitionsIsInDoubt(String text, boolean isInDoubt) throws Exception {
        Contracts loaded = load("sales.paid.v1.schema.json", text, "shop/e.json", "{'$defs':{'A':{}}}");

        assertThat(loaded.doubts()).hasSize(isInDoubt ? 1 : 0).allMatch(each -> each.endsWith("shop/e.json#/$defs/A"));
    }

    @Test
    void aDoubtIsRefusedIfItCouldPublishOneEventAsAnother() {
        String distinct = PROTO3 + "message Order { int32 id = 1; } message Page { repeated Order orders = 1; }";

        assertThat(problems("sales.voided.v1.proto", EVENTS, "sales.order-placed.v1.proto", EVENTS))
                .singleElement()
                .asString()
                .startsWith("sales.voided.v1.proto: ")
                .contains("// tailrace:message");
        assertThat(problems("sales.a.v1.avsc", RECORDS, "sales.b.v1.avsc", RECORDS))
                .hasSize(2);
        assertThat(problems("sales.a.v1.proto", distinct, "sales.b.v1.proto", distinct))
                .isEmpty();
    }

    @Test
    void oneProtobufFileServesManyEventsAndIsWhatTheyRegister() throws Exception {
        String imports = "import 'shop/events.proto';\n";
        Compiled registered = new ProtoFormat().compile("7", Map.of("7", EVENTS), "");

        List<Contract> both = load(
                        "shop/events.proto",
                        EVENTS,
                        "sales.order-placed.v1.proto",
                        imports,
                        "sales.voided.v1.proto",
                        imports + "// tailrace:message shop.OrderCancelledEvent\r\n")
                .all();

        assertThat(both).extracting(Contract::fingerprint).containsOnly(registered.fingerprint());
        assertThat(both)
                .extracting(each -> ((LoadedContract) each).compiled().source().text())
                .containsOnly(json(EVENTS).utf8());
        assertThat(both)
                .extracting(each -> registered
                        .decode(Objects.requireNonNull(each.check(json("{}")).body()))
                        .type())
                .containsExactly("shop.OrderPlacedEvent", "shop.OrderCancelledEvent");
    }

    @Test
    void avroAndJsonSchemaNameATypeOfASharedFile() throws Exception {
        String definitions = "{'type':'object','$defs':{'A':{},'B':{'properties':{'iban':{'x-secret':true}}}}}";

        Contracts named = load(
                "shop/events.avsc",
                RECORDS,
                "sales.a.v1.avsc",
                "'shop.OrderCancelledEvent'",
                "shop/events.json",
                definitions,
                "sales.b.v1.schema.json",
                "{'$ref':'shop/events.json#/$defs/B'}");

        assertThat(named.all())
                .allMatch(each -> each.doubt().isEmpty() && each.secretPaths().size() == 1);
        assertThat(TestContracts.schema(definitions).doubt().orElse("")).contains("#/$defs/A, #/$defs/B");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            import 'shop/events.proto';                                   | which of shop.OrderPlacedEvent, shop.Order
            message A {} // tailrace:message B                            | with one of shop.A
            message A {} // tailrace:message                              | with one of shop.A
            message A {} /* tailrace:message A */ // tailrace:message B   | keep one
            message Events { message Paid {} message Refunded {} }        | only declares other messages
            """)
    void aFileThatCanMeanNoMessageIsRefused(String text, String problem) {
        assertThat(problems("sales.paid.v1.proto", PROTO3 + text, "shop/events.proto", EVENTS))
                .singleElement()
                .asString()
                .contains(problem);
    }

    private static Contract importing(String text) throws Exception {
        String file = "syntax = 'proto3'; import 'shop/events.proto'; " + text;
        return load("sales.order-cancelled.v1.proto", file, "shop/events.proto", EVENTS)
                .all()
                .get(0);
    }

    private static void assertInDoubt(Contract contract, String assumed) {
        assertThat(contract.recordName()).isEqualTo(assumed);
        assertThat(contract.doubt()).isPresent();
        assertThat(contract.secretPaths()).contains("$.\"iban\"");
    }
}
