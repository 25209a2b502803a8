package io.tailrace.benchmarks.harness;

import java.nio.file.Path;

/** The checkout that is measured, as the script {@code run} describes it in system properties. */
public final class Checkout {

    private Checkout() {}

    /** The abbreviated commit, followed by {@code -dirty} if tracked files differ from it. */
    public static String commit() {
        return System.getProperty("benchmarks.commit", "unknown");
    }

    /** The script {@code ./tailrace}. */
    static Path launcher() {
        return Path.of(System.getProperty("benchmarks.home", "."), "tailrace").toAbsolutePath();
    }
}
