package io.tailrace.formats.avro;

import static io.tailrace.formats.avro.Avsc.FILE;
import static io.tailrace.formats.avro.Avsc.contract;
import static io.tailrace.formats.avro.Avsc.field;
import static io.tailrace.formats.avro.Avsc.order;
import static io.tailrace.formats.avro.Avsc.record;
import static io.tailrace.formats.avro.Avsc.registered;
import static io.tailrace.formats.avro.Avsc.roundTrip;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Compiled;
import java.util.HashMap;
import java.util.Map;
import org.apache.avro.Schema;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that {@code .avsc} files load as people keep them, and what a schema says about secrets and its identity. */
class AvroLoadingTest {

    private static final String CITY = record("shop.Address", field("city", "'string'"));
    private static final String ZIP = record("shop.Address", field("zip", "'int'"));

    @Test
    void namedTypesComeFromOtherFilesAndAreRegisteredInline() throws Exception {
        Compiled compiled = contract(
                "/* A licence */ // and a remark\n"
                        + record("shop.Order", field("from", "'Address'"), field("to", "{'type':'shop.Address'}")),
                Map.of(
                        "common/address.avsc", record("shop.Address", field("in", "'Country'")),
                        "countries.avsc", "[{'type':'enum','name':'Country','symbols':['NO']}]",
                        "broken.avsc", "{'name':'Address'"));
        String payload = "{'from':{'in':'NO'},'to':{'in':'NO'}}";

        assertThat(roundTrip(compiled, payload)).isEqualTo(payload);
        assertThat(compiled.source().references()).isEmpty();
        Schema alone = new Schema.Parser().parse(compiled.source().text());
        assertThat(alone.getField("to").schema().getField("in").schema().getFullName())
                .isEqualTo("Country");
    }

    @Test
    void filesMayReferToEachOther() throws Exception {
        Compiled compiled = contract(
                order(field("by", "'Customer'")),
                Map.of("customer.avsc", record("Customer", field("last", "['null','Order']"))));
        String payload = "{'by':{'last':{'by':{'last':null}}}}";

        assertThat(roundTrip(compiled, payload)).isEqualTo(payload);
    }

    @Test
    void aListOfTypesMeansTheRecordNamedLikeTheEventOrTheLast() throws Exception {
        String placed = record("shop.OrderPlaced", field("to", "'Address'"));
        String shipped = record("shop.Shipped", field("to", "'Address'"));

        assertThat(contract("[" + placed + "," + CITY + "]").recordName()).isEqualTo("shop.OrderPlaced");
        assertThat(contract("[" + CITY + "," + shipped + "]").recordName()).isEqualTo("shop.Shipped");
    }

    /** Its records begin with the index of a branch. */
    @Test
    void aListOfTypesInARegistryIsAUnion() throws Exception {
        Compiled union = registered("['shop.Address'," + order() + "]", Map.of("shop.Address", CITY));

        assertThat(roundTrip(union, "{'city':'Oslo'}")).isEqualTo("{'city':'Oslo'}");
        assertThat(roundTrip(union, "{}")).isEqualTo("{}");
    }

    @Test
    void aTypeWithAFileOfItsOwnWinsOverCopiesInOtherContracts() throws Exception {
        String schema = order(field("to", "'shop.Address'"));
        Map<String, String> others = new HashMap<>(
                Map.of("a.v1.avsc", record("A", field("at", ZIP)), "b.v1.avsc", record("B", field("at", CITY))));

        assertThatThrownBy(() -> contract(schema, others))
                .hasMessageContaining("a.v1.avsc and b.v1.avsc define the type shop.Address differently");

        others.put("address.avsc", CITY);
        assertThat(roundTrip(contract(schema, others), "{'to':{'city':'Oslo'}}"))
                .isEqualTo("{'to':{'city':'Oslo'}}");
    }

