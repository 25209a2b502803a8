package io.tailrace.executor.schedule;

import com.zaxxer.hikari.HikariDataSource;
import io.micrometer.core.instrument.MeterRegistry;
import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.schedule.Schedule;
import io.tailrace.contract.schedule.SchedulePlan;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.schedule.ScheduleTable.Adoption;
import io.tailrace.executor.schedule.ScheduleTable.Row;
import io.tailrace.executor.schedule.ScheduleTable.Standing;
import io.tailrace.executor.schedule.ScheduleTable.Step;
import io.tailrace.postgres.ScheduleSql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.LongSupplier;
import java.util.stream.Gatherers;
import javax.sql.DataSource;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Inserts the commands of one source's due schedules. Every executor has a keeper, and none of them leads: a plan is
 * carried out in one transaction, and only if the schedule still has the revision from which the plan was made.
 *
 * <table>
 * <caption>Crashes and races</caption>
 * <tr><td>Before the commit</td><td>The cursor is still due</td></tr>
 * <tr><td>Lost answer, second keeper, change or pause</td><td>The revision differs, so nothing is inserted</td></tr>
 * <tr><td>Before an outcome is copied</td><td>The next poll copies it</td></tr>
 * </table>
 *
 * <p>It polls just after each full second of the database's clock. Every 10 s a poll is also a review, which repeats the
 * declarations, updates the gauges and looks at invalid schedules and dead occurrences again. Single use; only the loop's
 * thread touches the state.
 */
