package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.system.fixture.RepositoryFiles;
import java.io.File;
import java.io.IOException;
import java.net.URI;
import java.net.URLEncoder;
import java.net.http.HttpClient;
import java.net.http.HttpRequest;
import java.net.http.HttpResponse;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.regex.Pattern;
import java.util.stream.Stream;

/** A Prometheus process that scrapes one target with the shipped configuration and rules, all times shortened alike. */
final class PrometheusServer implements AutoCloseable {

    /** The limit is the router's backlog, whose age can rise for 5 s between two measurements. */
    private static final int SPEED_UP = 20;

    /** A range, step, offset or {@code for}. */
    private static final Pattern DURATION = Pattern.compile("(?<=[\\[:]|for: |offset )(\\d+)([mhd])\\b");

    /** The threshold of an age or lag, or the horizon of a prediction. */
    private static final Pattern SECONDS = Pattern.compile("(?<=_age_seconds\\) > |_lag_seconds\\) > |], )\\d+");

    private static final HttpClient HTTP = HttpClient.newHttpClient();

    private final int port = LocalPorts.findFree();
    private final Process process;

    PrometheusServer(Path directory, int targetPort) throws IOException {
        ObjectNode config = (ObjectNode) RepositoryFiles.yaml("deploy/prometheus.yml");
        config.putObject("global").put("scrape_interval", "500ms").put("evaluation_interval", "500ms");
        ((ObjectNode) config.at("/scrape_configs/0"))
                .putPOJO("static_configs", List.of(Map.of("targets", List.of("127.0.0.1:" + targetPort))));
        Files.createDirectories(directory);
        Files.writeString(directory.resolve("prometheus.yml"), new ObjectMapper().writeValueAsString(config));
        Files.writeString(
                directory.resolve("alerts.yml"), shorten(Files.readString(RepositoryFiles.path("deploy/alerts.yml"))));
        process = new ProcessBuilder(
                        "prometheus",
                        "--config.file=prometheus.yml",
                        "--storage.tsdb.path=data",
                        "--web.listen-address=127.0.0.1:" + port)
                .directory(directory.toFile())
                .redirectErrorStream(true)
                .redirectOutput(new File("target/prometheus.log"))
                .start();
        Runtime.getRuntime().addShutdownHook(new Thread(process::destroyForcibly));
    }

    /** Skips the calling test unless the program is on the PATH. */
    static void assumeInstalled(String program) {
        boolean found = Stream.of(System.getenv("PATH").split(File.pathSeparator, -1))
                .anyMatch(directory -> Files.isExecutable(Path.of(directory, program)));
        if (!found) {
            System.out.println("Skipped a test of the alerts, because " + program + " is not installed.");
        }
        assumeTrue(found, program + " is not installed");
    }

    static HttpResponse<String> get(String url) throws IOException, InterruptedException {
        HttpRequest request = HttpRequest.newBuilder(URI.create(url))
                .version(HttpClient.Version.HTTP_1_1)
                .timeout(Duration.ofSeconds(30))
                .build();
        return HTTP.send(request, HttpResponse.BodyHandlers.ofString());
    }

    /** Returns the series of an instant query, each with its {@code metric} and {@code value}. */
    JsonNode query(String expression) throws IOException, InterruptedException {
        HttpResponse<String> response = get("http://127.0.0.1:" + port + "/api/v1/query?query="
                + URLEncoder.encode(expression, StandardCharsets.UTF_8));
        assertThat(response.statusCode())
                .as("%s: %s", expression, response.body())
                .isEqualTo(200);
        return new ObjectMapper().readTree(response.body()).at("/data/result");
    }

    /** Returns the names of the firing alerts. */
    List<String> firing() throws IOException, InterruptedException {
        return query("ALERTS{alertstate=\"firing\"}").findValuesAsText("alertname");
    }

    @Override
    public void close() {
        process.destroyForcibly().onExit().join();
    }

    private static String shorten(String rules) {
        String shortened = DURATION.matcher(rules).replaceAll(match -> {
            long unit = switch (match.group(2)) {
                case "m" -> 60;
                case "h" -> 3_600;
                default -> 86_400;
            };
            return Long.parseLong(match.group(1)) * unit / SPEED_UP + "s";
        });
        return SECONDS.matcher(shortened).replaceAll(match -> Long.toString(Long.parseLong(match.group()) / SPEED_UP));
    }
}
