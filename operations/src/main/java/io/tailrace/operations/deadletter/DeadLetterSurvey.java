package io.tailrace.operations.deadletter;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.deadletter.DeadLetterLog;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.ScanResult;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.OffsetSpec;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Counts the dead letters of all channels with one consumer, at a cost that does not grow with their number. Immutable.
 *
 * <p>It reads the ends of the partitions, and then ever longer ends, until it has read the topics whole or has found
 * {@link #ENOUGH} dead letters. A dead letter that such an end leaves is current, because its tombstone would follow it
 * in the same partition. So a count may be too low, and then says so, but is never too high.
 */
public final class DeadLetterSurvey {

    /** In all channels together. A channel in which none was found yet is read on. */
    private static final int ENOUGH = 10_000;

    /** The offsets of each partition that are read first, however large their records are. */
    private static final int FIRST_WINDOW = 8;

    private static final int MAX_GROWTH = 16;

    /** These end the reading of large payloads, and of dead letters that were removed but are not compacted yet. */
    private static final long MAX_RECORDS = 250_000;

    private static final long MAX_BYTES = 256 << 20;

    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    private final Map<String, DeadLetterSummary> summaries = new HashMap<>();
    private final Map<String, KafkaException> failures = new HashMap<>();

    private DeadLetterSurvey() {}

    /** @throws KafkaException if Kafka fails as a whole */
    public static DeadLetterSurvey read(TailraceConfig config, Clock clock) {
        return read(config, clock, ENOUGH, MAX_RECORDS);
    }

    static DeadLetterSurvey read(TailraceConfig config, Clock clock, int enough, long maxRecords) {
        Reader reader = new Reader(config, maxRecords);
        List<Channel> channels = reader.describe();
        reader.read(channels, enough);
        DeadLetterSurvey survey = new DeadLetterSurvey();
        for (Channel channel : channels) {
            if (channel.failure != null) {
                survey.failures.put(channel.name, channel.failure);
            } else if (!channel.isWhole && channel.found.size() == 0) {
                survey.readBehindRemoved(new DeadLetterReader(config, channel.name), enough, clock);
            } else {
                survey.summaries.put(
                        channel.name,
                        DeadLetterSummary.of(
                                SortableLetter.inReplayOrder(channel.found), channel.isWhole, clock.instant()));
            }
        }
        return survey;
    }

    /**
     * After a large replay, the end of a topic has only tombstones until Kafka compacts it. Only the whole topic then tells
     * whether a dead letter is left. The first pass keeps nothing but ids, so that it fits the heap.
     */
    private void readBehindRemoved(DeadLetterReader topic, int enough, Clock clock) {
        try {
            Set<String> ids = topic.rowIds();
            List<DeadLetter> letters = ids.isEmpty()
                    ? List.of()
                    : topic.listWithoutPayloads(
                            DeadLetterFilter.ofRows(ids.stream().limit(enough).collect(Collectors.toSet())));
            summaries.put(topic.channel(), DeadLetterSummary.of(letters, ids.size() <= enough, clock.instant()));
        } catch (KafkaException e) {
            failures.put(topic.channel(), e);
        }
    }

    /** @throws KafkaException if the topic of this channel is missing, is forbidden or was not read in time */
    public DeadLetterSummary of(String channel) {
        KafkaException failure = failures.get(channel);
        if (failure != null) {
            throw failure;
        }
        return Objects.requireNonNull(summaries.get(channel), channel);
    }

    public boolean hasFailures() {
        return !failures.isEmpty();
    }

    /** What is known of one channel so far. */
    private static final class Channel {
        final String name;
        final String topic;
        final List<TopicPartition> partitions = new ArrayList<>();

        /** From the longest ends that were read to their last record. */
        DeadLetterLog<SortableLetter> found;

        boolean isWhole;

        @Nullable
        KafkaException failure;

        Channel(String name, String topic) {
            this.name = name;
            this.topic = topic;
            this.found = newLog();
        }

        DeadLetterLog<SortableLetter> newLog() {
            DeadLetterSummarizer summarizer = new DeadLetterSummarizer();
            return new DeadLetterLog<>(
                    name, record -> Optional.of(SortableLetter.of(summarizer.summarize(DeadLetter.of(name, record)))));
        }

        boolean isSettled() {
            return isWhole || failure != null;
        }
    }

    private static final class Reader {
        private final TailraceConfig config;
        private final KafkaConfig kafka;
        private final Map<TopicPartition, Long> starts = new HashMap<>();

        /** The high watermarks, because the last stable offset would hide what was committed after an open transaction. */
        private final Map<TopicPartition, Long> ends = new HashMap<>();

        private long recordsLeft;
        private long bytesLeft = MAX_BYTES;

        Reader(TailraceConfig config, long maxRecords) {
            this.config = config;
            this.kafka = ClientSettings.withShortTimeouts(config.kafka(), TIMEOUT);
            this.recordsLeft = maxRecords;
        }

        List<Channel> describe() {
            List<Channel> channels = config.channels().stream()
                    .map(name -> new Channel(name, config.topicNames().deadLetters(name)))
                    .toList();
            try (Admin admin = KafkaClients.admin(kafka)) {
                var topics = admin.describeTopics(
                                channels.stream().map(channel -> channel.topic).toList())
                        .topicNameValues();
                for (Channel channel : channels) {
                    try {
                        AdminCalls.await(Objects.requireNonNull(topics.get(channel.topic)))
                                .partitions()
                                .forEach(each ->
                                        channel.partitions.add(new TopicPartition(channel.topic, each.partition())));
                    } catch (UnknownTopicOrPartitionException _) {
                        channel.failure =
                                new UnknownTopicOrPartitionException("topic " + channel.topic + " is missing");
                    } catch (TopicAuthorizationException _) {
                        channel.failure = new TopicAuthorizationException(Set.of(channel.topic));
                    }
                }
                List<TopicPartition> all = channels.stream()
                        .flatMap(channel -> channel.partitions.stream())
                        .toList();
                starts.putAll(AdminCalls.listOffsets(admin, all, OffsetSpec.earliest()));
                ends.putAll(AdminCalls.listOffsets(admin, all, OffsetSpec.latest()));
            }
            for (Channel channel : channels) {
                channel.partitions.removeIf(partition -> start(partition) >= end(partition));
                channel.isWhole = channel.partitions.isEmpty();
            }
            return channels;
        }

        void read(List<Channel> channels, int enough) {
            List<Channel> open = new ArrayList<>(channels);
            open.removeIf(Channel::isSettled);
            if (open.isEmpty()) {
                return;
            }
            try (TopicScanner scanner = new TopicScanner(kafka, Map.of())) {
                long window = FIRST_WINDOW;
                while (!open.isEmpty() && (window == FIRST_WINDOW || !isSpent())) {
                    try {
                        readEnds(scanner, open, window);
                    } catch (TopicAuthorizationException e) {
                        open.stream()
                                .filter(channel -> e.unauthorizedTopics().contains(channel.topic))
                                .forEach(channel -> channel.failure = e);
                        if (!open.removeIf(Channel::isSettled)) {
                            throw e;
                        }
                        continue;
                    }
                    long found = channels.stream()
                            .mapToLong(channel -> channel.found.size())
                            .sum();
                    open.removeIf(channel -> channel.isSettled() || (found >= enough && channel.found.size() > 0));
                    window *= growth(found, enough);
                }
            }
        }

        /**
         * Each round reads the records of the last one again. So this aims a tenth past enough, and if that takes two more
         * rounds, the first is the short one.
         */
        private static long growth(long found, int enough) {
            long needed = (enough + enough / 10) / Math.max(1, found) + 1;
            return Math.min(MAX_GROWTH, Math.max(2, needed > MAX_GROWTH ? Math.ceilDiv(needed, MAX_GROWTH) : needed));
        }

        private void readEnds(TopicScanner scanner, List<Channel> channels, long window) {
            Map<String, DeadLetterLog<SortableLetter>> logs = new HashMap<>();
            Map<TopicPartition, Long> from = new HashMap<>();
            for (Channel channel : channels) {
                logs.put(channel.topic, channel.newLog());
                channel.partitions.forEach(each -> from.put(each, Math.max(start(each), end(each) - window)));
            }
            Map<TopicPartition, Long> until = new HashMap<>(ends);
            until.keySet().retainAll(from.keySet());
            Duration timeout = ClientSettings.callTimeout(kafka, TIMEOUT);
            ScanResult result = scanner.scan(
                    from, until, ScanLimit.idle(timeout), _ -> window > FIRST_WINDOW && isSpent(), record -> {
                        spend(record);
                        Objects.requireNonNull(logs.get(record.topic())).add(record);
                    });
            for (Channel channel : channels) {
                if (channel.partitions.stream().anyMatch(result.timedOut()::contains)) {
                    channel.failure = new TimeoutException(
                            "topic %s was not read to its end: no record arrived for %s s. A transaction is open, or the broker is down"
                                    .formatted(channel.topic, timeout.toSeconds()));
                } else if (channel.partitions.stream().noneMatch(result.stoppedAt()::containsKey)) {
                    // A read that has stopped early lacks the later tombstones, so it would count too many.
                    channel.found = Objects.requireNonNull(logs.get(channel.topic));
                    channel.isWhole = channel.partitions.stream().allMatch(each -> end(each) - window <= start(each));
                }
            }
        }

        private void spend(ConsumerRecord<byte[], byte[]> record) {
            recordsLeft--;
            bytesLeft -= Math.max(0, record.serializedValueSize());
            for (Header header : record.headers()) {
                bytesLeft -= header.value() == null ? 0 : header.value().length;
            }
        }

        private boolean isSpent() {
            return recordsLeft <= 0 || bytesLeft <= 0;
        }

        private long start(TopicPartition partition) {
            return starts.getOrDefault(partition, 0L);
        }

        private long end(TopicPartition partition) {
            return ends.getOrDefault(partition, 0L);
        }
    }
}
