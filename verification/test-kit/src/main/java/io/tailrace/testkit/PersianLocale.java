package io.tailrace.testkit;

import java.util.Locale;
import java.util.concurrent.Callable;

/**
 * Runs code under the Persian locale, in which {@code %d} prints non-ASCII digits. Machine-readable text must not
 * depend on the locale.
 */
public final class PersianLocale {

    private PersianLocale() {}

    /** Changes the default format locale of the whole JVM for the duration of the call. */
    public static <T> T during(Callable<T> work) throws Exception {
        Locale before = Locale.getDefault(Locale.Category.FORMAT);
        Locale.setDefault(Locale.Category.FORMAT, Locale.forLanguageTag("fa-IR"));
        try {
            return work.call();
        } finally {
            Locale.setDefault(Locale.Category.FORMAT, before);
        }
    }
}
