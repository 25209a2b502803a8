package io.tailrace.kafka.client;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Deadline;
import java.time.Duration;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.Lock;
import java.util.concurrent.locks.ReentrantLock;
import java.util.function.Consumer;
import java.util.function.Supplier;
import org.apache.kafka.common.errors.InterruptException;
import org.apache.kafka.common.errors.TimeoutException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A Kafka client for work that comes in bursts, such as a start. It opens at its first use, and closes after a failure or
 * half a minute without use. Threads use it in turn. Thread-safe.
 */
public final class ClientOnDemand<T> implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ClientOnDemand.class);
    private static final Duration MAX_IDLE = Duration.ofSeconds(30);

    private final Supplier<T> open;
    private final Consumer<T> close;
    private final Lock lock = new ReentrantLock();

    // Guarded by the lock. The loop runs while there is a client.
    private @Nullable T client;
    private @Nullable BackgroundLoop closer;
    private Deadline idle = Deadline.after(MAX_IDLE);

    public ClientOnDemand(Supplier<T> open, Consumer<T> close) {
        this.open = open;
        this.close = close;
    }

    /** Runs work with the client, and opens that if need be. */
    public void use(Consumer<T> work) {
        boolean _ = locked(() -> {
            if (client == null) {
                client = open.get();
                closer = BackgroundLoop.paced(
                                "tailrace-idle-client",
                                MAX_IDLE,
                                this::discardIfIdle,
                                e -> LOG.debug("An idle client is closed later", e))
                        .startAfter(MAX_IDLE);
            }
            try {
                work.accept(client);
            } catch (RuntimeException e) {
                discard();
                throw e;
            }
            idle = Deadline.after(MAX_IDLE);
            return true;
        });
    }

    /** Runs work while no other thread uses the client. The work may call the other methods. */
    public <R> R locked(Supplier<R> work) {
        try {
            if (!lock.tryLock(ClientSettings.PATIENCE.toMillis(), TimeUnit.MILLISECONDS)) {
                throw new TimeoutException(
                        "an earlier call to Kafka has not ended within " + ClientSettings.PATIENCE.toSeconds() + " s");
            }
        } catch (InterruptedException e) {
            throw new InterruptException(e);
        }
        try {
            return work.get();
        } finally {
            lock.unlock();
        }
    }

    private Duration discardIfIdle() {
        return locked(() -> {
            if (idle.isExpired()) {
                discard();
            }
            return idle.remaining();
        });
    }

    /** Closes the client. The next use opens another. */
    public void discard() {
        lock.lock();
        try {
            T old = client;
            client = null;
            if (old != null && closer != null) {
                closer.stop();
                close.accept(old);
            }
        } catch (InterruptException _) {
            // The client is closed all the same, and the interrupt stays set.
        } finally {
            lock.unlock();
        }
    }

    @Override
    public void close() {
        discard();
    }
}
