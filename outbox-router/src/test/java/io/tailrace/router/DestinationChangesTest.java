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
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.kafka.topic.RecordedDestinations;
import io.tailrace.router.destination.DestinationRegistry;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.NewPartitions;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.CleanupMode;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests a running router whose destinations or audit feed are deleted or gain partitions. */
@RealParts
class DestinationChangesTest {

    private static final String STREAM = "subscription-stream";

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
    void onlyTheStreamIsLimitedToMultiplesOfItsPartitions(Stack stack) {
        Logger logger = (Logger) LoggerFactory.getLogger(DestinationRegistry.class);
        ListAppender<ILoggingEvent> log = new ListAppender<>();
        log.start();
        logger.addAppender(log);
        try (RouterWithTopics shop = new RouterWithTopics(stack, state, true)) {
            shop.input.source =
                    shop.config.namespace().source(shop.config.source().name());
            Enrollments enrollments = new Enrollments(shop.config);
            enrollments.write(
                    "billing",
                    new Enrollment(
                            "billing",
                            OnDeadLetter.AUTO,
                            Map.of("sales.*", Enrollment.Span.ADDED),
                            Patterns.NONE,
                            true,
                            Optional.empty()));
            enrollments.notifyRouters();
            await("the routers follow the enrollment").atMost(TIMEOUT).until(() -> {
                shop.route("sales");
                return new RecordedDestinations(shop.config).read().containsKey(shop.topic(STREAM));
            });

            assertUsesPartitions(shop, "sales", 4, 4);
            assertUsesPartitions(shop, STREAM, 4, 3);
            assertUsesPartitions(shop, STREAM, 7, 6);
            assertUsesPartitions(shop, STREAM, 9, 6);
            assertUsesPartitions(shop, STREAM, 12, 12);
            shop.assertNoThreadFailed();
            assertThat(log.list)
                    .map(ILoggingEvent::getFormattedMessage)
                    .satisfiesExactly(
                            line -> assertThat(line).contains("sales now gets events in 4 partitions instead of 3"),
                            line -> assertThat(line).contains("only 3 get events", "--partitions 6"),
                            line -> assertThat(line).contains("only 6 get events", "--partitions 12"),
                            line -> assertThat(line).contains("only 6 get events", "--partitions 12"));
        } finally {
            logger.detachAppender(log);
        }
    }

    private static void assertUsesPartitions(RouterWithTopics shop, String suffix, int count, int used) {
        String topic = shop.topic(suffix);
        AdminCalls.await(shop.admin
                .createPartitions(Map.of(topic, NewPartitions.increaseTo(count)))
                .all());
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(new RecordedDestinations(shop.config).read())
                        .hasEntrySatisfying(
                                topic, each -> assertThat(each.partitions()).isEqualTo(count)));
        // The router uses the count a moment after it has written the record.
        await().atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(shop.awaitBatch(suffix, shop.send("sales")))
                        .allMatch(record -> record.partition() == KeyPartitions.partitionFor(record.key(), used)));
    }
}
