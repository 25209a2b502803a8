package io.tailrace.benchmarks.growth;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.benchmarks.contender.CpuTimes;
import io.tailrace.benchmarks.contender.ServerAddresses;
import io.tailrace.benchmarks.harness.ContenderJvm;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.net.CookieManager;
import java.net.URI;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Stream;
import org.apache.kafka.common.metrics.KafkaMetric;
import org.apache.kafka.common.metrics.MetricsReporter;
import org.jspecify.annotations.Nullable;

/**
 * Measures verbs and console pages, in JVMs of their own. They log in with their own role, which tells their statements
 * from those of the running parts. Not thread-safe.
 */
final class Operator implements AutoCloseable {

    private static final String ROLE = "growth_operator";
    private static final String CLIENTS = "Kafka clients";

    /** As the start script sets them. */
    private static final List<String> VERB_OPTIONS = List.of("-XX:+UseSerialGC", "-XX:TieredStopAtLevel=1");

    private static final List<String> GROUPS_OPTIONS = List.of("-XX:+UseSerialGC");

    private final GrowthTrial trial;
    private final ConfigTree config;
    private final Path configFile;
    private final Path log;
    private final HttpClient browser = HttpClient.newBuilder()
            .cookieHandler(new CookieManager())
            .followRedirects(HttpClient.Redirect.NORMAL)
            .build();
    private @Nullable ContenderJvm console;

    Operator(GrowthTrial trial, Map<String, Object> settings) throws IOException, SQLException {
        this.trial = trial;
        ServerAddresses servers = trial.process.servers();
        String name = trial.database.name();
        config = new ConfigTree(servers.postgresPort(), name, servers.bootstrapServers())
                .set("source.user", ROLE)
                .set("console.port", 0)
                .set("console.read-only", false)
                .set("kafka.properties", Map.of("metric.reporters", ClientReporter.class.getName()));
        settings.forEach(config::set);
        configFile = trial.process.directory().resolve(name + "-operator.yml");
        new ObjectMapper().writeValue(configFile.toFile(), config.root());
        log = Files.createFile(trial.process.directory().resolve(name + "-operator.log"));
        trial.server.execute(
                "CREATE EXTENSION IF NOT EXISTS pg_stat_statements",
                "DROP ROLE IF EXISTS " + ROLE,
                "CREATE ROLE " + ROLE + " SUPERUSER LOGIN");
    }

    TailraceConfig config() {
        return ConfigReader.readOrThrow(config.root());
    }

    boolean wants(String line) {
        return trial.process.lines().matcher(line).lookingAt();
    }

    void measureVerb(String line, String arguments) throws Exception {
        if (!wants(line)) {
            return;
        }
        long cpuNanos = CpuTimes.exitedChildrenNanos();
        long clients = kafkaClients();
        ContenderJvm verb = start(arguments.startsWith("dlq groups") ? GROUPS_OPTIONS : VERB_OPTIONS, arguments);
        try (verb) {
            measure(line, () -> Wait.until(trial.process.patience(), 10, () -> !verb.isAlive()));
        }
        trial.put(line, GrowthTrial.CPU, (CpuTimes.exitedChildrenNanos() - cpuNanos) / 1e6);
        trial.put(line, CLIENTS, (double) (kafkaClients() - clients));
        trial.put(line, "exit code or HTTP status", verb.awaitExit(trial.process.patience()));
    }

    /** Asks for a page as its script does, until neither the page nor its menu is loading. All pages share one console. */
    void measurePage(String line, String address) throws Exception {
        if (!wants(line)) {
            return;
        }
        ContenderJvm server = console == null ? start(List.of(), "console") : console;
        console = server;
        URI login = URI.create("http" + server.await("http", trial.process.patience()));
        // Takes the cookie without opening a page.
        get(login.resolve("console.js?" + login.getQuery()));
        long cpuMillis = server.cpuTime().toMillis();
        long clients = kafkaClients();
        int[] status = {0};
        measure(
                line,
                () -> Wait.until(trial.process.patience(), 500, () -> {
                    HttpResponse<String> page = get(login.resolve("/" + address));
                    status[0] = page.statusCode();
                    return !page.body().contains("aria-busy=\"true\"")
                            && !page.body().contains("data-loading");
                }));
        trial.put(line, GrowthTrial.CPU, (double) (server.cpuTime().toMillis() - cpuMillis));
        trial.put(line, CLIENTS, (double) (kafkaClients() - clients));
        trial.put(line, "exit code or HTTP status", status[0]);
    }

    /** @param step returns whether it has ended within the patience */
    void measure(String line, Callable<Boolean> step) throws Exception {
        countStatements(line, ROLE, () -> {
            long startNanos = System.nanoTime();
            boolean hasEnded = step.call();
            double millis = (System.nanoTime() - startNanos) / 1e6;
            trial.put(line, hasEnded ? millis : Double.POSITIVE_INFINITY);
        });
    }

    /** PostgreSQL does not count a statement that fails or is cancelled. */
    void countStatements(String line, String role, GrowthTrial.Step step) throws Exception {
        trial.server.execute("SELECT pg_stat_statements_reset()");
        step.run();
        trial.put(line, "statements", (double) sum("calls", role, "%"));
        trial.put(line, "pages read, MiB", sum("shared_blks_hit + shared_blks_read", role, "%") / 128.0);
    }

    /** Counts the pages that the last line has read with statements that are LIKE the pattern. */
    long pagesRead(String pattern) throws SQLException {
        return sum("shared_blks_hit + shared_blks_read", ROLE, pattern);
    }

    private long sum(String figure, String role, String pattern) throws SQLException {
        return trial.server.number(
                "SELECT sum(%s)::bigint FROM pg_stat_statements WHERE userid = '%s'::regrole AND query LIKE '%s'"
                        .formatted(figure, role, pattern));
    }

    private ContenderJvm start(List<String> options, String arguments) {
        List<String> command = new ArrayList<>(options);
        command.addAll(List.of("-Xmx512m", "io.tailrace.cli.Tailrace", "--config=" + configFile));
        command.addAll(List.of(arguments.split(" ", -1)));
        return new ContenderJvm(arguments, command, log);
    }

    private HttpResponse<String> get(URI address) throws IOException, InterruptedException {
        return browser.send(HttpRequest.newBuilder(address).build(), HttpResponse.BodyHandlers.ofString());
    }

    private long kafkaClients() throws IOException {
        try (Stream<String> lines = Files.lines(log)) {
            return lines.filter(line -> line.endsWith(ClientReporter.MARK)).count();
        }
    }

    /** Stops the console. */
    @Override
    public void close() {
        if (console != null) {
            console.close();
        }
    }

    /** Prints a line for each Kafka client that is created. */
    public static final class ClientReporter implements MetricsReporter {

        private static final String MARK = "a Kafka client was created";

        @Override
        public void init(List<KafkaMetric> metrics) {
            System.err.println(MARK);
        }

        @Override
        public void configure(Map<String, ?> settings) {}

        @Override
        public void metricChange(KafkaMetric metric) {}

        @Override
        public void metricRemoval(KafkaMetric metric) {}

        @Override
        public void close() {}
    }
}