    @Test
    void aTypeMayBeDefinedTwiceOnlyInTheSameWay() throws Exception {
        assertThat(contract(order(field("a", CITY), field("b", CITY))).recordName())
                .isEqualTo("Order");
        assertThatThrownBy(() -> contract(order(field("a", CITY), field("b", ZIP))))
                .hasMessageContaining("shop.Address is defined differently");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            {'name':'a','type':'strng'}                                        | no file defines the type strng
            {'name':'a','type':'string'                                        | expected valid JSON at line 1
            {'name':'a'}                                                       | not an Avro schema
            {'name':'a-b','type':'int'}                                        | not an Avro schema
            {'name':'a','type':['int','int']}                                  | not an Avro schema
            {'name':'a','type':'string','default':null}                        | the default of Order.a does not fit
            {'name':'a','type':'Order','default':{}}                           | the default of Order.a does not fit
            {'name':'a','type':'bytes','logicalType':'decimal','precision':4}  | ignores the logicalType of the field
            {'name':'a','type':{'type':'bytes','logicalType':'decimal'}}       | a decimal needs a precision
            {'name':'a','type':{'type':'fixed','name':'F','size':2000000000}}  | larger than a payload may be
            {'name':'a','type':'int','x-secret':'true'}                        | would hide nothing
            {'name':'a','type':{'type':'int','x_secret':true}}                 | would hide nothing
            {'name':'a','type':['null',{'type':'Order','x-secret':true}]}      | move it to the field
            """)
    void aFaultIsNamedWithItsFile(String field, String problem) {
        assertThatThrownBy(() -> contract(order(field)))
                .isInstanceOf(InvalidContractException.class)
                .hasMessageStartingWith(FILE + ": ")
                .hasMessageContaining(problem);
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'type':{'type':'bytes','logicaltype':'decimal','precision':4}           | logicalType
            'type':{'type':'fixed','name':'F','size':16,'logical_type':'uuid'}      | logicalType
            'type':{'type':'bytes','logicalType':'decimal','precison':4}            | precision
            'type':{'type':'bytes','logicalType':'decimal','precision':4,'scael':2} | scale
            'type':'int','defualt':1                                                | default
            'type':'int','alias':['b']                                              | aliases
            'type':{'type':'bytes','logicalType':'decimel','precision':4}           | decimal
            'type':['null',{'type':'long','logicalType':'timestamp_milis'}]         | timestamp-millis
            'type':{'type':'string','logicalType':'UUID'}                           | uuid
            """)
    void aMisspellingIsRefusedOnlyInAContract(String attributes, String meant) throws Exception {
        String schema = order("{'name':'a'," + attributes + "}");

        assertThatThrownBy(() -> contract(schema))
                .hasMessageStartingWith(FILE + ": Avro ignores the ")
                .hasMessageContaining("did you mean \"" + meant + "\"?");
        assertThat(registered(schema, Map.of()).recordName()).isEqualTo("Order");
    }

    @Test
    void customAttributesAndLogicalTypesAreKept() throws Exception {
        String type = "{'type':'string','logicalType':'ulid','scala':'Id','connect.default':''}";
        String own = "{'name':'a','type':" + type + ",'x-default':1,'aliases':['b'],'alias':'A'}";

        assertThat(roundTrip(contract(order(own)), "{'a':'x'}")).isEqualTo("{'a':'x'}");
    }

    @Test
    void aRegistrysSchemaIsReadDespiteFaultsThatDoNotChangeItsBytes() throws Exception {
        Compiled compiled = registered(order("{'name':'a-b','type':'string','default':null,'secret':1}"), Map.of());

        assertThat(roundTrip(compiled, "{'a-b':'x'}")).isEqualTo("{'a-b':'x'}");
    }

    @Test
    void aSchemaPastALimitIsRefused() {
        String deep = "{'type':'array','items':".repeat(101) + "'int'" + "}".repeat(101);
        assertThatThrownBy(() -> contract(deep)).hasMessageContaining("at most 100 levels of nesting");

        assertThatThrownBy(() -> contract(order(field("a", "'T0'")), doublingTypes(200, "")))
                .hasMessageContaining("nested more than 100 levels deep");
        assertThatThrownBy(() -> contract(order(field("a", "'T0'")), doublingTypes(60, ",'default':{}")))
                .hasMessageContaining("the defaults, with those that they contain, are too large");
    }

    @Test
    void typesThatShareTypesLoadAlthoughTheyHaveCountlessPaths() throws Exception {
        assertThat(contract(order(field("a", "'T0'")), doublingTypes(60, "")).secretPaths())
                .isEmpty();
    }

    @Test
    void secretsAreFoundOnFieldsAndTypesWhereverTheyAreUsed() throws Exception {
        Compiled compiled = contract(
                order(
                        "{'name':'headers','type':'string','x-secret':true}",
                        "{'name':'open','type':'string','x-secret':false}",
                        field("cards", "{'type':'array','items':['null','Card']}"),
                        field("spare", "'Card'"),
                        field("pins", "{'type':'map','values':{'type':'int','x-secret':true}}"),
                        field("key", "{'type':'fixed','name':'Key','size':1,'x-secret':true}"),
                        field("oldKey", "'Key'"),
                        field("earlier", "['null','Order']")),
                Map.of(
                        "card.avsc",
                        record(
                                "Card",
                                field("brand", "'string'"),
                                "{'name':'number','type':'string','x-secret':true}")));

        assertThat(compiled.secretPaths())
                .map(path -> path.replace("\"", ""))
                .containsExactlyInAnyOrder(
                        "$.headers",
                        "$.cards[*].number",
                        "$.spare.number",
                        "$.pins.*",
                        "$.key",
                        "$.oldKey",
                        "$.earlier");
    }

    @Test
    void theFingerprintIgnoresLayoutDocumentationHintsAndReferences() throws Exception {
        String inline = record("shop.Order", "{'name':'id','type':'string','default':''}", field("to", CITY));
        String referring = "{ 'fields': [{'default':'','doc':'x','name':'id',"
                + "'type':{'type':'string','avro.java.string':'String'}}, {'name':'to','type':'Address'}],"
                + " 'namespace':'shop', 'name':'Order', 'type':'record', 'connect.name':'x' }";

        assertThat(registered(referring, Map.of("shop.Address", CITY)).fingerprint())
                .isEqualTo(contract(inline).fingerprint());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'scale':2        | 'scale':3
            'default':1      | 'default':2
            timestamp-millis | timestamp-micros
            'A','B'          | 'B','A'
            'size':2         | 'size':3
            'name':'n'       | 'name':'m'
            'name':'n'       | 'name':'n','aliases':['m']
            """)
    void theFingerprintCoversWhatChangesAValue(String part, String replacement) throws Exception {
        String schema = order(
                field("d", "{'type':'bytes','logicalType':'decimal','precision':9,'scale':2}"),
                "{'name':'n','type':'int','default':1}",
                field("t", "{'type':'long','logicalType':'timestamp-millis'}"),
                field("e", "{'type':'enum','name':'E','symbols':['A','B']}"),
                field("f", "{'type':'fixed','name':'F','size':2}"));

        assertThat(contract(schema.replace(part, replacement)).fingerprint())
                .isNotEqualTo(contract(schema).fingerprint());
    }

    /** Returns files in which each type has two fields of the next. */
    private static Map<String, String> doublingTypes(int count, String properties) {
        Map<String, String> files = new HashMap<>();
        for (int i = 0; i < count; i++) {
            String next = "'T" + (i + 1) + "'" + properties;
            files.put(i + ".avsc", record("T" + i, field("a", next), field("b", next)));
        }
        files.put("last.avsc", record("T" + count));
        return files;
    }
}
