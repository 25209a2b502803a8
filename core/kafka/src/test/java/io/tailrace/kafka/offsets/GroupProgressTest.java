package io.tailrace.kafka.offsets;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.kafka.TransactionalTopic;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.GroupProgress.Unread;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class GroupProgressTest {

    private final ScanLimit patient = ScanLimit.idle(Duration.ofMinutes(1));

    private TransactionalTopic topic;
    private TopicScanner scanner;

    @BeforeEach
    void open(Stack stack) {
        topic = new TransactionalTopic(stack);
        scanner = new TopicScanner(topic.kafka, Map.of(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, 2));
    }

    @AfterEach
    void close() {
        scanner.close();
        topic.close();
    }

    @Test
    void markersAndAbortedOrDeletedRecordsAreNoBacklog() {
        topic.commit(topic.first, 2);
        topic.abort(topic.first, 2);
        topic.commit(topic.second, 2);
        topic.deleteBefore(topic.second, 3);
        GroupProgress idle = at(OffsetMetadata.offsetOnly(2)).including(List.of(topic.second));

        assertThat(idle.firstUnread(scanner, Map.of(topic.first, 6L, topic.second, 3L), patient, _ -> true))
                .isEmpty();
        assertThat(idle.backlog(scanner, patient).values())
                .extracting(PartitionBacklog::firstOffset, PartitionBacklog::records)
                .containsExactlyInAnyOrder(tuple(6L, 0L), tuple(3L, 0L));
    }

    @Test
    void backlogBeginsAtTheFirstRecordAndIsSampled() {
        topic.abort(topic.first, 2);
        topic.commit(topic.first, 7);
        List<Long> sampled = new ArrayList<>();

        var backlogs =
                at(OffsetMetadata.offsetOnly(0)).backlog(scanner, patient, 2, record -> sampled.add(record.offset()));

        assertThat(sampled).startsWith(3L, 4L).hasSizeLessThan(4);
        assertThat(backlogs.values()).singleElement().satisfies(backlog -> {
            assertThat(backlog.records()).as("seven records and a marker").isEqualTo(8);
            assertThat(Math.round(sampled.size() * backlog.sampleFactor())).isEqualTo(8);
        });
    }

    @Test
    void executorHasReadBeyondItsCommittedOffset(Stack stack) {
        topic.commit(topic.first, 5);
        String metadata = new OffsetMetadata(true, 1, 3, List.of(1L)).encode(OffsetMetadata.MAX_CHARS);
        AdminCalls.await(topic.admin
                .alterConsumerGroupOffsets(stack.namespace(), Map.of(topic.first, new OffsetAndMetadata(1, metadata)))
                .all());

        GroupProgress progress = GroupProgress.read(topic.admin, stack.namespace());

        assertThat(progress.finishedUpTo()).isEqualTo(Map.of(topic.first, 1L));
        assertThat(progress.firstUnread(scanner, Map.of(topic.first, 3L), patient, _ -> true))
                .isEmpty();
        assertThat(progress.firstUnread(scanner, Map.of(topic.first, 6L), patient, _ -> true))
                .contains(new Unread(topic.first, 3));
        assertThat(progress.firstUnread(scanner, Map.of(topic.first, 6L), patient, record -> record.offset() != 3))
                .contains(new Unread(topic.first, 4));
    }

    @Test
    void unlistedRowsCountUntilTheirRecordsAreDeleted() {
        topic.commit(topic.first, 5);
        GroupProgress behindBacklog = at(new OffsetMetadata(true, 1, 3, List.of(1L), new FlowProgress(0, 5, Map.of())));

        assertThat(at(new OffsetMetadata(true, 1, 3, List.of(1L))).hasUnlistedRows(topic.admin))
                .isFalse();
        assertThat(behindBacklog.hasUnlistedRows(topic.admin)).isTrue();
        topic.deleteBefore(topic.first, 5);
        assertThat(behindBacklog.hasUnlistedRows(topic.admin)).isFalse();
    }

    @Test
    void openTransactionMayHoldAnUnreadRecordButIsNoBacklogYet() {
        topic.leaveOpen(topic.first, 1);
        GroupProgress progress = at(OffsetMetadata.offsetOnly(0));

        ScanLimit brief = ScanLimit.total(Duration.ofMillis(300));
        assertThat(progress.firstUnread(scanner, Map.of(topic.first, 1L), brief, _ -> true))
                .contains(new Unread(topic.first, 0));
        assertThat(progress.backlog(scanner, patient).values())
                .extracting(PartitionBacklog::records)
                .containsExactly(0L);
    }

    private GroupProgress at(OffsetMetadata first) {
        return new GroupProgress(Map.of(topic.first, first));
    }
}
