package io.tailrace.engine.debezium;

import java.io.IOException;
import java.net.InetAddress;
import java.net.Socket;
import javax.net.SocketFactory;

/**
 * A JDBC socket factory that registers Debezium's sockets with their {@link DebeziumContext}, so that a stop can close them.
 * Thread-safe.
 */
public final class AbortableSocketFactory extends SocketFactory {

    private final DebeziumContext context;

    /** Called by the driver through reflection. */
    public AbortableSocketFactory(String contextId) {
        this.context = DebeziumContext.byId(contextId);
    }

    /** Returns an unconnected socket, which the driver connects with its own timeout. */
    @Override
    public Socket createSocket() throws IOException {
        return context.createSocket();
    }

    @Override
    public Socket createSocket(String host, int port) {
        throw unsupported();
    }

    @Override
    public Socket createSocket(String host, int port, InetAddress localHost, int localPort) {
        throw unsupported();
    }

    @Override
    public Socket createSocket(InetAddress host, int port) {
        throw unsupported();
    }

    @Override
    public Socket createSocket(InetAddress host, int port, InetAddress localHost, int localPort) {
        throw unsupported();
    }

    private static UnsupportedOperationException unsupported() {
        return new UnsupportedOperationException(
                "the engine's JDBC socket factory creates only unconnected sockets; call createSocket() without an address");
    }
}
