package io.tailrace.operations.schedule;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.schedule.Schedule;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.schedule.ScheduleAdmin.Change;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.junit.jupiter.api.Test;

@RealParts
class ScheduleAdminTest {

    @Test
    void pausesRunsAndRemovesASchedule(Stack stack) throws Exception {
        ScheduleAdmin admin = new ScheduleAdmin(TableFixture.on(stack).config.source());
        stack.execute("SELECT tailrace.declare_schedule('a', 'sync', every => '1 day')");
        assertThat(admin.resume("a")).isEqualTo(Change.UNCHANGED);
        assertThat(admin.pause("a", "operator", "audit")).isEqualTo(Change.OK);
        assertThat(admin.pause("a", "operator", "again")).isEqualTo(Change.UNCHANGED);

        UUID id = admin.runNow("a").command().orElseThrow();
        assertThat(admin.runNow("a")).isEqualTo(new ScheduleAdmin.Started(Change.PENDING, Optional.of(id)));
        stack.execute("SELECT tailrace.cancel_command('" + id + "')");

        ScheduleInfo info = admin.find("a").orElseThrow();
        assertThat(info.definition()).contains(Schedule.every("a", "sync", Duration.ofDays(1)));
        assertThat(info.pause().orElseThrow().note()).isEqualTo("audit");
        OccurrenceInfo last = info.last().orElseThrow();
        assertThat(last.status()).isEqualTo(OccurrenceInfo.Status.CANCELLED);
        assertThat(last.manual()).isTrue();
        assertThat(last.finishedAt()).isPresent();
        assertThat(admin.history("a", 5)).containsExactly(last);

        assertThat(admin.remove("a")).isEqualTo(Change.OK);
        assertThat(List.of(
                        admin.remove("a"),
                        admin.resume("a"),
                        admin.pause("a", "", ""),
                        admin.runNow("a").change()))
                .containsOnly(Change.NOT_FOUND);
    }

    @Test
    void explainsWhatItCannotRead(Stack stack) throws Exception {
        ScheduleAdmin admin = new ScheduleAdmin(TableFixture.on(stack).config.source());
        stack.execute(
                "SELECT tailrace.declare_schedule('b', 'b', '@daily'), tailrace.declare_schedule('a', 'a', '0 0 30 2 *')",
                "UPDATE tailrace.recurring_command SET next_at = 'infinity'");
        assertThat(admin.list(1)).singleElement().satisfies(info -> {
            assertThat(info.timingText()).isEqualTo("0 0 30 2 * (UTC)");
            assertThat(info.problem()).isPresent();
            assertThat(info.nextAt()).isEmpty();
        });
    }

    @Test
    void findsSchedulesThatInsertNothing(Stack stack) throws Exception {
        ScheduleAdmin admin = new ScheduleAdmin(TableFixture.on(stack).config.source());
        String update = "UPDATE tailrace.recurring_command SET ";
        stack.execute(
                "SELECT tailrace.declare_schedule(n, 'a', '@daily') FROM unnest('{ahead,due,invalid,later,paused,undeclared,waiting}'::text[]) n",
                "SELECT tailrace.pause_schedule('paused'), tailrace.run_schedule_now('waiting')",
                update + "next_at = '2001-01-01'",
                update + "next_at = '2099-01-01' WHERE name = 'later'",
                update + "last_due_at = now() + interval '3 h', next_at = now() + interval '4 h' WHERE name = 'ahead'",
                update + "next_at = NULL, problem = 'unknown zone' WHERE name = 'invalid'",
                update + "declared_by = 'executor', confirmed_at = '2001-01-01' WHERE name = 'undeclared'");

        assertThat(admin.stalled())
                .extracting(ScheduleInfo::name)
                .containsExactly("ahead", "due", "invalid", "undeclared");
    }
}
