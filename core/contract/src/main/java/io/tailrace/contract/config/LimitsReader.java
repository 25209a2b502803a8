package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.config.LimitConfig.Rate;
import io.tailrace.contract.config.ValueType.InvalidValueException;
import io.tailrace.contract.name.Topics;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads the section {@code limits}. */
final class LimitsReader {

    private static final Pattern RATE = Pattern.compile(
            "([0-9]{1,9}) *(?:/|per) *([0-9]{0,9}) *(ms|[smhd]|(?:sec|second|min|minute|hr|hour|day)s?)");

    private LimitsReader() {}

    static List<Value<LimitConfig>> read(ConfigSection all, Set<String> subscriptions) {
        List<Value<LimitConfig>> limits = new ArrayList<>();
        all.sections().forEach((name, section) -> limits.add(readOne(name, section, subscriptions)));
        return limits;
    }

    private static Value<LimitConfig> readOne(String name, ConfigSection section, Set<String> subscriptions) {
        Value<List<String>> commands = readNames(section, ConfigKeys.LIMIT_COMMANDS);
        Value<List<String>> events = readNames(section, ConfigKeys.LIMIT_EVENTS);
        Value<String> channel = section.build(() -> readChannel(section, subscriptions));
        Value<Rate> rate = section.build(() -> parseRate(section.get(ConfigKeys.LIMIT_RATE)));
        return section.build(() -> new LimitConfig(
                name,
                channel.get(),
                section.has("commands") ? commands.get() : events.get(),
                section.has("max-running")
                        ? OptionalInt.of(section.get(ConfigKeys.LIMIT_MAX_RUNNING))
                        : OptionalInt.empty(),
                section.has("rate") ? Optional.of(rate.get()) : Optional.empty(),
                section.has(ConfigKeys.LIMIT_PER.name())));
    }

    private static Value<List<String>> readNames(ConfigSection section, ConfigKey<String> key) {
        return section.has(key.name()) ? section.strings(key) : Value.of(List.of("*"));
    }

    private static String readChannel(ConfigSection section, Set<String> subscriptions) {
        if (section.has("commands")) {
            if (section.has("subscription") || section.has("events")) {
                throw new IllegalArgumentException("cannot count commands and events together; write a limit for each");
            }
            return Topics.COMMANDS;
        }
        if (!section.has("subscription")) {
            throw new IllegalArgumentException("must say what it limits; set commands or subscription");
        }
        String subscription = section.get(ConfigKeys.LIMIT_SUBSCRIPTION);
        if (!subscriptions.contains(subscription)) {
            section.report("subscription", "must be one of the configured subscriptions " + subscriptions);
        }
        return subscription;
    }

    static Rate parseRate(String text) {
        Matcher parts = RATE.matcher(text);
        if (!parts.matches()) {
            throw new IllegalArgumentException(
                    "rate must be a whole number and a period, such as 5/s, 100/m, 1000/h or 10/30s");
        }
        String unit = parts.group(3).equals("ms") ? "ms" : parts.group(3).substring(0, 1);
        String period = (parts.group(2).isEmpty() ? "1" : parts.group(2)) + unit;
        try {
            return new Rate(
                    Integer.parseInt(parts.group(1)),
                    ValueType.DURATION.parser().parse(period));
        } catch (InvalidValueException e) {
            throw new IllegalArgumentException("the period of a rate " + e.problem(), e);
        }
    }
}
