package io.tailrace.benchmarks.contender;

import io.tailrace.localservers.harness.BackgroundThreads;
import java.io.IOException;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.time.Duration;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.atomic.AtomicInteger;

/**
 * Posts numbered payloads from memory with the JDK's HTTP client, which webhooks use too. It stores, signs and retries
 * nothing, so it shows what the requests alone cost.
 */
public final class HttpClientPipeline implements ContenderPipeline {

    /** The default of {@code executor.workers}. */
    static final String DEFAULT_THREADS = "8";

    private static final String THREADS = "threads";

    /** The default of Tailrace's webhooks. */
    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private final HttpClient client = HttpClient.newBuilder()
            .version(HttpClient.Version.HTTP_1_1)
            .proxy(HttpClient.Builder.NO_PROXY)
            .build();
    private final BackgroundThreads senders = new BackgroundThreads();
    private final URI receiver;
    private final int threads;

    public HttpClientPipeline(int receiverPort, Map<String, String> settings) {
        if (!Set.of(THREADS).containsAll(settings.keySet())) {
            throw new IllegalArgumentException("--peer accepts only threads here, not " + settings.keySet());
        }
        this.receiver = receiverUri(receiverPort);
        this.threads = Integer.parseInt(settings.getOrDefault(THREADS, DEFAULT_THREADS));
    }

    static URI receiverUri(int port) {
        return URI.create("http://" + ServerAddresses.HOST + ":" + port + "/hook");
    }

    @Override
    public void start() {}

    /** Begins to post the payload with each number from {@code from} to {@code to} - 1, and returns at once. */
    public void post(int from, int to, String payload) {
        AtomicInteger next = new AtomicInteger(from);
        byte[] bytes = payload.getBytes(StandardCharsets.UTF_8);
        for (int i = 0; i < threads; i++) {
            senders.start("sender-" + i, () -> {
                for (int n = next.getAndIncrement(); n < to && senders.isRunning(); n = next.getAndIncrement()) {
                    HttpRequest request = HttpRequest.newBuilder(receiver)
                            .timeout(TIMEOUT)
                            .header("Content-Type", "application/json")
                            .POST(HttpRequest.BodyPublishers.ofByteArray(RowNumber.replace(bytes, n)))
                            .build();
                    send(request);
                }
            });
        }
    }

    /**
     * At thousands of requests a second, the client's pool now and then takes an answer for data on an idle connection, and
     * closes it. The request has arrived then, and the receiver's count would show if it had not.
     */
    private void send(HttpRequest request) throws IOException, InterruptedException {
        try {
            client.send(request, HttpResponse.BodyHandlers.discarding());
        } catch (IOException e) {
            if (!String.valueOf(e.getMessage()).contains("header parser received no bytes")) {
                throw e;
            }
        }
    }

    /** Only checks the senders' health. The receiver counts the requests. */
    @Override
    public long delivered() {
        senders.requireHealthy();
        return 0;
    }

    @Override
    public void close() {
        senders.close();
    }
}
