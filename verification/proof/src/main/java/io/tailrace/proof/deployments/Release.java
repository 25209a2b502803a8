package io.tailrace.proof.deployments;

import static java.util.Objects.requireNonNull;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.function.Consumer;

/**
 * One version of the application and of the routers' file.
 *
 * @param handlers the subscription of each handler
 * @param route the number of the topic to which all events go
 */
record Release(Map<Handler, String> handlers, int route) {

    Release edited(Consumer<Map<Handler, String>> edit) {
        Map<Handler, String> copy = new LinkedHashMap<>(handlers);
        edit.accept(copy);
        return new Release(Collections.unmodifiableMap(copy), route);
    }

    String subscriptionOf(Handler handler) {
        return requireNonNull(handlers.get(handler));
    }

    List<String> subscriptions() {
        return handlers.values().stream().distinct().toList();
    }

    List<Handler> handlersOf(String subscription) {
        return handlers.keySet().stream()
                .filter(handler -> subscriptionOf(handler).equals(subscription))
                .toList();
    }

    boolean handles(String subscription, String event) {
        return handlersOf(subscription).stream().anyMatch(each -> each.event().equals(event));
    }
}
