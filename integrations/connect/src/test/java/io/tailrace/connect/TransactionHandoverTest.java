package io.tailrace.connect;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.engine.publish.RecordSink;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.FutureTask;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.connect.source.SourceRecord;
import org.junit.jupiter.api.Test;

class TransactionHandoverTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(30);

    private final TransactionHandover handover = new TransactionHandover("slot");
    private final RecordSink sink = handover.open();

    @Test
    void commitReturnsWhenPositionIsCommitted() throws InterruptedException {
        FutureTask<Boolean> commit = startCommit();
        List<SourceRecord> taken = handover.take(TIMEOUT);
        assertThat(taken).extracting(SourceRecord::topic).containsExactly("raw", "positions");

        handover.committed(taken.get(0));
        assertThatThrownBy(handover::open).isInstanceOf(KafkaException.class);
        handover.committed(taken.get(1));

        assertThat(commit).succeedsWithin(TIMEOUT);
    }

    @Test
    void closingWithdrawsTransactionThatWasNotTaken() throws InterruptedException {
        FutureTask<Boolean> commit = startCommit();

        sink.close();

        assertThat(commit).failsWithin(TIMEOUT);
        assertThat(handover.take(Duration.ZERO)).isEmpty();
        assertThat(handover.open()).isNotNull();
    }

    @Test
    void nextRunWaitsForTransactionThatWasTaken() throws InterruptedException {
        FutureTask<Boolean> commit = startCommit();
        List<SourceRecord> taken = handover.take(TIMEOUT);

        sink.close();

        assertThat(commit).failsWithin(TIMEOUT);
        assertThatThrownBy(handover::open).hasMessageContaining("not yet committed");
        handover.committed(taken.get(1));
        assertThat(handover.open()).isNotNull();
    }

    @Test
    void stopFailsWaitingCommit() {
        FutureTask<Boolean> commit = startCommit();

        handover.stop();

        assertThat(commit).failsWithin(TIMEOUT);
    }

    @Test
    void largeTransactionIsFull() {
        sink.send(new ProducerRecord<>("raw", new byte[1 << 20]));
        assertThat(sink.isFull()).isFalse();
        sink.send(new ProducerRecord<>("raw", new byte[7 << 20]));
        assertThat(sink.isFull()).isTrue();
    }

    /** Returns once the commit waits for Connect. */
    private FutureTask<Boolean> startCommit() {
        sink.send(new ProducerRecord<>("raw", new byte[1]));
        sink.send(new ProducerRecord<>("positions", new byte[1]));
        FutureTask<Boolean> commit = new FutureTask<>(sink::commit, true);
        Thread thread = new Thread(commit);
        thread.start();
        await().pollInterval(Duration.ofMillis(5))
                .atMost(TIMEOUT)
                .until(() -> thread.getState() == Thread.State.WAITING);
        return commit;
    }
}
