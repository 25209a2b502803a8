package io.tailrace.runtime.config;

/** Detects arguments and environment variables that Java could not decode in the locale's charset, which may be ASCII. */
public final class LocaleCharset {

    public static final String ADVICE = "has characters that the locale's charset cannot represent; set LC_ALL=C.UTF-8";

    private static final char REPLACEMENT = '\uFFFD';

    private LocaleCharset() {}

    /** Returns whether characters were lost when the argument or variable was decoded. */
    public static boolean isLossy(String text) {
        return text.indexOf(REPLACEMENT) >= 0 && !"UTF-8".equalsIgnoreCase(System.getProperty("sun.jnu.encoding"));
    }
}
