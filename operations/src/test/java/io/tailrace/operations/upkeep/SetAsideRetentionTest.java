package io.tailrace.operations.upkeep;

import static io.tailrace.operations.TableFixture.id;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.RetentionConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Set;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that retention keeps the events that were set aside, and needs no memory for them. */
@RealParts
class SetAsideRetentionTest {

    private static final String BILLING = "billing";
    private static final Duration NEVER = Duration.ofHours(1);

    private TableFixture tables;
    private TailraceConfig config;
    private DeadLetterFixture dlq;

    @BeforeEach
    void start(Stack stack) throws Exception {
        tables = TableFixture.on(stack);
        config = tables.config
                .subscribing(List.of(new SubscriptionConfig(BILLING, List.of("a.thing"))))
                .with(new RetentionConfig(Duration.ofDays(7), Duration.ofDays(14), NEVER));
        dlq = new DeadLetterFixture(config);
    }

    @Test
    void letterAndRowsOutlastTheExpiryOfOtherDeadLetters(Stack stack) throws Exception {
        List<String> errorClasses = List.of("SetAside", "HandlerMissing");
        for (int n = 1; n <= 2; n++) {
            tables.insertEvent(n, "400 days");
            tables.insertDeadInbox(BILLING, n, "400 days");
            stack.execute("UPDATE tailrace.delivery SET last_error = '%s: no handler' WHERE event_id = '%s'"
                    .formatted(errorClasses.get(n - 1), id(n)));
            addOldLetter(n, errorClasses.get(n - 1));
        }

        Rhythm once = new Rhythm(Duration.ZERO, NEVER, NEVER, Duration.ZERO, NEVER);
        try (TableFixture.SlotAdvancer engine = tables.startAdvancer();
                Upkeep upkeep = new Upkeep(config, once, new SimpleMeterRegistry(), Clock.systemUTC())) {
            upkeep.start();
            await().atMost(Duration.ofSeconds(90))
                    .until(() -> !tables.query("SELECT count(*) FROM tailrace.outbox")
                            .equals("2"));
        }

        assertThat(tables.query("SELECT id FROM tailrace.outbox")).isEqualTo(id(1));
        assertThat(tables.inboxColumn(1, "status")).isEqualTo("DEAD");
        assertThat(new DeadLetterAdmin(config).list(BILLING, DeadLetterFilter.ALL))
                .extracting(DeadLetter::rowId)
                .containsExactly(id(1));
    }

    @Test
    void searchForUndeliveredEventsKeepsNoneOfTheirIds() {
        addOldLetter(1, "SetAside");
        addOldLetter(2, "HandlerMissing");
        UndeliveredEventIds search = new UndeliveredEventIds(config, Clock.systemUTC());
        assertThat(search.search(Duration.ofDays(1))).isTrue();
        addOldLetter(3, "SetAside");

        assertThat(search.withNewLetters()).isEqualTo(Set.of(UUID.fromString(id(2))));
    }

    private void addOldLetter(int n, String errorClass) {
        ProducerRecord<byte[], byte[]> letter = dlq.record(BILLING, id(n), null, n, "omitted", "");
        long longAgo = Clock.systemUTC().millis() - Duration.ofDays(400).toMillis();
        Headers headers = KafkaHeaders.fromKafka(letter.headers())
                .with(HeaderName.REASON, "handler-missing")
                .with(HeaderName.ERROR_CLASS, errorClass);
        dlq.write(List.of(new ProducerRecord<>(
                letter.topic(), null, longAgo, letter.key(), letter.value(), KafkaHeaders.toKafka(headers))));
    }
}
