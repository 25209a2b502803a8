package io.tailrace.benchmarks;

import com.fasterxml.jackson.databind.node.ObjectNode;
import io.tailrace.benchmarks.Rounds.Series;
import io.tailrace.benchmarks.contender.Contender;
import io.tailrace.benchmarks.contender.EventKind;
import io.tailrace.benchmarks.contender.ReceivedEvents;
import io.tailrace.benchmarks.harness.BenchmarkEnvironment;
import io.tailrace.benchmarks.harness.BusyCore;
import io.tailrace.benchmarks.harness.CommandTurns;
import io.tailrace.benchmarks.harness.CommandTurns.Work;
import io.tailrace.benchmarks.harness.EventTurns;
import io.tailrace.benchmarks.harness.InsertForm;
import io.tailrace.benchmarks.harness.InsertTrial;
import io.tailrace.benchmarks.harness.ReceivingTurns;
import io.tailrace.benchmarks.harness.RunningContender;
import io.tailrace.benchmarks.harness.Turn;
import io.tailrace.benchmarks.harness.WebhookTurns;
import io.tailrace.benchmarks.harness.WebhookTurns.Sender;
import io.tailrace.testkit.RegistryServer;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.EnumMap;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Compares Tailrace's defaults with its peers on each kind of work, in one table ({@code run table}). Lines with the
 * same contenders share their JVMs, so that these warm up only once.
 */
@Command(name = "table", description = "Compares the defaults with the peers on each kind of work, in one table.")
final class TableBenchmark extends Benchmark {

    /** At 1,000, the writers and the servers alone nearly fill two slow cores, and the figure is that of their queues. */
    private static final int EVENTS_PER_SECOND = 200;

    /** Leaves the processor mostly idle, and still gives a turn a hundred rows. */
    static final int FEW_EVENTS_PER_SECOND = 25;

    /** Each of these also has a handler's transaction. */
    private static final int RECEIVED_PER_SECOND = 100;

    /** The 99th percentile needs its rows. */
    private static final int TURN_SECONDS = 4;

    /** About 20 s. It grows with {@code --time}, because the age of a snapshot matters. */
    private static final int HELD_BURSTS = 7;

    /** About what a service takes that commits a transaction for each request. */
    static final int SLOW_RECEIVER_MILLIS = 20;

    /** About what a flush takes on network storage, or with a synchronous standby. */
    static final Duration SLOW_FLUSH = Duration.ofMillis(2);

    @Option(
            names = "--lines",
            split = ",",
            defaultValue = "insert,backlog,latency,headroom,cold,commands,slow-commits,import,spring,cluster",
            description = "Lines to measure: ${COMPLETION-CANDIDATES}.")
    private List<TableLine> lines = new ArrayList<>();

    @Option(names = "--warm-up", defaultValue = "100", description = "Percent of the usual caps of the warm-ups.")
    private int warmUpPercent;

    @Option(names = "--time", defaultValue = "100", description = "Percent of the usual time to measure each line.")
    private int timePercent;

    @Option(names = "--rows", defaultValue = "100000", description = "Rows in a backlog, and commands in the import.")
    private int rows;

    @Option(names = "--cluster-rate", defaultValue = "100", description = "Events per second on three brokers.")
    private int clusterRate;

    final TableResults results = new TableResults();

    /** Starts contenders, and returns the turns of each line that they serve. */
    private interface Comparison {
        Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> start(BenchmarkEnvironment environment)
                throws Exception;
    }

    @Override
    void prepare() {
        options.requireRange("--warm-up", warmUpPercent, 0, 10_000);
        options.requireRange("--time", timePercent, 0, 10_000);
        options.requireRange("--rows", rows, 1_000, 200_000);
        options.requireRange("--cluster-rate", clusterRate, 2, 10_000);
        options.require(rows % EventTurns.PER_TRANSACTION == 0, "--rows must be a multiple of 100");
    }

