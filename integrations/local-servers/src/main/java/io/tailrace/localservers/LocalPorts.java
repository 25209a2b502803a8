package io.tailrace.localservers;

import java.io.IOException;
import java.net.BindException;
import java.net.DatagramSocket;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.ServerSocket;
import java.net.SocketException;
import java.util.OptionalInt;
import java.util.Queue;
import java.util.concurrent.ConcurrentLinkedQueue;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Finds and checks free TCP ports on the loopback address. */
public final class LocalPorts {

    private LocalPorts() {}

    /** The range is below the ephemeral ports, so that no outgoing connection takes a server's port. */
    private static final int MIN_PORT = 15_000;

    private static final int MAX_PORT = 32_000;

    private static final int MAX_ATTEMPTS = 200;

    /** Counts from a random start, so that processes seldom try the same ports. */
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(MAX_PORT - MIN_PORT));

    /** Kept, because the garbage collector would close them. */
    private static final Queue<DatagramSocket> RESERVATIONS = new ConcurrentLinkedQueue<>();

    /**
     * Returns a free port, which this method returns to no other caller on the machine until this JVM ends. So the port
     * stays free while its server starts or is stopped, unless an unrelated program binds it.
     */
    public static int findFree() {
        for (int attempt = 0; attempt < MAX_ATTEMPTS; attempt++) {
            int port = MIN_PORT + NEXT.getAndIncrement() % (MAX_PORT - MIN_PORT);
            if (reserve(port) && isFree(port)) {
                return port;
            }
        }
        throw new EmbeddedStartException("None of %d ports tried between %d and %d on the loopback address is free."
                .formatted(MAX_ATTEMPTS, MIN_PORT, MAX_PORT));
    }

    /** Binds the UDP port of the same number as a lock between processes, which the operating system releases at a kill. */
    static boolean reserve(int port) {
        try {
            return RESERVATIONS.add(new DatagramSocket(port, InetAddress.getLoopbackAddress()));
        } catch (SocketException e) {
            // Where UDP is unavailable, ports go without a reservation.
            return !(e instanceof BindException);
        }
    }

    /** Whether a server could bind this port now. A port in TIME_WAIT counts as free. */
    static boolean isFree(int port) {
        try {
            bindOnce(port);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    static void requireFree(int port, String server) {
        try {
            bindOnce(port);
        } catch (IOException e) {
            boolean forbidden = String.valueOf(e.getMessage()).contains("Permission denied");
            throw new EmbeddedStartException(
                    (forbidden
                                    ? "Port %d for %s is not allowed for this user (%s). Choose a port above 1023."
                                    : "Port %d for %s is in use (%s). Stop the process that uses it, or choose another port.")
                            .formatted(port, server, e.getMessage()),
                    e,
                    OptionalInt.of(port));
        }
    }

    /** Whether a start failed because another process took the port. */
    static boolean wasTaken(int port, EmbeddedStartException failure) {
        for (Throwable cause = failure; cause != null; cause = cause.getCause()) {
            if (cause instanceof BindException) {
                return true;
            }
        }
        return !isFree(port);
    }

    private static void bindOnce(int port) throws IOException {
        try (ServerSocket socket = new ServerSocket()) {
            socket.setReuseAddress(true);
            socket.bind(new InetSocketAddress(InetAddress.getLoopbackAddress(), port), 1);
        }
    }
}
