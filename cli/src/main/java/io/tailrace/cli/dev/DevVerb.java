package io.tailrace.cli.dev;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.TerminalWriter;
import io.tailrace.cli.output.VerbFailedException;
import io.tailrace.cli.runtime.ClassList;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.runtime.HandlerJars;
import io.tailrace.cli.runtime.OfflineStartChecks;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.cli.runtime.TailraceService;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.HttpConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.PipelineTopics;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.EmbeddedStartException;
import io.tailrace.localservers.ServerPackage;
import io.tailrace.runtime.config.TextFile;
import io.tailrace.runtime.parts.MonitoringServer;
import io.tailrace.runtime.parts.PartType;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code dev} verb, which runs PostgreSQL, Kafka and Tailrace locally and keeps their data across restarts. */
@Command(
        name = "dev",
        description = {
            "Run PostgreSQL, Kafka and all parts of Tailrace on this machine, without Docker, until Ctrl-C.",
            "Data is kept across restarts. Other verbs use this stack by default when run in the same directory.",
            "The first start writes the ports to tailrace.yml in the data directory. To change them later, edit that file.",
            "PostgreSQL's password is generated, and kept in the file pgpass there. Verbs find it by themselves."
        },
        footer = {
            "  tailrace dev",
            "  tailrace dev --data /tmp/shop",
            "  tailrace dev --no-executor",
            "  tailrace dev --config tailrace.yml",
            "",
            "From another terminal, in the same directory:",
            "  tailrace status",
            "  tailrace status --config /tmp/shop/tailrace.yml"
        })
public final class DevVerb extends Verb {

    @Option(
            names = "--no-executor",
            description = "Run no executor, so that your application's executor gets the commands.")
    private boolean noExecutor;

    @Option(
            names = "--data",
            paramLabel = "<directory>",
            description = "Where the servers' data and the configuration are kept (default: .tailrace/dev).")
    private Path directory = ConfigOption.DEV_DIRECTORY;

    @Option(
            names = {"-c", "--config"},
            paramLabel = "<file>",
            description =
                    "Run your own configuration file, such as one with webhooks. The servers start on the ports that it names.")
    private @Nullable Path ownFile;

    @Mixin
    private final DevPorts ports = new DevPorts();

    @Override
    public Integer call() throws IOException, InterruptedException, SQLException {
        ports.requireValid();
        ServerPackage.requireInstalled();
        try (GracefulShutdown shutdown = GracefulShutdown.install();
                FileChannel file = openLockFile();
                FileLock lock = file.tryLock()) {
            Path data = directory.toRealPath();
            if (lock == null) {
                throw new VerbFailedException("another `" + ProgramName.get() + " dev` runs on " + data
                        + "; stop it or choose another --data");
            }
            Path yaml = ownFile == null
                    ? data.resolve(DevConfig.FILE_NAME)
                    : ownFile.toAbsolutePath().normalize();
            TailraceConfig config =
                    ownFile == null ? DevConfig.readOrCreate(data, ports) : DevConfig.readOwn(yaml, ports);
            Set<PartType> parts =
                    noExecutor ? EnumSet.of(PartType.ENGINE, PartType.ROUTER) : EnumSet.allOf(PartType.class);
            HandlerJars jars = new OfflineStartChecks(yaml).verify(parts, true);
            MonitoringServer.requireFreePort(config.http());
            if (ownFile != null) {
                DataDirectory.linkPassword(data, yaml, config.source().port());
            }
            TailraceService service = new TailraceService(config, parts, jars, ConfigOption.of(yaml));
            try (LocalServers stack = startServers(data, yaml, config, shutdown);
                    RunningConsole console = RunningConsole.startForDevelopment(config, data)) {
                PrintWriter err = err();
                int exitCode;
                try {
                    stack.requireMigrated();
                    new PipelineTopics(service.config()).createMissing();
                    exitCode = service.run(shutdown, err, () -> {
                        printBanner(stack, config, data, yaml, console.url());
                        ClassList.finish(true);
                    });
                } catch (StartRefused e) {
                    err.println(ProgramName.inMessage("Refused: " + e.getMessage()));
                    exitCode = ExitCodes.REFUSED;
                }
                if (exitCode != ExitCodes.OK) {
                    keepServersRunning(
                            shutdown, stack.postgres().psqlLine(config.source().database()), yaml);
                }
                return exitCode;
            }
        }
    }

