package io.tailrace.formats;

import static io.tailrace.formats.TestContracts.FILE;
import static io.tailrace.formats.TestContracts.check;
import static io.tailrace.formats.TestContracts.load;
import static io.tailrace.formats.TestContracts.problems;
import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Limits;
import java.nio.charset.Charset;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;
import org.junit.jupiter.params.provider.ValueSource;

/** Loads directories as people keep them. */
class ContractLoaderTest {

    private static final String AVRO = "{'type':'record','name':'Paid','fields':[{'name':'id','type':'long'}]}";
    private static final String PROTO = "syntax = 'proto3'; message Shipped { string id = 1; }";

    @Test
    void findsEachFormatWithAnyCaseOfItsEnding() throws InvalidContractException {
        assertThat(load(
                                "sales.placed.v12.Schema.JSON",
                                "{}",
                                "sales.paid.v1.AVSC",
                                AVRO,
                                "sales.shipped.v2.PROTO",
                                PROTO)
                        .all())
                .map(each -> each.name() + " " + each.version() + " " + each.recordName())
                .containsExactly("sales.paid 1 Paid", "sales.placed 12 sales.placed", "sales.shipped 2 Shipped");
    }

    @ParameterizedTest
    @ValueSource(strings = {"\n", "\r\n", "\r"})
    void readsWhatEditorsSave(String lineEnd) throws InvalidContractException {
        String text = "{\n\"const\": \"é😀\"\n}\n".replace("\n", lineEnd);
        for (String saved : List.of(text, "\uFEFF" + text)) {
            Contract contract = new BundledFormats()
                    .load(Map.of(FILE, Bytes.of(saved.getBytes(StandardCharsets.UTF_8))))
                    .all()
                    .get(0);
            assertThat(check(contract, "'é😀'")).isEmpty();
            assertThat(check(contract, "'e'")).isNotEmpty();
            // Routers have stored this hash.
            assertThat(contract.sourceHash())
                    .isEqualTo("f640a2ffae83417ddcb02aef7908d4e9931b90ec91a410a0dec1562b04af70df");
        }
    }

    @ParameterizedTest
    @CsvSource({"ISO-8859-1,é", "UTF-16,e", "x-UTF-16LE-BOM,e", "UTF-16LE,e", "UTF-16BE,e", "UTF-32LE,e"})
    void refusesOtherEncodings(String charset, String value) {
        Bytes saved = Bytes.of("{\"const\": \"%s\"}".formatted(value).getBytes(Charset.forName(charset)));
        assertThatThrownBy(() -> new BundledFormats().load(Map.of(FILE, saved)))
                .hasMessage(FILE + ": the file is not text in UTF-8; save it as UTF-8");
    }

    @ParameterizedTest
    @CsvSource({
        "sales.paid.avsc, rename it to sales.paid.v1.avsc",
        "sales.paid.V2.avsc, rename it to sales.paid.v2.avsc",
        "sales.paid-v2.avsc, rename it to sales.paid.v2.avsc",
        "sales.paid_v2.proto, rename it to sales.paid.v2.proto",
        "sales.paid.2.avsc, rename it to sales.paid.v2.avsc",
        "sales.paid.v02.avsc, rename it to sales.paid.v2.avsc",
        "sales.paid.v0.avsc, rename it to sales.paid.v1.avsc",
        "sales.paid.v2.1.schema.json, rename it to sales.paid.v2.schema.json",
        "paid.v1.avsc, an event name needs at least two segments",
        "audit.paid.v1.avsc, is reserved",
        "sales.order paid.v1.avsc, must begin with a letter",
        "sales.paid.v1.json, to sales.paid.v1.schema.json",
        "sales.paid.v1.avro, to sales.paid.v1.avsc",
        "sales.paid.v1.avsc.txt, to sales.paid.v1.avsc",
        "sales.paid.v1.protobuf, to sales.paid.v1.proto",
        "sales.paid.v1.pb, to sales.paid.v1.proto",
        "sales.paid.v1.yaml, a contract ends in",
        "sales/sales.paid.v1.avsc, must stand at the top"
    })
    void refusesAFileThatWouldLeaveItsEventUnchecked(String file, String fix) {
        assertThat(problems(FILE, "{}", file, AVRO))
                .singleElement()
                .asString()
                .startsWith(file + ": ")
                .contains(fix);
    }

    @Test
    void acceptsSharedTypesAndOtherFiles() {
        assertThat(problems(
                        FILE,
                        "{'$ref':'common.types.schema.json'}",
                        "common.types.schema.json",
                        "{}",
                        "sales.paid.v1.avsc",
                        "{'type':'record','name':'Paid','fields':[{'name':'sum','type':'com.acme.Money'}]}",
                        "com.acme.Money.avsc",
                        "{'type':'record','name':'Money','namespace':'com.acme','fields':[]}",
                        "Unused.avsc",
                        AVRO,
                        "sales.paid.v1.example.json",
                        " ".repeat(Limits.SCHEMA_BYTES + 1),
                        "sales.paid.v1.avsc.orig",
                        "",
                        "README.md",
                        "",
                        "._sales.paid.v2.avsc",
                        "\0",
                        "..data/sales.paid.v2.avsc",
                        ""))
                .isEmpty();
    }

    @Test
    void reportsAllProblemsAtOnce() {
        assertThat(problems("a.b.v1.avsc", AVRO, "a.b.v1.proto", PROTO, "a.c.v1.avsc", " \n", FILE, "{\n'type' 1}"))
                .containsExactlyInAnyOrder(
                        "a.b.v1.proto: a.b.v1.avsc is a contract for the same event and version; remove one of them",
                        "a.c.v1.avsc: the file is empty; write the event's schema into it",
                        FILE + ": expected valid JSON at line 2, column 9");
    }

    @Test
    void refusesADirectoryWithoutContractsOrWithTooMany() {
        assertThat(problems("README.md", "")).singleElement().asString().contains("has no contract");
        String[] files = IntStream.rangeClosed(1, 1_001)
                .boxed()
                .flatMap(version -> Stream.of("a.b.v" + version + ".schema.json", "{}"))
                .toArray(String[]::new);
        assertThat(problems(files)).singleElement().asString().contains("1001 contracts, at most 1000");
    }

    @Test
    void refusesLargeSchemas() {
        String half = " ".repeat(Limits.SCHEMA_BYTES / 2);
        assertThat(problems(FILE, "{}" + half + half))
                .singleElement()
                .asString()
                .contains("larger than 1 MiB");
        assertThat(problems(FILE, "{'$ref':'b.json'}" + half, "b.json", "{}" + half))
                .singleElement()
                .asString()
                .contains("that it refers to is larger than 1 MiB");
    }
}
