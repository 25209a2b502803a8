package io.tailrace.kafka.history;

import io.tailrace.contract.Health;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Incident.Cause;
import io.tailrace.contract.history.Incident.Kind;
import io.tailrace.contract.retry.ErrorDetails;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/** Turns samples of a part's health, pauses and failures into incidents. Not thread-safe. */
final class IncidentTracker {

    /** A start or a rebalance that takes longer counts as a wait. */
    private static final Duration SLOW_START = Duration.ofSeconds(30);

    /** One outage shows as several errors in turn. Only after this time does another text begin another incident. */
    private static final Duration SETTLING = Duration.ofMinutes(1);

    private static final int MAX_DETAIL_BYTES = 600;
    private static final Pattern NUMBER = Pattern.compile("\\d+");

    /** Whoever knows a command's id can cancel it. */
    private static final Pattern ROW_ID = Pattern.compile("rowId=\\S+ ?");

    private final Map<Cause, Incident> open = new HashMap<>();
    private @Nullable Incident wait;
    private Instant lastWorked;
    private Health.State lastWorkingState = Health.State.NEW;

    IncidentTracker(Instant start) {
        this.lastWorked = start;
    }

    /** Returns the incidents that this sample shows, each with the time when it began. */
    List<Incident> sample(Health health, List<Cause> ofNames, Instant now) {
        Set<Cause> causes = new LinkedHashSet<>(ofNames);
        causeOf(health, now).ifPresent(causes::add);
        open.values()
                .removeIf(each -> !causes.contains(each.cause())
                        && !now.isBefore(each.until().plus(each.cause().kind().quietPeriod())));
        List<Incident> seen = new ArrayList<>();
        for (Cause cause : causes) {
            // Beyond the limit an incident is still reported, but its beginning is forgotten.
            boolean isRemembered = open.size() < Report.MAX_NAMES
                    || open.containsKey(cause)
                    || cause.kind().isState();
            seen.add(isRemembered ? open.merge(cause, cause.at(now), Incident::join) : cause.at(now));
        }
        wait = seen.stream()
                .filter(each -> each.cause().kind() == Kind.WAITING)
                .findAny()
                .orElse(null);
        return seen;
    }

    private Optional<Cause> causeOf(Health health, Instant now) {
        return switch (health.state()) {
            case NEW, STOPPED -> Optional.empty();
            case FAILED -> Optional.of(Cause.ofPart(Kind.FAILED, detail(health)));
            // A short wait belongs to a start: an embedded executor waits for its application.
            case WAITING ->
                wait == null && lastWorkingState == Health.State.NEW
                        ? slowStart(health, now)
                        : Optional.of(waitFor(detail(health), now));
            // A part that retries passes through this state, and its wait goes on.
            case STARTING -> Optional.ofNullable(wait).map(Incident::cause).or(() -> slowStart(health, now));
            case READY, STANDBY -> {
                boolean tookOver = lastWorkingState == Health.State.STANDBY && health.isReady();
                lastWorkingState = health.state();
                lastWorked = now;
                yield tookOver ? Optional.of(Cause.ofPart(Kind.TOOK_OVER, "")) : Optional.empty();
            }
        };
    }

    private Optional<Cause> slowStart(Health health, Instant now) {
        if (now.isBefore(lastWorked.plus(SLOW_START))) {
            return Optional.empty();
        }
        Cause cause = Cause.ofPart(Kind.WAITING, health.detail().isEmpty() ? "its start is slow" : detail(health));
        open.put(cause, cause.at(lastWorked));
        return Optional.of(cause);
    }

    private Cause waitFor(String detail, Instant now) {
        if (wait != null
                && (now.isBefore(wait.since().plus(SETTLING))
                        || withoutNumbers(detail)
                                .equals(withoutNumbers(wait.cause().detail())))) {
            return wait.cause();
        }
        return Cause.ofPart(Kind.WAITING, detail);
    }

    private static String withoutNumbers(String text) {
        return NUMBER.matcher(text).replaceAll("");
    }

    private static String detail(Health health) {
        return ErrorDetails.truncate(
                SafeText.singleLine(ROW_ID.matcher(health.detail()).replaceAll("")), MAX_DETAIL_BYTES);
    }
}
