package io.tailrace.contract.config;

import java.time.Duration;

/** Reads values that code writes as the configuration does. An invalid one causes an {@link IllegalArgumentException}. */
public final class SettingValues {

    private SettingValues() {}

    /** Reads a text such as {@code 10s}. The name is for the message. */
    public static Duration duration(String name, String text) {
        try {
            return ValueType.DURATION.parser().parse(text);
        } catch (ValueType.InvalidValueException e) {
            throw new IllegalArgumentException(name + " " + e.problem(), e);
        }
    }

    public static String format(Duration duration) {
        return ValueType.DURATION.formatter().apply(duration);
    }

    /** Reads a text such as {@code 5/s}. */
    public static LimitConfig.Rate rate(String text) {
        return LimitsReader.parseRate(text);
    }
}
