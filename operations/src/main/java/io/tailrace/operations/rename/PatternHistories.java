package io.tailrace.operations.rename;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.subscription.RouterConfirmation;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.postgres.Commits;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;

/**
 * Reads and changes the patterns of one source's subscriptions, in the database first and then in Kafka. Opens its clients
 * for each call. Thread-safe.
 *
 * @param config restricted to one source
 */
record PatternHistories(TailraceConfig config) {

    private static final Duration CONFIRMATION_TIME = Duration.ofMinutes(2);
    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);

    /** Statements on the tables of patterns. */
    interface Change {
        void make(PatternTable table, Connection connection) throws SQLException;
    }

    /** Returns what the database and Kafka know together, and writes nothing. */
    Patterns read(String subscription) {
        Patterns stored = database().call("reading the patterns", connection -> table().read(connection, subscription));
        return enrollment(subscription)
                .map(enrollment -> enrollment.merged(stored, List.of()).patterns())
                .orElse(stored);
    }

    Optional<Enrollment> enrollment(String subscription) {
        return new Enrollments(config).read(subscription);
    }

    List<PatternWait> waits() {
        return database().call("reading the waits of subscriptions", table()::waits);
    }

    /** Makes the changes in one transaction. */
    void change(Change change) {
        database().call("changing the patterns", connection -> {
            connection.setAutoCommit(false);
            change.make(table(), connection);
            Commits.commit(connection);
            return true;
        });
    }

    /**
     * Stores in each server what only the other has, as an executor does.
     *
     * @param first stands in for a missing enrollment; without either, nothing is done
     */
    void merge(String subscription, Optional<Enrollment> first) {
        change((table, connection) -> {
            PatternTable.lockEnrollment(connection, config.ceSource(), subscription);
            Optional<Enrollment> stored = enrollment(subscription);
            Patterns declared = table.read(connection, subscription);
            Optional<Enrollment> next = stored.or(() -> first).map(each -> each.merged(declared, List.of()));
            if (next.isPresent()) {
                if (!next.equals(stored)) {
                    new Enrollments(config).write(subscription, next.get());
                }
                table.absorb(connection, subscription, next.get().history());
            }
        });
    }

    /**
     * Returns once every event that passes a router is addressed by the present enrollments.
     *
     * @throws OperationFailedException if the routers do not confirm that in time
     */
    void awaitRouters(Admin admin, String subscription) {
        StopSignal never = new StopSignal();
        RouterConfirmation routers = new RouterConfirmation(config, never);
        Enrollment enrollment = enrollment(subscription).orElseThrow();
        Deadline deadline = Deadline.after(CONFIRMATION_TIME);
        for (Optional<Health> obstacle = routers.await(admin, enrollment);
                obstacle.isPresent();
                obstacle = routers.await(admin, enrollment)) {
            if (deadline.isExpired() || !never.sleep(POLL_INTERVAL)) {
                throw new OperationFailedException("subscription %s waits, because %s. Then repeat the command"
                        .formatted(subscription, obstacle.get().detail()));
            }
        }
    }

    private PatternTable table() {
        return new PatternTable(config.source().tables());
    }

    private OperatorDatabase database() {
        return new OperatorDatabase(config.source());
    }
}
