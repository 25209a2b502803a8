package io.tailrace.benchmarks.contender;

import io.tailrace.benchmarks.spring.DbSchedulerService;
import io.tailrace.benchmarks.spring.TailraceService;
import io.tailrace.executor.handler.Handlers;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.Callable;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** Main class of the JVM in which one contender runs. The constants are the lines exchanged with the harness. */
@Command(name = "contender")
public final class ContenderProcess implements Callable<Integer> {

    /** Reports that the pipeline has been started. */
    public static final String STARTED = "started";

    /** Asks for the resources used so far. The answer is this word, followed by {@link ResourceUsage#json()}. */
    public static final String USAGE = "usage ";

    /** Asks the plain HTTP client for a burst. The first number, the end and the payload follow, separated by spaces. */
    public static final String POST = "post ";

    /** Asks the process to stop its pipeline and exit. */
    public static final String STOP = "stop";

    @Option(names = "--contender", required = true)
    private Contender contender = Contender.TAILRACE_COMMANDS;

    @Option(names = "--postgres-port", required = true)
    private int postgresPort;

    @Option(names = "--postmaster", required = true, description = "process id of the PostgreSQL server")
    private long postmaster;

    @Option(names = "--kafka", required = true)
    private String kafka = "";

    @Option(
            names = "--receiver-port",
            description = "port of the webhooks' receiver; adds the noisy handlers to commands")
    private @Nullable Integer receiverPort;

    @Option(names = "--registry", description = "URL of the schema registry")
    private String registry = "";

    @Option(names = "--set", description = "overrides a setting of the contender")
    private Map<String, String> settings = new HashMap<>();

    private ContenderProcess() {}

    /** Exits with 0, or with 1 after printing the cause to standard error. */
    public static void main(String[] arguments) {
        int status = new CommandLine(new ContenderProcess()).execute(arguments);
        // Ends any leftover threads and writes the flight recording.
        System.exit(status);
    }

    @Override
    public Integer call() throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        HeapMonitor heap = new HeapMonitor();
        Optional<Noise> noise = Optional.ofNullable(receiverPort).map(Noise::new);
        try (ContenderPipeline pipeline = pipeline(noise)) {
            pipeline.start();
            System.out.println(STARTED);
            try {
                for (String line = in.readLine(); line != null && !line.equals(STOP); line = in.readLine()) {
                    if (line.startsWith(POST) && pipeline instanceof HttpClientPipeline client) {
                        String[] burst = line.substring(POST.length()).split(" ", 3);
                        client.post(Integer.parseInt(burst[0]), Integer.parseInt(burst[1]), burst[2]);
                        continue;
                    }
                    // Throws if the pipeline has failed.
                    var _ = pipeline.delivered();
                    System.out.println(USAGE + new ResourceUsage(CpuTimes.now(postmaster), heap.maxMiB()).json());
                    heap.reset();
                }
            } finally {
                noise.ifPresent(Noise::end);
            }
        }
        return 0;
    }

    private ContenderPipeline pipeline(Optional<Noise> noise) {
        ServerAddresses servers = new ServerAddresses(postgresPort, kafka);
        BenchmarkDatabase database = BenchmarkDatabase.MEASURED;
        return switch (contender) {
            case EVENT_ROUTER -> new EventRouterPipeline(servers, database, settings);
            case KAFKA_CONNECT -> new ConnectPipeline(servers, database, settings);
            case DB_SCHEDULER -> new DbSchedulerPipeline(servers.jdbcUrl(database), PollerSettings.of(settings), noise);
            case DB_SCHEDULER_SPRING -> new DbSchedulerService(servers, database, settings);
            case HTTP_CLIENT -> new HttpClientPipeline(Objects.requireNonNull(receiverPort), settings);
            case KAFKA_LISTENER -> new ListenerPipeline(servers, database, settings);
            case TAILRACE_EVENTS ->
                new TailracePipeline(servers, database, settings)
                        .withEngine()
                        .withRouter()
                        .withUpkeep();
            case TAILRACE_COMMANDS ->
                new TailracePipeline(servers, database, settings)
                        .withEngine()
                        .withRouter()
                        .withExecutor(noise)
                        .withUpkeep();
            case TAILRACE_SHARING ->
                new TailracePipeline(servers, database, settings)
                        .withSharingHandlers()
                        .withEngine()
                        .withRouter()
                        .withUpkeep();
            case TAILRACE_SPRING -> new TailraceService(servers, database, settings);
            case TAILRACE_WEBHOOKS ->
                new TailracePipeline(servers, database, settings)
                        .withWebhooks(Objects.requireNonNull(receiverPort))
                        .withEngine()
                        .withRouter()
                        .withExecutor()
                        .withUpkeep();
            case TAILRACE_CONTRACTS ->
                new TailracePipeline(servers, database, settings)
                        .withContracts(registry)
                        .withEngine()
                        .withRouter()
                        .withUpkeep();
            case TAILRACE_RECEIVING ->
                new TailracePipeline(servers, database, settings)
                        .withInbound()
                        .withEngine()
                        .withRouter()
                        .withExecutor(Handlers.builder()
                                .add(new ReceivedEvents.Handler(false))
                                .add(new ReceivedEvents.Handler(true))
                                .build())
                        .withUpkeep();
        };
    }
}
