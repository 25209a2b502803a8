package io.tailrace.executor.scrub;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.metrics.ExecutorMetrics;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.KafkaTimeouts;
import io.tailrace.kafka.client.Shared;
import io.tailrace.kafka.client.SharedKafka;
import io.tailrace.kafka.read.ConsumerPositions;
import io.tailrace.kafka.topic.KeyPartitions;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import javax.sql.DataSource;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.KafkaConsumer;
import org.apache.kafka.clients.consumer.OffsetAndMetadata;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Consumes {@code done} records from Kafka and erases the secrets of the finished rows in the database.
 *
 * <p>An offset is committed after its row is scrubbed or permanently rejected. A crash in between repeats the scrub,
 * which is idempotent. A locked or not yet visible row is retried while later rows proceed, and the committed offset
 * stays before it. A group that has lost its offsets begins again at the earliest record.
 *
 * <p>An event that a subscription still needs waits in the {@link WaitingTable}, which the scrubber reads between its
 * polls. The inbox is the only evidence that a subscription has finished, so no way to a handler has to report that.
 *
 * <p>The scrubber joins its group only once the settings or the database have a path to erase. It has its own thread and waits out database and broker outages. Its failures only raise the lag metric
 * and do not delay deliveries or handlers.
 */
public final class SecretScrubber implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(SecretScrubber.class);

    /** The wait after a failure, and between two retries of deferred rows. */
    private static final Duration BACKOFF = Duration.ofSeconds(1);

    /** The wait between two looks for stored paths while there is nothing to erase, and for corrected payloads. */
    private static final Duration IDLE_INTERVAL = Duration.ofSeconds(10);

    private static final Duration POLL_TIMEOUT = Duration.ofMillis(200);

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(2);

    /**
     * Also the number of rows that are retried between two polls. Every row may wait 100 ms for a lock, and the total
     * must stay below {@link KafkaTimeouts#MAX_POLL_INTERVAL}.
     */
    private static final int MAX_POLL_RECORDS = 200;

    /** Consumption pauses while this many rows await a retry. */
    private static final int MAX_DEFERRED = 500;

    private static final long NO_LAG = 0;

    private final TailraceConfig config;
    private final DataSource pool;
    private final RowScrubber rows;
    private final ExecutorMetrics metrics;
    private final InstantSource clock;
    private final BackgroundLoop loop =
            BackgroundLoop.paced("tailrace-executor-scrub", BACKOFF, this::run, this::failUnexpectedly);
    private boolean logged;

    /** Whether there has been something to erase. */
    private volatile boolean isActive;

    /** The epoch milliseconds of the oldest pending scrub, or {@link #NO_LAG}. */
    private volatile long lagSinceMillis;

    /** @param config a configuration with exactly one source */
    public SecretScrubber(TailraceConfig config, DataSource pool, ExecutorMetrics metrics, InstantSource clock) {
        this.config = config;
        this.pool = pool;
        this.rows = new RowScrubber(config, () -> Secrets.NONE, metrics);
        this.metrics = metrics;
        this.clock = clock;
    }

    public void start() {
        if (config.redact().scrubs()) {
            activate();
        }
        loop.start();
    }

    private void activate() {
        isActive = true;
        metrics.registerScrubLag(this::lagSeconds);
    }

    /** An outage is not worth a warning here, because most installations have nothing to erase. */
    private boolean hasStoredPaths() {
        try {
            return !rows.readSecrets(pool).isEmpty();
        } catch (SQLException outage) {
            LOG.debug("Failed to read the paths of secrets: {}", ScrubTable.describe(outage));
            return false;
        }
    }

    private double lagSeconds() {
        long since = lagSinceMillis;
        return since == NO_LAG ? 0 : Math.max(0, clock.millis() - since) / 1000.0;
    }

    private void markLagging(long since) {
        if (lagSinceMillis == NO_LAG || since < lagSinceMillis) {
            lagSinceMillis = since;
        }
    }

    @Override
    public void close() {
        loop.stop();
        loop.join(CLOSE_TIMEOUT.multipliedBy(2));
    }

    private Duration run() {
        try {
            if (!isActive) {
                if (!hasStoredPaths()) {
                    return IDLE_INTERVAL;
                }
                activate();
            }
            consume();
            return Duration.ZERO;
        } catch (KafkaException | SQLException outage) {
            logOutage(outage);
        } catch (RuntimeException bug) {
            LOG.error(
                    "Unexpected error while erasing secrets from finished rows; erasing is restarted: source={}",
                    config.source().name(),
                    bug);
        }
        markLagging(clock.millis());
        return BACKOFF;
    }

    /** After an {@link Error} a new consumer is likely to fail too, and each would rebalance the whole group. */
    private void failUnexpectedly(Throwable error) {
        LOG.error(
                "Erasing of secrets has stopped; finished rows keep their secrets until you restart the executor: source={}",
                config.source().name(),
                error);
        loop.stop();
        markLagging(clock.millis());
    }

    private String group() {
        return config.namespace().scrubGroup(config.source().name());
    }

    @SuppressWarnings({"deprecation", "removal"}) // kafka-clients 3.9 lacks the replacement.
    private void consume() throws SQLException {
        KafkaConsumer<byte[], byte[]> consumer = KafkaClients.consumer(settings());
        Shared<SharedKafka> clients = SharedKafka.hold(config.kafka());
        try (clients) {
            consumer.subscribe(config.topicNames().doneNotes());
            List<ScrubRequest> deferred = new ArrayList<>();
            Map<TopicPartition, OffsetAndMetadata> committed = Map.of();
            long lastRetryMillis = clock.millis();
            long nextDueMillis = clock.millis();
            long nextCorrectionsMillis = clock.millis();
            while (!loop.isStopped()) {
                consumer.resume(consumer.paused());
                if (deferred.size() >= MAX_DEFERRED) {
                    consumer.pause(consumer.assignment());
                }
                ConsumerRecords<byte[], byte[]> records =
                        consumer.poll(clock.millis() < nextDueMillis ? POLL_TIMEOUT : Duration.ZERO);
                // The new owner of a revoked partition reads its requests again.
                deferred.removeIf(request ->
                        !consumer.assignment().contains(request.requireNote().partition()));
                if (!deferred.isEmpty() && clock.millis() - lastRetryMillis >= BACKOFF.toMillis()) {
                    retryNext(deferred);
                    lastRetryMillis = clock.millis();
                }
                deferred.addAll(rows.scrub(pool, requests(records)));
                Map<TopicPartition, OffsetAndMetadata> offsets = finishedOffsets(consumer, deferred);
                if (!offsets.isEmpty() && !offsets.equals(committed)) {
                    consumer.commitSync(offsets);
                    committed = offsets;
                    logged = false;
                }
                if (clock.millis() >= nextDueMillis && !scrubDue()) {
                    nextDueMillis = clock.millis() + BACKOFF.toMillis();
                }
                if (clock.millis() >= nextCorrectionsMillis) {
                    scrubCorrections();
                    nextCorrectionsMillis = clock.millis() + IDLE_INTERVAL.toMillis();
                }
                if (isCaughtUp(consumer)) {
                    lagSinceMillis = deferred.stream()
                            .mapToLong(request -> request.requireNote().timestampMillis())
                            .min()
                            .orElse(NO_LAG);
                }
            }
        } finally {
            consumer.close(CLOSE_TIMEOUT);
        }
    }

    /** Returns whether more waiting requests may be due. A failure keeps the consumer in its group. */
    private boolean scrubDue() {
        try {
            List<ScrubRequest> due = rows.takeDue(pool, MAX_POLL_RECORDS);
            rows.scrub(pool, due);
            return due.size() == MAX_POLL_RECORDS;
        } catch (SQLException outage) {
            logOutage(outage);
            return false;
        }
    }

    private void scrubCorrections() {
        try {
            rows.scrubCorrections(pool);
        } catch (SQLException outage) {
            logOutage(outage);
        }
    }

    /** Retries the first requests. Those that fail again go to the end, so that each gets its turn. */
    private void retryNext(List<ScrubRequest> deferred) throws SQLException {
        List<ScrubRequest> next = deferred.subList(0, Math.min(deferred.size(), MAX_POLL_RECORDS));
        List<ScrubRequest> failed = rows.scrub(pool, next);
        next.clear();
        deferred.addAll(failed);
    }

    private List<ScrubRequest> requests(ConsumerRecords<byte[], byte[]> records) throws SQLException {
        // Read after the records, so that it has each path for which a router has requested a scrub.
        Secrets secrets = records.isEmpty() ? Secrets.NONE : rows.readSecrets(pool);
        List<ScrubRequest> requests = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            ScrubRequest.decode(record, config.ceSource(), secrets).ifPresent(requests::add);
        }
        requests.forEach(request -> markLagging(request.requireNote().timestampMillis()));
        return requests;
    }

    /**
     * Each partition's position, or its first deferred request. Positions include transaction markers: an offset left before
     * a marker falls out of range when retention deletes the marker.
     */
    private static Map<TopicPartition, OffsetAndMetadata> finishedOffsets(
            KafkaConsumer<?, ?> consumer, List<ScrubRequest> deferred) {
        Map<TopicPartition, Long> first = new HashMap<>(ConsumerPositions.known(consumer));
        deferred.forEach(request -> first.merge(
                request.requireNote().partition(), request.requireNote().offset(), Math::min));
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        first.forEach((partition, offset) -> offsets.put(partition, new OffsetAndMetadata(offset)));
        return offsets;
    }

    /** Considers only assigned partitions; other members report their own lag. */
    private static boolean isCaughtUp(KafkaConsumer<?, ?> consumer) {
        return !consumer.assignment().isEmpty()
                && consumer.assignment().stream()
                        .allMatch(partition -> consumer.currentLag(partition).orElse(1) == 0);
    }

    private Map<String, Object> settings() {
        Map<String, Object> settings = ClientSettings.consumer(config.kafka());
        settings.put(ConsumerConfig.GROUP_ID_CONFIG, group());
        settings.put(ConsumerConfig.AUTO_OFFSET_RESET_CONFIG, "earliest");
        KafkaTimeouts.addGroupMember(settings);
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, MAX_POLL_RECORDS);
        KeyPartitions.useAssignor(settings, config, KeyPartitions.OriginalCountRangeAssignor.class);
        return settings;
    }

    private void logOutage(Exception outage) {
        if (!logged) {
            logged = true;
            LOG.warn(
                    "Failed to erase secrets from finished rows; will retry: source={} {}",
                    config.source().name(),
                    // A trigger's error message may quote the row.
                    outage instanceof SQLException sqlError
                            ? ScrubTable.describe(sqlError)
                            : outage + KafkaErrors.advice(outage));
        }
    }
}