    @Override
    void measure() {
        measure(this::inserts, TableLine.INSERT);
        measure(this::events, TableLine.BACKLOG, TableLine.LATENCY, TableLine.HEADROOM);
        measure(
                this::commands,
                TableLine.COLD,
                TableLine.COMMANDS,
                TableLine.SLOW_COMMITS,
                TableLine.VACUUM,
                TableLine.IMPORT);
        measure(this::spring, TableLine.SPRING);
        measure(this::cluster, TableLine.CLUSTER);
        measure(this::webhooks, TableLine.WEBHOOKS);
        measure(this::receiving, TableLine.RECEIVING, TableLine.RECEIVING_LATENCY);
        measure(this::contracts, TableLine.CONTRACTS);
    }

    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> inserts(BenchmarkEnvironment environment)
            throws Exception {
        InsertTrial trial = InsertTrial.start(environment);
        return Map.of(
                TableLine.INSERT,
                Stream.of(InsertForm.values())
                        .map(form -> turn(Subject.valueOf(form.name()), () -> trial.turn(form)))
                        .toList());
    }

    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> events(BenchmarkEnvironment environment)
            throws Exception {
        List<RunningContender> running =
                environment.start(List.of(Contender.EVENT_ROUTER, Contender.TAILRACE_EVENTS), 1);
        EventTurns peer = new EventTurns(environment, running.get(0));
        EventTurns own = new EventTurns(environment, running.get(1));
        Callable<Turn> peerLatency = () -> peer.latency(EVENTS_PER_SECOND, TURN_SECONDS);
        Callable<Turn> ownLatency = () -> own.latency(EVENTS_PER_SECOND, TURN_SECONDS);
        return Map.of(
                TableLine.LATENCY,
                List.of(turn(Subject.LATENCY_PEER, peerLatency), turn(Subject.LATENCY, ownLatency)),
                TableLine.HEADROOM,
                List.of(
                        turn(Subject.LOW_RATE_PEER, () -> peer.latency(FEW_EVENTS_PER_SECOND, TURN_SECONDS)),
                        turn(Subject.LOW_RATE, () -> own.latency(FEW_EVENTS_PER_SECOND, TURN_SECONDS)),
                        turn(Subject.BUSY_CORE_PEER, () -> BusyCore.during(peerLatency)),
                        turn(Subject.BUSY_CORE, () -> BusyCore.during(ownLatency))),
                TableLine.BACKLOG,
                List.of(
                        turn(Subject.BACKLOG_PEER, () -> peer.backlog(rows)),
                        turn(Subject.BACKLOG, () -> own.backlog(rows))));
    }

