package io.tailrace.executor.subscription;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.time.OffsetDateTime;
import java.util.Optional;
import java.util.function.Supplier;
import javax.sql.DataSource;

/**
 * Lets one executor at a time change a subscription's enrollment. Kafka has no conditional write, so the executors of a
 * source take an advisory lock in its database. Stateless.
 */
public record EnrollmentLock(TailraceConfig config, String subscription, Supplier<DataSource> pool) {

    /** The server ends the transaction of a frozen executor. */
    private static final String LIMITS =
            "SET LOCAL lock_timeout = '5s'; SET LOCAL idle_in_transaction_session_timeout = '2min'";

    private static final String LOCK =
            "SELECT clock_timestamp() FROM pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended(?, 0))";

    /** Decides on a new enrollment. */
    public interface Change {

        /** @param now by the database's clock */
        Enrollment apply(Enrollment current, Instant now);
    }

    public Optional<Enrollment> read() {
        return new Enrollments(config).read(subscription);
    }

    /**
     * Applies a change to the stored enrollment, stores the result if it differs, and returns it.
     *
     * @param fallback stands in for a missing enrollment
     */
    public Enrollment change(Enrollment fallback, Change change) throws SQLException {
        try (Connection connection = pool.get().getConnection()) {
            Sql.run(connection, LIMITS);
            Instant now = Sql.one(
                    connection,
                    LOCK,
                    row -> row.getObject(1, OffsetDateTime.class).toInstant(),
                    "tailrace enrollment " + config.ceSource() + " " + subscription);
            Optional<Enrollment> stored = read();
            Enrollment next = change.apply(stored.orElse(fallback), now);
            if (!stored.equals(Optional.of(next))) {
                new Enrollments(config).write(subscription, next);
            }
            connection.rollback();
            return next;
        }
    }
}
