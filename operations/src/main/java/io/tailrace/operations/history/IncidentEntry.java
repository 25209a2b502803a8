package io.tailrace.operations.history;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.history.Subject;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.PauseKind;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;

/**
 * An incident as operators see it. What several parts saw of one name is one entry.
 *
 * @param reporter a part that saw it
 * @param ongoing whether it still held in the last report that was read
 */
public record IncidentEntry(Reporter reporter, Incident incident, boolean ongoing) {

    public Incident.Kind kind() {
        return incident.cause().kind();
    }

    public Subject subject() {
        return incident.cause().subject();
    }

    public Instant since() {
        return incident.since();
    }

    public Instant until() {
        return incident.until();
    }

    /** False for what any deployment brings: starts, stops and takeovers. */
    public boolean isTrouble() {
        return switch (kind()) {
            case STARTED, STOPPED, TOOK_OVER -> false;
            default -> true;
        };
    }

    /** Says how long it lasted, such as {@code 4 min}; empty for a moment. */
    public String length() {
        Duration length = Duration.between(since(), until());
        if (length.toSeconds() == 0) {
            return ongoing ? "ongoing" : "";
        }
        return HistoryText.duration(length.truncatedTo(ChronoUnit.SECONDS)) + (ongoing ? ", ongoing" : "");
    }

    /** Says what happened, in one line. */
    public String text() {
        String detail = incident.cause().detail();
        return SafeText.singleLine(
                switch (kind()) {
                    case STARTED -> part() + " started";
                    case STOPPED -> part() + " was shut down";
                    case TOOK_OVER -> part() + " took over";
                    case SILENT -> part() + " went silent without a shutdown: it was killed, or cannot write to Kafka";
                    case WAITING -> part() + (ongoing ? " waits: " : " waited: ") + detail;
                    case FAILED -> part() + " failed: " + detail;
                    case PAUSED -> name() + pause(detail);
                    case FAILING -> name() + failure(detail);
                    case DEAD_LETTERS -> name() + " got dead letters: " + detail;
                    case AWAITS_SOURCE ->
                        "Scheduled commands " + (ongoing ? "wait" : "waited") + " for the engine of " + detail;
                    case AWAITS_SERVICE -> part() + " reported that the " + detail;
                });
    }

    private String part() {
        boolean namesSource = !reporter.source().isEmpty();
        return "The " + reporter.part() + (namesSource ? " of " + reporter.source() : "")
                + (reporter.host().isEmpty() ? "" : " on " + reporter.host());
    }

    private String name() {
        String channel = subject().channel();
        return subject().name() + (Topics.isSubscriptionName(channel) ? " in " + channel : "");
    }

    /** The history stores no messages, and the classes of the results that a handler returns say nothing. */
    private static String failure(String errorClass) {
        return " began to fail: "
                + switch (errorClass) {
                    case "Failure" -> "its handler reported an error";
                    case "Timeout" -> "it timed out";
                    case "NoAnswer" -> "its endpoint gave no valid answer";
                    case "Unavailable" -> "a dependency was unavailable";
                    default -> errorClass;
                };
    }

    private static String pause(String kind) {
        if (kind.equals(PauseKind.MISSING.text())) {
            return " was paused, because it had no handler";
        }
        return kind.equals(PauseKind.BROKEN.text())
                ? " was paused by its circuit breaker"
                : " was paused by an operator";
    }
}
