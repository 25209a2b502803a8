package io.tailrace.formats.avro;

import static io.tailrace.formats.avro.Avsc.decode;
import static io.tailrace.formats.avro.Avsc.field;
import static io.tailrace.formats.avro.Avsc.order;
import static io.tailrace.formats.avro.Avsc.registered;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Bytes;
import java.util.HexFormat;
import java.util.Map;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Checks that bytes which no Avro writer makes are unreadable, and cost neither much time nor much memory. */
class AvroDecodingTest {

    private static final String LARGEST_LONG = "feffffffffffffffff01";

    @ParameterizedTest
    @CsvSource(delimiter = '|', quoteCharacter = '`', textBlock = """
            'string'                                               | feffffff0761           | ends too early
            ['null','bytes']                                       | 02feffffffffffffffff01 | ends too early
            'string'                                               | 01                     | has a negative length
            'string'                                               | 02ff                   | has a string that is not UTF-8
            'int'                                                  | 0200                   | has more bytes than its schema
            'int'                                                  | 8080808010             | has an int of more than 32 bits
            'long'                                                 | ffffffffffffffffff02   | has a long of more than 64 bits
            'long'                                                 | ffffffffffffffffffff01 | has a long of more than 64 bits
            'boolean'                                              | 02                     | has a boolean that is neither
            ['null','int']                                         | 04                     | has a symbol or a branch
            {'type':'enum','name':'E','symbols':['A']}             | 01                     | has a symbol or a branch
            {'type':'array','items':'null'}                        | feffffffffffffffff01   | has more than 500000 values
            {'type':'array','items':'null'}                        | ffffffffffffffffff01   | has a negative length
            {'type':'map','values':'null'}                         | 040261026100           | has a map with the same key twice
            {'type':'int','logicalType':'time-millis'}             | 01                     | has a time outside the day
            {'type':'bytes','logicalType':'decimal','precision':2} | ``                     | has a decimal without digits
            {'type':'bytes','logicalType':'big-decimal'}           | 0201ffffffff0f         | has a decimal of more than 1000
            {'type':'bytes','logicalType':'big-decimal'}           | 0201feffffff0f         | has a decimal of more than 1000
            {'type':'bytes','logicalType':'big-decimal'}           | 02010000               | has a big-decimal of the wrong
            """)
    void malformedBytesAreUnreadable(String schema, String hex, String problem) throws Exception {
        assertThat(decoded(schema, hex)).startsWith("the Avro value " + problem);
    }

    @Test
    void aRecursiveTypeIsFollowedOnlyToTheLimit() throws Exception {
        String list = order(field("next", "['null','Order']"));

        assertThat(decoded(list, "02".repeat(99) + "00")).startsWith("{'next':{'next':");
        assertThat(decoded(list, "02".repeat(100) + "00")).endsWith("has more than 100 levels of nesting");
        assertThat(decoded(order(field("self", "'Order'")), "")).endsWith("has more than 100 levels of nesting");
    }

    @Test
    void namesCannotGrowTheJsonWithoutBound() throws Exception {
        String schema = "{'type':'array','items':" + order(field("n".repeat(10_000), "'null'")) + "}";

        assertThat(decoded(schema, LARGEST_LONG)).endsWith("has more than 8 MiB as JSON");
    }

    private static String decoded(String schema, String hex) throws Exception {
        return decode(registered(schema, Map.of()), Bytes.of(HexFormat.of().parseHex(hex)));
    }
}
