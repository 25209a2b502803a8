package io.tailrace.spring;

import java.util.function.BiConsumer;

/**
 * Has each written payload checked, once the application's handlers are known. They come late, because their beans need
 * the template. Thread-safe.
 */
final class PayloadCheck {
    private volatile BiConsumer<Object, String> check = (_, _) -> {};

    void use(BiConsumer<Object, String> ofPayloadAndJson) {
        check = ofPayloadAndJson;
    }

    PayloadWriter around(PayloadWriter writer) {
        return payload -> {
            String json = writer.write(payload);
            check.accept(payload, json);
            return json;
        };
    }
}
