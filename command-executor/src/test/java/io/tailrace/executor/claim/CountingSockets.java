package io.tailrace.executor.claim;

import com.zaxxer.hikari.pool.HikariPool;
import io.tailrace.executor.run.RowWorker;
import java.io.FilterInputStream;
import java.io.FilterOutputStream;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.net.InetAddress;
import java.net.Socket;
import java.util.List;
import java.util.concurrent.atomic.AtomicInteger;
import javax.net.SocketFactory;

/** The driver's {@code socketFactory} for counting round trips: reads that follow a write. */
public final class CountingSockets extends SocketFactory {

    static final AtomicInteger ROUND_TRIPS = new AtomicInteger();

    /** Those of an executor's workers. Leaves out the pool's check of an idle connection, which depends on time. */
    public static final AtomicInteger ROUND_TRIPS_OF_WORKERS = new AtomicInteger();

    private static void count() {
        ROUND_TRIPS.incrementAndGet();
        List<String> callers = StackWalker.getInstance()
                .walk(frames -> frames.map(StackWalker.StackFrame::getClassName).toList());
        if (callers.contains(RowWorker.class.getName()) && !callers.contains(HikariPool.class.getName())) {
            ROUND_TRIPS_OF_WORKERS.incrementAndGet();
        }
    }

    @Override
    public Socket createSocket() {
        return new Socket() {
            private boolean hasWritten;

            @Override
            public OutputStream getOutputStream() throws IOException {
                return new FilterOutputStream(super.getOutputStream()) {
                    @Override
                    public void write(byte[] bytes, int offset, int length) throws IOException {
                        hasWritten = true;
                        out.write(bytes, offset, length);
                    }
                };
            }

            @Override
            public InputStream getInputStream() throws IOException {
                return new FilterInputStream(super.getInputStream()) {
                    @Override
                    public int read(byte[] bytes, int offset, int length) throws IOException {
                        if (hasWritten) {
                            count();
                        }
                        hasWritten = false;
                        return in.read(bytes, offset, length);
                    }
                };
            }
        };
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw new UnsupportedOperationException();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
        throw new UnsupportedOperationException();
    }
}
