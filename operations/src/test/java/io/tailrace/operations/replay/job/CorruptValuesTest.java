package io.tailrace.operations.replay.job;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.StoppedKeyFinder;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests the advice for corrupt values that are not in a router's state directory. */
@RealParts
@SuppressWarnings("NullAway.Init") // set in @BeforeEach
class CorruptValuesTest {

    /** A version or key type, and then a string that lacks its nine bytes. */
    private static final byte[] TRUNCATED = {1, 9};

    private TailraceConfig config;
    private DeadLetterFixture kafka;

    @BeforeEach
    void topics(Stack stack) {
        config = DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "nowhere", 1);
        kafka = new DeadLetterFixture(config);
    }

    @Test
    void corruptReplayNamesTheTombstoneThatRemovesIt() {
        ByteWriter badSelection = new ByteWriter(32).writeByte(1);
        badSelection.writeString("r1").writeString("operator").writeByte(0);
        badSelection.writeString("why").writeString("?");
        ReplayStore store = new ReplayStore(config);
        String topic = config.topicNames().operations();
        for (byte[] job : List.of(TRUNCATED, new byte[1], badSelection.toBytes().array())) {
            writeOperation("replay/job/r1", job);
            assertThatThrownBy(store::jobs)
                    .isInstanceOf(OperationFailedException.class)
                    .hasMessageContainingAll(topic, "tombstone with the key replay/job/r1")
                    .hasMessageNotContainingAny("state directory", "preview");
        }
        writeOperation("replay/job/r1", null);
        assertThat(store.jobs()).isEmpty();
    }

    @Test
    void corruptStepNamesItsJob() {
        writeOperation("replay/step/r1", TRUNCATED);
        assertThatThrownBy(() -> new ReplayStore(config).step("r1"))
                .isInstanceOf(OperationFailedException.class)
                .hasMessageContaining("tombstone with the key replay/job/r1");
    }

    @Test
    void replayOfNewerReleaseAsksForUpgrade() {
        writeOperation("replay/job/r1", new byte[] {2});
        assertThatThrownBy(new ReplayStore(config)::jobs)
                .isInstanceOf(OperationFailedException.class)
                .hasMessageContaining("newer release");
    }

    @Test
    void corruptChangelogKeyNamesTheRecord(Stack stack) {
        stack.createTopic("router-parked-changelog", 1);
        String changelog = StoredRowPrefix.changelog(config.namespace());
        kafka.write(List.of(new ProducerRecord<>(changelog, TRUNCATED, TRUNCATED)));
        kafka.addEvent(0, "k");
        List<DeadLetter> letters = new DeadLetterAdmin(config).list(Topics.EVENTS, DeadLetterFilter.ALL);
        assertThatThrownBy(() -> new StoppedKeyFinder(config).find(letters))
                .isInstanceOf(OperationFailedException.class)
                .hasMessageContainingAll(changelog + "-0@0", "Keep the routers' state directories");
    }

    @Test
    void truncatedSelectionAsksForNewPreview() {
        assertThatThrownBy(() -> ReplaySelection.parse("AQ"))
                .hasMessageContaining("open the preview again")
                .hasRootCauseMessage("the text is cut off or altered");
    }

    private void writeOperation(String key, byte @Nullable [] value) {
        String topic = config.topicNames().operations();
        kafka.write(List.of(new ProducerRecord<>(topic, 0, Bytes.utf8(key).array(), value)));
    }
}
