package io.tailrace.engine.log;

import io.debezium.connector.postgresql.connection.Lsn;
import io.debezium.connector.postgresql.connection.ReplicationConnection;
import io.debezium.connector.postgresql.connection.ReplicationStream;
import io.debezium.connector.postgresql.connection.WalPositionLocator;
import io.debezium.connector.postgresql.spi.SlotCreationResult;
import io.debezium.jdbc.JdbcConnection;
import io.tailrace.engine.source.Position;
import io.tailrace.engine.source.StreamedSlot;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.SessionSettings;
import java.sql.SQLException;
import java.util.Optional;
import java.util.concurrent.ExecutorService;

/**
 * Wraps Debezium's replication connection to verify the slot and install a {@link LogTap} on the stream. It streams
 * once, from the stored position. The server sends whole transactions that committed after it, and the publisher skips
 * rows that are already in Kafka.
 *
 * <p>Debezium's own search for the resume point never runs. That search streams twice and keeps the LSN of every change
 * up to the first commit in memory. Its second stream cannot start while the server decodes a large transaction for the
 * first.
 */
record TappedConnection(ReplicationConnection debezium, ChangeQueue queue, Position from)
        implements ReplicationConnection {

    @Override
    public ReplicationStream startStreaming(WalPositionLocator walPosition) {
        throw new IllegalStateException("streaming requires a start position");
    }

    @Override
    public ReplicationStream startStreaming(Lsn offset, WalPositionLocator walPosition)
            throws SQLException, InterruptedException {
        // The server formats streamed values with this session's settings.
        SessionSettings.apply(((JdbcConnection) debezium).connection(), Purpose.ENGINE);
        // Debezium creates a missing slot in this call and no later, so the slot is verified afterwards.
        debezium.initConnection();
        StreamedSlot.verify(((JdbcConnection) debezium).connection(), from);
        return new Tapped(debezium.startStreaming(offset, walPosition), new LogTap(queue, from.commitLsn()));
    }

    /** Always fails, because a new slot would start after rows that the engine has not read. */
    @Override
    public Optional<SlotCreationResult> createReplicationSlot() {
        throw StreamedSlot.missing(from.slot());
    }

    @Override
    public void initConnection() throws SQLException, InterruptedException {
        debezium.initConnection();
    }

    @Override
    public boolean isConnected() throws SQLException {
        return debezium.isConnected();
    }

    @Override
    public void reconnect() {
        throw new IllegalStateException(
                "reconnecting is not supported: Debezium needs it only for its resume search, which is disabled");
    }

    @Override
    public void close() throws Exception {
        debezium.close();
    }

    private record Tapped(ReplicationStream debezium, LogTap tap) implements ReplicationStream {

        @Override
        public void read(ReplicationMessageProcessor processor) throws SQLException, InterruptedException {
            debezium.read(message -> tap.take(message, debezium.lastReceivedLsn(), processor));
        }

        @Override
        public boolean readPending(ReplicationMessageProcessor processor) throws SQLException, InterruptedException {
            return debezium.readPending(message -> tap.take(message, debezium.lastReceivedLsn(), processor));
        }

        @Override
        public void flushLsn(Lsn lsn) throws SQLException {
            debezium.flushLsn(lsn);
        }

        @Override
        public Lsn lastReceivedLsn() {
            return debezium.lastReceivedLsn();
        }

        @Override
        public Lsn startLsn() {
            return debezium.startLsn();
        }

        @Override
        public void startKeepAlive(ExecutorService service) {
            debezium.startKeepAlive(service);
        }

        @Override
        public void stopKeepAlive() {
            debezium.stopKeepAlive();
        }

        @Override
        public void close() throws Exception {
            debezium.close();
        }
    }
}
