package io.tailrace.benchmarks.harness;

import io.tailrace.benchmarks.contender.FlakyRows;
import io.tailrace.benchmarks.harness.CommandSql.CommandMix;
import java.util.Locale;
import java.util.Random;
import java.util.stream.Collectors;
import java.util.stream.IntStream;

/** How the rows of a burst differ from each other. In every expression, {@code n} is the row's number. */
public enum RowShape {
    PLAIN("1,000 keys"),
    TENANTS("200 tenants"),
    USERS("2,000 users"),
    FEW_KEYS("5 keys"),
    FAILURES("1 in 100 fails once"),
    LARGE("20 KB");

    /** One of 10,000 keys, in a scattered order. A key belongs to one user, and a user to one tenant. */
    private static final String KEY = "(n::bigint * 7919 % 10000)";

    private static final String USER = "(" + KEY + " % 2000)";

    /** The largest tenant has 17 % of the rows, and the smallest 0.15 %. */
    private static final String TENANT = "'tenant-' || (" + USER + " * " + USER + " * " + USER + " / 40000000)";

    private static final int LINES_OF_20_KB = 420;

    private final String title;

    RowShape(String title) {
        this.title = title;
    }

    public String title() {
        return title;
    }

    CommandMix mix() {
        CommandMix plain = CommandMix.ofKeys(1_000);
        String key = "'order-' || " + KEY;
        return switch (this) {
            case PLAIN -> plain;
            case TENANTS -> new CommandMix(plain.name(), TENANT, "NULL", key, plain.payload());
            case USERS -> new CommandMix(plain.name(), TENANT, "'user-' || " + USER, key, plain.payload());
            case FEW_KEYS -> CommandMix.ofKeys(5);
            case FAILURES -> new CommandMix("'" + FlakyRows.KEY + "' || n % 1000");
            case LARGE -> new CommandMix(plain.name(), "NULL", "NULL", plain.key(), largePayload());
        };
    }

    /** An order with many lines. They are a constant, so that the server spends no time on making them. */
    private static String largePayload() {
        Random random = new Random(1);
        String lines = IntStream.range(0, LINES_OF_20_KB)
                .mapToObj(_ -> "{\"sku\":\"sku-%06d\",\"quantity\":%d,\"price\":%d},"
                        .formatted(random.nextInt(1_000_000), random.nextInt(1, 10), random.nextInt(1_000, 100_000)))
                .collect(Collectors.joining());
        return RowSql.PAYLOAD.replace("\"lines\":[", "\"lines\":[" + lines);
    }

    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }
}
