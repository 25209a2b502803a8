package io.tailrace.formats.proto;

import static io.tailrace.formats.proto.Protos.PROTO2;
import static io.tailrace.formats.proto.Protos.PROTO3;
import static io.tailrace.formats.proto.Protos.WELL_KNOWN;
import static io.tailrace.formats.proto.Protos.compile;
import static io.tailrace.formats.proto.Protos.decode;
import static io.tailrace.formats.proto.Protos.encode;
import static io.tailrace.formats.proto.Protos.fromRegistry;
import static io.tailrace.formats.proto.Protos.hex;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import com.google.protobuf.Descriptors.FileDescriptor;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Limits;
import java.io.InputStream;
import java.nio.charset.StandardCharsets;
import java.util.Base64;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

class ProtoFormatTest {

    private static final String ORDER = PROTO3 + """
            message Line { string sku = 1; }
            message OrderPlaced { int64 order_id = 1; optional string note = 2; map<string, Line> lines = 3;
              repeated int32 sizes = 4; oneof by { string user = 5; } State state = 6; }
            enum State { NEW = 0; PAID = 1; }
            """;

    /** protobuf-java has these files both as text and as {@code protoc} compiled them. */
    @ParameterizedTest
    @ValueSource(strings = {"descriptor", "struct", "wrappers", "timestamp"})
    void readsTextAsProtocDoes(String name) throws Exception {
        String path = "google/protobuf/" + name + ".proto";
        FileDescriptor compiled = Objects.requireNonNull(BundledFiles.wellKnown(path));
        try (InputStream text = Objects.requireNonNull(getClass().getResourceAsStream("/" + path))) {
            FileDescriptor parsed = Protos.descriptor(new String(text.readAllBytes(), StandardCharsets.UTF_8));

            assertThat(ProtoFingerprint.describe(parsed, new MessageTypes(parsed, new HashMap<>())))
                    .isEqualTo(ProtoFingerprint.describe(compiled, new MessageTypes(compiled, new HashMap<>())));
        }
    }

    @Test
    void takesMessageNamedLikeTheEventElseTheFirst() throws Exception {
        assertThat(compile(ORDER).recordName()).isEqualTo("shop.OrderPlaced");
        assertThat(encode(compile(ORDER), "{\"orderId\": 5}")).isEqualTo(hex("02 02 0805"));

        Compiled first = compile(ORDER.replace("OrderPlaced", "Other"));
        assertThat(first.recordName()).isEqualTo("shop.Line");
        assertThat(encode(first, "{\"sku\": \"a\"}")).isEqualTo(hex("00 0a0161"));
    }

