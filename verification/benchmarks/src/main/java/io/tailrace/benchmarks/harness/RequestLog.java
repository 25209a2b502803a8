package io.tailrace.benchmarks.harness;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.UnsynchronizedAppenderBase;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import java.io.IOException;
import java.io.UncheckedIOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.slf4j.LoggerFactory;

/**
 * Collects the request log of the brokers in this JVM. Unlike their counters of requests, it names the listener and the
 * client. Thread-safe.
 */
final class RequestLog extends UnsynchronizedAppenderBase<ILoggingEvent> implements AutoCloseable {

    private static final ObjectMapper JSON = new ObjectMapper();
    private static final Pattern CONNECTION = Pattern.compile("[^-]*:(\\d+)-[^-]*:(\\d+)-.*");
    private static final String ESTABLISHED = "01";

    private final Logger logger = (Logger) LoggerFactory.getLogger("kafka.request.logger");
    private final Collection<String> listeners;
    // Guarded by this.
    private final List<Request> requests = new ArrayList<>();

    /** @param ports the broker's port and the client's, which identify a connection */
    record Request(String listener, String clientId, String type, List<Integer> ports) {}

    /** @param listeners the listeners whose requests are kept */
    RequestLog(Collection<String> listeners) {
        this.listeners = listeners;
        setContext(logger.getLoggerContext());
        start();
        logger.setAdditive(false);
        logger.addAppender(this);
        logger.setLevel(Level.DEBUG);
    }

    @Override
    protected void append(ILoggingEvent event) {
        String line = event.getFormattedMessage();
        JsonNode entry;
        try {
            entry = JSON.readTree(line.substring(line.indexOf('{')));
        } catch (IOException e) {
            throw new UncheckedIOException(e);
        }
        String listener = entry.path("listener").asText();
        Matcher connection = CONNECTION.matcher(entry.path("connection").asText());
        if (listeners.contains(listener) && connection.matches()) {
            JsonNode header = entry.path("requestHeader");
            add(new Request(
                    listener,
                    header.path("clientId").asText(),
                    header.path("requestApiKeyName").asText(),
                    List.of(Integer.parseInt(connection.group(1)), Integer.parseInt(connection.group(2)))));
        }
    }

    private synchronized void add(Request request) {
        requests.add(request);
    }

    synchronized int size() {
        return requests.size();
    }

    /** The requests that were answered after the first {@code skipped}. */
    synchronized List<Request> since(int skipped) {
        return List.copyOf(requests.subList(skipped, requests.size()));
    }

    /** The last request of each connection that is still open. Only Linux tells which those are. */
    List<Request> ofOpenConnections() throws IOException {
        Map<List<Integer>, Request> last = new HashMap<>();
        since(0).forEach(request -> last.put(request.ports(), request));
        List<String> sockets = new ArrayList<>();
        for (Path table : List.of(Path.of("/proc/net/tcp"), Path.of("/proc/net/tcp6"))) {
            if (Files.exists(table)) {
                sockets.addAll(Files.readAllLines(table));
            }
        }
        return sockets.stream()
                .map(line -> line.strip().split(" +", -1))
                .filter(fields -> fields[3].equals(ESTABLISHED))
                .map(fields -> last.get(List.of(port(fields[1]), port(fields[2]))))
                .filter(Objects::nonNull)
                .toList();
    }

    private static int port(String address) {
        return Integer.parseInt(address.substring(address.indexOf(':') + 1), 16);
    }

    @Override
    public void close() {
        logger.setLevel(null);
        logger.detachAppender(this);
    }
}
