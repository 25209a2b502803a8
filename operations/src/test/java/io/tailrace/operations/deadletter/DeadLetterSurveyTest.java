package io.tailrace.operations.deadletter;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.testkit.ClientCensus;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.stream.IntStream;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

@RealParts
class DeadLetterSurveyTest {

    private static final int ENOUGH = 100;

    private final ClientCensus census = new ClientCensus();
    private TailraceConfig config;
    private DeadLetterFixture topics;

    @BeforeEach
    void createTopics(Stack stack) {
        config = DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop");
        topics = new DeadLetterFixture(config);
    }

    private DeadLetterSurvey survey(long maxRecords) {
        KafkaConfig counted = new KafkaConfig(config.kafka().bootstrapServers(), census.properties());
        return DeadLetterSurvey.read(config.with(counted), Clock.systemUTC(), ENOUGH, maxRecords);
    }

    private static List<String> ids(int from, int to) {
        return IntStream.range(from, to).mapToObj(n -> "row-" + n).toList();
    }

    private void remove(String channel, List<String> ids) {
        String topic = config.topicNames().deadLetters(channel);
        topics.write(ids.stream()
                .map(id ->
                        new ProducerRecord<byte[], byte[]>(topic, Bytes.utf8(id).array(), null))
                .toList());
    }

    @ParameterizedTest
    @ValueSource(ints = {1_000, 10_000})
    void readsAsFewRecordsOfManyDeadLettersAndSaysSo(int letters) {
        topics.addAll(Topics.EVENTS, ids(0, letters), "no-route");
        topics.addAged(Topics.COMMANDS, "old", "k", Duration.ofHours(2));
        topics.addAged(Topics.COMMANDS, "new", "k", Duration.ZERO);

        DeadLetterSurvey survey = survey(Long.MAX_VALUE);

        assertThat(survey.of(Topics.EVENTS).isComplete()).isFalse();
        assertThat(survey.of(Topics.EVENTS).count()).isBetween(ENOUGH - 2L, 2L * ENOUGH);
        assertThat(census.recordsRead(config.topicNames().deadLetters(Topics.EVENTS)))
                .isBetween((long) ENOUGH, 4L * ENOUGH);
        assertThat(survey.of(Topics.COMMANDS))
                .returns(true, DeadLetterSummary::isComplete)
                .returns(Map.of("no-route", 2L), DeadLetterSummary::byReason)
                .returns(1L, DeadLetterSummary::recent);
    }

    @Test
    void findsAnOldDeadLetterBehindRemovedOnes() {
        topics.addAll(Topics.EVENTS, ids(0, 1_000), "no-route");
        topics.addAll(Topics.COMMANDS, ids(0, 3_001), "rejected");
        remove(Topics.COMMANDS, ids(1, 3_001));

        assertThat(survey(Long.MAX_VALUE).of(Topics.COMMANDS))
                .returns(true, DeadLetterSummary::isComplete)
                .returns(1L, DeadLetterSummary::count);
        // Each limit ends the read in another place, some of them between dead letters and their tombstones.
        for (long maxRecords = 1; maxRecords < 6_000; maxRecords += 1_000) {
            assertThat(survey(maxRecords).of(Topics.COMMANDS))
                    .returns(true, DeadLetterSummary::isComplete)
                    .returns(1L, DeadLetterSummary::count);
        }
        remove(Topics.COMMANDS, ids(0, 1));
        assertThat(survey(1).of(Topics.COMMANDS)).isEqualTo(DeadLetterSummary.NONE);
    }

    @Test
    void aMissingTopicHidesNoOtherChannel() {
        topics.addEvents(3, 1);
        TailraceConfig subscribed = config.subscribing(List.of(new SubscriptionConfig("billing", List.of("*"))));

        DeadLetterSurvey survey = DeadLetterSurvey.read(subscribed, Clock.systemUTC());

        assertThat(survey.of(Topics.EVENTS).count()).isEqualTo(3);
        assertThat(survey.of(Topics.COMMANDS)).isEqualTo(DeadLetterSummary.NONE);
        assertThatThrownBy(() -> survey.of("billing")).hasMessageContaining("billing.dlq is missing");
    }
}
