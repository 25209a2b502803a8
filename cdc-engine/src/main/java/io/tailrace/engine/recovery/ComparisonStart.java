package io.tailrace.engine.recovery;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightResult;
import io.tailrace.kafka.topic.Horizon;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.Comparator;
import java.util.Optional;
import java.util.function.Consumer;
import java.util.stream.Stream;

/**
 * Chooses the time from which a recovery compares outbox rows with raw records. An older row may have been published
 * although it has no record: the record has expired, or it went to an earlier topic, which a {@link Horizon} tells.
 * Single use.
 */
final class ComparisonStart {

    /** For gaps that were noticed late, and for stored positions that do not record open transactions. */
    private static final Duration LOOKBACK_MARGIN = Duration.ofDays(1);

    /** A row's insert time may be taken from its id, and then lies up to a second before its insert. */
    private static final Duration INSERT_TIME_MARGIN = Duration.ofSeconds(2);

    private static final String BEYOND_RETENTION =
            "The last position dates from %s, and %s keeps records for %d days. A row of that period without a record"
                    + " may or may not have been published. ";
    private static final String BEFORE_HORIZON =
            "Topic %s took over at %s, and no engine has yet read all transactions that were open then. A row of that"
                    + " period may or may not have been published before. Start an engine if one can start, and let it"
                    + " catch up first. ";
    private static final String SAFE_RECOVERY =
            "The following recovery loses no row of the outbox. It repeats the events that were published between %s and"
                    + " %s, with the same ce_id. Subscriptions drop those, and other consumers receive them twice. A"
                    + " later --since can lose rows."
                    + "\n    tailrace engine recover --from-table --since %1$s --source %3$s";

    private final TailraceConfig config;
    private final PreflightResult assessment;
    private final RawTopicScanner scanner;
    private final Optional<Horizon> horizon;

    /** @param scanner has scanned the raw topics */
    ComparisonStart(
            TailraceConfig config, PreflightResult assessment, RawTopicScanner scanner, Consumer<String> warnings) {
        this.config = config;
        this.assessment = assessment;
        this.scanner = scanner;
        this.horizon = Horizon.read(config);
        horizon.ifPresent(each -> warnings.accept(
                "the raw topic took over from another at %s. A --since before that time sends delivered events a second time"
                        .formatted(each.time())));
    }

    /**
     * Returns the time for a recovery without {@code --since}; empty if all rows are compared.
     *
     * @throws StartRefused if every time could lose or double a row
     */
    Optional<Instant> choose(Instant now) {
        horizon.ifPresent(this::requirePassed);
        return Stream.concat(retainedSince(now).stream(), horizon.map(Horizon::time).stream())
                .max(Comparator.naturalOrder());
    }

    /**
     * Returns the time after which Kafka has lost no record, so that a later row without one was never published. Empty
     * if Kafka may have lost the position, or its latest version, in which case the slot would be ahead of it.
     */
    Optional<Instant> lastLostRecord(Instant now) {
        boolean isSlotLost = assessment.facts().slot().isEmpty()
                || !assessment.sourceProblems().isEmpty();
        // A topic that a recovery has filled looks whole, but lacks the events that the recovery has withheld.
        Instant keptSince = followsEarlierTopic()
                ? Instant.MAX
                : Stream.concat(scanner.completeSince(now).stream(), horizon.map(Horizon::time).stream())
                        .max(Comparator.naturalOrder())
                        .orElse(Instant.EPOCH);
        return assessment
                .lastPosition()
                .filter(_ -> isSlotLost || assessment.isResumable())
                .map(last -> Instant.ofEpochMilli(last.history().readUpToMs()))
                .map(readUpTo -> readUpTo.isBefore(keptSince) ? readUpTo : keptSince);
    }

    /** A horizon divides rows by their insert, and the position of a move has divided them by their commit. */
    private void requirePassed(Horizon limit) {
        assessment
                .lastPosition()
                .filter(last -> last.resourceIds().rawEvents().equals(limit.rawEvents()))
                .filter(last -> openSince(last).isBefore(limit.time()))
                .ifPresent(last -> {
                    throw new StartRefused(
                            BEFORE_HORIZON.formatted(config.topicNames().rawEvents(), limit.time())
                                    + safeRecovery(openSince(last).minus(INSERT_TIME_MARGIN), limit.time()));
                });
    }

    private Optional<Instant> retainedSince(Instant now) {
        Optional<Instant> complete = scanner.completeSince(now);
        if (complete.isEmpty() || assessment.lastPosition().isEmpty()) {
            return complete;
        }
        // One quiet partition makes the whole topic look incomplete. Rows that committed after the position are
        // compared anyway.
        WalPosition last = assessment.lastPosition().get();
        Instant unread = openSince(last).minus(LOOKBACK_MARGIN);
        Duration retention = config.topics().rawRetention();
        if (unread.isBefore(now.minus(retention))) {
            Instant readUpTo = Instant.ofEpochMilli(last.history().readUpToMs());
            throw new StartRefused(
                    BEYOND_RETENTION.formatted(readUpTo, config.topicNames().rawEvents(), retention.toDays())
                            + safeRecovery(unread, readUpTo));
        }
        return unread.isBefore(complete.get()) ? Optional.of(unread) : complete;
    }

    private String safeRecovery(Instant since, Instant publishedUntil) {
        return SAFE_RECOVERY.formatted(
                since.truncatedTo(ChronoUnit.SECONDS),
                publishedUntil,
                config.source().name());
    }

    private static Instant openSince(WalPosition position) {
        return Instant.ofEpochMilli(
                Math.min(position.history().openSinceMs(), position.history().readUpToMs()));
    }

    /**
     * Remembers that the operator leaves earlier rows to an earlier topic, if there was one. Call it before anything is
     * published, so that it also holds for whoever repeats an interrupted recovery.
     */
    void remember(Instant since) {
        // A row that is younger than this topic's first event, and has no record, was never published.
        Instant time = scanner.firstEventTime().filter(since::isAfter).orElse(since);
        if (horizon.map(stored -> time.isBefore(stored.time())).orElseGet(this::followsEarlierTopic)) {
            new Horizon(assessment.resourceIds().rawEvents(), time).store(config);
        }
    }

    /** Each new raw topic gets a higher epoch. */
    private boolean followsEarlierTopic() {
        return scanner.lowestEventEpoch()
                .map(epoch -> epoch > WalPosition.FIRST_EPOCH)
                .orElseGet(() -> assessment.topicsMayBeRecreated()
                        || assessment
                                .lastPosition()
                                .filter(last -> last.epoch() > WalPosition.FIRST_EPOCH)
                                .isPresent());
    }
}
