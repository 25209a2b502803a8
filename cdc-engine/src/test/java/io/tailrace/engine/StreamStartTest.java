package io.tailrace.engine;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.debezium.config.Configuration;
import io.debezium.connector.postgresql.connection.PostgresReplicationConnection;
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
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.RetriableException;
import org.junit.jupiter.api.Test;
import org.slf4j.LoggerFactory;

/** Tests that a run ends if the source changes between the preflight check and the start of the stream. */
@RealParts
class StreamStartTest {

    @Test
    void failsOnChangedTimelineAndMissingOrRecreatedSlot(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        WalPosition from = positionOfSlot(config);
        assertThat(streamUntilFailure(config, from.onTimeline(from.timeline() + 1)))
                .contains("on another timeline");

        stack.execute(EngineFixture.dropSlotSql(config.slot()));
        assertThat(streamUntilFailure(config, from)).startsWith("the replication stream has ended");
        assertThat(readState(config).slot()).as("Debezium creates no slot").isEmpty();

        stack.execute("SELECT pg_create_logical_replication_slot('" + config.slot() + "', 'pgoutput')");
        assertThat(streamUntilFailure(config, from)).startsWith("the replication stream has ended");
    }

    /** An embedding application shows Debezium's log, where this warning would speak of changes that are not streamed. */
    @Test
    void debeziumDoesNotWarnAboutSlotAtThePosition(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        TailraceConfig config = EngineFixture.config(stack);
        Logger log = (Logger) LoggerFactory.getLogger(PostgresReplicationConnection.class);
        ListAppender<ILoggingEvent> warnings = new ListAppender<>();
        warnings.start();
        log.addAppender(warnings);
        WalPosition from = positionOfSlot(config);
        CompletableFuture<Boolean> received = new CompletableFuture<>();
        WalStream stream = new WalStream(() -> from, List.of(), settings(config), _ -> received.complete(true));
        stream.start();
        try {
            stack.execute("SELECT pg_logical_emit_message(true, 'tailrace.test', '')");
            received.get(EngineFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS);
        } finally {
            stream.stop(EngineFixture.TIMEOUT);
            log.detachAppender(warnings);
        }
        assertThat(warnings.list)
                .extracting(ILoggingEvent::getFormattedMessage)
                .noneMatch(line -> line.contains(config.slot()));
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

    private static SourceState readState(TailraceConfig config) throws Exception {
        return new SourceDatabase(new SourceConnections(config.source()), PreflightCheck.of(config)).readState();
    }

    private static WalPosition positionOfSlot(TailraceConfig config) throws Exception {
        SourceState facts = readState(config);
        return WalPosition.initial(
                facts.systemId(),
                facts.timeline(),
                config.slot(),
                facts.slot().orElseThrow().confirmedLsn());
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

        WalStream stream = new WalStream(() -> from, List.of(), settings, _ -> false);
        stream.start();
        try {
            return FailureMessages.describe(
                    stream.ended().toCompletableFuture().get(EngineFixture.TIMEOUT.toSeconds(), TimeUnit.SECONDS));
        } finally {
            stream.stop(EngineFixture.TIMEOUT);
        }
    }
}
