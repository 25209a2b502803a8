package io.tailrace.benchmarks;

import static java.util.stream.Collectors.joining;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.Footprint;
import io.tailrace.benchmarks.harness.FootprintTrial;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.function.Function;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Counts what one service takes from its servers, which hosted ones limit or charge for ({@code run footprint}). */
@Command(name = "footprint", description = "Counts the partitions, connections, requests and logins of one service.")
final class FootprintBenchmark extends Benchmark {

    @Option(names = "--brokers", defaultValue = "3", description = "1 or 3.")
    private int brokers;

    @Nullable
    Footprint footprint;

    @Override
    void prepare() {
        options.refuse("--heap", "--java", "--jfr", "--peer");
        options.require(brokers == 1 || brokers == 3, "--brokers must be 1 or 3");
    }

    @Override
    void measure() throws Exception {
        try (BenchmarkEnvironment environment = new BenchmarkEnvironment(options)) {
            footprint = new FootprintTrial(environment, brokers, options.settingsOf(Contender.TAILRACE_COMMANDS)).run();
        }
    }

    @Override
    void putSettings(ObjectNode settings) {
        settings.put("brokers", brokers)
                .put("burstRows", FootprintTrial.BURST_ROWS)
                .put("settleSeconds", FootprintTrial.SETTLE_SECONDS)
                .put("idleSeconds", FootprintTrial.IDLE_SECONDS);
    }

    @Override
    void putResults(BenchmarkReport report) {
        Footprint measured = Objects.requireNonNull(footprint);
        report.json.putPOJO("footprint", measured);
        report.markdown(List.of("one service on " + brokers + " broker(s)", "count"), summary(measured));
        report.markdown(
                List.of("idle request", "a second"),
                largestFirst(measured.requestsPerSecondByType())
                        .map(type -> List.of(type.getKey(), rate(type.getValue())))
                        .toList());
        report.markdown(
                List.of("in both of run", "client id", "clients", "connections", "requests a second"),
                measured.clients().stream()
                        .map(each -> List.of(
                                each.process(),
                                each.id(),
                                Long.toString(each.connected()),
                                Long.toString(each.connections()),
                                inOneLine(each.requestsPerSecondByType(), FootprintBenchmark::rate)))
                        .toList());
        measured.logins()
                .forEach((occasion, logins) -> report.line("Logins in the %.0f s of the %s: %s"
                        .formatted(logins.seconds(), occasion, inOneLine(logins.byClientId(), String::valueOf))));
        measured.databaseConnections()
                .forEach((moment, sessions) ->
                        report.line("Database connections " + moment + ": " + inOneLine(sessions, String::valueOf)));
    }

    private static List<List<String>> summary(Footprint measured) {
        List<List<String>> rows = new ArrayList<>();
        rows.add(List.of("topics", Integer.toString(measured.topics())));
        rows.add(
                List.of("partitions (compacted)", measured.partitions() + " (" + measured.compactedPartitions() + ")"));
        rows.add(List.of("Kafka connections", Long.toString(measured.connections())));
        rows.add(List.of("idle requests a second", Long.toString(Math.round(measured.requestsPerSecond()))));
        measured.logins()
                .forEach((occasion, logins) -> rows.add(List.of(
                        "logins for the " + occasion + " (on the busiest broker)",
                        logins.total() + " (" + logins.onBusiestBroker() + ")")));
        measured.databaseConnections()
                .forEach((moment, sessions) -> rows.add(List.of(
                        "database connections " + moment,
                        Long.toString(sessions.values().stream()
                                .mapToLong(Long::longValue)
                                .sum()))));
        return rows;
    }

    private static <T extends Comparable<T>> String inOneLine(Map<String, T> counts, Function<T, String> text) {
        return largestFirst(counts)
                .map(each -> each.getKey() + " " + text.apply(each.getValue()))
                .collect(joining(", "));
    }

    private static <T extends Comparable<T>> Stream<Map.Entry<String, T>> largestFirst(Map<String, T> counts) {
        return counts.entrySet().stream()
                .sorted(Map.Entry.<String, T>comparingByValue().reversed());
    }

    private static String rate(double perSecond) {
        return String.format(Locale.ROOT, "%.2f", perSecond);
    }
}
