package io.tailrace.benchmarks.harness;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.LocalPorts;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.localservers.harness.JavaProcess;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.io.File;
import java.io.IOException;
import java.net.HttpURLConnection;
import java.net.Proxy;
import java.net.URI;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;

/**
 * Runs a service with three subscriptions, three commands and one destination, as two processes of {@code tailrace run
 * engine router} and two of {@code tailrace run executor}. Each process has its own listener on every broker, so that the
 * brokers count it apart from the others and from their own traffic. Not thread-safe.
 */
public final class OrdinaryService {

    private static final Duration TIMEOUT = Duration.ofMinutes(5);
    private static final List<String> SUBSCRIPTIONS = List.of("billing", "shipping", "mail");
    private static final List<Class<?>> EVENT_HANDLERS = List.of(Billing.class, Shipping.class, Mail.class);

    final List<Instance> instances = List.of(
            new Instance("ENGINE1", "engine router"),
            new Instance("ENGINE2", "engine router"),
            new Instance("EXECUTOR1", "executor"),
            new Instance("EXECUTOR2", "executor"));

    /** The brokers' addresses for the benchmark's own clients. */
    final String kafka;

    final SqlRunner sql;

    private final BenchmarkEnvironment environment;

    /** Starts the servers and writes the configurations. The environment stops the servers and the processes. */
    OrdinaryService(BenchmarkEnvironment environment, int brokers, Map<String, String> settings)
            throws IOException, SQLException {
        this.environment = environment;
        kafka = environment.startBrokers(brokers, this::addListeners);
        BenchmarkPostgres postgres = environment.closeLater(BenchmarkPostgres.start(OutboxKind.TAILRACE));
        postgres.measured().clearBacklog();
        postgres.measured().resetSlot();
        sql = postgres.measured().sql();
        sql.execute("CREATE TABLE slow_effect (at timestamptz DEFAULT now())");
        declare(CommandHandler.class, List.of(Commands.class));
        declare(EventHandler.class, EVENT_HANDLERS);
        for (Instance instance : instances) {
            ConfigTree config = new ConfigTree(
                            postgres.port(), BenchmarkDatabase.MEASURED.name(), String.join(",", instance.addresses))
                    .set("http.port", instance.httpPort)
                    .set("router.instance-id", instance.listener)
                    .set("topics.replication", brokers)
                    .set("topics.min-insync-replicas", Math.min(brokers, 2))
                    .set("router.state-directory", instance.file("-state").toString());
            SUBSCRIPTIONS.forEach(name -> config.set("subscriptions." + name + ".events", List.of("sales.*")));
            settings.forEach(config::set);
            // JSON is YAML too.
            new ObjectMapper().writeValue(instance.file(".yml").toFile(), config.root());
        }
    }

    private void addListeners(EmbeddedBroker.Builder broker) {
        List<String> listeners = new ArrayList<>();
        for (Instance instance : instances) {
            String address = "127.0.0.1:" + LocalPorts.findFree();
            instance.addresses.add(address);
            listeners.add(instance.listener + "://" + address);
        }
        broker.setting("listeners", String.join(",", listeners))
                .setting("advertised.listeners", String.join(",", listeners))
                .setting(
                        "listener.security.protocol.map",
                        instances.stream()
                                .map(instance -> instance.listener + ":PLAINTEXT")
                                .collect(Collectors.joining(",")))
                .setting("metric.reporters", BrokerCounters.class.getName());
    }

    private void declare(Class<?> service, List<Class<?>> handlers) throws IOException {
        Path directory = Files.createDirectories(environment.file("handlers/META-INF/services"));
        Files.write(
                directory.resolve(service.getName()),
                handlers.stream().map(Class::getName).toList());
    }

    /** Inserts as many events as commands, each with its own key, and waits until all handlers have run. */
    void burst(int rows) throws SQLException {
        String numbers = "generate_series(1, " + rows + ") n";
        sql.execute(RowSql.write(OutboxKind.TAILRACE, numbers), """
                INSERT INTO %s (command_name, ordering_key, payload)
                SELECT 'step-' || n %% 3, 'order-' || n, '{}' FROM %s""".formatted(
                BenchmarkDatabase.tables().qualified(BenchmarkDatabase.tables().internalCommand()), numbers));
        long effects = rows * (SUBSCRIPTIONS.size() + 1L);
        if (!Wait.until(TIMEOUT, 200, () -> sql.number("SELECT count(*) FROM slow_effect") >= effects)) {
            throw new IllegalStateException("the burst was not handled within " + TIMEOUT);
        }
    }

    /** One of the service's processes, which can be started again after a stop. */
    final class Instance {

        final String listener;
        final String parts;
        private final List<String> addresses = new ArrayList<>();
        private final int httpPort = LocalPorts.findFree();
        private final List<JavaProcess> started = new ArrayList<>();

        private Instance(String listener, String parts) {
            this.listener = listener;
            this.parts = parts;
        }

        void start() {
            // No count depends on the compiler, and four JVMs start side by side.
            List<String> command = new ArrayList<>(JavaProcess.SHORT_LIFE);
            command.addAll(List.of("-Xmx512m", "-Dlogback.configurationFile=benchmarks-logback.xml"));
            command.addAll(List.of("io.tailrace.cli.Tailrace", "run"));
            command.addAll(List.of(parts.split(" ", -1)));
            command.addAll(List.of("--config", file(".yml").toString()));
            String classPath = JavaProcess.CLASS_PATH + File.pathSeparator + environment.file("handlers");
            started.add(environment.closeLater(new JavaProcess("run " + parts, classPath, command, file(".log"))));
        }

        void awaitReady() throws IOException {
            if (!Wait.until(TIMEOUT, 200, () -> !process().isAlive() || isReady())
                    || !process().isAlive()) {
                throw process().failure("did not become ready");
            }
        }

        private boolean isReady() throws IOException {
            URI address = URI.create("http://127.0.0.1:" + httpPort + "/health/ready");
            HttpURLConnection request = (HttpURLConnection) address.toURL().openConnection(Proxy.NO_PROXY);
            request.setReadTimeout(10_000);
            try {
                return request.getResponseCode() == HttpURLConnection.HTTP_OK;
            } catch (IOException _) {
                // The part does not listen yet.
                return false;
            } finally {
                request.disconnect();
            }
        }

        void stop() {
            process().terminate();
            process().awaitExit(TIMEOUT);
        }

        private JavaProcess process() {
            return started.getLast();
        }

        private Path file(String ending) {
            return environment.file(listener + ending);
        }
    }

    /** Holds the handler's connection for two seconds. */
    private static Result workSlowly(Connection connection) throws SQLException {
        SqlRunner.execute(connection, "INSERT INTO slow_effect SELECT now() FROM pg_sleep(2)");
        return Result.success();
    }

    public static final class Commands implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of("step-0", "step-1", "step-2");
        }

        @Override
        public Result handle(CommandContext command) throws SQLException {
            return workSlowly(command.connection());
        }
    }

    abstract static class Subscriber implements EventHandler {
        @Override
        public String subscription() {
            return SUBSCRIPTIONS.get(EVENT_HANDLERS.indexOf(getClass()));
        }

        @Override
        public Result handle(EventContext event) throws SQLException {
            return workSlowly(event.connection());
        }
    }

    public static final class Billing extends Subscriber {}

    public static final class Shipping extends Subscriber {}

    public static final class Mail extends Subscriber {}
}
