package io.tailrace.formats.json;

import static io.tailrace.formats.TestContracts.FILE;
import static io.tailrace.formats.TestContracts.check;
import static io.tailrace.formats.TestContracts.json;
import static io.tailrace.formats.TestContracts.load;
import static io.tailrace.formats.TestContracts.problems;
import static io.tailrace.formats.TestContracts.schema;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.LoadedContract;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.nio.channels.ServerSocketChannel;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Loads schemas: their refusals, references, secrets and fingerprints. */
class JsonSchemaLoadTest {

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '`', textBlock = """
            {'requird':['a']} => did you mean 'required'?
            {'properties':{'a':{'max_length':1}}} => at /properties/a: 'max_length' is no keyword; did you mean 'maxLength'?
            {'ref':'a.json'} => did you mean '$ref'?
            {'min':1} => did you mean 'minimum'?
            {'type':'object','id':{'type':'string'}} => move it into 'properties'
            {'type':'string','nullable':true} => write 'type': ['string', 'null']
            {'type':'int'} => 'type' must be null, boolean
            {'required':true} => 'required' must be an array of field names
            {'properties':{'a':'string'}} => 'properties' must be an object with a schema for each name
            {'items':[{}]} => is named 'prefixItems'
            {'$schema':'http://json-schema.org/draft-04/schema#','const':1} => 'const' has no effect in this schema
            {'$schema':'http://json-schema.org/draft-03/schema#'} => none of the drafts
            {'format':'dateTime'} => did you mean 'date-time'?
            {'pattern':'(a'} => is no regular expression
            {'patternProperties':{'*':{}}} => nothing to repeat
            {'x-secret':'true'} => 'x-secret' must be true or false
            {'x-secert':true} => hides nothing
            {'X_Secret':true} => hides nothing
            {'secret':true} => hides nothing
            {'properties':{'x-secret':true}} => move it into the field
            {'$schema':'http://json-schema.org/draft-07/schema#','$ref':'#/$defs/a','$defs':{'a':{}},'items':{'x-secret':true}} => here it declares a secret
            {'$ref':'#/$defs/a'} => leads to no schema
            {'$ref':'../money.json'} => leads to no file
            {'anyOf':[{'$ref':'#'}]} => a check would never end
            {'$dynamicAnchor':'a','not':{'$dynamicRef':'#a'}} => a check would never end
            {'type':'object','type':'array'} => each field of an object only once at line 1, column 18
            [] => must be an object
            """)
    void refusesWithTheFix(String schema, String problem) {
        assertThat(problems(FILE, schema, "money.json", "{}"))
                .singleElement()
                .asString()
                .startsWith(FILE)
                .contains(problem.replace('\'', '"'));
    }

    @Test
    void acceptsTheKeywordsOfTools() {
        assertThat(problems(FILE, """
                        {'$schema':'http://json-schema.org/draft-07/schema#','$id':'#/a b','id':'order','version':2,
                         'javaType':'a.B','existingJavaType':'a.B','javaEnumNames':[],'example':{'requird':1},
                         'connect.index':0,'connect.type':'int64','confluent:tags':['PII'],'format':'int64',
                         'discriminator':{'propertyName':'kind'},'nullable':false,'x-required':1,'deprecated':true,
                         'markdownDescription':'','properties':{'secret':{},'requird':{},'$ref':{}}}""")).isEmpty();
    }

    @Test
    void fetchesNothing(@TempDir Path directory) throws IOException {
        Path file = Files.writeString(directory.resolve("money.json"), "{}");
        try (ServerSocketChannel server = ServerSocketChannel.open()) {
            server.bind(new InetSocketAddress(InetAddress.getByAddress(new byte[] {127, 0, 0, 1}), 0))
                    .configureBlocking(false);
            String own = "http://127.0.0.1:" + server.socket().getLocalPort() + "/money.json";
            for (String address : new String[] {own, file.toUri().toString(), "classpath:draft-07/schema"}) {
                assertThat(problems(FILE, "{'$ref':'" + address + "'}"))
                        .singleElement()
                        .asString()
                        .contains("Tailrace fetches nothing");
                assertThat(problems(FILE, "{'$schema':'" + address + "'}")).hasSize(1);
            }
            assertThat(server.accept()).isNull();
        }
    }

    @Test
    void followsReferencesByPathAndByIdAlsoAsARegistryReturnsThem() throws InvalidContractException {
        Contract contract = load(
                        FILE,
                        "{'$id':'https://example.com/order','title':'Order','properties':{'sum':{'$ref':'my types/money.json#/$defs/sum'},"
                                + "'card':{'$ref':'urn:acme:card'},'next':{'$ref':'" + FILE + "'}}}",
                        "my types/money.json",
                        "{'$defs':{'sum':{'properties':{'currency':{'$ref':'./currency.JSON'}}}}}",
                        "my types/currency.JSON",
                        "{'enum':['EUR']}",
                        "lib/pay.json",
                        "{'$id':'urn:acme:card','type':'string','x-secret':true}")
                .all()
                .get(0);
        assertThat(check(contract, "{'sum':{'currency':'X'},'next':{'card':1}}"))
                .isEqualTo("$.sum.currency: expected one of ['EUR']; $.next.card: expected string");
        assertThat(contract.secretPaths()).containsExactly("$.\"card\"", "$.\"next\"");
        assertThat(contract.recordName()).isEqualTo("Order");

        Compiled.Source source = ((LoadedContract) contract).compiled().source();
        Map<String, String> registered = new HashMap<>(Map.of("root", source.text()));
        addReferences(source, registered);
        assertThat(registered)
                .containsOnlyKeys("root", "my types/money.json", "my types/currency.JSON", "urn:acme:card");
        assertThat(new JsonSchemaFormat().compile("root", registered, "").fingerprint())
                .isEqualTo(contract.fingerprint());
    }

    @ParameterizedTest
    @CsvSource(delimiterString = "=>", quoteCharacter = '`', textBlock = """
            {'properties':{'headers':{'items':{'properties':{'a.b':SECRET}}}}} => $.'headers'[*].'a.b'
            {'properties':{'a':{'properties':{'b\\'':SECRET}}}} => $.'a'
            {'properties':{'a':{'x-secret':true,'items':SECRET},'b':{'x-secret':false}}} => $.'a'
            {'oneOf':[{'properties':{'a':SECRET}}],'if':{},'else':{'properties':{'b':SECRET}}} => $.'a' $.'b'
            {'dependentSchemas':{'a':{'properties':{'b':SECRET}}}} => $.'b'
            {'prefixItems':[{},SECRET]} => $[1]
            {'contains':SECRET} => $[*]
            {'patternProperties':{'^a':SECRET}} => $.*
            {'properties':{'a':{'propertyNames':SECRET},'b':{'contentSchema':{'items':SECRET}}}} => $.'a' $.'b'
            {'$dynamicAnchor':'n','properties':{'a':SECRET,'b':{'items':{'$dynamicRef':'#n'}}}} => $.'a' $.'b'[*]
            {'$schema':'http://json-schema.org/draft-07/schema#','items':{'$ref':'#/definitions/a','x-secret':true},'definitions':{'a':{}}} => $[*]
            {'properties':{'a':{'$ref':'#'}},'$defs':{'unused':SECRET}} => ``
            """)
    void findsSecrets(String schema, String paths) throws InvalidContractException {
        Contract contract = schema(schema.replace("SECRET", "{'x-secret':true}"));
        assertThat(String.join(" ", contract.secretPaths())).isEqualTo(paths.replace('\'', '"'));
        assertThat(SecretPaths.of(contract.secretPaths()).isEmpty()).isEqualTo(paths.isEmpty());
    }

    @Test
    void hidesAnAncestorWhereSecretsHaveTooManyPaths() throws InvalidContractException {
        String definitions = IntStream.range(0, 40)
                .mapToObj(i -> "'d%d':{'properties':{'a':{'$ref':'#/$defs/d%d'},'b':{'$ref':'#/$defs/d%2$d'}}}"
                        .formatted(i, i + 1))
                .collect(Collectors.joining(","));
        Contract contract = schema("{'$ref':'#/$defs/d0','$defs':{" + definitions + ",'d40':{'x-secret':true}}}");
        assertThat(contract.secretPaths()).hasSizeBetween(2, 1_000);
        assertThat(SecretPaths.of(contract.secretPaths())
                        .redact(json("{'b':".repeat(40) + "4711" + "}".repeat(40)), "application/json")
                        .orElseThrow()
                        .utf8())
                .doesNotContain("4711");
    }

    @Test
    void fingerprintIgnoresOnlyLayoutAndDocumentation() throws InvalidContractException {
        String plain =
                schema("{'type':'object','properties':{'a':{'maximum':10}}}").fingerprint();
        assertThat(schema("{'properties': {'a': {'description':'', 'x-secret':true, 'maximum':10.0}}, 'type':'object'}")
                        .fingerprint())
                .isEqualTo(plain);
        assertThat(schema("{'type':'object','properties':{'a':{'maximum':10},'description':{}}}")
                        .fingerprint())
                .isNotEqualTo(plain);
        assertThat(load(FILE, "{'$ref':'a.json'}", "a.json", "{}").all().get(0).fingerprint())
                .isNotEqualTo(load(FILE, "{'$ref':'a.json'}", "a.json", "{'type':'null'}")
                        .all()
                        .get(0)
                        .fingerprint());
    }

    @Test
    void decodesWhateverSchemaAnotherProducerRegistered() throws InvalidContractException {
        Compiled foreign = new JsonSchemaFormat().compile("root", Map.of("root", "{\"$schema\":\"urn:own\"}"), "");
        assertThat(foreign.decode(json("{'a': 1.50}")).json()).isEqualTo(json("{'a': 1.50}"));
        assertThat(foreign.decode(json("{'a': hush}")).problem()).isEqualTo("$: expected valid JSON");
    }

    private static void addReferences(Compiled.Source source, Map<String, String> texts) {
        for (Compiled.Source reference : source.references()) {
            texts.put(reference.name(), reference.text());
            addReferences(reference, texts);
        }
    }
}
