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
 * What can be taken away from a run of Debezium whose threads wait for something that does not come. A call that waits for a server
 * that says nothing cannot be interrupted; when its socket is closed it ends. And once they are all closed, and no new one is made, the
 * run cannot hold the slot any more, whatever its threads still do. A reader that waits for room in a queue that nobody empties any more
 * goes when the queue is closed.
 *
 * <p>Debezium and the driver make their parts by class name; these find their run by a number among the options. Thread-safe.
 */
final class LogRun implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(LogRun.class);

    /** The option with the number of the run. */
    static final String NUMBER = "offset.storage.tailrace.run";

    private static final Map<String, LogRun> RUNS = new ConcurrentHashMap<>();

    private static final AtomicLong NUMBERS = new AtomicLong();

    private final String number = Long.toString(NUMBERS.incrementAndGet());
    private final Set<Socket> open = ConcurrentHashMap.newKeySet();
    private volatile boolean cut;
    private final CompletableFuture<Boolean> readEnough = new CompletableFuture<>();
    private final Supplier<Position> committed;

    LogRun(Supplier<Position> committed) {
        this.committed = committed;
        RUNS.put(number, this);
    }

    /** @throws IllegalStateException if that run is over */
    static LogRun numbered(@Nullable Object number) {
        return Optional.ofNullable(RUNS.get(String.valueOf(number)))
                .orElseThrow(() -> new IllegalStateException("run " + number + " is over"));
    }

    /** The options that lead here. */
    Map<String, String> options() {
        return Map.of(
                "driver.socketFactory", RunSockets.class.getName(), "driver.socketFactoryArg", number, NUMBER, number);
    }

    /** The last position that Kafka has committed. */
    Position committed() {
        return committed.get();
    }

    /** The queue that the run reads into. */
    void readsInto(ChangeQueue queue) {
        var unused = readEnough.thenRun(queue::close);
    }

    /** Lets go of the reader, which comes no further. Before Debezium is stopped, for it waits for its reader first. */
    void endReading() {
        readEnough.complete(true);
    }

    Socket socket() throws SocketException {
        open.removeIf(Socket::isClosed);
        Socket socket = new Socket();
        open.add(socket);
        // Between the first look and the entry in the list.
        if (cut) {
            close(socket);
            throw new SocketException("the run is over");
        }
        return socket;
    }

    /** Closes all connections and makes no more. */
    void cut() {
        cut = true;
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
            LOG.debug("A socket did not close in order", e);
        }
    }
}
