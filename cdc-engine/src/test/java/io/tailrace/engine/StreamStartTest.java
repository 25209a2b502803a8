package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.debezium.config.Configuration;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.debezium.CommittedOffsetStore;
import io.tailrace.engine.debezium.DebeziumSettings;
import io.tailrace.engine.debezium.WalConnectorTask;
import io.tailrace.engine.debezium.WalStream;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck;
import io.tailrace.engine.preflight.SourceState;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.util.List;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.RetriableException;
import org.junit.jupiter.api.Test;

/** Tests that a run ends if the source changes between the preflight check and the start of the stream. */
@RealParts
class StreamStartTest {

    @Test
    void failsOnChangedTimelineAndMissingOrRecreatedSlot(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        SourceDatabase source = new SourceDatabase(new SourceConnections(config.source()), PreflightCheck.of(config));
        SourceState facts = source.readState();
        WalPosition from = WalPosition.initial(
                facts.systemId(),
                facts.timeline(),
                config.slot(),
                facts.slot().orElseThrow().confirmedLsn());
        assertThat(streamUntilFailure(config, from.onTimeline(facts.timeline() + 1)))
                .contains("on another timeline");

        stack.execute(EngineFixture.dropSlotSql(config.slot()));
        assertThat(streamUntilFailure(config, from)).startsWith("the replication stream has ended");
        assertThat(source.readState().slot()).as("Debezium creates no slot").isEmpty();

        stack.execute("SELECT pg_create_logical_replication_slot('" + config.slot() + "', 'pgoutput')");
        assertThat(streamUntilFailure(config, from)).startsWith("the replication stream has ended");
    }

    @Test
    void debeziumDoesNotRetryItsFirstConnection(Stack stack) throws Exception {
        TailraceConfig config = EngineFixture.config(
                stack.namespace(),
                stack.database() + "_absent",
                stack.postgres().port(),
                stack.bootstrapServers());
        // The task alone: a whole run fails earlier, when Debezium validates its settings.
        Configuration settings = Configuration.from(settings(config));
        WalConnectorTask task = new WalConnectorTask();
        task.preStart(settings);
        assertThatThrownBy(() -> task.start(settings))
                .isNotInstanceOf(RetriableException.class)
                .hasCauseInstanceOf(RetriableException.class);
    }

    private static Properties settings(TailraceConfig config) {
        return DebeziumSettings.of(
                config.source(),
                config.engine(),
                config.slot(),
                config.publication(),
                CommittedOffsetStore.class.getName(),
                "SELECT 1");
    }

    private static String streamUntilFailure(TailraceConfig config, WalPosition from) throws Exception {
        Properties settings = settings(config);

        WalStream stream = new WalStream(() -> from, List.of(), settings, changes -> false);
        stream.start();
        try {
            return FailureMessages.describe(
                    stream.ended().toCompletableFuture().get(EngineFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        } finally {
            stream.stop(EngineFixture.TIMEOUT);
        }
    }
}
