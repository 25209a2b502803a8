package io.tailrace.cli.config;

/** The charset in which Java reads arguments, variables and file names: that of the locale, which may be ASCII. */
public final class LocaleCharset {

    public static final String ADVICE = "has letters that the charset of the locale lacks; set LC_ALL=C.UTF-8";

    private static final char REPLACEMENT = '\uFFFD';

    private LocaleCharset() {}

    /** Whether a text of this process's surroundings was read with letters lost. */
    public static boolean isLossy(String text) {
        return text.indexOf(REPLACEMENT) >= 0 && !"UTF-8".equalsIgnoreCase(System.getProperty("sun.jnu.encoding"));
    }
}
