package io.tailrace.executor.scrub;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.GroupBeginning;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KeyPartitions;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.executor.claim.RowRefusal;
import io.tailrace.executor.metric.ExecutorMetrics;
import java.sql.SQLException;
import java.time.Duration;
import java.time.InstantSource;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import javax.sql.DataSource;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.CloseOptions;
import org.apache.kafka.clients.consumer.ConsumerConfig;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.clients.consumer.ConsumerRecords;
import org.apache.kafka.clients.consumer.InvalidOffsetException;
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
 * stays before it.
 *
 * <p>The scrubber has its own thread and waits out database and broker outages. Its failures only raise the lag metric
 * and do not delay deliveries or handlers.
 */
public final class Scrubber implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(Scrubber.class);

    private static final Duration POLL = Duration.ofMillis(200);

    private static final Duration LEAVE = Duration.ofSeconds(2);

    private static final Duration BEFORE_NEXT_TRY = Duration.ofSeconds(1);

    /** Every row of a poll may wait for a lock, and the total must stay below {@code max.poll.interval.ms}. */
    private static final int MOST_ROWS = 200;

    /** Consumption pauses while this many rows await a retry. */
    private static final int MOST_HELD = 500;

    private static final long NOTHING = 0;

    private final TailraceConfig config;
    private final NotedRows rows;
    private final ExecutorMetrics metrics;
    private final InstantSource clock;
    private final Secrets secrets;
    private final CountDownLatch stopping = new CountDownLatch(1);
    private final Thread thread = new Thread(this::run, "tailrace-executor-scrub");
    private boolean isBegun;
    private boolean told;

    /** The epoch milliseconds of the oldest pending scrub, or {@link #NOTHING}. */
    private volatile long behindSince;

    /** @param config a configuration with exactly one source */
    public Scrubber(TailraceConfig config, DataSource pool, ExecutorMetrics metrics, InstantSource clock) {
        this.config = config;
        this.rows = new NotedRows(pool, config.source().tables(), metrics);
        this.metrics = metrics;
        this.clock = clock;
        this.secrets = config.redact().secrets();
        this.thread.setDaemon(true);
    }

    public void start() {
        metrics.scrubs(this::lagSeconds);
        thread.start();
    }

    private double lagSeconds() {
        long since = behindSince;
        return since == NOTHING ? 0 : Math.max(0, clock.millis() - since) / 1000.0;
    }

    private void isBehind(long since) {
        if (behindSince == NOTHING || since < behindSince) {
            behindSince = since;
        }
    }

    @Override
    public void close() {
        stopping.countDown();
        try {
            thread.join(LEAVE.multipliedBy(2).toMillis());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }

    private void run() {
        while (stopping.getCount() > 0) {
            try {
                begin();
                listen();
            } catch (StartRefused | InvalidOffsetException gone) {
                isBehind(clock.millis());
                LOG.error(
                        "Scrubbing has stopped; finished rows keep their secrets until you correct this and restart the executor: source={} {}",
                        config.source().name(),
                        gone.getMessage());
                return;
            } catch (KafkaException | SQLException outage) {
                tell(outage);
                isBehind(clock.millis());
                pause();
            } catch (RuntimeException bug) {
                isBehind(clock.millis());
                LOG.error(
                        "Unexpected error while scrubbing; restarting the scrubber: source={}",
                        config.source().name(),
                        bug);
                pause();
            }
        }
    }

    private String group() {
        return config.namespace().scrubGroup(config.source().name());
    }

    private void begin() {
        if (isBegun) {
            return;
        }
        try (Admin admin = Clients.admin(config.kafka())) {
            List<TopicPartition> incomplete = new GroupBeginning(admin, config, group())
                    .ensure(config.topicNames().doneNotes());
            if (!incomplete.isEmpty()) {
                LOG.warn(
                        "Some finished rows may keep their secrets: Kafka deleted the records of their completion before they were read:"
                                + " source={} partitions={}",
                        config.source().name(),
                        incomplete);
            }
        }
        isBegun = true;
    }

    private void listen() throws SQLException {
        KafkaConsumer<byte[], byte[]> consumer = Clients.consumer(settings());
        try {
            consumer.subscribe(config.topicNames().doneNotes());

            List<Note> held = List.of();
            long triedAt = clock.millis();
            while (stopping.getCount() > 0) {
                consumer.resume(consumer.paused());
                if (held.size() >= MOST_HELD) {
                    consumer.pause(consumer.assignment());
                }
                ConsumerRecords<byte[], byte[]> records = consumer.poll(POLL);

                // Includes partitions that returned only transaction markers. An offset left before a marker falls out
                // of range when retention deletes the marker.
                Set<TopicPartition> passed = new HashSet<>(records.nextOffsets().keySet());
                List<Note> kept = new ArrayList<>(held);
                // The new owner of a revoked partition reads its requests again.
                kept.removeIf(note -> !consumer.assignment().contains(note.partition()));
                if (!kept.isEmpty() && clock.millis() - triedAt >= BEFORE_NEXT_TRY.toMillis()) {
                    kept.forEach(note -> passed.add(note.partition()));
                    kept = new ArrayList<>(rows.scrub(kept));
                    triedAt = clock.millis();
                }
                kept.addAll(rows.scrub(notes(records)));
                held = List.copyOf(kept);
                pass(consumer, passed, held);
            }
        } finally {
            consumer.close(CloseOptions.timeout(LEAVE));
        }
    }

    private List<Note> notes(ConsumerRecords<byte[], byte[]> records) {
        List<Note> notes = new ArrayList<>();
        for (ConsumerRecord<byte[], byte[]> record : records) {
            Note.of(record, config.ceSource(), secrets).ifPresent(notes::add);
        }
        notes.forEach(note -> isBehind(note.saidAt()));
        return notes;
    }

    /** Commits each partition up to its first deferred request. */
    private void pass(KafkaConsumer<?, ?> consumer, Set<TopicPartition> partitions, List<Note> held) {
        Map<TopicPartition, OffsetAndMetadata> offsets = new HashMap<>();
        for (TopicPartition partition : partitions) {
            long first = held.stream()
                    .filter(note -> note.partition().equals(partition))
                    .mapToLong(Note::offset)
                    .min()
                    .orElse(Long.MAX_VALUE);
            offsets.put(partition, new OffsetAndMetadata(Math.min(first, consumer.position(partition))));
        }
        if (!offsets.isEmpty()) {
            consumer.commitSync(offsets);
            told = false;
        }
        if (isCaughtUp(consumer)) {
            behindSince = held.stream().mapToLong(Note::saidAt).min().orElse(NOTHING);
        }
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
        settings.put(ConsumerConfig.MAX_POLL_RECORDS_CONFIG, MOST_ROWS);
        KeyPartitions.useAssignor(settings, config, KeyPartitions.Range.class);
        return settings;
    }

    private void tell(Exception outage) {
        if (!told) {
            told = true;
            LOG.warn(
                    "Failed to scrub finished rows; will retry: source={} {}",
                    config.source().name(),
                    // A trigger's error message may quote the row.
                    outage instanceof SQLException refused
                            ? RowRefusal.of(refused)
                            : outage + KafkaErrors.advice(outage));
        }
    }

    private void pause() {
        try {
            stopping.await(BEFORE_NEXT_TRY.toMillis(), TimeUnit.MILLISECONDS);
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
        }
    }
}
