package io.tailrace.system;

import java.io.IOException;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.util.concurrent.ThreadLocalRandom;
import java.util.concurrent.atomic.AtomicInteger;

/** Finds ports on the loopback address for the programs that tests start. Thread-safe. */
public final class FreePorts {

    /** Outgoing connections and the embedded servers use higher ports, so they cannot take one before it is bound. */
    private static final int FIRST_PORT = 10_000;

    private static final int PORT_COUNT = 5_000;
    private static final int MAX_ATTEMPTS = 100;

    /** Counts from a random start, so that consecutive calls return different ports. */
    private static final AtomicInteger NEXT =
            new AtomicInteger(ThreadLocalRandom.current().nextInt(PORT_COUNT));

    private FreePorts() {}

    public static int next() throws IOException {
        for (int attempt = 1; ; attempt++) {
            int port = FIRST_PORT + NEXT.getAndIncrement() % PORT_COUNT;
            try (ServerSocket socket = new ServerSocket(port, 1, InetAddress.getLoopbackAddress())) {
                return socket.getLocalPort();
            } catch (IOException e) {
                if (attempt == MAX_ATTEMPTS) {
                    throw e;
                }
            }
        }
    }
}
