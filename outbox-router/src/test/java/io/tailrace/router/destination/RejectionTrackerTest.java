package io.tailrace.router.destination;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.router.output.OutgoingRecord;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.SaslAuthenticationException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;

class RejectionTrackerTest {

    private final AtomicLong now = new AtomicLong(1_000_000);
    private final RejectionTracker rejections = new RejectionTracker(now::get);

    @Test
    void remembersRejectedRecordButAllowsItsReplay() {
        reject(rejections.newProducerTracker(), "orders", "a", new InvalidRecordException("no schema"));

        assertThat(rejections.rejectionOf(outgoing("orders", "a", null))).hasValueSatisfying(refusal -> {
            assertThat(refusal.reason()).isEqualTo(Reason.REJECTED);
            assertThat(refusal.message()).contains("orders").contains("no schema");
        });
        assertThat(rejections.rejectionOf(outgoing("orders", "b", null))).isEmpty();
        assertThat(rejections.rejectionOf(outgoing("invoices", "a", null))).isEmpty();
        assertThat(rejections.rejectionOf(outgoing("orders", "a", "replay-1"))).isEmpty();
        assertThat(rejections.rejectionOf("orders")).isEmpty();
    }

    @Test
    void anotherRowWithTheSameIdIsStillSent() {
        reject(rejections.newProducerTracker(), "orders", "a", new InvalidRecordException("no schema"));
        Headers corrected = outgoing("orders", "a", null).headers().with(HeaderName.SEQ, "1:2");

        assertThat(rejections.rejectionOf(new OutgoingRecord("orders", null, null, corrected)))
                .isEmpty();
    }

    /** A broker may reject a whole batch with one error. */
    @Test
    void rejectedBatchDisablesBatchingUntilRecordIsIdentified() {
        InvalidRecordException error = new InvalidRecordException("no schema");
        RejectionTracker.ProducerTracker batching = rejections.newProducerTracker();
        assertThat(batching.unbatched()).isFalse();
        reject(batching, "orders", "innocent", error);
        reject(batching, "orders", "guilty", error);
        assertThat(rejections.rejectionOf(outgoing("orders", "innocent", null))).isEmpty();
        assertThat(rejections.rejectionOf(outgoing("orders", "guilty", null))).isEmpty();

        RejectionTracker.ProducerTracker unbatched = rejections.newProducerTracker();
        assertThat(unbatched.unbatched()).isTrue();
        reject(unbatched, "orders", "guilty", error);
        // The transaction has failed, so unsent records fail with the same error.
        reject(unbatched, "orders", "innocent", error);
        assertThat(rejections.rejectionOf(outgoing("orders", "guilty", null))).isPresent();
        assertThat(rejections.rejectionOf(outgoing("orders", "innocent", null))).isEmpty();
        assertThat(rejections.newProducerTracker().unbatched()).isFalse();
    }

    @Test
    void topicWideRejectionPausesTopicWithBackoff() {
        reject(rejections.newProducerTracker(), "orders", "a", new InvalidTimestampException("an hour ahead"));
        assertThat(rejections.rejectionOf(outgoing("orders", "a", null))).isEmpty();
        assertThat(rejections.rejectionOf("orders"))
                .hasValueSatisfying(
                        reason -> assertThat(reason).contains("clocks").contains("an hour ahead"));
        now.addAndGet(1_500);
        assertThat(rejections.rejectionOf("orders")).isEmpty();

        reject(rejections.newProducerTracker(), "orders", "a", new InvalidTimestampException("an hour ahead"));
        now.addAndGet(1_500);
        assertThat(rejections.rejectionOf("orders")).isPresent();

        reject(rejections.newProducerTracker(), "invoices", "a", new TopicAuthorizationException("a plug-in says no"));
        assertThat(rejections.rejectionOf("invoices")).isPresent();
    }

    @Test
    void repeatedRecordRejectionsPauseTopic() {
        for (String id : new String[] {"a", "b", "c"}) {
            assertThat(rejections.rejectionOf("orders")).isEmpty();
            reject(rejections.newProducerTracker(), "orders", id, new InvalidRecordException("no schema"));
        }
        assertThat(rejections.rejectionOf("orders")).isPresent();
        assertThat(rejections.rejectionOf(outgoing("orders", "a", null))).isPresent();
    }

    /** The producer fails every unsent record of the transaction with the first error, whatever its topic. */
    @Test
    void oneFailedTransactionPausesOneTopicOnce() {
        for (Exception error :
                List.of(new TopicAuthorizationException(Set.of("orders")), new InvalidTimestampException("ahead"))) {
            now.addAndGet(Duration.ofHours(1).toMillis());
            RejectionTracker.ProducerTracker sender = rejections.newProducerTracker();
            for (int i = 0; i < 20; i++) {
                reject(sender, "orders", "row" + i, error);
                reject(sender, "audit-feed", "row" + i, error);
            }
            assertThat(rejections.rejectionOf("orders")).isPresent();
            assertThat(rejections.rejectionOf("audit-feed")).isEmpty();
            assertThat(rejections.newProducerTracker().unbatched()).isFalse();
            now.addAndGet(1_500);
            assertThat(rejections.rejectionOf("orders")).isEmpty();
        }
    }

    @Test
    void pausesOnlyTopicNamedInError() {
        reject(rejections.newProducerTracker(), "orders", "a", new TopicAuthorizationException(Set.of("invoices")));
        reject(rejections.newProducerTracker(), "orders", "a", new SaslAuthenticationException("wrong password"));
        reject(rejections.newProducerTracker(), "orders", "a", new TransactionalIdAuthorizationException("no"));

        assertThat(rejections.rejectionOf("orders")).isEmpty();
        assertThat(rejections.rejectionOf("invoices")).isPresent();
    }

    @Test
    void timeoutIsNotARejection() {
        reject(rejections.newProducerTracker(), "orders", "a", new TimeoutException("late"));
        assertThat(rejections.rejectionOf(outgoing("orders", "a", null))).isEmpty();
        assertThat(rejections.rejectionOf("orders")).isEmpty();
    }

    private static void reject(RejectionTracker.ProducerTracker sender, String topic, String id, Exception error) {
        Headers headers = Headers.builder().put(HeaderName.CE_ID, id).build();
        sender.onSendFailure(new ProducerRecord<>(topic, null, null, null, null, KafkaHeaders.toKafka(headers)), error);
    }

    private static OutgoingRecord outgoing(String topic, String id, @Nullable String replay) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, id)
                .putIfPresent(HeaderName.REPLAY_ID, replay)
                .build();
        return new OutgoingRecord(topic, null, null, headers);
    }
}
