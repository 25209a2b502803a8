package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.util.Arrays;
import java.util.List;
import java.util.Map;
import java.util.Random;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.common.config.ConfigResource;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests raw topics that an operator has changed. */
@RealParts
class RawTopicChangesTest {

    /** Random bytes grow when they are compressed, so the broker would reject a record just below the limit forever. */
    @Test
    void recordsNearLimitDoNotStopTopicThatBrokerCompresses(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        String rawEvents = config.topicNames().rawEvents();
        new EngineTopics(config).ensure(true);
        AlterConfigOp gzip = new AlterConfigOp(new ConfigEntry("compression.type", "gzip"), AlterConfigOp.OpType.SET);
        try (Admin admin = stack.admin()) {
            admin.incrementalAlterConfigs(
                            Map.of(new ConfigResource(ConfigResource.Type.TOPIC, rawEvents), List.of(gzip)))
                    .all()
                    .get();
        }
        byte[] noise = new byte[config.topics().maxMessageBytes()];
        new Random(1).nextBytes(noise);
        int rows = 20;
        try (Connection connection = stack.connect()) {
            for (int row = 0; row < rows; row++) {
                Sql.run(
                        connection,
                        "INSERT INTO tailrace.outbox (event_name, content_type, payload_binary) VALUES ('a.noise', 'a/b', ?)",
                        (Object) Arrays.copyOf(noise, noise.length - 400 - 30 * row));
            }
        }

        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            assertThat(stack.reader().awaitCount(rows, EngineFixture.TIMEOUT, fixture.topics.rawEvents()))
                    .hasSize(rows);
        }
    }

    /** No row is written, so only the check of the topic ids can notice the deletion. */
    @Test
    @Tag("ci")
    void runningEngineRefusesDeletedRawTopic(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started();
                Admin admin = stack.admin()) {
            fixture.awaitState(Health.State.READY);

            admin.deleteTopics(List.of(fixture.topics.rawEvents())).all().get();

            fixture.awaitState(Health.State.FAILED);
            assertThat(fixture.engine.health().detail()).contains(fixture.topics.rawEvents(), "deleted and recreated");
        }
    }
}
