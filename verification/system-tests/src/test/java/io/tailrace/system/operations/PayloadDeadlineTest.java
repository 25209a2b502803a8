package io.tailrace.system.operations;

import static io.tailrace.system.operations.ErasedShop.DIES;
import static io.tailrace.system.operations.ErasedShop.RETRIES;
import static io.tailrace.system.operations.Polling.awaitCostly;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Removes rows, writes nothing further, and lets the topics' times pass a million times faster. */
@RealParts
@Tag("long")
class PayloadDeadlineTest {

    /** The router looks at the topics every minute, and the broker's cleaner every 15 s. */
    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private static final long SPEED = 1_000_000;

    private static final String GONE = ", \"mail\": \"gone@example.com\"";
    private static final String KEPT = ", \"mail\": \"kept@example.com\"";
    private static final String WAITS = "status = 'PENDING' AND place IS NOT NULL";

    @Test
    void removedPayloadsLeaveQuietTopicsAndOthersStay(Stack stack) throws Exception {
        try (ErasedShop shop = new ErasedShop(stack)) {
            Topics names = shop.pipeline.parts.topics();
            String[] topics = {
                names.deadLetters(Topics.EVENTS),
                names.deadLetters(Topics.COMMANDS),
                names.deadLetters("billing"),
                stack.namespace() + ".router-parked-changelog",
                stack.namespace() + ".router-due-changelog"
            };
            insertRows(shop, "north", GONE);
            insertRows(shop, "south", KEPT);
            shop.command("east", "discarded", 1, DIES + GONE);
            shop.command("west", "replayed", 1, ", \"rejectUnless\": \"mended\"" + GONE);
            shop.awaitLetters("north", 3);
            shop.awaitLetters("south", 3);
            shop.awaitLetters("east", 1);
            shop.awaitLetters("west", 1);
            shop.pipeline.app.switchOn("mended");
            shop.pipeline.parts.run("dlq replay --channel commands --key replayed");
            shop.pipeline.parts.run("dlq discard --key discarded");
            shop.awaitEffects("replayed", "1");
            shop.erase("--tenant north", 0);
            assertThat(topicsWith(GONE, stack, topics)).containsExactlyInAnyOrder(topics);

            // Otherwise the router would set min.compaction.lag.ms back.
            shop.pipeline
                    .parts
                    .stop(PipelineStage.ROUTER)
                    .configure(settings -> settings.with("topics.auto-create", "false"));
            Stream.of(topics).forEach(topic -> speedUp(shop.pipeline.admin, topic));
            shop.pipeline.parts.start(PipelineStage.ROUTER);

            awaitCostly()
                    .atMost(TIMEOUT)
                    .untilAsserted(
                            () -> assertThat(topicsWith(GONE, stack, topics)).isEmpty());
            assertThat(topicsWith(KEPT, stack, topics)).containsExactlyInAnyOrder(topics);
            assertThat(shop.letters("south")).isEqualTo(3);
            shop.assertErased("north");
            assertThat(shop.erase("--tenant south", 0)).startsWith("Erased 3 commands (3 unfinished), 3 events");
        }
    }

    /** Leaves a payload in each topic. */
    private static void insertRows(ErasedShop shop, String tenant, String mail) throws Exception {
        shop.sql.execute("""
                INSERT INTO tailrace.internal_command (command_name, tenant_id, run_at, payload)
                VALUES ('shop.work', '%s', now() + '1 day', '{"n": 1%s}')""".formatted(tenant, mail));
        shop.both(tenant, tenant + "-dead", 1, DIES + mail);
        shop.event("unrouted.event", UUID.randomUUID(), tenant, null, 1, mail);
        shop.awaitRows(shop.both(tenant, tenant + "-waits", 1, RETRIES + mail), WAITS);
    }

    /** Also forbids compaction for the sake of space, as a topic with many other letters would. */
    private static void speedUp(Admin admin, String topic) {
        Stream<ConfigEntry> times = Stream.of("segment.ms", "min.compaction.lag.ms", "max.compaction.lag.ms")
                .map(name -> new ConfigEntry(
                        name,
                        Long.toString(
                                AdminCalls.topicSetting(admin, topic, name).orElseThrow() / SPEED)));
        List<AlterConfigOp> changes = Stream.concat(times, Stream.of(new ConfigEntry("min.cleanable.dirty.ratio", "1")))
                .map(entry -> new AlterConfigOp(entry, AlterConfigOp.OpType.SET))
                .toList();
        AdminCalls.await(
                admin.incrementalAlterConfigs(Map.of(new ConfigResource(ConfigResource.Type.TOPIC, topic), changes))
                        .all());
    }

    /** Reads as a plain consumer does, which also gets aborted records. */
    private static Set<String> topicsWith(String mail, Stack stack, String... topics) {
        String address = mail.split("\"", -1)[3];
        return stack.reader().uncommitted().read(topics).stream()
                .filter(record ->
                        String.valueOf(TopicReader.text(record.value())).contains(address))
                .map(ConsumerRecord::topic)
                .collect(Collectors.toSet());
    }
}
