package io.tailrace.testkit;

import io.tailrace.localservers.EmbeddedBroker;
import java.time.Duration;
import org.junit.jupiter.api.Assumptions;
import org.testcontainers.kafka.KafkaContainer;
import org.testcontainers.utility.DockerImageName;

/** The broker that the tests of one JVM share. */
public interface KafkaServer extends AutoCloseable {

    /** {@code in-process} (the default) or {@code testcontainers}, which the Maven profile {@code containers} sets. */
    String KIND_PROPERTY = "tailrace.test.kafka";

    /** The system property that overrides the container image. */
    String IMAGE_PROPERTY = "tailrace.test.kafka.image";

    String AUTHORIZER = "org.apache.kafka.metadata.authorizer.StandardAuthorizer";

    /** Returns the value for {@code bootstrap.servers}, which is stable across restarts. */
    String bootstrapServers();

    /** Stops the broker until {@link #start}. Aborts the calling test if this kind of broker cannot restart. */
    void stop();

    /** Restarts the broker on the same address and data. Does nothing if it is running. */
    void start();

    @Override
    void close();

    /** Starts the kind of broker that the system property names. */
    static KafkaServer launch() {
        String kind = System.getProperty(KIND_PROPERTY, "in-process");
        return switch (kind) {
            case "in-process" ->
                new InProcess(EmbeddedBroker.builder()
                        // Abort a killed client's transaction on time, not up to 10 s late. Only for tests: after a
                        // crash, the broker must lead its partitions again before this check runs.
                        .setting("transaction.abort.timed.out.transaction.cleanup.interval.ms", "500")
                        // Let tests detect a killed group member sooner than the default minimum of 6 s.
                        .setting("group.min.session.timeout.ms", "1000")
                        // The broker would register JMX beans for each of the tests' many clients and partitions.
                        .setting("metric.reporters", "")
                        .setting("metrics.jmx.exclude", ".*")
                        // Allow everything until a test adds an ACL: see Stack#forbidWrites.
                        .setting("authorizer.class.name", AUTHORIZER)
                        .setting("allow.everyone.if.no.acl.found", "true")
                        .start());
            case "testcontainers" -> Container.launch();
            default ->
                throw new IllegalArgumentException(
                        "-D" + KIND_PROPERTY + "=" + kind + ": expected in-process or testcontainers");
        };
    }

    /** A broker in this JVM. */
    record InProcess(EmbeddedBroker broker) implements KafkaServer {

        @Override
        public String bootstrapServers() {
            return broker.bootstrapServers();
        }

        @Override
        public void stop() {
            broker.stop();
        }

        @Override
        public void start() {
            broker.start();
        }

        @Override
        public void close() {
            broker.close();
        }
    }

    /** A broker in a Docker container, configured like the embedded one. */
    record Container(KafkaContainer container) implements KafkaServer {

        @SuppressWarnings("resource") // closed by Container.close()
        static Container launch() {
            KafkaContainer container = new KafkaContainer(
                            DockerImageName.parse(System.getProperty(IMAGE_PROPERTY, "apache/kafka:4.2.2"))
                                    .asCompatibleSubstituteFor("apache/kafka"))
                    .withEnv("KAFKA_AUTO_CREATE_TOPICS_ENABLE", "false")
                    .withEnv("KAFKA_OFFSETS_TOPIC_REPLICATION_FACTOR", "1")
                    .withEnv("KAFKA_OFFSETS_TOPIC_NUM_PARTITIONS", "5")
                    .withEnv("KAFKA_TRANSACTION_STATE_LOG_REPLICATION_FACTOR", "1")
                    .withEnv("KAFKA_TRANSACTION_STATE_LOG_MIN_ISR", "1")
                    .withEnv("KAFKA_TRANSACTION_STATE_LOG_NUM_PARTITIONS", "5")
                    .withEnv("KAFKA_TRANSACTION_ABORT_TIMED_OUT_TRANSACTION_CLEANUP_INTERVAL_MS", "500")
                    .withEnv("KAFKA_GROUP_MIN_SESSION_TIMEOUT_MS", "1000")
                    .withEnv("KAFKA_AUTHORIZER_CLASS_NAME", AUTHORIZER)
                    .withEnv("KAFKA_ALLOW_EVERYONE_IF_NO_ACL_FOUND", "true")
                    .withEnv("KAFKA_GROUP_INITIAL_REBALANCE_DELAY_MS", "0")
                    // The default of one minute is too short on a busy machine.
                    .withStartupTimeout(Duration.ofMinutes(5));
            container.start();
            return new Container(container);
        }

        @Override
        public String bootstrapServers() {
            return container.getBootstrapServers();
        }

        /** Unsupported, because a restarted container gets a different port. */
        @Override
        public void stop() {
            Assumptions.abort("A broker outage needs the in-process broker: run this test without -Pcontainers");
        }

        @Override
        public void start() {}

        @Override
        public void close() {
            container.stop();
        }
    }
}
