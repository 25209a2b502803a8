package io.tailrace.executor.subscription;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.SubscriptionConfig.From;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.kafka.subscription.Enrollment.Span;
import io.tailrace.postgres.Commits;
import io.tailrace.postgres.SubscriptionStartTable;
import io.tailrace.postgres.SubscriptionStartTable.Start;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Keeps a subscription's start in the database, and continues from there when Kafka has forgotten the subscription. One
 * thread only.
 *
 * <table>
 * <caption>What an executor does at its start</caption>
 * <tr><th>Kafka knows it</th><th>the table does</th><th></th></tr>
 * <tr><td>no</td><td>no</td><td>begins where {@code from} says</td></tr>
 * <tr><td>yes</td><td>either</td><td>resumes at its offsets</td></tr>
 * <tr><td>no</td><td>yes</td><td>skips the outbox's older events, and reads the raw topic again</td></tr>
 * </table>
 *
 * <p>The table is written after Kafka, and read before it. So neither a crash nor a second executor can take a first start
 * for a loss.
 */
public final class StoredStart {

    private static final Logger LOG = LoggerFactory.getLogger(StoredStart.class);

    /** After this time the caller can report the progress, or stop. */
    private static final Duration TURN = Duration.ofSeconds(2);

    private static final String UNUSABLE =
            "its start cannot be stored, so it would skip events after a loss of Kafka's data."
                    + " Grant this role SELECT, INSERT and DELETE on subscription_start";

    private final TailraceConfig config;
    private final SubscriptionConfig subscription;
    private final Supplier<DataSource> pool;
    private final Clock clock;

    private Set<String> saved = Set.of();
    private boolean hasWarned;
    private Optional<UUID> scannedTo = Optional.empty();
    private long skipped;

    public StoredStart(TailraceConfig config, SubscriptionConfig subscription, Supplier<DataSource> pool, Clock clock) {
        this.config = config;
        this.subscription = subscription;
        this.pool = pool;
        this.clock = clock;
    }

    /** A subscription that begins at the earliest event loses nothing without the table, so it does not wait. */
    public Optional<String> reasonToWait() throws SQLException {
        return subscription.from() == From.LATEST && !inTransaction(this::isUsable)
                ? Optional.of(UNUSABLE)
                : Optional.empty();
    }

    /** Returns the starts of all subscriptions; none if the table cannot be used. */
    public List<Start> readAll() throws SQLException {
        return inTransaction(table -> isUsable(table) ? table.read() : List.of());
    }

    /**
     * Does a part of what must precede the first offsets after a loss. Call it until it returns a value.
     *
     * @param history the patterns that the database has. Without any, those of this executor stand in.
     * @return the starts by pattern, once all older events are skipped
     */
    public Optional<Map<String, Span>> restore(Patterns history) throws SQLException {
        List<String> started = readAll().stream()
                .filter(start -> start.subscription().equals(subscription.name()))
                .map(Start::pattern)
                .toList();
        // Right after the upgrade from release 0.8, the history can have only the patterns that were added since.
        Predicate<String> isOnlyAStart =
                pattern -> started.contains(pattern) && history.last(pattern).isEmpty();
        List<String> open = Stream.concat(
                        history.open().stream(),
                        subscription.events().stream()
                                .filter(pattern -> history.equals(Patterns.NONE) || isOnlyAStart.test(pattern)))
                .distinct()
                .toList();
        List<Start> starts = inTransaction(table -> {
            // A pattern without a start begins at its declaration, or else now.
            add(
                    table,
                    open,
                    pattern -> history.last(pattern)
                            .map(last -> new Span(Optional.of(last.at()), last.fromEarliest(), Optional.empty()))
                            .orElse(Span.ADDED));
            return table.read().stream()
                    .filter(start -> start.subscription().equals(subscription.name()))
                    .toList();
        });
        if (!starts.stream().allMatch(Start::fromEarliest) && !skipOlderEvents(starts)) {
            return Optional.empty();
        }
        LOG.info(
                "Kafka does not know subscription {}, so it continues from its start in the database: olderEventsSkipped={}",
                subscription.name(),
                skipped);
        return Optional.of(starts.stream()
                .filter(start -> open.contains(start.pattern()))
                .collect(Collectors.toMap(
                        Start::pattern,
                        start -> new Span(Optional.of(start.since()), start.fromEarliest(), Optional.empty()))));
    }

    /** Returns whether the end of the outbox was reached. */
    private boolean skipOlderEvents(List<Start> starts) throws SQLException {
        Deadline turn = Deadline.after(TURN);
        do {
            SubscriptionStartTable.Step step =
                    inTransaction(table -> table.skipInOutbox(starts, config.ceSource(), scannedTo));
            skipped += step.skipped();
            scannedTo = step.next();
        } while (scannedTo.isPresent() && !turn.isExpired());
        return scannedTo.isEmpty();
    }

    public String progress() {
        return "Kafka does not know it, so the outbox is searched for events from before its start; %d so far"
                .formatted(skipped);
    }

    /** Copies the starts that Kafka has. Returns false if the database has failed, and the call must be repeated. */
    public boolean save(Map<String, Span> spans) {
        List<String> begun = spans.keySet().stream()
                .filter(pattern ->
                        spans.getOrDefault(pattern, Span.ADDED).since().isPresent())
                .filter(pattern -> spans.getOrDefault(pattern, Span.ADDED).isOpen())
                .toList();
        try {
            if (!saved.containsAll(begun)
                    && inTransaction(table ->
                            isUsable(table) && add(table, begun, pattern -> spans.getOrDefault(pattern, Span.ADDED)))) {
                saved = Set.copyOf(begun);
            }
            return true;
        } catch (SQLException e) {
            LOG.debug("The start of subscription {} cannot be stored; will retry", subscription.name(), e);
            return false;
        }
    }

    private boolean add(SubscriptionStartTable table, List<String> patterns, Function<String, Span> spans)
            throws SQLException {
        // Sorted, so that two executors cannot deadlock.
        for (String pattern : patterns.stream().sorted().toList()) {
            Span span = spans.apply(pattern);
            Instant now = clock.instant();
            table.add(
                    subscription.name(), pattern, Duration.between(span.since().orElse(now), now), span.fromEarliest());
        }
        return true;
    }

    private boolean isUsable(SubscriptionStartTable table) throws SQLException {
        boolean isUsable = table.isUsable();
        if (!isUsable && !hasWarned && subscription.from() == From.LATEST) {
            hasWarned = true;
            LOG.warn("Subscription {} needs an operator: {}", subscription.name(), UNUSABLE);
        }
        return isUsable;
    }

    private interface Work<T> {
        T run(SubscriptionStartTable table) throws SQLException;
    }

    private <T> T inTransaction(Work<T> work) throws SQLException {
        try (Connection connection = pool.get().getConnection()) {
            T result = work.run(
                    new SubscriptionStartTable(connection, config.source().tables()));
            Commits.commit(connection);
            return result;
        }
    }
}
