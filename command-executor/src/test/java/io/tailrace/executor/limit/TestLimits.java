package io.tailrace.executor.limit;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.contract.config.LimitConfig.Rate;
import io.tailrace.contract.name.Topics;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Builds limits for commands. */
public final class TestLimits {

    private TestLimits() {}

    public static LimitConfig running(String name, int count, String... names) {
        return new LimitConfig(name, Topics.COMMANDS, List.of(names), OptionalInt.of(count), Optional.empty(), false);
    }

    public static LimitConfig rate(String name, int count, Duration period, String... names) {
        return new LimitConfig(
                name,
                Topics.COMMANDS,
                List.of(names),
                OptionalInt.empty(),
                Optional.of(new Rate(count, period)),
                false);
    }

    public static LimitConfig perTenant(LimitConfig limit) {
        return new LimitConfig(limit.name(), limit.channel(), limit.names(), limit.maxRunning(), limit.rate(), true);
    }
}
