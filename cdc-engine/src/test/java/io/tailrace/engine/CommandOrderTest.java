package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.recovery.RecoveryRequest;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.util.Optional;
import org.junit.jupiter.api.Test;

/** Tests that commands which are overdue at their commit are published in run_at order, by streaming and by a recovery. */
@RealParts
class CommandOrderTest {

    private static final String INSERT = """
            INSERT INTO tailrace.internal_command (command_name, ordering_key, run_at) VALUES
                ('d', 'k', DEFAULT), ('c', 'k', now() - interval '1 minute'), ('a', 'k', now() - interval '3 minutes'),
                ('e', 'k', DEFAULT), ('b', 'k', now() - interval '2 minutes')""";

    /** A command with a delay of zero, followed by one with the default run_at. */
    private static final String INSERT_DUE_NOW = """
            INSERT INTO tailrace.internal_command (command_name, ordering_key, run_at, created_at) VALUES
                ('f', 'k', now() + interval '5 ms', now() + interval '6 ms'), ('g', 'k', now(), now() + interval '7 ms')""";

    /** The transaction is larger than what a new producer commits at once. */
    @Test
    void byteLimitDoesNotSplitTheSortingWhileKafkaKeepsUp(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute("""
                    INSERT INTO tailrace.internal_command (command_name, ordering_key, run_at, payload)
                    SELECT 'c' || n, 'k', now() - n * interval '1 minute', to_json(repeat('x', 200000))
                    FROM generate_series(1, 4) n ORDER BY n""");

            assertThat(stack.reader().awaitCount(4, EngineFixture.TIMEOUT, fixture.topics.rawCommands()))
                    .extracting(record -> EngineFixture.header(record, "ce_type"))
                    .containsExactly("c4", "c3", "c2", "c1");
        }
    }

    @Test
    void overdueCommandsOfOneTransactionAreSorted(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        String topic = stack.namespace() + ".raw.commands";
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(INSERT);
            stack.reader().awaitCount(5, EngineFixture.TIMEOUT, fixture.topics.rawCommands());
        }
        TailraceConfig config = EngineFixture.config(
                stack.namespace(), stack.database(), stack.postgres().port(), stack.bootstrapServers());
        stack.execute(EngineFixture.dropSlotSql(config.slot()), INSERT);
        stack.execute(INSERT_DUE_NOW);
        new EngineOperations(config)
                .recover(
                        new RecoveryRequest(
                                RecoveryRequest.RecoveryMode.FROM_TABLE, false, Optional.empty(), "test", ""),
                        Clock.systemUTC(),
                        _ -> {});
        stack.reader().awaitCount(12, EngineFixture.TIMEOUT, topic);

        assertThat(stack.reader().read(topic))
                .extracting(record -> EngineFixture.header(record, "ce_type"))
                .containsExactly("a", "b", "c", "d", "e", "a", "b", "c", "d", "e", "f", "g");
    }
}
