package io.tailrace.operations.schedule;

import java.time.Duration;
import java.time.Instant;
import java.time.ZoneId;
import java.time.format.DateTimeFormatter;
import java.util.Locale;
import java.util.Optional;

/** The words in which the command line and the console describe a schedule. */
public final class ScheduleText {

    /** An executor looks at schedules every few seconds, so a longer delay has a cause. */
    private static final Duration MAX_DELAY = Duration.ofMinutes(1);

    private static final DateTimeFormatter LOCAL_TIME =
            DateTimeFormatter.ofPattern("EEE uuuu-MM-dd HH:mm:ss xxx", Locale.ENGLISH);

    private ScheduleText() {}

    /** Returns a state, status, rule or outcome as it is printed, such as {@code not-found}. */
    public static String word(Enum<?> value) {
        return value.name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    /** Returns a text such as {@code Mon 2027-01-04 02:00:00 +01:00}. */
    public static String localTime(Instant instant, ZoneId zone) {
        return LOCAL_TIME.format(instant.atZone(zone));
    }

    /** Returns the next due time, unless the schedule would not run then. */
    public static Optional<Instant> next(ScheduleInfo schedule) {
        return switch (schedule.state()) {
            case ACTIVE, WAITING, NEW -> schedule.nextAt();
            case PAUSED, INVALID, UNDECLARED, ENDED -> Optional.empty();
        };
    }

    /** Says why a schedule does not run or succeed, and what to do. Empty if all is well. */
    public static Optional<String> advice(ScheduleInfo schedule, Instant now) {
        Optional<String> correction = schedule.problem().map(problem -> "Correct its declaration: " + problem);
        return switch (schedule.state()) {
            case PAUSED -> Optional.of("It is not due until an operator resumes it.");
            case INVALID -> correction;
            case UNDECLARED ->
                Optional.of("No running executor declares the schedule. Start its executor, or remove the schedule if"
                        + " it is no longer wanted.");
            case NEW ->
                correction.or(
                        () -> Optional.of("No executor has planned it yet. A running one does so within seconds."));
            case ENDED -> Optional.of("Its last time has passed.");
            case WAITING -> Optional.of("It is due, but waits until its pending command finishes or is cancelled.");
            case ACTIVE ->
                schedule.nextAt()
                        .filter(next -> next.plus(MAX_DELAY).isBefore(now))
                        .map(_ -> "It is behind its time. Check that an executor runs.")
                        .or(
                                () -> schedule.last()
                                        .filter(last -> last.status() == OccurrenceInfo.Status.DEAD)
                                        .map(
                                                _ ->
                                                        "Its last command is a dead letter. Fix the cause, then replay it or run the schedule now."));
        };
    }

    /** An operator's action on a schedule. */
    public enum Action {
        PAUSE("paused", "was already paused"),
        RESUME("resumed", "was not paused"),
        RUN_NOW("started", "was not started"),
        REMOVE("removed", "was not removed");

        private final String done;
        private final String unchanged;

        Action(String done, String unchanged) {
            this.done = done;
            this.unchanged = unchanged;
        }

        /** Returns the result in one word, for scripts and the operator log. */
        public String outcome(ScheduleAdmin.Change change) {
            return change == ScheduleAdmin.Change.OK ? done : word(change);
        }

        /** Returns the result as a sentence, with the fix if the action was refused. */
        public String describe(String name, ScheduleAdmin.Change change) {
            String result = switch (change) {
                case OK -> this == RUN_NOW ? "runs once now" : "is " + done;
                case UNCHANGED -> unchanged;
                case NOT_FOUND -> "does not exist";
                case PENDING ->
                    unchanged + ", because an earlier command of it is pending. Wait for that command, or cancel it";
                case STILL_DECLARED ->
                    unchanged
                            + ", because an executor declares it. Delete it from the file or the code, restart the executors, and try again after 90 s";
            };
            return "The schedule " + name + " " + result + ".";
        }
    }
}
