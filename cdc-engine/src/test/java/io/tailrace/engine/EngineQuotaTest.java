package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.testkit.Quota;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.Map;
import java.util.stream.IntStream;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.CsvSource;

/** Tests a database transaction that the broker's quota does not let through within the producer's timeouts. */
@RealParts
@Tag("long")
class EngineQuotaTest {

    private static final int ROWS = 400;

    /** The transaction needs 80 s at this rate. */
    private static final int QUOTA = 100_000;

    /** More than the broker lets pass without a delay. */
    private static final int ROWS_UNDER_QUOTA = 75;

    /** Each payload has 20 kB that lz4 cannot shrink, because the quota counts compressed bytes. */
    private static final String INSERT = """
            INSERT INTO tailrace.%s (%s, ordering_key, payload)
            SELECT 'row.n' || n, 'k', (SELECT to_json(string_agg(md5(n || '.' || i), '')) FROM generate_series(1, 625) i)
            FROM generate_series(1, %d) n ORDER BY n""";

    /** Commands are kept together for sorting until Kafka has been slow, so their first transaction times out. */
    @ParameterizedTest
    @CsvSource({"outbox,event_name,raw.events", "internal_command,command_name,raw.commands"})
    void largeTransactionFlowsInPartsAndResumesWithoutLossOrDuplicate(
            String table, String nameColumn, String suffix, Stack stack) throws Exception {
        String topic = stack.namespace() + "." + suffix;
        EngineFixture.migrate(stack);
        Quota.limitWrites(stack, stack.namespace(), QUOTA);
        KafkaConfig limited = new KafkaConfig(stack.bootstrapServers(), Map.of("client.id", stack.namespace()));
        try (EngineFixture fixture =
                new EngineFixture(stack, EngineFixture.config(stack).with(limited)).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute(INSERT.formatted(table, nameColumn, ROWS));

            await().atMost(EngineFixture.TIMEOUT)
                    .pollInterval(Duration.ofSeconds(1))
                    .until(() -> fixture.engine.health().detail(), detail -> detail.contains("producer_byte_rate"));
            stack.reader().awaitCount(ROWS_UNDER_QUOTA, EngineFixture.TIMEOUT, topic);
        }

        try (EngineFixture unlimited = new EngineFixture(stack).started()) {
            assertThat(stack.reader().awaitCount(ROWS, EngineFixture.TIMEOUT, topic))
                    .extracting(record -> EngineFixture.header(record, "ce_type"))
                    .containsExactlyElementsOf(IntStream.rangeClosed(1, ROWS)
                            .mapToObj(n -> "row.n" + n)
                            .toList());
            assertThat(unlimited.engine.health().detail()).doesNotContain("throttles");
        }
    }
}
