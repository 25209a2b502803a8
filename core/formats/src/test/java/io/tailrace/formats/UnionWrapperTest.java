package io.tailrace.formats;

import static io.tailrace.formats.TestContracts.avroField;
import static io.tailrace.formats.TestContracts.check;
import static io.tailrace.formats.TestContracts.json;
import static io.tailrace.formats.TestContracts.load;
import static io.tailrace.formats.TestContracts.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.formats.schema.LoadedContract;
import java.util.List;
import java.util.Objects;
import org.apache.avro.Schema;
import org.apache.avro.generic.GenericDatumReader;
import org.apache.avro.generic.GenericRecord;
import org.apache.avro.io.DecoderFactory;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that the meaning in the name of an Avro union's branch is neither lost nor guessed. */
class UnionWrapperTest {

    @Test
    void aWrapperNamesTheRecordThatAvroThenReads() throws Exception {
        Contract contract = outcome("'string'", "'string'");
        Schema schema = new Schema.Parser()
                .parse(((LoadedContract) contract).compiled().source().text());

        for (String name : List.of("Approved", "shop.Rejected")) {
            Bytes body = Objects.requireNonNull(
                    contract.check(json("{'a':{'" + name + "':{'by':'ann'}}}")).body());
            GenericRecord read = new GenericDatumReader<GenericRecord>(schema)
                    .read(null, DecoderFactory.get().binaryDecoder(body.array(), null));

            assertThat(((GenericRecord) read.get("a")).getSchema().getFullName())
                    .endsWith(name);
        }
        assertThat(check(contract, "{'a':{'by':'ann'}}")).endsWith("a wrapper such as {'shop.Rejected': ...}");
        assertThat(check(contract, "{'a':{'Rejected':{'by':1}}}")).isEqualTo("$.a.Rejected.by: expected a string");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'string'                                   | 'string'                                   | 'B'  | true
            ['null','int']                             | ['null','string']                          | 'B'  | true
            ['null','Approved']                        | ['Rejected','null']                        | null | true
            'long'                                     | 'string'                                   | '5'  | false
            {'type':'enum','name':'E','symbols':['A']} | {'type':'enum','name':'F','symbols':['B']} | 'B'  | false
            """)
    void aReceiverGetsAWrapperOnlyIfTheRecordsCanLookAlike(
            String approved, String rejected, String by, boolean isWrapped) throws Exception {
        String plain = "{'a':{'by':" + by + "}}";
        String wrapped = "{'a':{'shop.Rejected':{'by':" + by + "}}}";
        String received = isWrapped ? wrapped : plain;

        assertThat(roundTrip(outcome(approved, rejected), wrapped)).isEqualTo(received);
        assertThat(roundTrip(outcome(approved, rejected), received)).isEqualTo(received);
    }

    @Test
    void withRoundingTheDigitsOfATimeChooseNoRecord() throws Exception {
        String time = "{'type':'long','logicalType':'timestamp-%s'}";
        String union = union(time.formatted("micros"), time.formatted("millis"));
        Contract contract = avroField(union).rounding();
        Contract nested = avroField("[{'type':'record','name':'A','fields':[{'name':'b','type':" + union
                        + "}]},{'type':'record','name':'B','fields':[]}]")
                .rounding();
        String value = "{'by':'2026-01-31T12:00:00.123456Z'}";

        assertThat(check(contract, "{'a':" + value + "}")).endsWith("a wrapper such as {'shop.Rejected': ...}");
        assertThat(check(nested, "{'a':{'b':" + value + "}}")).isNotEmpty();
        assertThat(roundTrip(contract, "{'a':{'Rejected':" + value + "}}"))
                .isEqualTo("{'a':{'shop.Rejected':{'by':'2026-01-31T12:00:00.123Z'}}}");
        assertThat(roundTrip(outcome("'long'", "'string'").rounding(), "{'a':{'by':'5'}}"))
                .isEqualTo("{'a':{'by':'5'}}");
    }

    @Test
    void enumsThatShareASymbolAreWrappedToo() throws Exception {
        Contract contract =
                avroField("[{'type':'enum','name':'E','symbols':['A']},{'type':'enum','name':'F','symbols':['A']}]");

        assertThat(roundTrip(contract, "{'a':{'F':'A'}}")).isEqualTo("{'a':{'F':'A'}}");
    }

    /** The decoded type names the branch, as it names a Protobuf message. */
    @Test
    void aWholePayloadIsNotWrapped() throws Exception {
        Contract contract =
                load("sales.decided.v1.avsc", union("'int'", "'int'")).all().get(0);

        assertThat(roundTrip(contract, "{'Rejected':{'by':1}}")).isEqualTo("{'by':1}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'a':{'by':'ann'}}
            {'a':{'Rejected':{'by':'ann'}}}
            {'a':{'shop.Rejected':{'by':'ann'}}}
            """)
    void aSecretIsHiddenInsideAWrapper(String payload) throws Exception {
        SecretPaths secrets =
                SecretPaths.of(outcome("'string'", "'string','x-secret':true").secretPaths());

        assertThat(secrets.redact(json(payload), "application/json")).contains(json(payload.replace("'ann'", "null")));
    }

    private static Contract outcome(String approved, String rejected) throws Exception {
        return avroField(union(approved, rejected));
    }

    private static String union(String approved, String rejected) {
        return """
                ['null', {'type':'record','name':'shop.Approved','fields':[{'name':'by','type':%s}]},
                 {'type':'record','name':'shop.Rejected','fields':[{'name':'by','type':%s}]}]""".formatted(approved, rejected);
    }
}
