package io.tailrace.benchmarks.growth;

import io.tailrace.console.Console;
import io.tailrace.console.ConsoleOptions;
import io.tailrace.console.ConsoleServer;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.embedded.harness.Wait;
import java.net.InetSocketAddress;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.CompletableFuture;

/** A new console, and a client that requests its pages as browser tabs do. */
final class ConsoleTabs implements AutoCloseable {
    /** The refresh interval of the console's script. */
    static final Duration REFRESH = Duration.ofSeconds(5);

    private final HttpClient client =
            HttpClient.newBuilder().version(HttpClient.Version.HTTP_1_1).build();
    private final Console console;
    private final ConsoleServer server;

    record Answer(long nanos, boolean isLoading, boolean hasError) {}

    ConsoleTabs(TailraceConfig config) {
        console = new Console(config, new ConsoleOptions(false, true), Clock.systemUTC());
        server = ConsoleServer.start(console, new InetSocketAddress("127.0.0.1", 0), Map.of());
    }

    CompletableFuture<Answer> get(String page) {
        URI address = URI.create("http://127.0.0.1:" + server.port() + page);
        long start = System.nanoTime();
        return client.sendAsync(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString())
                .thenApply(response -> new Answer(
                        System.nanoTime() - start,
                        response.body().contains("aria-busy=\"true\""),
                        response.statusCode() != 200 || response.body().contains("Some data is missing")));
    }

    /** Takes one {@link #REFRESH} interval, in which each tab refreshes once, evenly spaced. */
    List<Answer> refresh(List<String> tabs) {
        long start = System.nanoTime();
        List<CompletableFuture<Answer>> answers = new ArrayList<>();
        for (String page : tabs) {
            Wait.untilNanoTime(start + REFRESH.toNanos() * answers.size() / tabs.size());
            answers.add(get(page));
        }
        Wait.untilNanoTime(start + REFRESH.toNanos());
        return answers.stream().map(CompletableFuture::join).toList();
    }

    @Override
    public void close() {
        try (console) {
            server.close();
        }
    }
}
