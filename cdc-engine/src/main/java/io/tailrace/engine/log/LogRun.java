package io.tailrace.engine.log;

import io.tailrace.engine.source.Position;
import java.io.IOException;
import java.net.Socket;
import java.net.SocketException;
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
final class LogRun implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LogRun.class);

    static final String NUMBER = "offset.storage.tailrace.run";

    private static final Map<String, LogRun> RUNS = new ConcurrentHashMap<>();

    private static final AtomicLong NUMBERS = new AtomicLong();

    private final String number = Long.toString(NUMBERS.incrementAndGet());
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private volatile boolean aborted;
    private final CompletableFuture<Boolean> readEnough = new CompletableFuture<>();
    private final Supplier<Position> committed;

    LogRun(Supplier<Position> committed) {
        this.committed = committed;
        RUNS.put(number, this);
    }

    /** @throws IllegalStateException if that run has ended */
    static LogRun numbered(@Nullable Object number) {
        return Optional.ofNullable(RUNS.get(String.valueOf(number)))
                .orElseThrow(() -> new IllegalStateException("Debezium run " + number + " has ended"));
    }

    /** The options with which the plug-ins find this object. */
    Map<String, String> options() {
        return Map.of(
                "driver.socketFactory", RunSockets.class.getName(), "driver.socketFactoryArg", number, NUMBER, number);
    }

    /** The last position that Kafka has committed. */
    Position committed() {
        return committed.get();
    }

    /** Registers the queue that {@link #endReading} closes. */
    void readsInto(ChangeQueue queue) {
        var unused = readEnough.thenRun(queue::close);
    }

    /** Closes the queue to release the reader thread. Call it before stopping Debezium, which waits for that thread. */
    void endReading() {
        readEnough.complete(true);
    }

    Socket socket() throws SocketException {
        open.removeIf(Socket::isClosed);
        Socket socket = new Socket();
        open.add(socket);
        // Checked after adding, so that a concurrent abort cannot miss the socket.
        if (aborted) {
            close(socket);
            throw new SocketException("the Debezium run has ended");
        }
        return socket;
    }

    /** Closes all sockets and refuses new ones. */
    void cut() {
        aborted = true;
        open.forEach(LogRun::close);
        open.clear();
    }

    @Override
    public void close() {
        cut();
        RUNS.remove(number);
    }

    private static void close(Socket socket) {
        try {
            socket.close();
        } catch (IOException e) {
            LOG.debug("Failed to close a database socket", e);
        }
    }
}
