package io.tailrace.executor.handler;

import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.json.JsonMapper;
import io.tailrace.executor.payload.PayloadMapping;

/**
 * Supplies the application's own mapper for the payloads of commands and events. Name one implementation in {@code META-INF/services}; in
 * code, call {@link Handlers.Builder#objectMapper}.
 */
@FunctionalInterface
public interface PayloadMapper {

    /** Called once. The mapper is used as it is: start from {@link #strict()} to keep the default checks. */
    ObjectMapper objectMapper();

    /** A new builder with the default settings: no value is rounded or made up, and unknown fields are ignored. */
    static JsonMapper.Builder strict() {
        return PayloadMapping.strictBuilder();
    }
}
