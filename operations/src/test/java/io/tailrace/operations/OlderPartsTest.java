package io.tailrace.operations;

import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Reporter;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.history.Activity;
import io.tailrace.kafka.history.ReportCodec;
import io.tailrace.kafka.history.ReportCutter;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Instant;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Tests which reports in the history make a verb refuse. */
@RealParts
class OlderPartsTest {

    private final Instant now = Clock.systemUTC().instant();

    @Test
    void onlyARunningOlderPartOfTheSourceRefuses(Stack stack) {
        TailraceConfig config =
                DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop");
        String source = config.source().name();
        OlderParts.refuseIfRunning(config);

        stack.createTopic("operations-history", 2);
        start(config, Reporter.EXECUTOR, source, "killed", Reporter.UNANNOUNCED, now.minusSeconds(600));
        start(config, Reporter.EXECUTOR, source, "upgraded", Reporter.PROTOCOL, now);
        start(config, Reporter.EXECUTOR, "other", "foreign", Reporter.UNANNOUNCED, now);
        ReportCutter older = start(config, Reporter.ROUTER, "", "pod-7", Reporter.UNANNOUNCED, now);

        assertThatThrownBy(() -> OlderParts.refuseIfRunning(config))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining(": the router on host pod-7. Upgrade or stop");

        older.stop(now);
        OlderParts.refuseIfRunning(config);
    }

    private static ReportCutter start(
            TailraceConfig config, String part, String source, String host, int protocol, Instant at) {
        Reporter reporter = new Reporter(UUID.randomUUID(), part, source, host, protocol);
        return new ReportCutter(reporter, new Activity(), at, (resolution, report) -> {
            try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
                AdminCalls.await(producer.send(new ProducerRecord<>(
                        config.topicNames().history(),
                        resolution.partition(),
                        at.toEpochMilli(),
                        null,
                        ReportCodec.encode(report))));
            }
        });
    }
}
