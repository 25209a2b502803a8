package io.tailrace.formats;

import static io.tailrace.formats.TestContracts.avroField;
import static io.tailrace.formats.TestContracts.load;
import static io.tailrace.formats.TestContracts.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Contract;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that a rule in an Avro or Protobuf file is either applied or named. */
class UnappliedRulesTest {

    private static final String MONEY = "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}";

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'type':'string','logicalType':'timestamp-millis'} | "timestamp-millis", which Avro does not define for this string
            ['null',{'type':'string','logicalType':'ulid'}]    | the logical type "ulid"
            'long','logicalType':'timestamp-millis'            | "logicalType" on a field; move it
            ['null',{'type':'Paid','logicalType':'uuid'}]      | the attribute "logicalType"
            {'type':'double','scale':2}                        | the attribute "scale"
            {'type':'int','default':1}                         | "default" in a type; move it
            {'type':'string','maxLength':3}                    | the attribute "maxLength"
            'string','confluent:tags':['PII']                  | the attribute "confluent:tags", and the field is not declared as a secret
            """)
    void avroNamesTheRuleAndItsField(String type, String rule) throws Exception {
        assertThat(avroField(type).warnings())
                .singleElement()
                .asString()
                .startsWith("Paid.a: ")
                .contains(rule);
    }

    @Test
    void avroNamesASecondDefinition() throws Exception {
        String twice = "[{'type':'enum','name':'E','symbols':['A']},{'type':'enum','name':'E','symbols':['B']}]";

        assertThat(load("sales.paid.v1.avsc", "'E'", "shop/types.avsc", twice)
                        .all()
                        .get(0)
                        .warnings())
                .singleElement()
                .asString()
                .contains("other definition in shop/types.avsc");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            string a = 1 [(buf.validate.field).string.uuid = true];              | Paid.a | (buf.validate.field)
            repeated int32 a = 1 [(validate.rules).repeated = {min_items: 1}];   | Paid.a | (validate.rules)
            option (buf.validate.message).cel = {expression: 'this.a > 0'};      | Paid   | (buf.validate.message)
            oneof by { option (validate.required) = true; int32 a = 1; }         | Paid.by | (validate.required)
            string a = 1 [(confluent.field_meta).tags = 'PII'];                  | Paid.a | (confluent.field_meta), and the field is not declared as a secret
            string a = 1 [(confluent.field_meta).tags = 'PII', debug_redact = true]; | Paid.a | (confluent.field_meta)
            map<string, Line> a = 1;                                             | Line.n | (google.api.field_behavior)
            option debug_redact = true;                                          | Paid   | debug_redact here; put it on a field
            """)
    void protobufNamesTheOptionsOfTheMessagesThatItUses(String body, String place, String option) throws Exception {
        assertThat(proto(body).warnings()).containsExactly(place + ": Tailrace does not apply the option " + option);
    }

    @Test
    void documentationAndHintsAreNoRules() throws Exception {
        assertThat(avroField("[" + MONEY + ",{'type':'string','avro.java.string':'String'}],'doc':'x','x-secret':true")
                        .warnings())
                .isEmpty();
        assertThat(proto("int32 a = 1 [deprecated = true, (gogoproto.nullable) = false];")
                        .warnings())
                .isEmpty();
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            MONEY,'default':'0.00'                          | 1.50
            MONEY,'default':'0'                             | 1.50
            MONEY,'default':'NaN'                           | 1.50
            MONEY,'default':'n/a'                           | 1.50
            MONEY,'default':'AA=='                          | 1.50
            [MONEY,'null'],'default':'-1'                   | 1.50
            [MONEY,'null'],'default':''                     | 1.50
            {'type':'array','items':MONEY},'default':['10'] | [1.50]
            """)
    void aMistakenDefaultInventsNoAmount(String type, String value) throws Exception {
        Contract contract = avroField(type.replace("MONEY", MONEY));

        assertThat(roundTrip(contract, "{}")).startsWith("$.a: expected this field");
        assertThat(roundTrip(contract, "{'a':" + value + "}")).isEqualTo("{'a':" + value + "}");
        assertThat(contract.warnings()).singleElement().asString().contains("decimal's default as bytes");
    }

    private static Contract proto(String body) throws Exception {
        return load(
                        "sales.paid.v1.proto",
                        "syntax = 'proto3'; import 'buf/validate/validate.proto'; import 'shop/line.proto'; message Paid { "
                                + body + " }",
                        "shop/line.proto",
                        "syntax = 'proto3'; message Line { int32 n = 1 [(google.api.field_behavior) = REQUIRED]; }")
                .all()
                .get(0);
    }
}
