package io.tailrace.benchmarks.harness;

import static java.nio.charset.StandardCharsets.US_ASCII;

import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.contender.RowNumber;
import io.tailrace.localservers.harness.Wait;
import java.io.BufferedReader;
import java.io.EOFException;
import java.io.IOException;
import java.io.InputStreamReader;
import java.net.InetAddress;
import java.net.ServerSocket;
import java.net.Socket;
import java.nio.CharBuffer;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;

/**
 * An HTTP server on the loopback address that answers each request with 204. It uses bare sockets, because it shares the
 * processor with the senders and must cost little. Thread-safe.
 */
final class WebhookReceiver implements AutoCloseable {

    private static final String LENGTH = "content-length:";
    private static final byte[] ANSWER = "HTTP/1.1 204 No Content\r\n\r\n".getBytes(US_ASCII);

    private final ServerSocket server = new ServerSocket(0, 1024, InetAddress.getLoopbackAddress());
    private final ExecutorService threads = Executors.newCachedThreadPool();
    private final Set<Socket> sockets = ConcurrentHashMap.newKeySet();
    private final ArrivalTimes.Listener listener;
    private volatile int delayMillis;

    /** @param listener is told of a request before it is answered */
    WebhookReceiver(ArrivalTimes.Listener listener) throws IOException {
        this.listener = listener;
        threads.execute(this::accept);
    }

    int port() {
        return server.getLocalPort();
    }

    /** Sets the time that each request takes from now on. */
    void setDelay(int millis) {
        delayMillis = millis;
    }

    private void accept() {
        try {
            while (true) {
                Socket socket = server.accept();
                sockets.add(socket);
                threads.execute(() -> serve(socket));
            }
        } catch (IOException e) {
            if (!server.isClosed()) {
                System.err.println("The receiver accepts no more connections: " + e);
            }
        }
    }

    private void serve(Socket socket) {
        try (socket) {
            socket.setTcpNoDelay(true);
            // The benchmark's payloads are ASCII, so a character is a byte.
            BufferedReader in = new BufferedReader(new InputStreamReader(socket.getInputStream(), US_ASCII));
            while (true) {
                int number = RowNumber.find(readBody(in));
                Wait.millis(delayMillis);
                listener.add(number, ResourceUsage.nowMicros());
                socket.getOutputStream().write(ANSWER);
            }
        } catch (IOException hungUp) {
            // Every connection ends like this.
        } finally {
            sockets.remove(socket);
        }
    }

    /** Reads a whole request, and returns its body. */
    private static byte[] readBody(BufferedReader in) throws IOException {
        int length = 0;
        for (String line = readLine(in); !line.isEmpty(); line = readLine(in)) {
            if (line.regionMatches(true, 0, LENGTH, 0, LENGTH.length())) {
                length = Integer.parseInt(line.substring(LENGTH.length()).strip());
            }
        }
        CharBuffer body = CharBuffer.allocate(length);
        while (body.hasRemaining()) {
            if (in.read(body) < 0) {
                throw new EOFException();
            }
        }
        return body.flip().toString().getBytes(US_ASCII);
    }

    private static String readLine(BufferedReader in) throws IOException {
        String line = in.readLine();
        if (line == null) {
            throw new EOFException();
        }
        return line;
    }

    @Override
    public void close() throws IOException {
        server.close();
        for (Socket socket : sockets) {
            socket.close();
        }
        threads.shutdown();
    }
}
