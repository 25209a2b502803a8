package io.tailrace.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderRules;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import org.junit.jupiter.api.Test;

class StoredHeadersTest {

    @Test
    void readsOnlyStringMembersOfAnObject() {
        assertThat(StoredEvent.readHeaders(
                        "{\"a\": \"x\\u0000\", \"b\": 1, \"c\": {\"d\": [\"e\"]}, \"a\": \"again\", \"f\": \"ü\"}"))
                .contains(Headers.builder()
                        .add("a", Bytes.utf8("x\0"))
                        .add("f", Bytes.utf8("ü"))
                        .build());
        assertThat(StoredEvent.readHeaders(null)).contains(Headers.empty());
        assertThat(StoredEvent.readHeaders("[\"a\"]")).contains(Headers.empty());
    }

    @Test
    void leavesOutWhatTheEngineLeavesOut() {
        Headers onlyA = Headers.builder().add("a", Bytes.utf8("x")).build();
        assertThat(StoredEvent.readHeaders("{\"CE_ID\": \"1\", \"tailrace-kind\": \"replay\", \"a\": \"x\"}"))
                .as("reserved names")
                .contains(onlyA);
        assertThat(StoredEvent.readHeaders("{\"a\": \"\\ud800\", \"a\": \"x\"}"))
                .as("text that UTF-8 cannot encode")
                .contains(onlyA);
        assertThat(StoredEvent.readHeaders("{\"a\": \"" + "x".repeat(HeaderRules.MAX_BYTES) + "\"}"))
                .as("too many bytes")
                .contains(Headers.empty());
        assertThat(StoredEvent.readHeaders("{\"a\": " + "[".repeat(8 * HeaderRules.MAX_BYTES)))
                .as("a text too long to be parsed")
                .contains(Headers.empty());
    }

    @Test
    void returnsEmptyForUnparsableJson() {
        assertThat(StoredEvent.readHeaders("{\"a\": " + "[".repeat(2_000) + "]".repeat(2_000) + "}"))
                .isEmpty();
    }
}
