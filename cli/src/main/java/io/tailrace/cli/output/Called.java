package io.tailrace.cli.output;

import java.util.regex.Matcher;
import java.util.regex.Pattern;

/** The name under which the user called us: what help shows can then be typed as it stands. The launcher passes it on. */
public final class Called {

    /** The command, and nothing that is part of a path, a file or a URL. */
    private static final Pattern COMMAND = Pattern.compile("(?<![\\w./-])tailrace (?=[a-z])");

    private Called() {}

    public static String name() {
        return System.getProperty("tailrace.called", "tailrace");
    }

    /** Puts the name into the commands that a help text shows. */
    public static String in(String text) {
        return COMMAND.matcher(text).replaceAll(Matcher.quoteReplacement(name() + " "));
    }
}
