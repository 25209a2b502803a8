package io.tailrace.cli.output;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * The name by which the user invoked the launcher, such as {@code ./tailrace}. Help texts use it so that their examples
 * can be copied unchanged.
 */
public final class ProgramName {

    /** Matches {@code tailrace} as a command, but not inside a path, file name or URL. */
    private static final Pattern COMMAND = Pattern.compile("(?<![\\w./-])tailrace (?=[a-z])");

    private ProgramName() {}

    public static String get() {
        return System.getProperty("tailrace.called", "tailrace");
    }

    /** Replaces the command {@code tailrace} in a help text with the invoked name. */
    public static String substitute(String text) {
        return COMMAND.matcher(text).replaceAll(Matcher.quoteReplacement(get() + " "));
    }
}