    private FileChannel openLockFile() {
        try {
            DataDirectory.protect(directory);
            return FileChannel.open(directory.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new VerbFailedException("Cannot write to %s: %s. Specify a writable directory with --data."
                    .formatted(directory.toAbsolutePath(), TextFile.describeError(e)));
        }
    }

    /** Keeps the servers running until shutdown, because the user needs them to repair a failed part. */
    private void keepServersRunning(GracefulShutdown shutdown, String psql, Path yaml) throws InterruptedException {
        err().printf("""
                        The parts are stopped. PostgreSQL and Kafka keep running, so that you can correct this from another terminal in this directory:
                          %s
                          %s
                        Then press Ctrl-C and start dev again.
                        """, psql, commandLine("status", yaml));
        shutdown.awaitRequest();
    }

    /** @throws VerbFailedException if a port is in use, with its configuration key */
    private static LocalServers startServers(Path data, Path yaml, TailraceConfig config, GracefulShutdown shutdown) {
        int kafka = DevConfig.kafkaPort(config);
        try {
            return LocalServers.start(data, config, EmbeddedBroker.builder(), shutdown);
        } catch (EmbeddedStartException e) {
            if (e.takenPort().isEmpty()) {
                throw e;
            }
            String key = e.takenPort().getAsInt() == kafka ? "kafka.bootstrap-servers" : "source.port";
            throw new VerbFailedException("%s The port is set by %s in %s.".formatted(e.getMessage(), key, yaml));
        }
    }

    private void printBanner(LocalServers stack, TailraceConfig config, Path data, Path yaml, String console) {
        String psql = stack.postgres().psqlLine(config.source().database());
        String kafka = stack.broker().bootstrapServers();
        String namespace = config.namespace().value();
        PrintWriter out = out();
        out.printf(
                """

                Tailrace runs. Data and configuration: %s

                Console     %s
                PostgreSQL  %s
                JDBC        %s
                Password    export %s
                Kafka       kcat -b %s -L
                Metrics     %s
                Executor    %s

                Commit an event:
                  %s -c "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('sales.order-placed', 'order-1', '{\\"total\\": 42}')"
                See it arrive:
                  kcat -b %s -C -t %s.events.sales -o beginning -X isolation.level=read_committed -f '%%k %%s\\n'
                Check the status, and that no row is missing or doubled, from this directory:
                  %s
                  %s

                The tutorial in docs/start.md needs neither psql nor kcat.
                Ctrl-C stops it.
                """,
                ownFile == null ? data : data + " and " + yaml,
                console,
                psql,
                // Other output may go to a log.
                out instanceof TerminalWriter
                        ? stack.postgres().jdbcUrlWithPassword(config.source().database())
                        : stack.postgres().jdbcUrl(config.source().database()),
                stack.postgres().passwordVariable(),
                kafka,
                metricsAddress(config.http()),
                noExecutor
                        ? "none here: commands wait for your application's executor"
                        : ownFile == null
                                ? "runs the handlers in $TAILRACE_CLASSPATH; for webhooks, start with --config <file>"
                                : "runs the file's webhooks, and the handlers in $TAILRACE_CLASSPATH",
                psql,
                kafka,
                namespace,
                commandLine("status", yaml),
                commandLine("verify", yaml));
    }

    private static String commandLine(String verb, Path yaml) {
        return ProgramName.get() + " " + verb + (ConfigOption.isFoundByDefault(yaml) ? "" : " --config '" + yaml + "'");
    }

    private static String metricsAddress(HttpConfig http) {
        if (!http.enabled()) {
            return "off (http.enabled)";
        }
        return http.port() == 0
                ? "on the port shown in the log"
                : "http://%s:%d/metrics".formatted(http.host(), http.port());
    }
}
