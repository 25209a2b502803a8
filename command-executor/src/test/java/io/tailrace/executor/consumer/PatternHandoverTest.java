package io.tailrace.executor.consumer;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.broker.offsets.OffsetMetadata;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.junit.jupiter.api.Test;

/** Tests where executors with different patterns start when they take a partition over from each other. */
class PatternHandoverTest {

    static final String ORDERS = "00000001";
    private static final String REFUNDS = "00000002";
    static final String BOTH = "00000003";
    private static final String SALES = "00000004";
    private static final Map<String, List<String>> SETS = Map.of(
            ORDERS, List.of("sales.order"),
            REFUNDS, List.of("sales.refund"),
            BOTH, List.of("sales.order", "sales.refund"),
            SALES, List.of("sales.*"));

    private final Map<String, Instant> added = new HashMap<>();
    private Instant time = Instant.parse("2030-01-10T00:00:00Z");
    private String metadata = "";

    @Test
    void widerReaderReturnsOnceToWhereItStopped() {
        assertThat(takeOver(BOTH, 0).goesBack()).isFalse();
        assertThat(takeOver(ORDERS, 10).goesBack()).isFalse();
        assertThat(takeOver(ORDERS, 20).goesBack()).isFalse();
        assertThat(takeOver(BOTH, 30).offset()).isEqualTo(10);
        assertThat(takeOver(BOTH, 40).goesBack()).isFalse();
        assertThat(metadata).isEqualTo("1f@" + BOTH + "@abc");
    }

    @Test
    void readersThatCoverPartOfAMarkLeaveItForTheRest() {
        takeOver(SALES, 0);
        takeOver(ORDERS, 10);
        assertThat(takeOver(REFUNDS, 20).offset()).isEqualTo(10);
        assertThat(takeOver(REFUNDS, 30).goesBack()).isFalse();
        assertThat(takeOver(SALES, 40).offset()).isEqualTo(10);
    }

    @Test
    void patternThatNoReaderHasHadStartsWhenItWasAdded() {
        takeOver(ORDERS, 0);
        added.put("sales.order", time.minusSeconds(600));
        added.put("sales.refund", time.minusSeconds(60));
        assertThat(takeOver(BOTH, 10).since()).contains(time.minusSeconds(60));
    }

    @Test
    void patternThatWasAwayLongerThanTheInboxLastsIsNew() {
        takeOver(BOTH, 0);
        takeOver(ORDERS, 10);
        time = time.plus(Duration.ofDays(8));
        PatternHandover handover = takeOver(BOTH, 20);
        assertThat(handover.goesBack()).isFalse();
        assertThat(handover.hasExpired()).isTrue();
    }

    @Test
    void offsetsOfOperatorsAndOlderReleasesAreKept() {
        added.put("sales.refund", time);
        for (String untagged : List.of("", "1f@abc", SubscriptionOffsets.ADDED)) {
            metadata = untagged;
            assertThat(takeOver(BOTH, 10).goesBack()).isFalse();
        }
    }

    @Test
    void tagDoesNotHideProgressOrTopicId() {
        takeOver(BOTH, 0);
        OffsetMetadata progress = new OffsetMetadata(true, 10, 20, List.of(10L, 12L));
        String text = progress.encode(100) + takeOver(ORDERS, 10).tag() + "@abc";
        assertThat(OffsetMetadata.parse(10, text)).isEqualTo(progress);
        assertThat(SubscriptionOffsets.isFromDeletedTopic(new OffsetAndMetadata(10, text), "@abc"))
                .isFalse();
    }

    private PatternHandover takeOver(String digest, long committed) {
        PatternHandover handover = PatternHandover.of(new Reader(digest, added, time), committed, metadata);
        metadata = "1f" + handover.tag() + "@abc";
        return handover;
    }

    record Reader(String digest, Map<String, Instant> added, Instant now) implements PatternHandover.Patterns {
        @Override
        public List<String> resolve(String other) {
            return SETS.getOrDefault(other, List.of());
        }

        @Override
        public Optional<Instant> addedAt(String pattern) {
            return Optional.ofNullable(added.get(pattern));
        }

        @Override
        public Instant oldestDeduplicated() {
            return now.minus(Duration.ofDays(6));
        }
    }
}
