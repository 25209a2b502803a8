package io.tailrace.localservers;

import java.io.IOException;
import java.io.OutputStream;
import java.io.PrintStream;
import java.io.Reader;
import java.nio.channels.FileChannel;
import java.nio.channels.OverlappingFileLockException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.StandardOpenOption;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;
import kafka.server.KafkaConfig;
import kafka.server.KafkaRaftServer;
import org.apache.kafka.common.Uuid;
import org.apache.kafka.common.utils.Time;
import org.apache.kafka.common.utils.internals.Exit;
import org.apache.kafka.metadata.storage.Formatter;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs a Kafka broker in this JVM, as a combined KRaft broker and controller on the loopback address. Automatic topic
 * creation is off.
 */
public final class EmbeddedBroker extends EmbeddedServer {

    private static final Logger LOG = LoggerFactory.getLogger(EmbeddedBroker.class);
    private static final int NODE = 1;
    private static final String CLIENT_LISTENER = "PLAINTEXT";
    private static final String CONTROLLER_LISTENER = "CONTROLLER";
    private static final String RACK = "broker.rack";
    private static final int START_TIMEOUT_SECONDS = 300;
    private static final int STOP_TIMEOUT_SECONDS = 15;

    private final int advertisedPort;
    private final boolean hasMarkerFix;
    /** The node that runs the controller; null if this node does. */
    private final @Nullable EmbeddedBroker controllerNode;

    /** Null unless this node is one of several controllers. */
    private final @Nullable Quorum quorum;

    private final int joiningNode;
    private int controllerPort;
    private @Nullable KafkaRaftServer server;

    private EmbeddedBroker(Builder builder) {
        super("Kafka", "tailrace-broker-", builder);
        this.advertisedPort = builder.advertisedPort;
        this.hasMarkerFix = builder.hasMarkerFix;
        this.controllerNode = builder.controllerNode;
        this.quorum = builder.quorum;
        this.joiningNode = builder.joiningNode;
    }

    /**
     * A node's place in a cluster whose nodes are all brokers and controllers.
     *
     * @param node counts from 1
     * @param controllerPorts of all nodes, in the order of their ids
     */
    public record Quorum(String clusterId, int node, List<Integer> controllerPorts) {

        private String voters() {
            return IntStream.range(0, controllerPorts.size())
                    .mapToObj(i -> (i + 1) + "@127.0.0.1:" + controllerPorts.get(i))
                    .collect(Collectors.joining(","));
        }
    }

    /** Defaults: a free port, a temporary data directory, stopped at the latest when the JVM exits. */
    public static Builder builder() {
        return new Builder();
    }

    /** Not thread-safe. */
    public static final class Builder extends Options<Builder> {
        private int advertisedPort;
        private boolean hasMarkerFix = true;
        private @Nullable EmbeddedBroker controllerNode;
        private @Nullable Quorum quorum;
        private int joiningNode;

        private Builder() {
            settings.put("auto.create.topics.enable", "false");
            settings.put(RACK, TransactionMarkerFix.RACK);
            settings.put("default.replication.factor", "1");
            settings.put("min.insync.replicas", "1");
            settings.put("num.partitions", "1");
            settings.put("offsets.topic.replication.factor", "1");
            settings.put("offsets.topic.num.partitions", "5");
            settings.put("transaction.state.log.replication.factor", "1");
            settings.put("transaction.state.log.min.isr", "1");
            settings.put("transaction.state.log.num.partitions", "5");
            settings.put("share.coordinator.state.topic.replication.factor", "1");
            settings.put("share.coordinator.state.topic.min.isr", "1");
            settings.put("share.coordinator.state.topic.num.partitions", "1");
            settings.put("group.initial.rebalance.delay.ms", "0");
            // After SIGKILL, the broker can register again only when its old session has expired: 9 s by default.
            settings.put("broker.session.timeout.ms", "4000");
            settings.put("broker.heartbeat.interval.ms", "1000");
            settings.put("initial.broker.registration.timeout.ms", Integer.toString(START_TIMEOUT_SECONDS * 1000));
            // The cleaner's default map takes 128 MB of heap; here logs are small.
            settings.put("log.cleaner.threads", "1");
            settings.put("log.cleaner.dedupe.buffer.size", "4194304");
            settings.put("log.cleaner.io.buffer.size", "262144");
            settings.put("num.network.threads", "2");
            settings.put("num.io.threads", "4");
            settings.put("background.threads", "2");
        }

        @Override
        Builder self() {
            return this;
        }

        /** Shortens the broker's wait for a transaction that follows another at once, as the manual recommends. */
        public Builder quickTransactions() {
            return setting("add.partitions.to.txn.retry.backoff.ms", "2");
        }

