package io.tailrace.testing;

import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.payload.Payloads;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Deserializes the JSON payload and headers of a row, and reports failures as assertion errors. */
final class RowJson {

    private RowJson() {}

    static <T> T readPayload(Class<T> type, PayloadCodec codec, Optional<Bytes> payload, Named row) {
        Bytes bytes = payload.orElseThrow(() -> new AssertionError("the row has no payload: " + row));
        try {
            return Payloads.read(bytes.array(), List.of(), codec, type);
        } catch (PayloadUnreadable e) {
            throw new AssertionError(e.getMessage() + ": " + row);
        }
    }

    /** Also lists headers that make the row malformed, so that a test can find such a row and run it. */
    static Map<String, String> readHeaders(@Nullable String json) {
        try {
            return CustomHeaders.fromJson(json);
        } catch (IllegalArgumentException e) {
            throw new AssertionError("the row's headers must be a JSON object of strings, numbers and booleans", e);
        }
    }
}
