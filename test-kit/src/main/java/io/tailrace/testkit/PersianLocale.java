package io.tailrace.testkit;

import java.util.Locale;
import java.util.concurrent.Callable;

/** A default locale in which {@code %d} writes other digits than 0 to 9. Text for programs must not depend on it. */
public final class PersianLocale {

    private PersianLocale() {}

    /** Calls with that locale as the default of the whole JVM. */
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
