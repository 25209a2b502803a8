package io.tailrace.executor.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.postgres.Commits;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.Optional;
import java.util.function.Supplier;
import java.util.function.UnaryOperator;
import javax.sql.DataSource;

/**
 * Lets one executor at a time change a subscription's enrollment, and keeps the enrollment and the table of patterns equal.
 * Stateless.
 *
 * @param beside the other subscriptions that this executor runs
 */
public record EnrollmentLock(
        TailraceConfig config, String subscription, List<String> beside, Supplier<DataSource> pool) {

    public Optional<Enrollment> read() {
        return new Enrollments(config).read(subscription);
    }

    /**
     * Merges the stored enrollment with the table, applies a change, stores in each server what it lacks, and returns the
     * result.
     *
     * @param fallback stands in for a missing enrollment
     */
    public Enrollment change(Enrollment fallback, UnaryOperator<Enrollment> change) throws SQLException {
        PatternTable table = new PatternTable(config.source().tables());
        try (Connection connection = pool.get().getConnection()) {
            PatternTable.lockEnrollment(connection, config.ceSource(), subscription);
            Optional<Enrollment> stored = read();
            Patterns declared = table.read(connection, subscription);
            Enrollment next = change.apply(stored.orElse(fallback).merged(declared, beside))
                    .merged(declared, beside);
            if (!stored.equals(Optional.of(next))) {
                new Enrollments(config).write(subscription, next);
            }
            // Comes after Kafka's write, because it keeps other starts from declaring until the commit.
            table.absorb(connection, subscription, next.history());
            Commits.commit(connection);
            return next;
        }
    }
}
