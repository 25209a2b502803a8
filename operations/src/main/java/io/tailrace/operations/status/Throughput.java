package io.tailrace.operations.status;

import io.tailrace.contract.Plural;
import io.tailrace.operations.history.Rates;
import io.tailrace.operations.progress.KafkaProgress;
import java.time.Duration;
import java.util.Optional;
import java.util.OptionalDouble;

/**
 * How fast one part works, and what waits for it.
 *
 * @param rate the rows a second that it finished in the last minute; empty if it is down or has recorded none
 * @param backlog the rows that wait for it, estimated; empty for an engine, whose rows are still in the WAL
 * @param delay how long the oldest of them has waited; empty if it is not known
 * @param arrivals the rows a second that came for it in the last minute
 * @param running the rows that have been running for a while, which are no backlog
 */
public record Throughput(
        OptionalDouble rate, Optional<Long> backlog, Optional<Duration> delay, double arrivals, int running) {

    static final Throughput UNKNOWN = new Throughput(OptionalDouble.empty(), Optional.empty(), Optional.empty(), 0, 0);

    /** The rates are estimates, so a smaller difference between them predicts nothing. */
    private static final double TOLERANCE = 1.1;

    public boolean isDelayed() {
        return delay.filter(age -> age.compareTo(KafkaProgress.USUAL_DELAY) > 0).isPresent();
    }

    /** Empty unless there is a backlog that clearly shrinks. */
    public Optional<Duration> timeToDrain() {
        return backlog.filter(_ -> isDelayed() && !isHeldUp() && rate.orElse(0) > arrivals * TOLERANCE)
                .flatMap(rows -> Rates.timeToDrain(rows, rate.orElse(0), arrivals));
    }

    /** Such as "120 rows/s"; empty if the rate is not known. */
    public String rateText() {
        if (rate.isEmpty()) {
            return "";
        }
        if (rate.getAsDouble() == 0) {
            return backlog.orElse(0L) > 0 || running > 0 || isDelayed() ? "none finished" : "idle";
        }
        return Amounts.rate(rate.getAsDouble());
    }

    /** Says what waits, and how long it will take; empty if that is not known. */
    public String backlogText() {
        return waitingText()
                + (running == 0
                        ? ""
                        : " " + Plural.of(running, "row") + (running == 1 ? " is" : " are") + " still running.");
    }

    private String waitingText() {
        if (delay.isEmpty()) {
            return "";
        }
        String age = Amounts.duration(delay.get());
        if (backlog.isEmpty()) {
            return isDelayed() ? age + " behind the database." : "Up to date.";
        }
        long rows = Amounts.roughly(backlog.get());
        if (rows == 0) {
            return "No backlog.";
        }
        String count = "About " + Plural.of(rows, "row");
        return isDelayed() ? count + " waiting, for up to " + age + "." + forecast() : count + " on the way.";
    }

    private String forecast() {
        if (rate.isEmpty() || isHeldUp()) {
            return "";
        }
        if (arrivals > rate.getAsDouble() * TOLERANCE) {
            return " The backlog grows by " + Amounts.rate(arrivals - rate.getAsDouble()) + ".";
        }
        return timeToDrain()
                .map(time -> " It will catch up in about " + Amounts.duration(time) + ".")
                .orElse(" The backlog is not shrinking.");
    }

    /** Less than a second's work that is old waits for one slow row, about which the rates say nothing. */
    private boolean isHeldUp() {
        return backlog.orElse(0L) < rate.orElse(0);
    }
}
