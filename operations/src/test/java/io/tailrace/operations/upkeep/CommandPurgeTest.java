package io.tailrace.operations.upkeep;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.FlowProgress;
import io.tailrace.kafka.offsets.OffsetMetadata;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.TopicPartition;
import org.junit.jupiter.api.Test;

@RealParts
class CommandPurgeTest {

    private static final Duration WEEK = Duration.ofDays(7);

    @Test
    void keepsRowsThatExecutorsHaveFinishedBehindBacklog(Stack stack) throws Exception {
        TableFixture tables = TableFixture.on(stack);
        // Any topic can carry the offsets, and this creates some.
        var _ = new DeadLetterFixture(tables.config);
        tables.insertCommand(11, "COMPLETED", "8 days", "now() - interval '8 days'");
        tables.insertCommand(12, "CANCELLED", "8 days", "now() - interval '8 days'");
        CommandPurge purge = new CommandPurge(tables.config);
        String group = tables.config
                .namespace()
                .executorGroup(Topics.COMMANDS, tables.config.source().name());
        TopicPartition any = new TopicPartition(tables.config.topicNames().deadLetters(Topics.COMMANDS), 0);
        String behindBacklog = new OffsetMetadata(true, 1, 3, List.of(1L), new FlowProgress(0, 5, Map.of()))
                .encode(OffsetMetadata.MAX_CHARS);
        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Admin admin = KafkaClients.admin(tables.config.kafka())) {
            admin.alterConsumerGroupOffsets(group, Map.of(any, new OffsetAndMetadata(1, behindBacklog)))
                    .all()
                    .get();
            assertThatThrownBy(() -> purge.purge(Optional.empty(), WEEK, false))
                    .hasMessageContaining("has worked off its backlog");

            admin.alterConsumerGroupOffsets(group, Map.of(any, new OffsetAndMetadata(5)))
                    .all()
                    .get();
            assertThat(purge.purge(Optional.empty(), WEEK, false)).contains(2L);
        }
        try (Connection connection = stack.connect()) {
            assertThat(Sql.isTrue(connection, "SELECT EXISTS (SELECT FROM tailrace.deleted_command)"))
                    .as("a purge leaves traces")
                    .isFalse();
        }
    }
}