    @Test
    void readsWhatWiresParserAloneWouldNot() throws Exception {
        Compiled schema = compile("\uFEFF" + PROTO2 + """
                import "validate/validate.proto";
                option (doc) = { a < b: 1e+3 > c [1, 2] [type.example.com/x.Y] { d: "}" } };
                message M { optional int32 a = 010; /* octal */ optional E e = 0x2 [(rules).x = { in: [1] }];
                  optional double d = 3 [default = 1e+10]; optional string s = 4 [default = "// text"];
                  repeated group Part = 5 { required int32 n = 1; } extensions 100 to max; }
                enum E { LOW = -0x1; }
                extend M { optional int32 more = 100; }
                service S { rpc Get (M) returns (stream M); }
                """);

        assertThat(encode(schema, "{\"a\": 1, \"part\": [{\"n\": 2}]}")).isEqualTo(hex("00 2b08022c 4001"));
        assertThat(decode(schema, hex("00 2b08022c 4001"))).isEqualTo("{\"part\":[{\"n\":2}],\"a\":1}");
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            message M { int32 a = 1 }                                  | syntax error at line 2
            message M { int32 a = 1; } /* open                         | unterminated comment
            message M { Absent a = 1; }                                | "Absent" is not defined
            import "a/b.proto"; message M { Absent a = 1; }            | within the directory: a/b.proto
            import "sales.order-placed.v1.proto"; message M {}         | imports itself
            enum E { A = 0; }                                          | has no message
            message M { int32 a = 1; int32 b = 1; }                    | already been used
            message M { int32 a = 19001; }                             | not 19000 to 19999
            message M { int32 a = 536870912; }                         | at most 536870911
            message M { reserved 2 to 4; int32 a = 3; }                | M.a uses a reserved
            message M { reserved "a"; int32 a = 3; }                   | M.a uses a reserved
            message M { int32 a = 1 [default = 3]; }                   | proto3 has no defaults
            message M { map<double, M> a = 1; }                        | keys of a map
            message M {} enum E { A = 1; }                             | must be 0
            message M {} enum E { A = 0; B = 0; }                      | allow_alias
            message M { string a = 1 [debug_redacted = true]; }        | line 2: a field has no option debug_redacted
            message M { string a = 1 [debug_redact = "true"]; }        | without quotation marks
            message M { string a = 1 [(debug_redact) = true]; }        | without parentheses
            """)
    void refusesFileAndSaysWhy(String text, String problem) {
        assertThatThrownBy(() -> compile(PROTO3 + text))
                .isInstanceOf(InvalidContractException.class)
                .hasMessageStartingWith(Protos.ROOT + ": ")
                .hasMessageContaining(problem);
    }

    @Test
    void refusesEditionsAndFilesPastTheLimits() {
        assertThatThrownBy(() -> compile("edition = \"2023\"; message M {}"))
                .hasMessageContaining("editions are not supported");
        assertThatThrownBy(() -> compile(PROTO3 + "message M {".repeat(50_000))).hasMessageContaining("100 levels");
        assertThatThrownBy(() ->
                        compile(PROTO3 + "import 'a'; message M {}", Map.of("a", " ".repeat(Limits.SCHEMA_BYTES))))
                .hasMessageContaining("bytes with its imports");
    }

    @Test
    void registersOwnImportsButNotBundledOnes() throws Exception {
        Compiled schema = compile(
                PROTO3 + WELL_KNOWN + "import 'common/all.proto'; message M { .base.Id id = 1; }",
                Map.of(
                        "common/all.proto", "import public 'common/id.proto'; import 'google/type/money.proto';",
                        "common/id.proto", "package base; message Id { optional int32 n = 1; }",
                        "google/protobuf/empty.proto", "a copy that is not read",
                        "unused.proto", "not read"));

        assertThat(schema.source().references()).singleElement().satisfies(all -> {
            assertThat(all.name()).isEqualTo("common/all.proto");
            assertThat(all.references()).extracting(Compiled.Source::name).containsExactly("common/id.proto");
        });
        assertThat(encode(schema, "{\"id\": {\"n\": 0}}")).isEqualTo(hex("00 0a02 0800"));
    }

    @Test
    void hasTheFingerprintOfWhatRegistriesReturn() throws Exception {
        String reformatted = """
                // From a registry.
                syntax = "proto3";
                package shop;
                option java_package = "com.example";
                enum State { NEW = 0; PAID = 1; }
                message Line { string sku = 1 [json_name = "sku"]; }
                message OrderPlaced {
                  .shop.State state = 6;
                  oneof by { string user = 5; }
                  repeated int32 sizes = 4 [packed = true];
                  repeated .shop.OrderPlaced.LinesEntry lines = 3;
                  optional string note = 2;
                  int64 order_id = 1;
                  message LinesEntry { option map_entry = true; string key = 1; .shop.Line value = 2; }
                }
                """;
        String serialized = Base64.getEncoder()
                .encodeToString(Protos.descriptor(ORDER).toProto().toByteArray());

        assertThat(List.of(fromRegistry(reformatted), fromRegistry(serialized)))
                .extracting(Compiled::fingerprint)
                .containsOnly(compile(ORDER).fingerprint());
    }

    @ParameterizedTest
    @CsvSource(delimiter = '|', textBlock = """
            int64 order_id      | sint64 order_id
            order_id = 1        | order_id = 7
            order_id = 1        | order_id = 1 [json_name = "id"]
            optional string     | string
            sizes = 4           | sizes = 4 [packed = false]
            <string, Line>      | <int32, Line>
            PAID = 1            | PAID = 2
            oneof by            | oneof from
            package shop        | package store
            message Line        | message First {} message Line
            """)
    void hasAnotherFingerprintIfRecordsWouldDiffer(String from, String to) throws Exception {
        assertThat(compile(ORDER.replace(from, to)).fingerprint())
                .isNotEqualTo(compile(ORDER).fingerprint());
    }

    @Test
    void coversImportedTypesInTheFingerprint() throws Exception {
        String text = PROTO3 + "import 'id.proto'; message M { Id id = 1; }";

        assertThat(compile(text, Map.of("id.proto", PROTO3 + "message Id { int32 n = 1; }"))
                        .fingerprint())
                .isNotEqualTo(compile(text, Map.of("id.proto", PROTO3 + "message Id { string n = 1; }"))
                        .fingerprint());
    }

    @Test
    void findsSecretsUnderBothSpellings() throws Exception {
        Compiled schema = compile(PROTO3 + WELL_KNOWN + """
                message M { repeated Card cards = 1; map<string, Card> saved = 2; M parent = 3;
                  google.protobuf.Any extra = 4; string note = 5 [debug_redact = false]; }
                message Card { string card_number = 1 [debug_redact = true]; string brand = 2; }
                """);

        assertThat(schema.secretPaths())
                .containsExactlyInAnyOrder(
                        "$.\"cards\"[*].\"card_number\"",
                        "$.\"cards\"[*].\"cardNumber\"",
                        "$.\"saved\".*.\"card_number\"",
                        "$.\"saved\".*.\"cardNumber\"",
                        "$.\"parent\"",
                        "$.\"extra\"");
        assertThat(Protos.check(schema, "{\"hunter2\": 1}").describe())
                .isEqualTo("$.*: expected only the fields of the contract");
    }
}
