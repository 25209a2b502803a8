package io.tailrace.testkit;

import io.tailrace.localservers.LocalPorts;
import java.io.IOException;
import java.io.InputStream;
import java.io.OutputStream;
import java.io.UncheckedIOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;

/**
 * A TCP proxy on the loopback address with which tests simulate network failures. Thread-safe.
 *
 * <p>The proxy forwards, refuses connections, or is silent. While silent, it accepts and keeps connections but delays
 * all data until {@link #resume}.
 */
public final class TcpProxy implements AutoCloseable {

    private enum State {
        FORWARDING,
        SILENT,
        REFUSING,
        CLOSED
    }

    private volatile InetSocketAddress target;
    private final int port;
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    // Server sockets by client socket.
    private final Map<Socket, Socket> servers = new ConcurrentHashMap<>();
    // Server sockets that stay open after their client was reset.
    private final Set<Socket> abandoned = ConcurrentHashMap.newKeySet();
    // Permanently silent connections, by the client port that the server sees.
    private final Set<Integer> silenced = ConcurrentHashMap.newKeySet();
    // Sockets of the connections that were open at a call of resumeForNewConnections.
    private final Set<Socket> dead = ConcurrentHashMap.newKeySet();
    private final Object lock = new Object();
    // Both guarded by gate.
    private State state = State.FORWARDING;
    private @Nullable ServerSocket listener;

    private TcpProxy(InetSocketAddress target) throws IOException {
        this.target = target;
        ServerSocket first = listen(LocalPorts.findFree());
        this.port = first.getLocalPort();
        synchronized (lock) {
            accept(first);
        }
    }

    public static TcpProxy to(String host, int port) {
        try {
            return new TcpProxy(new InetSocketAddress(host, port));
        } catch (IOException e) {
            throw new UncheckedIOException("Cannot listen for a proxy to " + host + ":" + port, e);
        }
    }

    /** Returns the proxy's port on 127.0.0.1, which never changes. */
    public int port() {
        return port;
    }

    /** Resets all open connections. New connections still work. */
    public void cutAll() {
        for (Socket socket : sockets) {
            reset(socket);
        }
    }

    /**
     * Resets only the client side of all connections, leaving the server with half-open ones. New connections still
     * work.
     */
    public void abandonAll() {
        servers.forEach((client, server) -> {
            abandoned.add(server);
            reset(client);
        });
    }

    /** New connections go to another port of the same host. */
    public void retarget(int targetPort) {
        target = new InetSocketAddress(target.getAddress(), targetPort);
    }

    /** Resets every connection and refuses new ones until {@link #resume}. */
    public void refuse() {
        setState(State.REFUSING);
        cutAll();
    }

    /** Delays all data in both directions until {@link #resume}, without closing connections. */
    public void silence() {
        setState(State.SILENT);
    }

    /**
     * Blocks one connection permanently without closing it, like a firewall that dropped its state.
     *
     * @param clientPort the client port that the server sees
     */
    public void silenceForEver(int clientPort) {
        silenced.add(clientPort);
    }

    /** Forwards again. */
    public void resume() {
        setState(State.FORWARDING);
    }

    /** Ends a {@link #silence} for new connections. Those that are open now stay silent, and are never closed. */
    public void resumeForNewConnections() {
        dead.addAll(sockets);
        resume();
    }

    /** Counts the open connections. */
    public int connections() {
        return sockets.size() / 2;
    }

    @Override
    public void close() {
        setState(State.CLOSED);
        abandoned.clear();
        cutAll();
    }

    private void setState(State next) {
        synchronized (lock) {
            if (state == State.CLOSED) {
                return;
            }
            state = next;
            try {
                if (next == State.REFUSING || next == State.CLOSED) {
                    if (listener != null) {
                        listener.close();
                        listener = null;
                    }
                } else if (listener == null) {
                    accept(listen(port));
                }
            } catch (IOException e) {
                throw new UncheckedIOException("Cannot open or close proxy port " + port, e);
            }
            lock.notifyAll();
        }
    }

    private static ServerSocket listen(int port) throws IOException {
        ServerSocket socket = new ServerSocket();
        socket.setReuseAddress(true);
        socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 128);
        return socket;
    }

    /** The caller must hold {@link #lock}. */
    private void accept(ServerSocket socket) {
        listener = socket;
        startDaemon("proxy accept " + port, () -> {
            try {
                while (true) {
                    Socket client = socket.accept();
                    startDaemon("proxy connect " + port, () -> connect(client));
                }
            } catch (IOException _) {
                // The listener was closed by refuse() or close().
            }
        });
    }

    private void connect(Socket client) {
        sockets.add(client);
        Socket server = new Socket();
        try {
            if (!awaitForwarding(client, 0)) {
                reset(client);
                return;
            }
            server.connect(target);
            sockets.add(server);
            servers.put(client, server);
            client.setTcpNoDelay(true);
            server.setTcpNoDelay(true);
            int localPort = server.getLocalPort();
            startDaemon("proxy out " + port, () -> pump(client, server, localPort));
            startDaemon("proxy back " + port, () -> pump(server, client, localPort));
            // refuse() or close() may have run after the state check and before the server socket was registered.
            synchronized (lock) {
                if (state == State.REFUSING || state == State.CLOSED) {
                    reset(client);
                    reset(server);
                }
            }
        } catch (IOException _) {
            reset(client);
            reset(server);
        }
    }

    /** Copies one direction of a connection. Propagates the end of the stream, and resets both sockets after an error. */
    private void pump(Socket from, Socket to, int localPort) {
        byte[] buffer = new byte[1 << 16];
        try {
            InputStream in = from.getInputStream();
            OutputStream out = to.getOutputStream();
            for (int count = in.read(buffer); count >= 0; count = in.read(buffer)) {
                if (!awaitForwarding(from, localPort)) {
                    break;
                }
                out.write(buffer, 0, count);
            }
            awaitForwarding(from, localPort);
            to.shutdownOutput();
            if (from.isOutputShutdown() || to.isInputShutdown()) {
                from.close();
                to.close();
                unregister(from);
                unregister(to);
            }
        } catch (IOException _) {
            reset(from);
            reset(to);
        }
    }

    /** Blocks while the connection is silent. Returns false if the proxy is refusing or closed. */
    private boolean awaitForwarding(Socket from, int localPort) {
        synchronized (lock) {
            while (state == State.SILENT
                    || ((silenced.contains(localPort) || dead.contains(from)) && state != State.CLOSED)) {
                try {
                    lock.wait();
                } catch (InterruptedException _) {
                    Thread.currentThread().interrupt();
                    return false;
                }
            }
            return state == State.FORWARDING;
        }
    }

    private void reset(Socket socket) {
        if (abandoned.contains(socket)) {
            return;
        }
        unregister(socket);
        try {
            socket.setSoLinger(true, 0);
            socket.close();
        } catch (IOException _) {
            // The socket is already closed.
        }
    }

    private void unregister(Socket socket) {
        sockets.remove(socket);
        servers.remove(socket);
    }

    private static void startDaemon(String name, Runnable body) {
        Thread thread = new Thread(body, name);
        thread.setDaemon(true);
        thread.start();
    }
}
