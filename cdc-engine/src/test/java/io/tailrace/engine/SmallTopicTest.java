package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.TopicsConfig;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import org.junit.jupiter.api.Test;

/**
 * Tests the minimum {@code topics.max-message-bytes}, which is below the default limit of {@code emit} and the
 * producer's batch size.
 */
@RealParts
class SmallTopicTest {

    private static final String EMIT = "SELECT tailrace.emit('a.b', 'k', to_json(repeat('x', %d)))";

    @Test
    void everyMessageThatEmitAcceptsArrivesWithItsPayload(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig defaults = EngineFixture.config(stack);
        TailraceConfig small = defaults.with(new TopicsConfig(3, 1, 1, true, 64 << 10, Duration.ofDays(14), true));
        try (EngineFixture fixture = new EngineFixture(stack, small).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute(EMIT.formatted(62_000) + " FROM generate_series(1, 20)");
            assertThat(stack.reader().awaitCount(20, EngineFixture.TIMEOUT, fixture.topics.rawEvents()))
                    .allSatisfy(
                            record -> assertThat(record.serializedValueSize()).isEqualTo(62_002));
            assertThatThrownBy(() -> stack.execute(EMIT.formatted(65_000)))
                    .hasMessageContaining("topics.max-message-bytes");
        }
    }
}
