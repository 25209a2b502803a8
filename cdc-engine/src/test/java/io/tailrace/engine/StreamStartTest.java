package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.debezium.config.Configuration;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.log.CommittedOffsets;
import io.tailrace.engine.log.DebeziumSettings;
import io.tailrace.engine.log.LogStream;
import io.tailrace.engine.log.LogTask;
import io.tailrace.engine.source.Position;
import io.tailrace.engine.source.Preflight;
import io.tailrace.engine.source.Source;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceFacts;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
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
        Source source = new Source(new SourceConnections(config.source()), Preflight.of(config));
        SourceFacts facts = source.facts();
        Position from = Position.seed(
                facts.systemId(),
                facts.timeline(),
                config.slot(),
                facts.slot().orElseThrow().confirmedLsn());
        assertThat(failure(config, from.onTimeline(facts.timeline() + 1))).contains("on another timeline");

        stack.execute(EngineFixture.dropSlot(config.slot()));
        assertThat(failure(config, from)).startsWith("the stream has ended");
        assertThat(source.facts().slot()).as("Debezium creates no slot").isEmpty();

        stack.execute("SELECT pg_create_logical_replication_slot('" + config.slot() + "', 'pgoutput')");
        assertThat(failure(config, from)).startsWith("the stream has ended");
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
        LogTask task = new LogTask();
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
                CommittedOffsets.class.getName(),
                "SELECT 1");
    }

    private static String failure(TailraceConfig config, Position from) throws Exception {
        Properties settings = settings(config);

        LogStream stream = new LogStream(() -> from, settings, changes -> false);
        stream.start();
        try {
            return Causes.describe(
                    stream.ended().toCompletableFuture().get(EngineFixture.PATIENCE.toSeconds(), TimeUnit.SECONDS));
        } finally {
            stream.stop(EngineFixture.PATIENCE);
        }
    }
}
