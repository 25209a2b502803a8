package io.tailrace.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import org.junit.jupiter.api.Test;

class StoredHeadersTest {

    @Test
    void readsOnlyStringMembersOfAnObject() {
        assertThat(StoredHeaders.read(
                        "{\"a\": \"x\\u0000\", \"b\": 1, \"c\": {\"d\": [\"e\"]}, \"a\": \"again\", \"f\": \"ü\"}"))
                .contains(Headers.builder()
                        .add("a", Bytes.utf8("x\0"))
                        .add("f", Bytes.utf8("ü"))
                        .build());
        assertThat(StoredHeaders.read(null)).contains(Headers.empty());
        assertThat(StoredHeaders.read("[\"a\"]")).contains(Headers.empty());
    }

    @Test
    void returnsEmptyForUnparsableJson() {
        assertThat(StoredHeaders.read("{\"a\": " + "[".repeat(2_000) + "]".repeat(2_000) + "}"))
                .isEmpty();
    }
}
