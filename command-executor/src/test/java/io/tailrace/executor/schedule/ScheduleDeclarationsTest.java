package io.tailrace.executor.schedule;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.schedule.Schedule;
import io.tailrace.testkit.RealParts;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests whose definition of a schedule is in force, and what a change does. */
@RealParts
class ScheduleDeclarationsTest extends KeeperFixture {

    private static final String EXPIRE =
            "UPDATE tailrace.recurring_command SET confirmed_at = now() - interval '91 seconds'";

    @Test
    void newerDefinitionStaysUntilItsExecutorsAreGone() throws Exception {
        ScheduleKeeper old = keeper(REPORT.key("old"));
        ScheduleKeeper newer = keeper(REPORT.key("new"));
        keeper(REPORT.key("old"));
        assertThat(listed("ordering_key")).isEqualTo("new");

        stack.execute(EXPIRE);
        pollAfter(100, newer);
        makeDue();
        old.poll();
        assertThat(select("ordering_key FROM tailrace.internal_command")).isEqualTo("new");

        stack.execute(EXPIRE);
        pollAfter(10, old);
        assertThat(listed("ordering_key")).isEqualTo("old");
        keeper(REPORT.key("new"));
        assertThat(listed("ordering_key")).isEqualTo("new");
    }

    @Test
    void outageIsNoRollback() throws Exception {
        ScheduleKeeper old = keeper(REPORT.key("old"));
        keeper(REPORT.key("new"));
        stack.execute(EXPIRE, "ALTER SCHEMA tailrace RENAME TO away");
        pollAfter(100, old);
        stack.execute("ALTER SCHEMA away RENAME TO tailrace");

        pollAfter(10, old);

        assertThat(listed("ordering_key")).isEqualTo("new");
    }

    @Test
    void executorsScheduleIsLeftToItsDeclarers() throws Exception {
        CLIENT.declare(connection, REPORT);
        keeper(REPORT);
        assertThatThrownBy(() -> CLIENT.declare(connection, REPORT)).hasMessageContaining("schedules remove report");
        assertThatThrownBy(() -> CLIENT.remove(connection, "report")).hasMessageContaining("schedules remove report");
        assertThat(select("tailrace.drop_schedule('report')")).isEqualTo("STILL_DECLARED");

        makeDue();
        stack.execute(EXPIRE);
        keeper();
        assertThat(years()).isEmpty();
        assertThat(listed("state")).isEqualTo("UNDECLARED");
        assertThat(select("tailrace.drop_schedule('report')")).isEqualTo("OK");
    }

    @Test
    void newTimingReplacesAFutureCursorButNotADueOne() throws Exception {
        assertThat(CLIENT.declare(connection, REPORT)).isTrue();
        assertThat(CLIENT.declare(connection, REPORT)).isFalse();
        ScheduleKeeper keeper = keeper();
        assertThat(CLIENT.declare(connection, Schedule.cron("report", "a", "0 0 0 1 6 ? 2098")))
                .isTrue();
        keeper.poll();
        assertThat(listed("next_at")).startsWith("2098");

        makeDue();
        CLIENT.declare(connection, REPORT);
        keeper.poll();
        assertThat(years()).containsExactly(2001);
    }

    @Test
    void pauseOutlastsADeclarationAndIsNotMadeUp() throws Exception {
        keeper(REPORT);
        makeDue();
        select("tailrace.pause_schedule('report')");
        ScheduleKeeper keeper = keeper(REPORT.missed(Schedule.Missed.ALL));
        assertThat(listed("state || ' ' || overdue_ms")).isEqualTo("PAUSED 0");

        select("tailrace.resume_schedule('report')");
        keeper.poll();
        assertThat(listed("state")).isEqualTo("ACTIVE");
        assertThat(years()).isEmpty();
    }

    @Test
    void sqlChecksTheTimeOfDay() throws Exception {
        String declare = "tailrace.declare_schedule('a', 'a', '%s')";
        Map.of(
                        "every day at two am",
                        "hour",
                        "0 25 * * *",
                        "hour",
                        "0 0 9-24 * * ?",
                        "hour",
                        "0,60 0 2 * * ?",
                        "minute",
                        "0 2 * * * /bin/backup",
                        "remove the command")
                .forEach((cron, problem) -> assertThatThrownBy(() -> select(declare.formatted(cron)))
                        .hasMessageContaining(problem));
        for (String cron : List.of("59 23 31 DEC *", "*/60 */24 * * *", "59 05,59 09-23/2 ? * FRIL 2199")) {
            assertThat(select(declare.formatted(cron))).isIn("CREATED", "CHANGED");
        }
    }

    @Test
    void sqlNamesTheMistake() {
        Map.of(
                        "'A', 'a', '@daily'", "name must have",
                        "'a', 'a'", "either cron or every",
                        "'a', 'a', '* * *'", "5 to 7 fields",
                        "'a', 'a', every => '1 month'", "months or years",
                        "'a', 'a', every => '1.5 seconds'", "whole seconds",
                        "'a', 'a', every => '1 day', zone => 'UTC'", "zone has no effect",
                        "'a', 'a', '@daily', missed => 'never'", "once, all or skip",
                        "'a', 'a', '@daily', missed => 'all', overlap => 'skip'", "contradicts")
                .forEach((arguments, problem) -> assertThatThrownBy(
                                () -> select("tailrace.declare_schedule(" + arguments + ")"))
                        .hasMessageContaining(problem));
    }
}
