package io.tailrace.operations.status;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.operations.schedule.ScheduleInfo;
import io.tailrace.operations.status.Concern.Kind;
import io.tailrace.operations.status.Concern.Line;
import io.tailrace.operations.status.Concern.Target;
import java.time.Instant;

/** Explains why a schedule inserts no commands. No backlog shows that, because there is no row yet. */
final class ScheduleConcerns {

    private ScheduleConcerns() {}

    /** @param suffix names the source, if there are several */
    static Concern ofStalled(SourceConfig source, ScheduleInfo schedule, String suffix, Instant now) {
        String remedy = switch (schedule.state()) {
            case INVALID ->
                "The schedule is invalid: %s. Correct it and declare it again."
                        .formatted(SafeText.singleLine(schedule.problem().orElse("")));
            case UNDECLARED -> "No running executor declares the schedule. Start its executor, or remove the schedule.";
            default ->
                schedule.nextAt()
                        .filter(now::isBefore)
                        .map(next ->
                                ("The schedule's last time lies in the future, because the database's clock was set back."
                                                + " So that no time runs twice, it waits until %s. To run it meanwhile: tailrace schedules run-now %s")
                                        .formatted(next, schedule.name()))
                        .orElse(
                                "The schedule has been due for over a minute. If an executor is running, its log shows the cause.");
        };
        Target target = new Target.Schedule(source, schedule.name());
        // An application may have switched it off.
        Kind kind =
                schedule.state() == ScheduleInfo.State.UNDECLARED ? Kind.SCHEDULE_UNDECLARED : Kind.SCHEDULE_STALLED;
        return Concern.of(kind, Line.of("Schedule ", schedule.name(), suffix + " does not run", target), remedy);
    }
}
