package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.harness.RowSql;

/** The dimensions of an {@link Installation}. A setter changes one of them, before the installation is built. */
final class Shape {

    /** There are as many inbox rows, and two thirds as many finished commands. */
    int events;

    int deadLetters;

    /** The events, and the commands, that pass the running parts. */
    int traffic;

    int subscriptions;
    int names;
    int tenants;
    int schedules;
    int partitions = 3;

    /** An SQL expression of the row's number {@code n}. */
    String payload = RowSql.PAYLOAD;

    /** @param percent of the large installation; 0 is a new one */
    Shape(GrowthTrial trial, int percent) {
        int divisor = trial.process.divisor();
        events = 30_000 * percent / divisor;
        deadLetters = 500 * percent / divisor;
        traffic = percent == 0 ? 0 : 5_000 / divisor;
        subscriptions = percent / 5;
        names = Math.max(1, 5 * percent);
        tenants = Math.max(1, 50 * percent);
        schedules = 20 * percent / divisor;
    }

    static Shape small(GrowthTrial trial) {
        return new Shape(trial, 10);
    }

    Shape subscriptions(int count) {
        subscriptions = count;
        return this;
    }

    Shape names(int count) {
        names = count;
        return this;
    }

    Shape tenants(int count) {
        tenants = count;
        return this;
    }

    Shape schedules(int count) {
        schedules = count;
        return this;
    }

    Shape partitions(int count) {
        partitions = count;
        return this;
    }

    /** Also lowers the number of rows. */
    Shape kilobytes(int size) {
        payload = """
                '{"number":"~' || lpad(n::text, 10, '0') || '~' || repeat(md5(n::text), %s) || '"}'""".formatted(size * 1000 / 32);
        events /= 100;
        deadLetters /= 5;
        traffic /= 10;
        return this;
    }
}
