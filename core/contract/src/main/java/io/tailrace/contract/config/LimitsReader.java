package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.config.LimitConfig.Rate;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Function;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** Reads an entry of the section {@code limits}. */
final class LimitsReader {

    private static final Pattern RATE = Pattern.compile("([0-9]{1,9}) *(?:/|per) *(.+)");

    private LimitsReader() {}

    /** Checks an entry that only overrides keys of a limit which handlers declare. */
    static void validateValues(ConfigSection section) {
        readNames(section, ConfigKeys.LIMIT_EVENTS, RowName::event);
        section.build(() -> parseRate(section.get(ConfigKeys.LIMIT_RATE)));
    }

    static Value<LimitConfig> read(String name, ConfigSection section) {
        Value<List<String>> commands = readNames(section, ConfigKeys.LIMIT_COMMANDS, RowName::command);
        Value<List<String>> events = readNames(section, ConfigKeys.LIMIT_EVENTS, RowName::event);
        Value<String> channel = section.build(() -> readChannel(section));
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

    private static Value<List<String>> readNames(
            ConfigSection section, ConfigKey<String> key, Function<String, RowName.Verdict> parser) {
        Value<List<String>> names = section.has(key.name()) ? section.strings(key) : Value.of(List.of("*"));
        names.orElse(List.of()).forEach(name -> section.requireMatchable(key.name(), name, parser));
        return names;
    }

    private static String readChannel(ConfigSection section) {
        if (section.has("commands")) {
            if (section.has("subscription") || section.has("events")) {
                throw new IllegalArgumentException("cannot count commands and events together; write a limit for each");
            }
            return Topics.COMMANDS;
        }
        return section.get(ConfigKeys.LIMIT_SUBSCRIPTION);
    }

    static Rate parseRate(String text) {
        Matcher parts = RATE.matcher(text);
        return Optional.of(parts)
                .filter(Matcher::matches)
                // A unit alone is one of that unit.
                .flatMap(_ -> Durations.tryParse(parts.group(2)).or(() -> Durations.tryParse("1" + parts.group(2))))
                .map(period -> new Rate(Integer.parseInt(parts.group(1)), period))
                .orElseThrow(() -> new IllegalArgumentException(
                        "rate must be a whole number and a period, such as 5/s, 100/m, 1000/h or 10/30s"));
    }
}
