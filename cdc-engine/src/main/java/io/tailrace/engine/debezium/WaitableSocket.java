package io.tailrace.engine.debezium;

import java.io.EOFException;
import java.io.IOException;
import java.io.InputStream;
import java.net.Socket;
import java.net.SocketTimeoutException;
import java.time.Duration;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/**
 * A socket on which a thread can wait for input without consuming it. Thread-safe.
 *
 * <p>The driver's own blocking read holds the connection's lock, so no confirmation or keep-alive could be sent
 * meanwhile. This wait needs no such lock. It reads one byte ahead, below TLS, and hands that to the next read.
 */
final class WaitableSocket extends Socket {

    private static final int NONE = -1;

    /** The timeout of the read with which the driver asks whether a message has arrived. */
    private static final int PROBE_MILLIS = 1;

    /** Neither Debezium nor the driver tells which socket a connection uses. */
    private static final ThreadLocal<WaitableSocket> LAST_READ = new ThreadLocal<>();

    private final Object readLock = new Object();
    private volatile int readAhead = NONE;
    private @Nullable InputStream input;

    /** Whether a thread uses {@link #awaitInput}, so that the driver's probe need not wait. Guarded by the read lock. */
    private boolean isAwaited;

    /** The socket from which the current thread last tried to read. */
    static Optional<WaitableSocket> lastRead() {
        return Optional.ofNullable(LAST_READ.get());
    }

    /**
     * Waits for input, and returns false after the timeout.
     *
     * @throws EOFException at the end of the input, which the driver would take for a silent server
     */
    boolean awaitInput(Duration timeout) throws IOException {
        synchronized (readLock) {
            isAwaited = true;
            if (readAhead != NONE) {
                return true;
            }
            int driverTimeout = getSoTimeout();
            setSoTimeout(Math.toIntExact(timeout.toMillis()));
            try {
                readAhead = super.getInputStream().read();
            } catch (SocketTimeoutException silence) {
                return false;
            } finally {
                setSoTimeout(driverTimeout);
            }
            if (readAhead == NONE) {
                throw new EOFException("the server has closed the connection");
            }
            return true;
        }
    }

    @Override
    public synchronized InputStream getInputStream() throws IOException {
        InputStream network = super.getInputStream();
        if (input == null) {
            input = new Input(network);
        }
        return input;
    }

    /** Ends the driver's probe. That happens after nearly every transaction, so it has no stack trace. */
    private static final class NoInput extends SocketTimeoutException {
        private static final long serialVersionUID = 1;

        @Override
        public synchronized Throwable fillInStackTrace() {
            return this;
        }
    }

    private final class Input extends InputStream {

        private final InputStream network;

        Input(InputStream network) {
            this.network = network;
        }

        @Override
        public int read() throws IOException {
            byte[] one = new byte[1];
            return read(one, 0, 1) < 0 ? -1 : Byte.toUnsignedInt(one[0]);
        }

        @Override
        public int read(byte[] target, int offset, int length) throws IOException {
            LAST_READ.set(WaitableSocket.this);
            synchronized (readLock) {
                if (readAhead == NONE || length == 0) {
                    if (isAwaited && length > 0 && getSoTimeout() == PROBE_MILLIS && network.available() == 0) {
                        throw new NoInput();
                    }
                    return network.read(target, offset, length);
                }
                target[offset] = (byte) readAhead;
                readAhead = NONE;
                return 1;
            }
        }

        @Override
        public int available() throws IOException {
            return readAhead == NONE ? network.available() : 1;
        }

        @Override
        public void close() throws IOException {
            network.close();
        }
    }
}
