package io.tailrace.cli;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.HttpConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.embedded.EmbeddedStack;
import io.tailrace.embedded.EmbeddedStartException;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.schema.Scope;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;
import java.util.concurrent.Callable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.Spec;

/** {@code dev}: everything on this machine, data kept. */
@Command(
        name = "dev",
        description = {
            "Run PostgreSQL, Kafka and all parts of Tailrace on this machine, without Docker, until Ctrl-C.",
            "The data survive a restart, and the other verbs find this stack by themselves when run in the same directory.",
            DevVerb.OPEN_TO_ALL
        },
        mixinStandardHelpOptions = true,
        footer = {
            "",
            "Examples:",
            "  tailrace dev",
            "  tailrace dev --data /tmp/shop",
            "  tailrace dev --no-executor",
            "",
            "From another terminal, in the same directory:",
            "  tailrace status",
            "  tailrace status --config /tmp/shop/tailrace.yml"
        })
final class DevVerb implements Callable<Integer> {

    /** Where the data stand unless said otherwise; the other verbs look for its configuration. */
    static final Path DIRECTORY = Path.of(".tailrace", "dev");

    static final String OPEN_TO_ALL =
            "Every user of this machine can reach both servers without a password, and run programs as you through PostgreSQL.";

    @Option(
            names = "--no-executor",
            description = "Run no executor, so that your application's executor gets the commands.")
    private boolean noExecutor;

    @Option(names = "--data", paramLabel = "<directory>", description = "Keep the data here (default: .tailrace/dev).")
    private Path directory = DIRECTORY;

    @Spec
    @SuppressWarnings("NullAway.Init") // by picocli
    private CommandSpec spec;

    @Override
    public Integer call() throws IOException, InterruptedException, SQLException {
        try (Lifetime lifetime = Lifetime.begin();
                FileChannel file = lockFile();
                FileLock lock = file.tryLock()) {
            Path data = directory.toRealPath();
            if (lock == null) {
                throw new VerbFailed(
                        "another `" + Called.name() + " dev` runs on " + data + "; stop it or choose another --data");
            }
            TailraceConfig config = DevConfig.in(data);
            Path yaml = data.resolve(DevConfig.FILE);
            Set<PartName> parts =
                    noExecutor ? EnumSet.of(PartName.ENGINE, PartName.ROUTER) : EnumSet.allOf(PartName.class);
            HandlerJars jars = new StartChecks(yaml).require(parts, true);
            HttpListener.requireFree(config.http());
            Service service = new Service(
                    config, parts, jars, new Reloading(yaml, text -> ConfigOption.read(DevConfig.FILE, text)));
            try (EmbeddedStack stack = servers(data, config)) {
                // Nobody else would stop it: it is a process of its own.
                lifetime.beforeGivingUp(() -> stack.postgres().stopImmediate());
                PrintWriter err = spec.commandLine().getErr();
                int exit;
                try {
                    prepare(stack, config);
                    exit = service.run(lifetime, err, () -> greet(stack, config, data));
                } catch (StartRefused refused) {
                    err.println("Refused: " + refused.getMessage());
                    exit = Exit.REFUSED;
                }
                if (exit != Exit.DONE) {
                    keepServers(
                            lifetime, stack.postgres().psqlLine(config.source().database()), yaml);
                }
                return exit;
            }
        }
    }

    private FileChannel lockFile() {
        try {
            // Some versions of createDirectories refuse a link to a directory.
            Path data = Files.isDirectory(directory) ? directory : Files.createDirectories(directory);
            return FileChannel.open(data.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (IOException unwritable) {
            throw new VerbFailed("Cannot write to %s: %s. Name a directory of your own with --data."
                    .formatted(directory.toAbsolutePath(), Failures.reason(unwritable)));
        }
    }

    /** The verbs that correct what stopped a part need the servers. */
    private void keepServers(Lifetime lifetime, String psql, Path yaml) throws InterruptedException {
        spec.commandLine().getErr().printf("""
                        The parts are stopped. PostgreSQL and Kafka keep running, so that you can correct this from another terminal:
                          %s
                          %s status --config '%s'
                        Then press Ctrl-C and start dev again.
                        """, psql, Called.name(), yaml).flush();
        lifetime.awaitEnd();
    }

    /** @throws VerbFailed naming the key of a port that is in use */
    private static EmbeddedStack servers(Path data, TailraceConfig config) {
        int kafka = DevConfig.kafkaPort(config);
        try {
            return EmbeddedStack.start(data, config.source().port(), kafka, false);
        } catch (EmbeddedStartException failed) {
            if (failed.takenPort().isEmpty()) {
                throw failed;
            }
            String key = failed.takenPort().getAsInt() == kafka ? "kafka.bootstrap-servers" : "source.port";
            throw new VerbFailed(
                    "%s It is %s in %s.".formatted(failed.getMessage(), key, data.resolve(DevConfig.FILE)));
        }
    }

    private static void prepare(EmbeddedStack stack, TailraceConfig config) throws SQLException {
        String database = config.source().database();
        if (!DevConfig.exists(stack, database)) {
            try {
                stack.postgres().createDatabase(database);
            } catch (IllegalArgumentException notPlain) {
                throw new ConfigRefused(
                        "source.database: dev makes a database only under a name of up to 63 letters, digits and _; choose such a name");
            }
        }
        try (Connection connection = SourceConnection.open(config.source())) {
            Schema.migrate(
                    connection,
                    config.source().tables(),
                    Scope.ALL,
                    Ownership.of(config.namespace(), config.source().name()));
        }
    }

    private void greet(EmbeddedStack stack, TailraceConfig config, Path data) {
        String psql = stack.postgres().psqlLine(config.source().database());
        String kafka = stack.broker().bootstrapServers();
        String namespace = config.namespace().value();
        PrintWriter out = spec.commandLine().getOut();
        out.printf(
                """

                Tailrace runs. Data and configuration: %s

                PostgreSQL  %s
                Kafka       kcat -b %s -L
                Metrics     %s
                Executor    %s

                %s

                Commit an event:
                  %s -c "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('sales.order-placed', 'order-1', '{\\"total\\": 42}')"
                See it arrive:
                  kcat -b %s -C -t %s.events.sales -o beginning -X isolation.level=read_committed -f '%%k %%s\\n'
                Look at it all:
                  %s status --config '%s'

                Ctrl-C stops it.
                """,
                data,
                psql,
                kafka,
                metrics(config.http()),
                noExecutor
                        ? "none here: commands wait for your application's executor"
                        : "runs the handlers in $TAILRACE_CLASSPATH",
                OPEN_TO_ALL,
                psql,
                kafka,
                namespace,
                Called.name(),
                data.resolve(DevConfig.FILE));
        out.flush();
    }

    private static String metrics(HttpConfig http) {
        if (!http.enabled()) {
            return "off (http.enabled)";
        }
        return http.port() == 0
                ? "on the port that the log names"
                : "http://%s:%d/metrics".formatted(http.host(), http.port());
    }
}
