package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.read.CompactedTopicReader.LatestRecord;
import io.tailrace.kafka.read.TopicFollower;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Predicate;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;

/** Keeps the dead letters of one channel in memory, without payloads. Each call reads only new records. Thread-safe. */
public final class DeadLetterIndex {

    /** How long an index that did not fit stays unused. */
    private static final Duration RETRY_DELAY = Duration.ofMinutes(10);

    private final String channel;
    private final TopicFollower topic;
    private final AtomicLong freeBytes;
    private final Clock clock = Clock.systemUTC();
    private final List<SortableLetter> sorted = new ArrayList<>();

    /** The row ids whose entries in {@link #sorted} are outdated. A record affects only the letters of its row id. */
    private final Set<String> changedRows = new HashSet<>();

    private DeadLetterSummarizer summarizer = new DeadLetterSummarizer();
    private DeadLetterLog<SortableLetter> log;

    /** The last result, until a record arrives. */
    private @Nullable List<DeadLetter> listed;

    private long usedBytes;
    private Instant retryAt = Instant.MIN;

    /** @param freeBytes the remaining heap budget, which the indexes of all channels share */
    public DeadLetterIndex(TailraceConfig config, String channel, AtomicLong freeBytes) {
        this.channel = channel;
        this.topic = new TopicFollower(config.kafka(), config.topicNames().deadLetters(channel), clock);
        this.freeBytes = freeBytes;
        this.log = new DeadLetterLog<>(channel, this::summarize);
    }

    /**
     * Returns all current dead letters in order; empty if they exceed the heap budget. The list is immutable, and the
     * same object until a record arrives.
     */
    synchronized Optional<List<DeadLetter>> current(Duration timeout) {
        if (clock.instant().isBefore(retryAt)) {
            return Optional.empty();
        }
        try {
            topic.catchUp(timeout, this::clear, this::add);
        } catch (BudgetExceeded _) {
            clear();
            retryAt = clock.instant().plus(RETRY_DELAY);
            return Optional.empty();
        }
        if (listed != null) {
            return Optional.of(listed);
        }
        if (sorted.isEmpty()) {
            sortAgain(_ -> true);
        } else if (!changedRows.isEmpty()) {
            sortAgain(each -> changedRows.contains(each.letter().rowId()));
        }
        listed = sorted.stream().map(SortableLetter::letter).toList();
        return Optional.of(listed);
    }

    /** Takes about linear time after a few changes, because the rest of the list is in order. */
    private void sortAgain(Predicate<SortableLetter> isChanged) {
        sorted.removeIf(isChanged);
        sorted.addAll(log.live(isChanged, SortableLetter::withKey));
        sorted.sort(SortableLetter.REPLAY_ORDER);
        changedRows.clear();
    }

    private void add(ConsumerRecord<byte[], byte[]> record) {
        listed = null;
        if (changedRows.size() >= sorted.size()) {
            sorted.clear();
        } else if (record.key() != null) {
            changedRows.add(DeadLetterIds.rowId(Bytes.of(record.key()).utf8()));
        }
        log.add(record);
        long before = usedBytes;
        usedBytes = log.size() * summarizer.averageBytes();
        if (freeBytes.addAndGet(before - usedBytes) < 0) {
            throw new BudgetExceeded();
        }
    }

    private void clear() {
        listed = null;
        sorted.clear();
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
