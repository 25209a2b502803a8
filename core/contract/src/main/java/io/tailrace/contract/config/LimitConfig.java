package io.tailrace.contract.config;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;

/**
 * Bounds how many handlers of some names run at once, or how often they start, across all executors of a source.
 *
 * @param channel {@code commands}, or the name of a subscription
 * @param names command or event names, or {@linkplain NamePattern patterns}; they are counted together
 * @param perTenant whether each tenant is counted separately; the rows without a tenant then count as one tenant
 */
public record LimitConfig(
        String name,
        String channel,
        List<String> names,
        OptionalInt maxRunning,
        Optional<Rate> rate,
        boolean perTenant) {

    /** Begins the column {@code hold} of a row that a limit has parked. No valid name contains a space. */
    public static final String HOLD_PREFIX = "limit ";

    /** At most {@code count} runs start in any interval of the length {@code period}. */
    public record Rate(int count, Duration period) {

        public Rate {
            if (count < 1) {
                throw new IllegalArgumentException("a rate must allow at least 1 run; to stop a name, pause it");
            }
            if (period.compareTo(Duration.ofMillis(100)) < 0 || period.compareTo(Duration.ofDays(1)) > 0) {
                throw new IllegalArgumentException("the period of a rate must be 100ms to 1d");
            }
        }

        /** Returns the rate as the configuration writes it, such as {@code 5/s} or {@code 10/30s}. */
        @Override
        public String toString() {
            return count + "/" + ValueType.DURATION.formatter().apply(period).replaceFirst("^1(?=[a-z])", "");
        }
    }

    public LimitConfig {
        Objects.requireNonNull(channel, "channel");
        names = List.copyOf(names);
        maxRunning.ifPresent(ConfigKeys.LIMIT_MAX_RUNNING::validate);
        if (!name.matches("[a-z0-9][a-z0-9_-]{0,63}")) {
            throw new IllegalArgumentException(
                    "invalid limit name '%s': use 1 to 64 of a-z, 0-9, '_' and '-', starting with a letter or digit"
                            .formatted(name));
        }
        if (names.isEmpty()) {
            throw new IllegalArgumentException("limit '%s' must list at least one name or pattern".formatted(name));
        }
        if (rate.isEmpty() && maxRunning.isEmpty()) {
            throw new IllegalArgumentException(
                    "limit '%s' limits nothing; set max-running, rate or both".formatted(name));
        }
    }

    /** Returns the name of the limit that has parked a row with this hold; empty for the hold of a pause. */
    public static Optional<String> limitOfHold(String hold) {
        return hold.startsWith(HOLD_PREFIX) ? Optional.of(hold.split(" ", 3)[1]) : Optional.empty();
    }

    /** Whether the limit applies to a name of its channel. A listed name without a version covers all versions. */
    public boolean matches(String rowName) {
        return NamePattern.best(names, rowName).isPresent()
                || RowName.command(rowName)
                        .name()
                        .map(RowName::unversioned)
                        .filter(names::contains)
                        .isPresent();
    }

    /** Returns a text such as {@code max-running 20, rate 5/s} or {@code max-running 1 per tenant}. */
    public String describe() {
        List<String> bounds = new ArrayList<>();
        maxRunning.ifPresent(count -> bounds.add("max-running " + count));
        rate.ifPresent(each -> bounds.add("rate " + each));
        return String.join(", ", bounds) + (perTenant ? " per tenant" : "");
    }
}
