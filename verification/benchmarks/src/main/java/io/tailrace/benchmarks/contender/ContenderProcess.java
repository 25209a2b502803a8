package io.tailrace.benchmarks.contender;

import io.tailrace.embedded.harness.Wait;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.time.Duration;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/**
 * Main class of the JVM in which one contender is measured. If the warm-up database has rows, a separate pipeline drains
 * them first, so that the measured one starts with compiled code and empty queues. The constants are the lines
 * exchanged with the harness.
 */
@Command(name = "contender")
public final class ContenderProcess implements Callable<Integer> {

    /** Reports that the warm-up is over and the pipeline processes live rows. */
    public static final String FOLLOWING = "following";

    /** Asks a process in live mode to report the resources that it has used so far, and to forget them. */
    public static final String RESET = "reset";

    /** Asks a process that drains on request to drain the backlog with a new pipeline. */
    public static final String DRAIN = "drain";

    /** As {@link #DRAIN}, but the time runs until the harness sends {@link #SEEN}. */
    public static final String DRAIN_UNTIL_SEEN = "drain until seen";

    /** Says that a consumer has received the last row. */
    public static final String SEEN = "seen";

    /** Followed by {@link ResourceUsage#json()}: answers {@link #RESET} or a request to drain. */
    public static final String ANSWER = "answer ";

    /** Followed by {@link ResourceUsage#json()}. In live mode it covers the time from {@link #FOLLOWING} or {@link #RESET}. */
    public static final String RESULT = "result ";

    /** Followed by a row count: asks a process in live mode to exit after it has delivered that many rows. */
    public static final String STOP = "stop ";

    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(60);

    @Option(names = "--contender", required = true)
    private String contender = "";

    @Option(names = "--postgres-port", required = true)
    private int postgresPort;

    @Option(names = "--postmaster", required = true, description = "process id of the PostgreSQL server")
    private long postmaster;

    @Option(names = "--kafka", required = true)
    private String kafka = "";

    @Option(names = "--warm-rows", required = true, description = "backlog in the warm-up database")
    private long warmRows;

    @Option(names = "--rows", description = "backlog in the measured database; omit it to process live rows")
    private long rows;

    @Option(names = "--on-request", description = "drains the backlog whenever the harness asks")
    private boolean onRequest;

    @Option(names = "--upkeep", description = "adds upkeep to Tailrace's parts; nothing may then empty the tables")
    private boolean upkeep;

    @Option(names = "--arrivals", description = "file in which a read-only contender records arrival times")
    private @Nullable Path arrivals;

    @Option(names = "--receiver-port", description = "port of the receiver that hangs; adds the noisy handlers")
    private @Nullable Integer receiverPort;

    @Option(names = "--set", description = "overrides a setting of the contender")
    private Map<String, String> settings = new HashMap<>();

    private final BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));

    private ContenderProcess() {}

    /** Exits with 0, or with 1 after printing the cause to standard error. */
    public static void main(String[] arguments) {
        int status = new CommandLine(new ContenderProcess()).execute(arguments);
        // Ends any leftover threads and writes the flight recording.
        System.exit(status);
    }

    @Override
    public Integer call() throws Exception {
        Contender selected = Contender.of(contender);
        ServerAddresses servers = new ServerAddresses(postgresPort, kafka);
        HeapMonitor heap = new HeapMonitor();
        if (warmRows > 0) {
            try (ContenderPipeline warm = ContenderPipeline.of(
                    selected, servers, BenchmarkDatabase.WARM_UP, Optional.empty(), Optional.empty(), settings)) {
                var unused = new DrainMeter(warm, heap, postmaster).run(warmRows);
            }
        }
        if (onRequest) {
            drainOnRequest(selected, servers, heap);
            return 0;
        }
        Optional<Noise> noise = Optional.ofNullable(receiverPort).map(Noise::new);
        System.gc();
        try (ContenderPipeline pipeline = ContenderPipeline.of(
                selected, servers, BenchmarkDatabase.MEASURED, Optional.ofNullable(arrivals), noise, settings)) {
            if (upkeep && pipeline instanceof TailracePipeline tailrace) {
                tailrace.addUpkeep();
            }
            if (rows > 0) {
                report(RESULT
                        + new DrainMeter(pipeline, heap, postmaster).run(rows).json());
            } else {
                pipeline.start();
                report(FOLLOWING);
                try {
                    report(RESULT + measureUntilStop(pipeline, heap).json());
                } finally {
                    noise.ifPresent(Noise::end);
                }
            }
        }
        return 0;
    }

    /** Answers only after the pipeline has closed, so that this JVM is idle while another contender has its turn. */
    private void drainOnRequest(Contender selected, ServerAddresses servers, HeapMonitor heap) throws IOException {
        for (String line = in.readLine(); DRAIN.equals(line) || DRAIN_UNTIL_SEEN.equals(line); line = in.readLine()) {
            DrainMeter.End end = line.equals(DRAIN) ? () -> {} : this::awaitSeen;
            ResourceUsage measured;
            System.gc();
            try (ContenderPipeline pipeline = ContenderPipeline.of(
                    selected, servers, BenchmarkDatabase.MEASURED, Optional.empty(), Optional.empty(), settings)) {
                measured = new DrainMeter(pipeline, heap, postmaster).run(rows, end);
            }
            report(ANSWER + measured.json());
        }
    }

    private void awaitSeen() throws IOException {
        String line = in.readLine();
        if (!SEEN.equals(line)) {
            throw new IllegalStateException("expected '" + SEEN + "' from the parent process, read '" + line + "'");
        }
    }

    private ResourceUsage measureUntilStop(ContenderPipeline pipeline, HeapMonitor heap) throws IOException {
        while (true) {
            CpuTimes before = CpuTimes.now(postmaster);
            long startNanos = System.nanoTime();
            long delivered = pipeline.delivered();
            heap.reset();
            String line = in.readLine();
            boolean isLast = !RESET.equals(line);
            if (isLast) {
                awaitRows(pipeline, line);
            }
            ResourceUsage measured = new DrainMeter(pipeline, heap, postmaster)
                    .measureSince(startNanos, before, pipeline.delivered() - delivered, 0);
            if (isLast) {
                return measured;
            }
            report(ANSWER + measured.json());
        }
    }

    private static void awaitRows(ContenderPipeline pipeline, @Nullable String line) {
        if (line == null || !line.startsWith(STOP)) {
            throw new IllegalStateException("expected '" + STOP + "' from the parent process, read '" + line + "'");
        }
        long expected = Long.parseLong(line.substring(STOP.length()));
        if (!Wait.until(STOP_TIMEOUT, 10, () -> pipeline.delivered() >= expected)) {
            throw new IllegalStateException("the benchmark run is incomplete: it delivered %d rows of %d"
                    .formatted(pipeline.delivered(), expected));
        }
    }

    private static void report(String line) {
        System.out.println(line);
        System.out.flush();
    }
}
