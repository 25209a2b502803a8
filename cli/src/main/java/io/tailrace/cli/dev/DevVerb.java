package io.tailrace.cli.dev;

import io.tailrace.cli.config.ConfigOption;
import io.tailrace.cli.config.TextFile;
import io.tailrace.cli.output.Called;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.VerbFailed;
import io.tailrace.cli.runtime.HandlerJars;
import io.tailrace.cli.runtime.HttpListener;
import io.tailrace.cli.runtime.Lifetime;
import io.tailrace.cli.runtime.PartName;
import io.tailrace.cli.runtime.Service;
import io.tailrace.cli.runtime.StartChecks;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.HttpConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.embedded.EmbeddedStack;
import io.tailrace.embedded.EmbeddedStartException;
import java.io.IOException;
import java.io.PrintWriter;
import java.nio.channels.FileChannel;
import java.nio.channels.FileLock;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Set;
import picocli.CommandLine.Command;
import picocli.CommandLine.Option;

/** The {@code dev} verb, which runs PostgreSQL, Kafka and Tailrace locally and keeps their data across restarts. */
@Command(
        name = "dev",
        description = {
            "Run PostgreSQL, Kafka and all parts of Tailrace on this machine, without Docker, until Ctrl-C.",
            "Data is kept across restarts. Other verbs use this stack by default when run in the same directory.",
            DevVerb.OPEN_TO_ALL
        },
        footer = {
            "  tailrace dev",
            "  tailrace dev --data /tmp/shop",
            "  tailrace dev --no-executor",
            "",
            "From another terminal, in the same directory:",
            "  tailrace status",
            "  tailrace status --config /tmp/shop/tailrace.yml"
        })
public final class DevVerb extends Verb {

    static final String OPEN_TO_ALL =
            "Every user of this machine can reach both servers without a password, and run programs as you through PostgreSQL.";

    @Option(
            names = "--no-executor",
            description = "Run no executor, so that your application's executor gets the commands.")
    private boolean noExecutor;

    @Option(names = "--data", paramLabel = "<directory>", description = "Data directory (default: .tailrace/dev).")
    private Path directory = ConfigOption.DEV_DIRECTORY;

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
            Service service = new Service(config, parts, jars, ConfigOption.of(yaml));
            try (EmbeddedStack stack = servers(data, config)) {
                // PostgreSQL is a separate process and would outlive the JVM.
                lifetime.beforeGivingUp(() -> stack.postgres().stopImmediate());
                PrintWriter err = err();
                int exit;
                try {
                    DevConfig.prepare(stack, config);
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
            throw new VerbFailed("Cannot write to %s: %s. Specify a writable directory with --data."
                    .formatted(directory.toAbsolutePath(), TextFile.reason(unwritable)));
        }
    }

    /** Keeps the servers running until shutdown, because the user needs them to repair a failed part. */
    private void keepServers(Lifetime lifetime, String psql, Path yaml) throws InterruptedException {
        err().printf("""
                        The parts are stopped. PostgreSQL and Kafka keep running, so that you can correct this from another terminal:
                          %s
                          %s status --config '%s'
                        Then press Ctrl-C and start dev again.
                        """, psql, Called.name(), yaml);
        lifetime.awaitEnd();
    }

    /** @throws VerbFailed if a port is in use, with its configuration key */
    private static EmbeddedStack servers(Path data, TailraceConfig config) {
        int kafka = DevConfig.kafkaPort(config);
        try {
            return EmbeddedStack.start(data, config.source().port(), kafka, false);
        } catch (EmbeddedStartException failed) {
            if (failed.takenPort().isEmpty()) {
                throw failed;
            }
            String key = failed.takenPort().getAsInt() == kafka ? "kafka.bootstrap-servers" : "source.port";
            throw new VerbFailed("%s The port is set by %s in %s."
                    .formatted(failed.getMessage(), key, data.resolve(DevConfig.FILE)));
        }
    }

    private void greet(EmbeddedStack stack, TailraceConfig config, Path data) {
        String psql = stack.postgres().psqlLine(config.source().database());
        String kafka = stack.broker().bootstrapServers();
        String namespace = config.namespace().value();
        PrintWriter out = out();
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
                Check the status:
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
    }

    private static String metrics(HttpConfig http) {
        if (!http.enabled()) {
            return "off (http.enabled)";
        }
        return http.port() == 0
                ? "on the port shown in the log"
                : "http://%s:%d/metrics".formatted(http.host(), http.port());
    }
}
