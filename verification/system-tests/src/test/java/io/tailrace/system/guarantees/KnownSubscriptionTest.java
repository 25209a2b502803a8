package io.tailrace.system.guarantees;

import static io.tailrace.system.guarantees.SubscribedShop.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import com.sun.net.httpserver.HttpServer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.time.Clock;
import java.util.HashMap;
import java.util.Map;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that the verbs know a subscription and its patterns, whatever their own file says. */
@RealParts
@Tag("long")
class KnownSubscriptionTest {

    private static final String SOLD = "sales.order-placed";

    @Test
    void verbsFindAWebhookThatOnlyAnExecutorsFileLists(Stack stack) throws Exception {
        HttpServer endpoint = HttpServer.create(new InetSocketAddress(InetAddress.getLoopbackAddress(), 0), 0);
        endpoint.createContext("/", exchange -> {
            try (exchange) {
                exchange.sendResponseHeaders(422, -1);
            }
        });
        endpoint.start();
        String url = "http://127.0.0.1:" + endpoint.getAddress().getPort();
        try (SubscribedShop shop = new SubscribedShop(stack, 1, routers -> routers);
                CommandExecutor executor = new CommandExecutor(
                        shop.parts.config(settings -> settings.subscription("crm", "sales.*")
                                .with("subscriptions.crm.webhook.url", url)
                                .with("subscriptions.crm.webhook.allow-private", "true")),
                        Handlers.builder().build(),
                        new SimpleMeterRegistry(),
                        Clock.systemUTC())) {
            executor.start();
            await().atMost(TIMEOUT).until(() -> executor.health().isReady());
            shop.publish(SOLD, 4711);
            String letters = shop.parts.topics().deadLetters("crm");
            stack.reader().awaitCount(1, TIMEOUT, letters);

            assertThat(shop.parts.run("dlq list")).contains("crm", SOLD);

            shop.parts.run("erase --key k1 --name " + SOLD + " --why asked");

            Map<String, String> latest = new HashMap<>();
            stack.reader()
                    .read(letters)
                    .forEach(record -> latest.put(
                            String.valueOf(TopicReader.text(record.key())),
                            String.valueOf(TopicReader.text(record.value()))));
            assertThat(latest.values()).isNotEmpty().noneMatch(value -> value.contains("4711"));
        } finally {
            endpoint.stop(0);
        }
    }

    @Test
    void reconcileUsesTheOpenPatternsAndNotThoseOfItsFile(Stack stack) throws Exception {
        try (SubscribedShop shop = new SubscribedShop(stack, 3, routers -> routers)) {
            shop.deploy(SOLD);
            shop.publish("stock.moved", 0);
            shop.publish("sales.refunded", 1);
            shop.awaitRouted(shop.parts.destination("stock"), 1);
            shop.awaitRouted(shop.parts.destination("sales"), 1);
            shop.deploy(SOLD, "sales.refunded");

            shop.parts.run(
                    file -> file.subscription("billing", "stock.*"), "reconcile --subscription billing --since 1h", 0);

            assertThat(shop.app.queryString("SELECT string_agg(DISTINCT event_name, ' ') FROM tailrace.delivery"))
                    .isEqualTo("sales.refunded");
            shop.awaitHandled(1);
        }
    }
}
