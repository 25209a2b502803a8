package io.tailrace.benchmarks;

import com.fasterxml.jackson.annotation.JsonValue;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import org.jspecify.annotations.Nullable;

/**
 * The quantities that benchmarks report, each with its JSON key, column heading and precision. Declared in output
 * order.
 */
enum Figure {
    ROWS_PER_SECOND("rowsPerSecond", "rows/s", 0),
    CPU_PER_ROW("cpuMicrosPerRow", "CPU µs/row", 1),
    /** Includes the broker and the database. */
    ALL_CPU_PER_ROW("allCpuMicrosPerRow", "total CPU", 1),
    POSTGRES_CPU_PER_ROW("postgresCpuMicrosPerRow", "PostgreSQL", 1),
    BROKER_CPU_PER_ROW("brokerCpuMicrosPerRow", "broker", 1),
    MICROS_PER_ROW("microsPerRow", "µs", 1),
    WAL_PER_ROW("walBytesPerRow", "WAL bytes", 0),
    PERCENT_KEPT("percentKept", "% kept", 1),
    PERCENT_OF_CORE("percentOfCore", "% of a core", 2),
    CPU_SECONDS("cpuSeconds", "CPU seconds", 1),
    COMMANDS_PER_SECOND("perSecond", "drain/s", 0),
    OUT_OF_ORDER("outOfOrder", "reordered", 0),
    CPU_PER_COMMAND("cpuMicrosPerCommand", "CPU µs", 0),
    ALL_CPU_PER_COMMAND("allCpuMicrosPerCommand", "total CPU", 0),
    HOT_KEY_PER_SECOND("hotKeyPerSecond", "hot/s", 0),
    BEHIND_PER_SECOND("behindPerSecond", "behind/s", 0),
    SECONDS("seconds", "seconds", 1),
    INNOCENTS("innocents", "innocents", 0),
    P50("p50Ms", "p50 ms", 1),
    P99("p99Ms", "p99 ms", 1),
    MAX("maxMs", "max ms", 1),
    NOT_RUN("notRun", "not run", 0),
    BACKLOG_LEFT("backlogLeft", "backlog left", 0),
    HEAP("maxHeapMiB", "heap MiB", 1),
    TO_PEER("toPeer", "of peer", 2),
    TO_LIMIT_READ("toLimitRead", "of limit", 2),
    TO_LIMIT_READ_PRODUCE("toLimitReadProduce", "of limit", 2),
    TO_LIMIT_COPY("toLimitCopy", "of limit", 2);

    @JsonValue
    final String key;

    final String heading;
    final int digits;

    Figure(String key, String heading, int digits) {
        this.key = key;
        this.heading = heading;
        this.digits = digits;
    }

    static double rounded(double value, int digits) {
        double factor = Math.pow(10, digits);
        return Math.round(value * factor) / factor;
    }

    static Map<String, Double> rounded(Map<String, Double> values) {
        Map<String, Double> result = new TreeMap<>();
        values.forEach((name, value) -> result.put(name, rounded(value, 1)));
        return result;
    }

    /** Formats a value for a table, with a dash if it was not measured. */
    static String text(@Nullable Double value, int digits) {
        String format = digits == 0 ? "%,.0f" : "%." + digits + "f";
        return value == null ? "-" : String.format(Locale.ROOT, format, value);
    }
}
