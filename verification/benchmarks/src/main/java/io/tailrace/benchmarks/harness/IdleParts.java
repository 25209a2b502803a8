package io.tailrace.benchmarks.harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.embedded.LocalPorts;
import io.tailrace.embedded.harness.ConfigTree;
import io.tailrace.embedded.harness.Wait;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Runs engine, router and executor as three {@code tailrace run} processes without rows. Not thread-safe. */
public final class IdleParts implements AutoCloseable {

    private static final List<String> NAMES = List.of("engine", "router", "executor");

    /** The contender whose database the parts use. */
    public static final Contender CONTENDER = Contender.TAILRACE_COMMANDS;

    private final Map<String, LaunchedVerb> parts = new LinkedHashMap<>();

    /**
     * Returns when all parts are ready.
     *
     * @param settings overrides of Tailrace's defaults
     */
    public void start(BenchmarkEnvironment environment, Map<String, String> settings)
            throws IOException, InterruptedException, SQLException {
        LaunchedVerb.build(environment.file("build.log"));
        String kafka = environment.startBrokers(1);
        BenchmarkPostgres postgres = environment.startPostgres(CONTENDER);
        for (String name : NAMES) {
            int port = LocalPorts.findFree();
            ConfigTree config =
                    new ConfigTree(postgres.port(), BenchmarkDatabase.MEASURED.name(), kafka).set("http.port", port);
            settings.forEach(config::set);
            // JSON is YAML too.
            Path file = environment.file(name + ".yml");
            new ObjectMapper().writeValue(file.toFile(), config.root());
            LaunchedVerb part =
                    new LaunchedVerb(environment.file(name + ".log"), "run", name, "--config", file.toString());
            parts.put(name, part);
            part.awaitReady(() -> isReady(port));
        }
    }

    /** Waits, and returns the percentage of one core that each part has used meanwhile. */
    public Map<String, Double> measure(int seconds) throws IOException {
        Map<String, Duration> before = new HashMap<>();
        long start = System.nanoTime();
        for (var part : parts.entrySet()) {
            before.put(part.getKey(), part.getValue().cpuTime());
        }
        Wait.millis(1000L * seconds);
        Map<String, Double> percent = new LinkedHashMap<>();
        for (var part : parts.entrySet()) {
            Duration used = part.getValue().cpuTime().minus(before.getOrDefault(part.getKey(), Duration.ZERO));
            percent.put(part.getKey(), 100.0 * used.toNanos() / (System.nanoTime() - start));
        }
        return percent;
    }

    @Override
    public void close() {
        parts.values().forEach(LaunchedVerb::close);
    }

    static boolean isReady(int port) throws IOException {
        URI address = URI.create("http://127.0.0.1:" + port + "/health/ready");
        HttpURLConnection request = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
        request.setReadTimeout(10_000);
        try {
            return request.getResponseCode() == HttpURLConnection.HTTP_OK;
        } catch (IOException e) {
            // The part does not listen yet.
            return false;
        } finally {
            request.disconnect();
        }
    }
}