        /** Sets the port advertised to clients, for example a proxy's. 0 advertises the broker's own port. */
        public Builder advertisedPort(int value) {
            this.advertisedPort = value;
            return this;
        }

        /** Joins a running broker's cluster as a second node without a controller. The first node must not be restarted. */
        public Builder joining(EmbeddedBroker running) {
            return joining(running, NODE + 1);
        }

        /** As {@link #joining(EmbeddedBroker)}, with a node id from 2 up, so that several brokers can join. */
        public Builder joining(EmbeddedBroker running, int node) {
            this.controllerNode = running;
            this.joiningNode = node;
            return this;
        }

        /** Leaves out the workaround for KAFKA-20734, to test how a released broker drops transaction markers. */
        public Builder withoutMarkerFix() {
            this.hasMarkerFix = false;
            settings.remove(RACK, TransactionMarkerFix.RACK);
            return this;
        }

        /**
         * Returns to Kafka's defaults, except for what a single node needs, automatic topic creation, and the first
         * rebalance, which Kafka's own {@code server.properties} does not delay either.
         */
        public Builder withKafkaDefaults() {
            String kept = ".*(replication.factor|min.isr)|auto.create.topics.enable|group.initial.rebalance.delay.ms";
            settings.keySet().removeIf(name -> !name.equals(RACK) && !name.matches(kept));
            return this;
        }

        /** Makes this one of three or more nodes, with Kafka's default timeouts and replication of its own topics. */
        public Builder memberOf(Quorum value) {
            this.quorum = value;
            settings.keySet().removeIf(name -> name.endsWith(".ms") || name.matches(".*(replication.factor|min.isr)"));
            return this;
        }

        /** A broker setting; replaces the default of the same name. Listeners are added to the built-in ones. */
        public Builder setting(String name, String value) {
            settings.put(name, value);
            return this;
        }

        /** @throws EmbeddedStartException if the port or the data are in use, or the broker does not come up */
        public EmbeddedBroker start() {
            EmbeddedBroker broker = new EmbeddedBroker(this);
            broker.open();
            return broker;
        }
    }

    /** Returns the value for {@code bootstrap.servers}. */
    public String bootstrapServers() {
        return "127.0.0.1:" + port();
    }

    @Override
    public synchronized boolean isRunning() {
        return server != null;
    }

