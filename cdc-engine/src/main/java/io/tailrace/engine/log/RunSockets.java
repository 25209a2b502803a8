package io.tailrace.engine.log;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.SocketFactory;

/**
 * A JDBC socket factory that registers Debezium's sockets with their {@link LogRun}, so that a stop can close them.
 * Thread-safe.
 */
public final class RunSockets extends SocketFactory {

    private final LogRun run;

    /** Called by the driver through reflection. */
    public RunSockets(String number) {
        this.run = LogRun.numbered(number);
    }

    /** Returns an unconnected socket, which the driver connects with its own timeout. */
    @Override
    public Socket createSocket() throws IOException {
        return run.socket();
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw unconnected();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw unconnected();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw unconnected();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
        throw unconnected();
    }

    private static UnsupportedOperationException unconnected() {
        return new UnsupportedOperationException("only unconnected sockets are supported");
    }
}
