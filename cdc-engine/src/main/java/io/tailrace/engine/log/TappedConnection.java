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
 * Debezium's replication connection with a {@link LogTap} on its stream. It streams once, from the position on: the server sends whole
 * transactions that committed after it, and what of the first one is in Kafka already is skipped by the reader of the queue.
 *
 * <p>Debezium's own search for the place to resume is never run. It streams twice, remembers the LSN of every change until the first
 * commit, and cannot begin the second stream while the server is busy with a large transaction of the first.
 */
record TappedConnection(ReplicationConnection debezium, ChangeQueue queue, Position from)
        implements ReplicationConnection {

    @Override
    public ReplicationStream startStreaming(WalPositionLocator walPosition) {
        throw new IllegalStateException("streaming begins at a position, always");
    }

    @Override
    public ReplicationStream startStreaming(Lsn offset, WalPositionLocator walPosition)
            throws SQLException, InterruptedException {
        // The server writes the values of the stream with the settings of this session.
        SessionSettings.apply(((JdbcConnection) debezium).connection(), Purpose.ENGINE);
        // Debezium makes a slot that it does not find, but only now. So the slot is looked at afterwards.
        debezium.initConnection();
        StreamedSlot.verify(((JdbcConnection) debezium).connection(), from);
        return new Tapped(debezium.startStreaming(offset, walPosition), new LogTap(queue, from.commitLsn()));
    }

    /** Never: a slot that is made now begins behind rows that the engine has not read. */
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
        throw new IllegalStateException("a run connects once; Debezium reconnects only after a search");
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
