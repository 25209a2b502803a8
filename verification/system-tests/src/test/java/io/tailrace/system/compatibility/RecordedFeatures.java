package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.HistoryReader;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;

/**
 * Creates the schedules, the limit and the history of a recorded installation, and checks them in a restored one.
 * Nothing depends on the archive's age: the schedules are always overdue, the test sets the age of the spent permits,
 * and the history is read around the time of the recording. Not thread-safe.
 */
final class RecordedFeatures {

    /** The name and key of four commands, of which the limit lets two run in a day. */
    static final String LIMITED = "shop.limited";
    /** Declared in the configuration. */
    static final String ACTIVE_SCHEDULE = "tick";
    /** Declared in SQL. */
    private static final String PAUSED_SCHEDULE = "digest";

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    private final Instant opened = Instant.now();
    private final TestApplication app;
    private final TestPipeline pipeline;

    RecordedFeatures(TestApplication app, TestPipeline pipeline) {
        this.app = app;
        this.pipeline = pipeline;
    }

    static PipelineSettings settings(PipelineSettings settings) {
        return settings.section("limits.partner", Map.of("commands", List.of(LIMITED), "rate", "2/1d"))
                .section(
                        "schedules." + ACTIVE_SCHEDULE,
                        Map.of(
                                "command",
                                EffectHandler.NAME,
                                "every",
                                "1s",
                                "key",
                                ACTIVE_SCHEDULE,
                                "payload",
                                "{\"n\":1}"));
    }

    /** Needs all parts running. */
    void create() throws SQLException {
        for (int n = 1; n <= 4; n++) {
            String payload = "{\"n\":" + n + "}";
            app.inTransaction(connection -> TestApplication.insertCommand(connection, LIMITED, LIMITED, payload));
        }
        app.queryString("""
                SELECT tailrace.declare_schedule('%1$s', '%2$s', cron => '* * * * * *', zone => 'Europe/Berlin',
                    ordering_key => '%1$s', payload => '{"n":1}')""".formatted(PAUSED_SCHEDULE, EffectHandler.NAME));
        awaitNewOccurrence(ACTIVE_SCHEDULE);
        awaitNewOccurrence(PAUSED_SCHEDULE);
        pipeline.run("schedules pause " + PAUSED_SCHEDULE + " --by tester --why holidays");
        await("a parked command").atMost(TIMEOUT).untilAsserted(this::assertRowsWaitForLimit);
    }

    /** Returns what an executor must leave alone if it declares the same schedules as the release. */
    String scheduleDefinitions() throws SQLException {
        return app.queryString("""
                SELECT string_agg(concat_ws(' ', name, declared_by, digest, counted_from, paused_at), ', ' ORDER BY name)
                FROM tailrace.recurring_command""");
    }

    void awaitNewOccurrence(String schedule) {
        await("a new occurrence of " + schedule)
                .atMost(TIMEOUT)
                .until(() -> app.queryLong(countNewOccurrences(schedule) + " AND status = 'COMPLETED'") > 0);
    }

    void resumePausedSchedule() throws SQLException {
        assertThat(app.queryLong(countNewOccurrences(PAUSED_SCHEDULE)))
                .as("occurrences during the pause")
                .isZero();
        assertThat(pipeline.run("schedules show " + PAUSED_SCHEDULE + " -o json"))
                .contains("holidays", "Europe/Berlin");
        pipeline.run("schedules resume " + PAUSED_SCHEDULE);
        awaitNewOccurrence(PAUSED_SCHEDULE);
    }

    /** Stops the inserts, so that the rows can be counted. */
    void pauseSchedules() throws SQLException {
        app.queryString("SELECT count(tailrace.pause_schedule(name)) FROM tailrace.recurring_command");
    }

    private String countNewOccurrences(String schedule) {
        return "SELECT count(*) FROM tailrace.recurring_occurrence WHERE schedule = '%s' AND due_at > '%s'"
                .formatted(schedule, opened);
    }

    /** Moves the recorded starts of the limited commands to this long ago. */
    void setAgeOfSpentPermits(Duration age) throws SQLException {
        pipeline.stack().execute("""
                UPDATE tailrace.limit_spent
                SET last_start = last_start + shift, started_by = started_by + shift, expires_at = expires_at + shift
                FROM (SELECT now() - interval '%s' - max(last_start) AS shift FROM tailrace.limit_spent) moved""".formatted(age));
    }

    /** The third command is parked, and the fourth waits behind it. */
    void assertRowsWaitForLimit() throws SQLException {
        assertThat(app.effectsOf(LIMITED)).containsExactly(1, 2);
        assertThat(app.queryLong(
                        "SELECT count(*) FROM " + TestApplication.COMMANDS + " WHERE hold LIKE 'limit partner %'"))
                .as("parked commands")
                .isOne();
    }

    /** Must run before the parts add to the history. */
    void assertRecordedHistory() throws SQLException {
        Instant recorded = Instant.ofEpochSecond(
                app.queryLong("SELECT extract(epoch FROM min(created_at))::bigint FROM " + TestApplication.COMMANDS));
        // The short window is read from the detailed reports, and the long one from the summaries.
        for (Duration margin : List.of(Duration.ofHours(1), Duration.ofDays(1))) {
            History history = history(recorded.minus(margin), recorded.plus(margin));
            assertThat(history.problem()).isEmpty();
            assertThat(completed(history, LIMITED)).isEqualTo(2);
            assertThat(history.incidents())
                    .extracting(incident -> incident.kind().text())
                    .contains("started", "stopped", "paused", "failing", "dead-letters");
        }
    }

    /** @param name a name whose two commands have run only since the restore */
    void awaitInHistory(String name) {
        await("new rows in the history")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(completed(history(opened, Instant.MAX), name))
                        .isEqualTo(2));
    }

    private History history(Instant since, Instant until) {
        return new HistoryReader(pipeline.config(), Clock.systemUTC()).read(new TimeWindow(since, until));
    }

    private static long completed(History history, String name) {
        return history.names().stream()
                .filter(each -> each.subject().name().equals(name))
                .mapToLong(each -> each.tally().rows())
                .sum();
    }
}