    /** A peer stands in the middle of its subjects, so that its turn is close to each of theirs. */
    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> commands(BenchmarkEnvironment environment)
            throws Exception {
        List<RunningContender> running =
                environment.start(List.of(Contender.DB_SCHEDULER, Contender.TAILRACE_COMMANDS), 1);
        CommandTurns peer = new CommandTurns(environment, running.get(0));
        CommandTurns own = new CommandTurns(environment, running.get(1));
        int bursts = Math.max(1, HELD_BURSTS * timePercent / 100);
        return Map.of(
                TableLine.COLD,
                List.of(
                        turn(Subject.COLD_PEER, () -> peer.rate(Work.COMMAND)),
                        turn(Subject.COLD, () -> own.rate(Work.COMMAND))),
                TableLine.COMMANDS,
                List.of(
                        turn(Subject.COMMANDS, () -> own.rate(Work.COMMAND)),
                        turn(Subject.COMMANDS_PEER, () -> peer.rate(Work.COMMAND)),
                        turn(Subject.COMMANDS_SHARED, () -> own.rate(Work.SHARED_COMMAND))),
                TableLine.SLOW_COMMITS,
                List.of(
                        turn(Subject.SLOW_COMMITS_PEER, () -> peer.rateWithSlowCommits(Work.COMMAND, SLOW_FLUSH)),
                        turn(Subject.SLOW_COMMITS, () -> own.rateWithSlowCommits(Work.COMMAND, SLOW_FLUSH))),
                TableLine.VACUUM,
                List.of(
                        turn(Subject.UNHELD_PEER, () -> peer.rate(Work.COMMAND, bursts, false)),
                        turn(Subject.HELD_PEER, () -> peer.rate(Work.COMMAND, bursts, true)),
                        turn(Subject.UNHELD, () -> own.rate(Work.COMMAND, bursts, false)),
                        turn(Subject.HELD, () -> own.rate(Work.COMMAND, bursts, true))),
                TableLine.IMPORT,
                List.of(turn(Subject.IMPORT, () -> own.behindImport(rows))));
    }

    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> spring(BenchmarkEnvironment environment)
            throws Exception {
        List<RunningContender> running =
                environment.start(List.of(Contender.DB_SCHEDULER_SPRING, Contender.TAILRACE_SPRING), 1);
        CommandTurns peer = new CommandTurns(environment, running.get(0));
        CommandTurns own = new CommandTurns(environment, running.get(1));
        return Map.of(
                TableLine.SPRING,
                List.of(
                        turn(Subject.SPRING, () -> own.rate(Work.COMMAND)),
                        turn(Subject.SPRING_PEER, () -> peer.rate(Work.COMMAND)),
                        turn(Subject.SPRING_SHARED, () -> own.rate(Work.SHARED_COMMAND)),
                        turn(Subject.SPRING_EVENTS, () -> own.rate(Work.SHARED_EVENT))));
    }

    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> cluster(BenchmarkEnvironment environment)
            throws Exception {
        List<RunningContender> running =
                environment.start(List.of(Contender.KAFKA_CONNECT, Contender.TAILRACE_EVENTS), 3);
        EventTurns peer = new EventTurns(environment, running.get(0));
        EventTurns own = new EventTurns(environment, running.get(1));
        return Map.of(
                TableLine.CLUSTER,
                List.of(
                        turn(Subject.CLUSTER_PEER, () -> peer.latency(clusterRate, TURN_SECONDS)),
                        turn(Subject.CLUSTER, () -> own.latency(clusterRate, TURN_SECONDS))));
    }

    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> webhooks(BenchmarkEnvironment environment)
            throws Exception {
        WebhookTurns turns = new WebhookTurns(environment, List.of(Sender.values()));
        return Map.of(
                TableLine.WEBHOOKS,
                List.of(
                        turn(Subject.WEBHOOKS, () -> turns.rate(Sender.COMMANDS, 0)),
                        turn(Subject.WEBHOOKS_PEER, () -> turns.rate(Sender.PLAIN_CLIENT, 0)),
                        turn(Subject.WEBHOOK_EVENTS, () -> turns.rate(Sender.SUBSCRIPTION, 0)),
                        turn(Subject.SLOW_WEBHOOKS, () -> turns.rate(Sender.COMMANDS, SLOW_RECEIVER_MILLIS)),
                        turn(Subject.SLOW_WEBHOOKS_PEER, () -> turns.rate(Sender.PLAIN_CLIENT, SLOW_RECEIVER_MILLIS)),
                        turn(
                                Subject.SLOW_WEBHOOK_EVENTS,
                                () -> turns.rate(Sender.SUBSCRIPTION, SLOW_RECEIVER_MILLIS))));
    }

    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> receiving(BenchmarkEnvironment environment)
            throws Exception {
        List<RunningContender> running =
                environment.start(List.of(Contender.KAFKA_LISTENER, Contender.TAILRACE_RECEIVING), 1);
        ReceivingTurns peer = new ReceivingTurns(environment, running.get(0));
        ReceivingTurns own = new ReceivingTurns(environment, running.get(1));
        return Map.of(
                TableLine.RECEIVING,
                List.of(
                        turn(Subject.RECEIVING_PEER, () -> peer.backlog(ReceivedEvents.NAME, rows)),
                        turn(Subject.RECEIVING, () -> own.backlog(ReceivedEvents.NAME, rows)),
                        turn(Subject.RECEIVING_SHARED_PEER, () -> peer.backlog(ReceivedEvents.SHARED_NAME, rows)),
                        turn(Subject.RECEIVING_SHARED, () -> own.backlog(ReceivedEvents.SHARED_NAME, rows))),
                TableLine.RECEIVING_LATENCY,
                List.of(
                        turn(Subject.RECEIVING_LATENCY_PEER, () -> peer.latency(RECEIVED_PER_SECOND, TURN_SECONDS)),
                        turn(Subject.RECEIVING_LATENCY, () -> own.latency(RECEIVED_PER_SECOND, TURN_SECONDS))));
    }

    /** One JVM delivers all kinds, because two JVMs can differ by more than a contract costs. */
    private Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> contracts(BenchmarkEnvironment environment)
            throws Exception {
        String registry = "--registry=" + RegistryServer.shared().url();
        RunningContender running = environment
                .start(List.of(Contender.TAILRACE_CONTRACTS), 1, registry)
                .getFirst();
        EventTurns plain = new EventTurns(environment, running, EventKind.PLAIN);
        EventTurns encoded = new EventTurns(environment, running, EventKind.ENCODED);
        EventTurns checked = new EventTurns(environment, running, EventKind.CHECKED);
        // Half a backlog leaves time for twice as many rounds.
        int half = rows / 2 / EventTurns.PER_TRANSACTION * EventTurns.PER_TRANSACTION;
        return Map.of(
                TableLine.CONTRACTS,
                List.of(
                        turn(Subject.AVRO, () -> encoded.backlog(half)),
                        turn(Subject.WITHOUT_CONTRACT, () -> plain.backlog(half)),
                        turn(Subject.JSON_SCHEMA, () -> checked.backlog(half))));
    }

