package io.tailrace.router;

import static io.tailrace.router.RouterWithTopics.KEYS;
import static io.tailrace.router.RouterWithTopics.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.RoutesConfig.Rule;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.GroupOffsetInitializer;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.router.destination.DestinationRegistry;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.admin.NewPartitions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests a running router whose destinations or audit feed are deleted or gain partitions. */
@RealParts
class DestinationChangesTest {

    @TempDir(cleanup = CleanupMode.ALWAYS)
    Path state;

    @Test
    void destinationIsRecordedBeforeItsFirstEventAndAuditFeedIsRecreated(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            shop.delete("audit-feed");
            shop.route("sales");

            assertThat(new RecordedDestinations(shop.config).read()).containsOnlyKeys(shop.topic("sales"));
            stack.reader().awaitCount(KEYS, TIMEOUT, shop.topic("audit-feed"));
            shop.assertNoThreadFailed();

            assertCreatesOnlyNamedTopicsThatWereNeverUsed(shop, stack);
        }
    }

    private static void assertCreatesOnlyNamedTopicsThatWereNeverUsed(RouterWithTopics shop, Stack stack) {
        new RecordedDestinations(shop.config)
                .write(Map.of(shop.topic("deleted"), new RecordedDestinations.Destination("id", 1, 1)));
        RouterConfig router = shop.config.router();
        List<Rule> rules = List.of(
                new Rule("old.*", shop.topic("deleted")),
                new Rule("staff.*", shop.topic("{context}")),
                new Rule("mail.*", shop.topic("mail")).withLegacyTopic(shop.topic("post")));
        shop.router.reload(router.with(new RoutesConfig(RoutesConfig.Default.NONE, rules), router.retry()));

        // The router creates them in the order of the rules.
        shop.awaitTopic("mail");
        shop.awaitTopic("post");
        assertThat(stack.topics()).doesNotContain(shop.topic("deleted"), shop.topic("staff"));
    }

    @Test
    @Tag("long")
    void onlyAuditedEventsWaitForTheAuditFeed(Stack stack) {
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, false)) {
            shop.delete("audit-feed");
            shop.input.event("audited", "sales.changed", "other");
            shop.awaitHealthDetail("--create --topic " + shop.topic("audit-feed"));

            shop.route("stock");
            assertThat(stack.reader().read(shop.topic("sales"))).isEmpty();

            shop.create(List.of(shop.catalog.auditFeed()));
            stack.reader().awaitCount(1, TIMEOUT, shop.topic("sales"));
            stack.reader().awaitCount(1, TIMEOUT, shop.topic("audit-feed"));
            shop.assertNoThreadFailed();
        }
    }

    @Test
    @Tag("long")
    void subscribedDestinationGrowsOnlyToMultiples(Stack stack) {
        Logger logger = (Logger) LoggerFactory.getLogger(DestinationRegistry.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            shop.route("sales");
            shop.route("stock");
            // A subscription that the router's configuration lacks.
            new GroupOffsetInitializer(
                            shop.admin, shop.config, shop.config.namespace().executorGroup("billing", "shop"))
                    .ensureOffsets(List.of(shop.topic("sales")));

            assertUsesPartitions(shop, "stock", 4, 4);
            assertUsesPartitions(shop, "sales", 4, 3);
            assertUsesPartitions(shop, "sales", 7, 6);
            assertUsesPartitions(shop, "sales", 9, 6);
            assertUsesPartitions(shop, "sales", 12, 12);
            shop.assertNoThreadFailed();
            assertThat(log.list)
                    .map(ILoggingEvent::getFormattedMessage)
                    .filteredOn(line -> line.contains(shop.topic("sales") + " now gets events"))
                    .satisfiesExactly(
                            line -> assertThat(line).contains("6 partitions instead of 3"),
                            line -> assertThat(line).contains("12 partitions instead of 6"));
        } finally {
            logger.detachAppender(log);
        }
    }

    private static void assertUsesPartitions(RouterWithTopics shop, String context, int count, int used) {
        String topic = shop.topic(context);
        AdminCalls.await(shop.admin
                .createPartitions(Map.of(topic, NewPartitions.increaseTo(count)))
                .all());
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(new RecordedDestinations(shop.config).read())
                        .hasEntrySatisfying(
                                topic, each -> assertThat(each.partitions()).isEqualTo(count)));
        // The router uses the count a moment after it has written the record.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(shop.route(context))
                        .allMatch(record -> record.partition() == KeyPartitions.partitionFor(record.key(), used)));
    }
}
