package io.tailrace.executor.webhook;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.executor.handler.Handlers;
import java.net.InetAddress;
import java.time.Clock;
import java.util.Map;
import java.util.TreeMap;

/** Creates the command handlers for the configured webhooks. */
public final class Webhooks {

    private Webhooks() {}

    /**
     * Returns the given handlers plus one for each webhook.
     *
     * @param clock used for {@code Retry-After} dates and the age of failures
     * @throws StartRefused if a name already has a handler, a header is invalid, or the JVM's HTTP client cannot be
     *     configured
     */
    public static Handlers addTo(Handlers handlers, Map<String, WebhookConfig> webhooks, Clock clock) {
        if (webhooks.isEmpty()) {
            return handlers;
        }
        WebhookClient.configureHttpClient();
        Handlers.Builder builder = handlers.toBuilder();
        new TreeMap<>(webhooks).forEach((name, config) -> {
            try {
                WebhookClient client = new WebhookClient(config, InetAddress::getAllByName, null);
                client.validateHeaders();
                builder.add(new WebhookHandler(name, config, client, clock));
            } catch (IllegalArgumentException e) {
                throw new StartRefused("executor.webhooks.%s: %s".formatted(name, e.getMessage()));
            }
        });
        return builder.build();
    }
}