public final class ScheduleKeeper implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ScheduleKeeper.class);

    private static final Duration REVIEW_INTERVAL = Duration.ofSeconds(10);
    private static final Duration IDLE_PAUSE = Duration.ofSeconds(5);
    private static final Duration FAILURE_PAUSE = Duration.ofSeconds(1);
    private static final Duration SETUP_PAUSE = Duration.ofMinutes(1);
    private static final Duration LOCKED_PAUSE = Duration.ofMillis(100);
    private static final Duration TIME_SLICE = Duration.ofMillis(500);

    /** As long as a confirmation lasts, so that after an outage other executors can renew theirs first. */
    private static final Duration STEADY_AFTER = Duration.ofSeconds(90);

    /** Bounds the payloads in memory, the age of a snapshot, and the schedules that one transaction locks. */
    private static final int BATCH_SIZE = 100;

    private static final String READ_ONLY = "25006";
    private static final String LOCKED = "55P03";

    private final SourceConfig source;
    private final List<Schedule> declared;
    private final DataSource pool;
    private final ScheduleMetrics metrics;
    private final LongSupplier nanoTime;
    private final BackgroundLoop loop = BackgroundLoop.paced(
            "tailrace-executor-schedules",
            FAILURE_PAUSE,
            this::poll,
            bug -> LOG.error("Unexpected error while advancing schedules; will retry", bug));

    /** The last answer to each declaration. Until it has one, the stored definition may be outdated, and is not advanced. */
    private final Map<String, Adoption> adoptions = new HashMap<>();

    /** The due schedules that await their turn, in order, with the database's time at which a poll found each. */
    private final Map<String, Instant> backlog = new LinkedHashMap<>();

    private final Set<String> failingSchedules = new HashSet<>();

    /** The SQLSTATEs that have been logged since the last successful poll. */
    private final Set<String> loggedStates = new HashSet<>();

    private long nextReviewNanos;
    private long reachableSinceNanos;
    private boolean hasSchedules;
    private boolean pollsEarly;

    /** Creates the keeper for a configuration with exactly one source. */
    public ScheduleKeeper(TailraceConfig config, Handlers handlers, DataSource pool, MeterRegistry registry) {
        this(config.source(), DeclaredSchedules.of(config, handlers), pool, registry, System::nanoTime);
    }

    ScheduleKeeper(
            SourceConfig source,
            List<Schedule> declared,
            DataSource pool,
            MeterRegistry registry,
            LongSupplier nanoTime) {
        this.source = source;
        this.declared = declared;
        this.pool = pool;
        this.metrics = new ScheduleMetrics(registry, source.name());
        this.nanoTime = nanoTime;
        this.nextReviewNanos = nanoTime.getAsLong();
        this.reachableSinceNanos = nextReviewNanos;
        this.hasSchedules = !declared.isEmpty();
    }

    public void start() {
        loop.start();
    }

    /** Does not wait for a call that is under way, because that is complete or has no effect. */
    @Override
    public void close() {
        loop.stopNow();
        metrics.close();
    }

    /** Returns the pause before the next poll. */
    Duration poll() {
        try (Connection connection = pool.getConnection()) {
            connection.setAutoCommit(true);
            ScheduleTable table = new ScheduleTable(connection, source.tables());
            hasSchedules = hasSchedules || !table.measure(1).isEmpty();
            Duration pause = hasSchedules ? keep(table) : IDLE_PAUSE;
            if (!loggedStates.isEmpty()) {
                loggedStates.clear();
                LOG.info("Schedules are advanced again: source={}", source.name());
            }
            return pause;
        } catch (SQLException e) {
            reachableSinceNanos = nanoTime.getAsLong();
            // Unlike the wait in the backlog, an outage can make a schedule miss its time.
            backlog.clear();
            if (READ_ONLY.equals(e.getSQLState()) && pool instanceof HikariDataSource hikari) {
                // Only a new session reaches the new primary. Workers may not notice, because no command is inserted.
                hikari.getHikariPoolMXBean().softEvictConnections();
            }
            return reportFailure(e);
        }
    }

    private Duration keep(ScheduleTable table) throws SQLException {
        boolean reviews = nanoTime.getAsLong() - nextReviewNanos >= 0;
        for (Schedule schedule : declared) {
            if (reviews || !adoptions.containsKey(schedule.name())) {
                declare(table, schedule);
            }
        }
        table.settle(reviews);
        Instant now = table.now();
        Instant nextSecond = now.truncatedTo(ChronoUnit.SECONDS).plusSeconds(1);
        boolean advancedAll = advanceDue(table, now, reviews);
        if (reviews) {
            review(table);
        }
        // The lock may be that of a keeper that only settles the row. One early poll keeps the instant from being
        // missed.
        pollsEarly = !advancedAll && !pollsEarly;
        // At most a second, even if the clock was set back meanwhile.
        long millis = Math.min(1000, Duration.between(table.now(), nextSecond).toMillis() + 1);
        return pollsEarly ? LOCKED_PAUSE : Duration.ofMillis(Math.max(0, millis));
    }

    private void review(ScheduleTable table) throws SQLException {
        for (String name : table.rewind()) {
            LOG.warn(
                    "Schedule {} was over a day ahead of the database's clock, and now counts from the present: source={}",
                    name,
                    source.name());
        }
        Map<String, ScheduleTable.Measure> measures = table.measure(ScheduleMetrics.MAX_SCHEDULES);
        metrics.update(measures);
        hasSchedules = !declared.isEmpty() || !measures.isEmpty();
        nextReviewNanos = nanoTime.getAsLong() + REVIEW_INTERVAL.toNanos();
    }

    private void declare(ScheduleTable table, Schedule schedule) throws SQLException {
        Adoption adoption;
        try {
            adoption = table.adopt(schedule, standing(schedule));
        } catch (SQLException e) {
            // Another keeper's slow commit can outlast the short wait for the lock. The next review confirms again.
            if (!LOCKED.equals(e.getSQLState()) || !adoptions.containsKey(schedule.name())) {
                reportOrThrow(table, schedule.name(), e);
            }
            return;
        }
        Adoption before = adoptions.put(schedule.name(), adoption);
        if (adoption == before || (before != null && before != Adoption.OVERRULED && adoption == Adoption.UNCHANGED)) {
            return;
        }
        switch (adoption) {
            case OVERRULED ->
                LOG.warn(
                        "Another executor declares schedule {} differently; its definition applies until about 90 s after"
                                + " the last such executor has stopped: source={}",
                        schedule.name(),
                        source.name());
            case TAKEN_OVER ->
                LOG.warn(
                        "Schedule {} was declared in SQL; this executor's definition has replaced it: source={}",
                        schedule.name(),
                        source.name());
            case CREATED, CHANGED, UNCHANGED ->
                LOG.info(
                        "Declared schedule {}; next={} source={}",
                        schedule,
                        schedule.timing()
                                .next(table.now())
                                .map(Instant::toString)
                                .orElse("never"),
                        source.name());
        }
    }

    private Standing standing(Schedule schedule) {
        if (!adoptions.containsKey(schedule.name())) {
            return Standing.STARTING;
        }
        return nanoTime.getAsLong() - reachableSinceNanos >= STEADY_AFTER.toNanos() ? Standing.STEADY : Standing.RECENT;
    }

    /**
     * Gives one time slice to the schedules that have just become due, and one to the backlog. So neither a crowd with
     * the same time, nor those that wait or fail, can hold up the others. Returns false if a plan was refused.
     */
    private boolean advanceDue(ScheduleTable table, Instant now, boolean withInvalid) throws SQLException {
        List<String> due = table.due(adoptions.keySet(), withInvalid);
        backlog.keySet().retainAll(new HashSet<>(due));
        List<String> arrivals = new ArrayList<>();
        for (String name : due) {
            if (backlog.putIfAbsent(name, now) == null) {
                arrivals.add(name);
            }
        }
        // The latest first, because a schedule that waits for its command arrives again at every poll.
        Collections.reverse(arrivals);
        boolean advancedArrivals = advanceSlice(table, arrivals);
        return advanceSlice(table, List.copyOf(backlog.keySet())) && advancedArrivals;
    }

    private boolean advanceSlice(ScheduleTable table, List<String> names) throws SQLException {
        long endNanos = nanoTime.getAsLong() + TIME_SLICE.toNanos();
        boolean advancedAll = true;
        for (List<String> batch :
                names.stream().gather(Gatherers.windowFixed(BATCH_SIZE)).toList()) {
            if (loop.isStopped()) {
                break;
            }
            List<Step> steps = new ArrayList<>();
            for (Row row : table.read(batch)) {
                try {
                    plan(table, row).ifPresent(plan -> steps.add(new Step(row, plan)));
                } catch (SQLException e) {
                    reportOrThrow(table, row.definition().name(), e);
                }
            }
            advancedAll &= steps.isEmpty() || advance(table, steps);
            batch.forEach(backlog::remove);
            if (nanoTime.getAsLong() - endNanos >= 0) {
                break;
            }
        }
        return advancedAll;
    }

    /** Halves a batch that fails, which gets it under a timeout, or finds the schedule that is at fault. */
    private boolean advance(ScheduleTable table, List<Step> steps) throws SQLException {
        try {
            boolean advancedAll = table.advance(steps);
            steps.forEach(step -> failingSchedules.remove(step.name()));
            return advancedAll;
        } catch (SQLException e) {
            if (steps.size() == 1 || table.connection().isClosed()) {
                reportOrThrow(table, steps.getFirst().name(), e);
                return true;
            }
            int half = steps.size() / 2;
            boolean advancedFirst = advance(table, steps.subList(0, half));
            return advance(table, steps.subList(half, steps.size())) && advancedFirst;
        }
    }

    /** Returns empty if nothing changes, or if the schedule is invalid, which it records. */
    private Optional<SchedulePlan> plan(ScheduleTable table, Row row) throws SQLException {
        Schedule schedule;
        try {
            schedule = row.definition().parse();
        } catch (IllegalArgumentException e) {
            if (!row.rejected()) {
                table.reject(row, String.valueOf(e.getMessage()));
                LOG.error(
                        "Schedule {} is invalid, and inserts no commands until it is declared correctly: source={} {}",
                        row.definition().name(),
                        source.name(),
                        SafeText.singleLine(String.valueOf(e.getMessage())));
            }
            return Optional.empty();
        }
        // The wait in the backlog is no miss. The read is the earlier time only if the clock was set back.
        Instant foundAt = backlog.getOrDefault(schedule.name(), row.readAt());
        Instant asOf = foundAt.isBefore(row.readAt()) ? foundAt : row.readAt();
        SchedulePlan plan = SchedulePlan.of(schedule, row.countedFrom(), row.cursor(), row.pending(), asOf);
        boolean changesNothing =
                !row.rejected() && row.cursor().isPresent() && plan.next().equals(row.cursor());
        return changesNothing ? Optional.empty() : Optional.of(plan);
    }

    /** Logs the error of one schedule once. An error of the connection ends the poll. */
    private void reportOrThrow(ScheduleTable table, String name, SQLException error) throws SQLException {
        if (table.connection().isClosed()) {
            throw error;
        }
        if (failingSchedules.add(name)) {
            LOG.warn(
                    "Failed to declare or advance schedule {}; will retry: source={} {}",
                    name,
                    source.name(),
                    describe(error));
        }
    }

    private Duration reportFailure(SQLException error) {
        Optional<String> setupProblem = ScheduleSql.setupProblem(error, source);
        if (loop.isStopped() || (!hasSchedules && setupProblem.isEmpty())) {
            return IDLE_PAUSE;
        }
        String cause = setupProblem.orElseGet(() -> describe(error));
        String kind = String.valueOf(error.getSQLState());
        if (loggedStates.add(kind)) {
            if (hasSchedules) {
                LOG.warn("Failed to advance schedules; will retry: source={} {}", source.name(), cause);
            } else {
                LOG.info("This executor advances no schedules: source={} {}", source.name(), cause);
            }
        }
        return hasSchedules ? FAILURE_PAUSE : SETUP_PAUSE;
    }

    /** Only the first line, because the detail may quote a payload. */
    private static String describe(SQLException error) {
        return "sqlState=" + error.getSQLState() + " "
                + SafeText.singleLine(
                        String.valueOf(error.getMessage()).lines().findFirst().orElse(""));
    }
}
