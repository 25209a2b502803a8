package io.tailrace.router.topology;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Reason;
import io.tailrace.router.deliver.Outgoing;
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

class RefusalsTest {

    private final AtomicLong now = new AtomicLong(1_000_000);
    private final Refusals refusals = new Refusals(now::get);

    @Test
    void remembersRejectedRecordButAllowsItsReplay() {
        refuse(refusals.sender(), "orders", "a", new InvalidRecordException("no schema"));

        assertThat(refusals.of(outgoing("orders", "a", null))).hasValueSatisfying(refusal -> {
            assertThat(refusal.reason()).isEqualTo(Reason.REJECTED);
            assertThat(refusal.words()).contains("orders").contains("no schema");
        });
        assertThat(refusals.of(outgoing("orders", "b", null))).isEmpty();
        assertThat(refusals.of(outgoing("invoices", "a", null))).isEmpty();
        assertThat(refusals.of(outgoing("orders", "a", "replay-1"))).isEmpty();
        assertThat(refusals.of("orders")).isEmpty();
    }

    @Test
    void anotherRowWithTheSameIdIsStillSent() {
        refuse(refusals.sender(), "orders", "a", new InvalidRecordException("no schema"));
        Headers corrected = outgoing("orders", "a", null).headers().with(HeaderName.SEQ, "1:2");

        assertThat(refusals.of(new Outgoing("orders", null, null, corrected))).isEmpty();
    }

    /** A broker may reject a whole batch with one error. */
    @Test
    void rejectedBatchDisablesBatchingUntilRecordIsIdentified() {
        InvalidRecordException error = new InvalidRecordException("no schema");
        Refusals.Sender batching = refusals.sender();
        assertThat(batching.alone()).isFalse();
        refuse(batching, "orders", "innocent", error);
        refuse(batching, "orders", "guilty", error);
        assertThat(refusals.of(outgoing("orders", "innocent", null))).isEmpty();
        assertThat(refusals.of(outgoing("orders", "guilty", null))).isEmpty();

        Refusals.Sender alone = refusals.sender();
        assertThat(alone.alone()).isTrue();
        refuse(alone, "orders", "guilty", error);
        // The transaction has failed, so unsent records fail with the same error.
        refuse(alone, "orders", "innocent", error);
        assertThat(refusals.of(outgoing("orders", "guilty", null))).isPresent();
        assertThat(refusals.of(outgoing("orders", "innocent", null))).isEmpty();
        assertThat(refusals.sender().alone()).isFalse();
    }

    @Test
    void topicWideRejectionPausesTopicWithBackoff() {
        refuse(refusals.sender(), "orders", "a", new InvalidTimestampException("an hour ahead"));
        assertThat(refusals.of(outgoing("orders", "a", null))).isEmpty();
        assertThat(refusals.of("orders"))
                .hasValueSatisfying(why -> assertThat(why).contains("clocks").contains("an hour ahead"));
        now.addAndGet(1_500);
        assertThat(refusals.of("orders")).isEmpty();

        refuse(refusals.sender(), "orders", "a", new InvalidTimestampException("an hour ahead"));
        now.addAndGet(1_500);
        assertThat(refusals.of("orders")).isPresent();

        refuse(refusals.sender(), "invoices", "a", new TopicAuthorizationException("a plug-in says no"));
        assertThat(refusals.of("invoices")).isPresent();
    }

    @Test
    void repeatedRecordRejectionsPauseTopic() {
        for (String id : new String[] {"a", "b", "c"}) {
            assertThat(refusals.of("orders")).isEmpty();
            refuse(refusals.sender(), "orders", id, new InvalidRecordException("no schema"));
        }
        assertThat(refusals.of("orders")).isPresent();
        assertThat(refusals.of(outgoing("orders", "a", null))).isPresent();
    }

    /** The producer fails every unsent record of the transaction with the first error, whatever its topic. */
    @Test
    void oneFailedTransactionPausesOneTopicOnce() {
        for (Exception error :
                List.of(new TopicAuthorizationException(Set.of("orders")), new InvalidTimestampException("ahead"))) {
            now.addAndGet(Duration.ofHours(1).toMillis());
            Refusals.Sender sender = refusals.sender();
            for (int i = 0; i < 20; i++) {
                refuse(sender, "orders", "row" + i, error);
                refuse(sender, "audit-feed", "row" + i, error);
            }
            assertThat(refusals.of("orders")).isPresent();
            assertThat(refusals.of("audit-feed")).isEmpty();
            assertThat(refusals.sender().alone()).isFalse();
            now.addAndGet(1_500);
            assertThat(refusals.of("orders")).isEmpty();
        }
    }

    @Test
    void pausesOnlyTopicNamedInError() {
        refuse(refusals.sender(), "orders", "a", new TopicAuthorizationException(Set.of("invoices")));
        refuse(refusals.sender(), "orders", "a", new SaslAuthenticationException("wrong password"));
        refuse(refusals.sender(), "orders", "a", new TransactionalIdAuthorizationException("no"));

        assertThat(refusals.of("orders")).isEmpty();
        assertThat(refusals.of("invoices")).isPresent();
    }

    @Test
    void timeoutIsNotARejection() {
        refuse(refusals.sender(), "orders", "a", new TimeoutException("late"));
        assertThat(refusals.of(outgoing("orders", "a", null))).isEmpty();
        assertThat(refusals.of("orders")).isEmpty();
    }

    private static void refuse(Refusals.Sender sender, String topic, String id, Exception error) {
        Headers headers = Headers.builder().put(HeaderName.CE_ID, id).build();
        sender.failed(new ProducerRecord<>(topic, null, null, null, null, KafkaHeaders.to(headers)), error);
    }

    private static Outgoing outgoing(String topic, String id, @Nullable String replay) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_ID, id)
                .putIfPresent(HeaderName.REPLAY_ID, replay)
                .build();
        return new Outgoing(topic, null, null, headers);
    }
}