    private static Map.Entry<Subject, Callable<Turn>> turn(Subject subject, Callable<Turn> turn) {
        return Map.entry(subject, turn);
    }

    /** After a line has failed, the next one gets new servers and contenders. */
    private void measure(Comparison comparison, TableLine... served) {
        Deque<TableLine> pending =
                Stream.of(served).filter(lines::contains).collect(Collectors.toCollection(ArrayDeque::new));
        while (!pending.isEmpty()) {
            progress("starting the servers and contenders of " + pending);
            try (BenchmarkEnvironment environment = new BenchmarkEnvironment(options)) {
                Map<TableLine, List<Map.Entry<Subject, Callable<Turn>>>> turns =
                        new EnumMap<>(comparison.start(environment));
                boolean isCold = true;
                for (; !pending.isEmpty(); pending.remove()) {
                    TableLine line = pending.element();
                    Duration cap = seconds(line.warmUpSeconds + (isCold ? missedWarmUp(line) : 0), warmUpPercent);
                    // An import is too long for a warm-up, and the line of held-back vacuum has the same handlers.
                    TableLine warming = line == TableLine.IMPORT || line == TableLine.VACUUM ? TableLine.COLD : line;
                    if (!cap.isZero()) {
                        warmUp(line, rounds(environment, turns.getOrDefault(warming, List.of())), cap);
                    }
                    measure(line, rounds(environment, turns.getOrDefault(line, List.of())));
                    isCold = false;
                }
            } catch (Exception e) {
                hasFailed = true;
                String failed = pending.isEmpty()
                        ? "After its last turn, one of " + List.of(served)
                        : "The line " + pending.remove();
                progress(results.note(
                        "%s failed: %s",
                        failed, String.valueOf(e).lines().findFirst().orElse("")));
                e.printStackTrace(System.err);
            }
        }
    }

    /** The seconds for which earlier lines warm up a line's JVMs in a whole table. */
    private static int missedWarmUp(TableLine line) {
        return switch (line) {
            case LATENCY, HEADROOM -> TableLine.BACKLOG.warmUpSeconds;
            case COMMANDS, SLOW_COMMITS, VACUUM, IMPORT -> TableLine.COLD.measuredSeconds;
            case RECEIVING_LATENCY -> TableLine.RECEIVING.warmUpSeconds;
            case INSERT, BACKLOG, COLD, SPRING, CLUSTER, WEBHOOKS, RECEIVING, CONTRACTS -> 0;
        };
    }

    private void warmUp(TableLine line, Rounds rounds, Duration cap) throws Exception {
        progress("warming up for " + line);
        Series series = rounds.warmUp(cap);
        progress(results.note(
                "%s: the warm-up %s after %.0f s, with the compilers at %.2f cores.",
                line,
                series.compilerCores() < Rounds.SETTLED_CORES ? "settled" : "hit its cap",
                series.seconds(),
                series.compilerCores()));
    }

    private void measure(TableLine line, Rounds rounds) throws Exception {
        progress("measuring " + line);
        Series series = rounds.measure(seconds(line.measuredSeconds, timePercent));
        progress(results.note(
                "%s: measured for %.0f s, with the compilers at %.2f cores.",
                line, series.seconds(), series.compilerCores()));
        results.add(series.rounds()).forEach(System.err::println);
    }

    private static Rounds rounds(BenchmarkEnvironment environment, List<Map.Entry<Subject, Callable<Turn>>> turns) {
        return new Rounds(turns, InstantSource.system(), environment::compilerTime, Benchmark::progress);
    }

    private static Duration seconds(int usual, int percent) {
        return Duration.ofMillis(10L * usual * percent);
    }

    @Override
    void putSettings(ObjectNode settings) {
        settings.put("warmUpPercent", warmUpPercent)
                .put("timePercent", timePercent)
                .put("rows", rows)
                .put("latencyRowsPerSecond", EVENTS_PER_SECOND)
                .put("receivedRowsPerSecond", RECEIVED_PER_SECOND)
                .put("clusterRowsPerSecond", clusterRate);
    }

    @Override
    void putResults(BenchmarkReport report) {
        results.putInto(report);
        report.line("Latency at %,d rows/s on one broker and %,d on three; backlog and import of %,d rows; heap %s."
                .formatted(EVENTS_PER_SECOND, clusterRate, rows, options.heap()));
        if (lines.contains(TableLine.RECEIVING_LATENCY)) {
            report.line("Latency of received events at %,d rows/s.".formatted(RECEIVED_PER_SECOND));
        }
    }
}
