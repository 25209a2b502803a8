package io.tailrace.engine.debezium;

import io.debezium.config.Configuration;
import io.debezium.connector.common.CdcSourceTaskContext;
import io.debezium.connector.postgresql.PostgresConnectorConfig;
import io.debezium.connector.postgresql.PostgresConnectorTask;
import io.debezium.connector.postgresql.PostgresOffsetContext;
import io.debezium.connector.postgresql.PostgresPartition;
import io.debezium.connector.postgresql.PostgresSchema;
import io.debezium.connector.postgresql.connection.PostgresConnection;
import io.debezium.connector.postgresql.connection.ReplicationConnection;
import io.debezium.pipeline.ChangeEventSourceCoordinator;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.TimeUnit;
import org.apache.kafka.connect.errors.ConnectException;
import org.apache.kafka.connect.errors.RetriableException;
import org.apache.kafka.connect.source.SourceRecord;
import org.jspecify.annotations.Nullable;

/**
 * Debezium's PostgreSQL task, changed to return all changes of a poll as a single record. Debezium still connects,
 * decodes, confirms LSNs and sends keep-alives and heartbeats. A {@link WalInterceptor} collects the changes. One {@link
 * BatchRecord} per poll avoids the thread handoff that Debezium's engine makes to transform and convert each record.
 *
 * <p>One empty batch follows the last non-empty one, to signal that the stream is idle. Polled by one thread.
 */
public final class WalConnectorTask extends PostgresConnectorTask {

    /** How often to drain Debezium's own queue, which receives only its heartbeats. */
    private static final long DRAIN_INTERVAL_NANOS = TimeUnit.SECONDS.toNanos(10);

    /** Carries the changes of one poll through Debezium's engine. */
    static final class BatchRecord extends SourceRecord {

        final transient List<WalChange> changes;

        BatchRecord(Map<String, ?> partition, List<WalChange> changes) {
            // Debezium's engine requires an offset; the offset store ignores it.
            super(partition, Map.of("batch", true), "batch", null, null, null);
            this.changes = changes;
        }
    }

    /** The queue of a started task, and the run that paces it. */
    private record Source(ChangeQueue queue, DebeziumContext run) {}

    private volatile @Nullable Source source;
    private @Nullable CdcSourceTaskContext<PostgresConnectorConfig> task;
    private Map<String, ?> partition = Map.of();
    private boolean idle = true;
    private long lastDrainNanos = System.nanoTime();

    /** Called by Debezium through reflection. */
    public WalConnectorTask() {}

    @Override
    public CdcSourceTaskContext<PostgresConnectorConfig> preStart(Configuration config) {
        task = super.preStart(config);
        return task;
    }

    /** Makes a failed start end the run. Debezium would retry after ten seconds, without a new check of the slot. */
    @Override
    public ChangeEventSourceCoordinator<PostgresPartition, PostgresOffsetContext> start(Configuration config) {
        try {
            return super.start(config);
        } catch (RetriableException e) {
            throw new ConnectException(e.getMessage(), e);
        }
    }

    @Override
    protected ReplicationConnection buildReplicationConnection(
            PostgresConnection jdbcConnection, PostgresSchema schema, PostgresConnectorConfig config)
            throws SQLException {
        ChangeQueue changeQueue = new ChangeQueue(
                config.getMaxQueueSize(),
                config.getMaxQueueSizeInBytes(),
                config.getMaxBatchSize(),
                Duration.ofMillis(config.getConfig().getLong(DebeziumSettings.LINGER_OPTION)));
        DebeziumContext context = DebeziumContext.byId(config.getConfig().getString(DebeziumContext.ID_OPTION));
        WalRelations relations =
                new WalRelations(Objects.requireNonNull(task), jdbcConnection.getTypeRegistry(), context.tables());
        ReplicationConnection connection = super.buildReplicationConnection(jdbcConnection, relations, config);
        partition = Map.of("server", config.getLogicalName());
        source = new Source(changeQueue, context);
        context.registerQueue(changeQueue);
        boolean confirms = config.getConfig().getBoolean(DebeziumSettings.CONFIRM_OPTION, true);
        return new InterceptingConnection(connection, changeQueue, relations, context.committed(), confirms);
    }

    @Override
    public List<SourceRecord> doPoll() throws InterruptedException {
        drainDebeziumQueue();
        Source started = Objects.requireNonNull(source, "Debezium polled its connector task before starting it");
        List<WalChange> changes = started.queue().take(started.run().nextBatchNanos());
        if (changes.isEmpty() && idle) {
            return List.of();
        }
        idle = changes.isEmpty();
        return List.of(new BatchRecord(partition, changes));
    }

    /** Calls Debezium's own poll, which rethrows a failure of the reader. Its records are not needed. */
    private void drainDebeziumQueue() throws InterruptedException {
        boolean readerFailed = getErrorHandler()
                .map(errors -> errors.getProducerThrowable() != null)
                .orElse(false);
        long now = System.nanoTime();
        if (readerFailed || now - lastDrainNanos > DRAIN_INTERVAL_NANOS) {
            lastDrainNanos = now;
            var _ = super.doPoll();
        }
    }
}
