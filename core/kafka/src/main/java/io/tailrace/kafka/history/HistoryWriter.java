package io.tailrace.kafka.history;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.LoginRetryingProducer;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.topic.TopicProvisioner;
import java.time.Duration;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.apache.kafka.common.InvalidRecordException;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InvalidTimestampException;
import org.apache.kafka.common.errors.RecordTooLargeException;
import org.apache.kafka.common.errors.RetriableException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Sends a part's reports to Kafka, with its own thread, so that no failure here reaches a row. The parts of a process
 * share one producer for that. Thread-safe; single use.
 */
final class HistoryWriter implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(HistoryWriter.class);

    private static final long BUFFER_BYTES = 2 << 20;
    private static final Duration CALL_TIMEOUT = Duration.ofSeconds(10);
    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);
    private static final Duration MIN_RETRY_DELAY = Duration.ofSeconds(1);

    /** For problems that an operator must mend. Each refused call is a line in the broker's log. */
    private static final Duration MAX_RETRY_DELAY = Duration.ofMinutes(1);

    private final HistoryTopic topic;
    private final KafkaConfig kafka;
    private final String part;
    private final ReportBuffer buffer = new ReportBuffer(BUFFER_BYTES);
    private final BackgroundLoop loop;

    private volatile boolean mayCreateTopic;

    // Used only by the loop's thread.
    private @Nullable Shared<LoginRetryingProducer> producer;
    private Duration retryDelay = MIN_RETRY_DELAY;
    private String warnedOf = "";
    private boolean hasTried;

    HistoryWriter(TailraceConfig config, String part) {
        this.topic = new HistoryTopic(config);
        this.kafka = ClientSettings.withoutMetrics(config.kafka());
        this.part = part;
        this.loop = BackgroundLoop.paced(
                        "tailrace-history-writer-" + part,
                        MAX_RETRY_DELAY,
                        this::sendOrWait,
                        bug -> LOG.error("Unexpected error while writing the history; rows are not affected", bug))
                .whenEnded(this::finish);
    }

    void start() {
        loop.start();
    }

    /** Never blocks. */
    void write(Resolution resolution, Report report) {
        buffer.add(topic.record(resolution, report));
        loop.wake();
    }

    /** Says that the part has passed its checks. A part that refuses its settings must leave no topic behind. */
    void allowTopicCreation() {
        if (!mayCreateTopic) {
            mayCreateTopic = true;
            loop.wake();
        }
    }

    /** Waits up to a second for the last reports. */
    @Override
    public void close() {
        loop.stop();
        if (!loop.join(CLOSE_TIMEOUT)) {
            loop.stopNow();
        }
    }

    private Duration sendOrWait() {
        hasTried = true;
        try {
            sendAll();
            return MAX_RETRY_DELAY;
        } catch (StartRefused unusable) {
            onProblem(String.valueOf(unusable.getMessage()));
        } catch (KafkaException e) {
            // The part itself reports an outage.
            LOG.debug("The history of the {} waits for Kafka", part, e);
            if (!FailureKinds.hasCause(e, RetriableException.class)) {
                onProblem(KafkaErrors.describe(e, kafka, "Write"));
            }
        }
        disconnect();
        // Unlike the loop's own pause, this one does not end with the next report.
        loop.stopSignal().sleep(retryDelay);
        return Duration.ZERO;
    }

    private void onProblem(String problem) {
        retryDelay = Collections.min(List.of(retryDelay.multipliedBy(2), MAX_RETRY_DELAY));
        // Before its checks have passed, the part may be about to report the same cause.
        if (!problem.equals(warnedOf) && mayCreateTopic && !loop.isStopped()) {
            warnedOf = problem;
            LOG.warn(
                    "The {} cannot record its history, and keeps trying unless you set topics.history to false. Rows are not affected. Cause: {}",
                    part,
                    problem);
        }
    }

    private void sendAll() {
        if (producer == null && prepareTopic()) {
            producer = SharedKafka.producer("tailrace-history", producerSettings());
        }
        for (var next = buffer.next(); producer != null && next.isPresent(); next = buffer.next()) {
            send(producer.get(), next.get());
        }
    }

    private void send(LoginRetryingProducer connected, ProducerRecord<byte[], byte[]> record) {
        try {
            AdminCalls.await(connected.send(record, (_, _) -> {}));
        } catch (TopicAuthorizationException _) {
            throw missingRight("Write");
        } catch (KafkaException e) {
            if (e instanceof RecordTooLargeException
                    || e instanceof InvalidTimestampException
                    || e instanceof InvalidRecordException) {
                // The broker will never take this report, which must not block the later ones.
                buffer.remove(record);
            }
            throw e;
        }
        buffer.remove(record);
        retryDelay = MIN_RETRY_DELAY;
        if (!warnedOf.isEmpty()) {
            warnedOf = "";
            LOG.info("The {} records its history again", part);
        }
    }

    /** Returns whether the topic is there. A producer could make the broker create it, with the wrong settings. */
    private boolean prepareTopic() {
        Admin admin = KafkaClients.admin(ClientSettings.withShortTimeouts(kafka, CALL_TIMEOUT));
        try {
            int partitions = countPartitions(admin);
            if (partitions == 0 && topic.config().topics().autoCreate()) {
                return mayCreateTopic && create(admin);
            }
            Optional<String> problem = topic.problem(partitions);
            if (problem.isPresent()) {
                throw new StartRefused(problem.get());
            }
            return true;
        } finally {
            admin.close(Duration.ZERO);
        }
    }

    private int countPartitions(Admin admin) {
        try {
            return AdminCalls.describeExisting(admin, List.of(topic.name())).values().stream()
                    .mapToInt(found -> found.partitions().size())
                    .sum();
        } catch (TopicAuthorizationException _) {
            throw missingRight("Write");
        }
    }

    private boolean create(Admin admin) {
        try {
            AdminCalls.await(new TopicProvisioner(admin, kafka.bootstrapServers(), true)
                    .createAsync(topic.spec(), CALL_TIMEOUT)
                    .toCompletableFuture());
            return true;
        } catch (TopicAuthorizationException _) {
            throw missingRight("Create");
        }
    }

    private StartRefused missingRight(String operation) {
        return new StartRefused("an ACL is missing. "
                + KafkaErrors.grantAdvice(kafka.bootstrapServers(), operation, "--topic " + topic.name()));
    }

    private Map<String, Object> producerSettings() {
        Map<String, Object> settings = ClientSettings.producer(kafka);
        settings.put(ProducerConfig.COMPRESSION_TYPE_CONFIG, "gzip");
        settings.put(ProducerConfig.LINGER_MS_CONFIG, 0);
        settings.put(ProducerConfig.MAX_BLOCK_MS_CONFIG, CALL_TIMEOUT.toMillis());
        // Readers skip repeated reports, and an idempotent producer logs each refusal as an error.
        settings.put(ProducerConfig.ENABLE_IDEMPOTENCE_CONFIG, false);
        return settings;
    }

    private void finish() {
        try {
            // A refused start can end before the first step. After a failed step, another would only delay the stop.
            if (producer != null || !hasTried) {
                sendAll();
            }
        } catch (StartRefused | KafkaException e) {
            LOG.debug("The last reports of the {} are lost", part, e);
        } finally {
            disconnect();
        }
    }

    private void disconnect() {
        if (producer != null) {
            // An interrupt would make the close throw. The loop has its stop signal.
            var _ = Thread.interrupted();
            producer.close();
            producer = null;
        }
    }
}
