package io.tailrace.operations.deadletter;

import io.tailrace.broker.CompactedTopicReader.LatestRecord;
import io.tailrace.broker.DeadLetterLog;
import io.tailrace.broker.TopicFollower;
import io.tailrace.contract.config.TailraceConfig;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Keeps the dead letters of one channel in memory, without payloads. Each call reads only new records. Thread-safe. */
final class DeadLetterIndex {

    /** How long an index that did not fit stays unused. */
    private static final Duration RETRY_DELAY = Duration.ofMinutes(10);

    private final String channel;
    private final TopicFollower topic;
    private final AtomicLong freeBytes;
    private final Clock clock = Clock.systemUTC();

    private DeadLetterSummarizer summarizer = new DeadLetterSummarizer();
    private DeadLetterLog<SortableLetter> log;
    private @Nullable List<DeadLetter> sorted;
    private long usedBytes;
    private Instant retryAt = Instant.MIN;

    /** @param freeBytes the remaining heap budget, which the indexes of all channels share */
    DeadLetterIndex(TailraceConfig config, String channel, AtomicLong freeBytes) {
        this.channel = channel;
        this.topic = new TopicFollower(config.kafka(), config.topicNames().deadLetters(channel), clock);
        this.freeBytes = freeBytes;
        this.log = new DeadLetterLog<>(channel, this::summarize);
    }

    /** Returns all current dead letters in order, as an immutable list; empty if they exceed the heap budget. */
    synchronized Optional<List<DeadLetter>> current(Duration timeout) {
        if (clock.instant().isBefore(retryAt)) {
            return Optional.empty();
        }
        try {
            topic.catchUp(timeout, this::clear, this::add);
        } catch (BudgetExceeded e) {
            clear();
            retryAt = clock.instant().plus(RETRY_DELAY);
            return Optional.empty();
        }
        if (sorted == null) {
            sorted = SortableLetter.sorted(log);
        }
        return Optional.of(sorted);
    }

    private void add(ConsumerRecord<byte[], byte[]> record) {
        sorted = null;
        log.add(record);
        long before = usedBytes;
        usedBytes = log.size() * summarizer.averageBytes();
        if (freeBytes.addAndGet(before - usedBytes) < 0) {
            throw new BudgetExceeded();
        }
    }

    private void clear() {
        sorted = null;
        summarizer = new DeadLetterSummarizer();
        log = new DeadLetterLog<>(channel, this::summarize);
        freeBytes.addAndGet(usedBytes);
        usedBytes = 0;
    }

    private Optional<SortableLetter> summarize(LatestRecord record) {
        return Optional.of(SortableLetter.of(summarizer.summarize(DeadLetter.of(channel, record))));
    }

    private static final class BudgetExceeded extends RuntimeException {
        private static final long serialVersionUID = 1;
    }
}
