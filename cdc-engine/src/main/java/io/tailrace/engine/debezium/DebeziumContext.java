package io.tailrace.engine.debezium;

import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.CapturedTable;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds the sockets, queue and committed position of one Debezium run, so that a blocked run can be aborted.
 *
 * <p>A JDBC call to an unresponsive server cannot be interrupted, but closing its socket ends it. A socket timeout
 * would also end healthy runs. With all sockets closed and new ones refused, the run no longer holds the slot, whatever
 * its threads do. Closing the queue releases a reader that waits for space.
 *
 * <p>Debezium and the driver instantiate plug-ins by class name. The plug-ins look up this object by an id in their
 * options. Thread-safe.
 */
final class DebeziumContext implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(DebeziumContext.class);

    static final String ID_OPTION = "offset.storage.tailrace.run";

    private static final Map<String, DebeziumContext> CONTEXTS = new ConcurrentHashMap<>();

    private static final AtomicLong ID_SEQUENCE = new AtomicLong();

    private final String id = Long.toString(ID_SEQUENCE.incrementAndGet());
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private volatile boolean aborted;
    private volatile long nextBatchNanos = System.nanoTime();
    private final CompletableFuture<Boolean> readingStopped = new CompletableFuture<>();
    private final Supplier<WalPosition> committed;
    private final List<CapturedTable> tables;

    DebeziumContext(Supplier<WalPosition> committed, List<CapturedTable> tables) {
        this.tables = tables;
        this.committed = committed;
        CONTEXTS.put(id, this);
    }

    /** @throws IllegalStateException if that run has ended */
    static DebeziumContext byId(@Nullable Object id) {
        return Optional.ofNullable(CONTEXTS.get(String.valueOf(id)))
                .orElseThrow(() -> new IllegalStateException(
                        "Debezium run " + id + " has ended, so its connector cannot start reading the database"));
    }

    /** The options with which the plug-ins find this object. */
    Map<String, String> options() {
        return Map.of(
                "driver.socketFactory",
                AbortableSocketFactory.class.getName(),
                "driver.socketFactoryArg",
                id,
                ID_OPTION,
                id);
    }

    /** The last position that Kafka has committed. */
    WalPosition committed() {
        return committed.get();
    }

    /** The captured tables at the start of the run. */
    List<CapturedTable> tables() {
        return tables;
    }

    /** Holds back the next batch, unless it is full. */
    void pauseBatches(long nanos) {
        nextBatchNanos = System.nanoTime() + nanos;
    }

    /** The earliest time for a batch that is not full. */
    long nextBatchNanos() {
        return nextBatchNanos;
    }

    /** Registers the queue that {@link #stopReading} closes. */
    void registerQueue(ChangeQueue queue) {
        var _ = readingStopped.thenRun(queue::close);
    }

    /** Closes the queue to release the reader thread. Call it before stopping Debezium, which waits for that thread. */
    void stopReading() {
        readingStopped.complete(true);
    }

    Socket createSocket() throws SocketException {
        sockets.removeIf(Socket::isClosed);
        Socket socket = new WaitableSocket();
        sockets.add(socket);
        // Checked after adding, so that a concurrent abort cannot miss the socket.
        if (aborted) {
            close(socket);
            throw new SocketException("the Debezium run has ended, so it can no longer read the database");
        }
        return socket;
    }

    /** Closes all sockets and refuses new ones. */
    void abortConnections() {
        aborted = true;
        sockets.forEach(DebeziumContext::close);
        sockets.clear();
    }

    @Override
    public void close() {
        abortConnections();
        CONTEXTS.remove(id);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("Failed to close a database socket", e);
        }
    }
}