    /** Stops gracefully. Waits at most 15 s, because the broker's quorum client can spin forever. */
    @Override
    public synchronized void stop() {
        KafkaRaftServer stopping = server;
        if (stopping == null) {
            return;
        }
        server = null;
        Thread stopper = new Thread(
                () -> {
                    stopping.shutdown();
                    stopping.awaitShutdown();
                },
                "tailrace-broker-stop");
        stopper.setDaemon(true);
        stopper.start();
        try {
            stopper.join(TimeUnit.SECONDS.toMillis(STOP_TIMEOUT_SECONDS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        if (stopper.isAlive()) {
            LOG.warn(
                    "Kafka on port {} did not stop within {} s; its threads are left running",
                    port,
                    STOP_TIMEOUT_SECONDS);
        } else {
            LOG.info("Kafka on port {} stopped", port);
        }
    }

    @Override
    void startServer() {
        requireUnusedData();
        try {
            if (quorum != null) {
                controllerPort = quorum.controllerPorts().get(quorum.node() - 1);
            } else {
                controllerPort = controllerNode == null ? LocalPorts.findFree() : controllerNode.controllerPort;
            }
            server = startWithoutExit(new KafkaConfig(configuration(), false));
        } catch (RuntimeException e) {
            throw new EmbeddedStartException(
                    "Kafka did not start on port " + port + " in " + data + ": " + BrokerAdvice.explain(e), e);
        }
        LOG.info("Kafka started on port {}, data in {}", port, data);
    }

    /** Kafka takes this lock only after its controller has written to the metadata log, which damages a running broker. */
    private void requireUnusedData() {
        boolean inUse;
        try (FileChannel lock = FileChannel.open(data.resolve(".lock"), StandardOpenOption.WRITE)) {
            inUse = lock.tryLock() == null;
        } catch (OverlappingFileLockException byThisJvm) {
            inUse = true;
        } catch (IOException _) {
            // No broker has left the file, or Kafka reports why it cannot be written.
            inUse = false;
        }
        if (inUse) {
            throw new EmbeddedStartException(
                    "Another Kafka is using " + data + ". Stop it, or choose another directory.");
        }
    }

    /**
     * Starts the broker and turns its attempts to exit the JVM into exceptions. A failing broker may exit from any
     * thread, while the starting thread waits forever. Kafka's exit procedure is global, so brokers start one at a
     * time.
     */
    private KafkaRaftServer startWithoutExit(KafkaConfig config) {
        synchronized (EmbeddedBroker.class) {
            CompletableFuture<KafkaRaftServer> outcome = new CompletableFuture<>();
            Exit.Procedure failStartup = (status, _) -> {
                IllegalStateException reason = new IllegalStateException(
                        "the broker exited with status " + status + "; see its log for the cause");
                outcome.completeExceptionally(reason);
                throw reason;
            };
            Exit.setExitProcedure(failStartup);
            Exit.setHaltProcedure(failStartup);
            Thread starter = new Thread(() -> startup(config, outcome), "tailrace-broker-start");
            starter.setDaemon(true);
            starter.start();
            try {
                return outcome.get(START_TIMEOUT_SECONDS, TimeUnit.SECONDS);
            } catch (ExecutionException e) {
                throw new IllegalStateException(e.getCause());
            } catch (TimeoutException e) {
                throw new IllegalStateException(
                        "Kafka's startup did not finish within " + START_TIMEOUT_SECONDS + " s", e);
            } catch (InterruptedException e) {
                Thread.currentThread().interrupt();
                throw new IllegalStateException("interrupted while waiting for Kafka to start", e);
            } finally {
                Exit.resetExitProcedure();
                Exit.resetHaltProcedure();
            }
        }
    }

    /** Shuts the broker down again if the outcome has already failed when startup finishes. */
    private void startup(KafkaConfig config, CompletableFuture<KafkaRaftServer> outcome) {
        KafkaRaftServer starting = null;
        try {
            starting = new KafkaRaftServer(config, Time.SYSTEM);
            if (hasMarkerFix) {
                TransactionMarkerFix.applyDuring(starting, outcome);
            }
            starting.startup();
            if (outcome.complete(starting)) {
                return;
            }
        } catch (RuntimeException | Error e) {
            outcome.completeExceptionally(e);
        }
        if (starting != null) {
            starting.shutdown();
        }
    }

    private Map<String, String> configuration() {
        Map<String, String> all = new LinkedHashMap<>(settings);
        String clientListener = CLIENT_LISTENER + "://127.0.0.1:" + port;
        all.put("process.roles", controllerNode == null ? "broker,controller" : "broker");
        all.put("node.id", Integer.toString(node()));
        all.put("controller.quorum.voters", quorum == null ? NODE + "@127.0.0.1:" + controllerPort : quorum.voters());
        all.put(
                "listeners",
                controllerNode == null
                        ? clientListener + "," + CONTROLLER_LISTENER + "://127.0.0.1:" + controllerPort
                        : clientListener);
        all.put(
                "advertised.listeners",
                CLIENT_LISTENER + "://127.0.0.1:" + (advertisedPort == 0 ? port : advertisedPort));
        all.put("listener.security.protocol.map", CLIENT_LISTENER + ":PLAINTEXT," + CONTROLLER_LISTENER + ":PLAINTEXT");
        Stream.of("listeners", "advertised.listeners", "listener.security.protocol.map")
                .filter(settings::containsKey)
                .forEach(name -> all.put(name, all.get(name) + "," + settings.get(name)));
        all.put("inter.broker.listener.name", CLIENT_LISTENER);
        all.put("controller.listener.names", CONTROLLER_LISTENER);
        if ("controller".equals(settings.get("process.roles"))) {
            all.put("process.roles", "controller");
            all.put("listeners", CONTROLLER_LISTENER + "://127.0.0.1:" + controllerPort);
            all.remove("advertised.listeners");
        }
        all.put("log.dirs", data.toString());
        return all;
    }

    @Override
    void prepareData() {
        if (Files.exists(data.resolve("meta.properties"))) {
            return;
        }
        try {
            new Formatter()
                    .setPrintStream(new PrintStream(OutputStream.nullOutputStream(), false, StandardCharsets.UTF_8))
                    .setClusterId(initialClusterId())
                    .setNodeId(node())
                    .setControllerListenerName(CONTROLLER_LISTENER)
                    .setMetadataLogDirectory(data.toString())
                    .addDirectory(data.toString())
                    .run();
        } catch (IOException e) {
            throw new EmbeddedStartException("Cannot write Kafka's data directory " + data + ": " + e, e);
        } catch (Exception e) {
            throw new EmbeddedStartException("Cannot format " + data + " for Kafka: " + e, e);
        }
    }

    private String initialClusterId() throws IOException {
        if (quorum != null) {
            return quorum.clusterId();
        }
        return controllerNode == null ? Uuid.randomUuid().toString() : controllerNode.clusterId();
    }

    private int node() {
        if (quorum != null) {
            return quorum.node();
        }
        return controllerNode == null ? NODE : joiningNode;
    }

    private String clusterId() throws IOException {
        Properties meta = new Properties();
        try (Reader reader = Files.newBufferedReader(data.resolve("meta.properties"))) {
            meta.load(reader);
        }
        return meta.getProperty("cluster.id");
    }
}
