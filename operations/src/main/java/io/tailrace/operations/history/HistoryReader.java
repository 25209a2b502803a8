package io.tailrace.operations.history;

import io.tailrace.contract.Plural;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Reporter;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.history.HistoryTopic;
import io.tailrace.kafka.history.ReportCodec;
import io.tailrace.kafka.history.Resolution;
import io.tailrace.kafka.read.ScanLimit;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.operations.TimeWindow;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Collections;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.atomic.LongAccumulator;
import java.util.function.Consumer;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;

/**
 * Reads the history from its topic. A window of up to three hours is read from the detailed reports. A longer one is
 * read from the summaries, and from details only where a part has not summarized them, because it still runs or was
 * killed. Stateless.
 */
public final class HistoryReader {

    private static final Duration TIMEOUT = Duration.ofSeconds(15);

    /** Allows for clocks that differ, and for a delay that is too short to show in a summary. */
    private static final Duration DISORDER = Duration.ofMinutes(30);

    private final TailraceConfig config;
    private final Clock clock;
    private final String topic;

    public HistoryReader(TailraceConfig config, Clock clock) {
        this.config = config;
        this.clock = clock;
        this.topic = config.topicNames().history();
    }

    public History last(Duration length) {
        return read(new TimeWindow(clock.instant().minus(length), Instant.MAX));
    }

    public History read(TimeWindow window) {
        return read(window, Optional.empty());
    }

    /**
     * Reads a window. A missing topic or ACL is the result's {@link History#problem}.
     *
     * @param window cut off at the present, and eight days before its end. Without a start, it is a day long.
     * @param name selects the rows of one name
     * @throws IllegalArgumentException if the window lies in the future
     * @throws org.apache.kafka.common.KafkaException if Kafka does not answer
     */
    public History read(TimeWindow window, Optional<String> name) {
        Instant now = clock.instant();
        HistoryFold fold = new HistoryFold(bounded(window, now), name, now);
        KafkaConfig kafka = ClientSettings.withShortTimeouts(ClientSettings.withoutMetrics(config.kafka()), TIMEOUT);
        try (TopicScanner scanner = TopicScanner.uncommitted(kafka)) {
            Optional<String> unusable =
                    topicProblem(scanner.partitionsIfAny(topic).size());
            if (unusable.isPresent()) {
                return fold.finish(
                        switchedOff().or(() -> unusable.map(cause -> "Nothing is recorded yet, because " + cause)));
            }
            readReports(scanner, fold, now);
            return fold.finish(switchedOff().or(() -> describeGaps(fold, now)));
        } catch (TopicAuthorizationException refused) {
            return fold.finish(Optional.of("This Kafka user may not read the history. "
                    + KafkaErrors.grantAdvice(kafka.bootstrapServers(), "Read", "--topic " + topic)));
        }
    }

    private Optional<String> topicProblem(int partitions) {
        boolean needsCommand =
                partitions == 0 && config.topics().history() && !config.topics().autoCreate();
        return new HistoryTopic(needsCommand ? TopicDefaults.fitted(config) : config).problem(partitions);
    }

    private static TimeWindow bounded(TimeWindow window, Instant now) {
        if (!window.since().isBefore(now)) {
            throw new IllegalArgumentException("the history ends now, so 'since' must be in the past");
        }
        Instant until = Collections.min(List.of(window.until(), now));
        Duration longest = window.since().equals(Instant.MIN) ? Duration.ofDays(1) : HistoryTopic.RETENTION;
        return new TimeWindow(Collections.max(List.of(window.since(), until.minus(longest))), until);
    }

    private void readReports(TopicScanner scanner, HistoryFold fold, Instant now) {
        Series details = new Series(scanner, Resolution.DETAIL, fold);
        if (fold.needsDetails()) {
            details.read(fold.since(), lastSending(scanner, fold, now));
            return;
        }
        Duration quarter = Resolution.SUMMARY.period();
        // The summary before the window names a part that was killed before it wrote the next.
        new Series(scanner, Resolution.SUMMARY, fold).read(fold.since().minus(quarter), now);
        Stream.concat(fold.looseEnds().stream(), Stream.of(now).filter(fold.horizon()::isAfter))
                .map(end -> Resolution.floor(end, quarter))
                .distinct()
                .sorted()
                .forEachOrdered(start -> details.read(start, start.plus(quarter)));
    }

    /** Returns by when the window's details were sent. After an outage, they follow their summaries, hours late. */
    private Instant lastSending(TopicScanner scanner, HistoryFold fold, Instant now) {
        LongAccumulator latest = new LongAccumulator(Math::max, fold.horizon().toEpochMilli());
        if (fold.horizon().isBefore(now)) {
            new Series(scanner, Resolution.SUMMARY, fold)
                    .scan(
                            fold.horizon(),
                            now,
                            record -> ReportCodec.decode(record.value())
                                    .filter(summary -> summary.from().isBefore(fold.horizon()))
                                    .ifPresent(_ -> latest.accumulate(record.timestamp())));
        }
        return Instant.ofEpochMilli(latest.get());
    }

    private Optional<String> switchedOff() {
        return config.topics().history()
                ? Optional.empty()
                : Optional.of("Recording is switched off. Set topics.history to true, and restart the parts.");
    }

    private Optional<String> describeGaps(HistoryFold fold, Instant now) {
        if (fold.unreadable() > 0) {
            return Optional.of(
                    "The history omits %s of %s that this release cannot read. Use the release that the parts run."
                            .formatted(Plural.of(fold.unreadable(), "record"), topic));
        }
        List<String> absent = fold.absentParts();
        if (absent.equals(Reporter.PARTS) && fold.horizon().isBefore(now.minus(HistoryTopic.RETENTION))) {
            return Optional.of("Nothing is left of this time. The history is kept for eight days by default.");
        }
        if (absent.isEmpty()) {
            return Optional.empty();
        }
        String parts = absent.equals(Reporter.PARTS) ? "part" : String.join(" or ", absent);
        return Optional.of(
                fold.horizon().isAfter(now)
                        ? "No %s has run yet, or none has reported recently. If one runs, see its log: it needs Write on topic %s."
                                .formatted(parts, topic)
                        : "No %s recorded anything in this time. If one ran, see its log: it needs Write on topic %s."
                                .formatted(parts, topic));
    }

    /** Reads what was sent to one partition in ascending ranges of time, and no record twice. */
    private final class Series {

        private final TopicScanner scanner;
        private final TopicPartition partition;
        private final HistoryFold fold;
        private long position;

        Series(TopicScanner scanner, Resolution resolution, HistoryFold fold) {
            this.scanner = scanner;
            this.partition = new TopicPartition(topic, resolution.partition());
            this.fold = fold;
        }

        void read(Instant since, Instant until) {
            scan(
                    since,
                    until,
                    record -> ReportCodec.decode(record.value()).ifPresentOrElse(fold::add, fold::addUnreadable));
        }

        void scan(Instant since, Instant until, Consumer<ConsumerRecord<byte[], byte[]>> reader) {
            long end = Objects.requireNonNull(
                    scanner.endOffsets(List.of(partition)).get(partition));
            long from = Math.max(position, offsetAt(since, end));
            position = offsetAt(until.plus(DISORDER), end);
            scanner.scan(Map.of(partition, from), Map.of(partition, position), ScanLimit.idle(TIMEOUT), reader)
                    .throwIfTimedOut();
        }

        private long offsetAt(Instant time, long end) {
            long millis = time.isBefore(Instant.EPOCH) ? 0 : time.toEpochMilli();
            return scanner.offsetsSince(List.of(partition), millis).getOrDefault(partition, end);
        }
    }
}
