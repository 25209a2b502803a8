package io.tailrace.operations.replay;

import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.TransactionDescription;

/**
 * Detects whether another operator has taken over the shared Kafka transactional id.
 *
 * <p>A fenced producer does not always get a fencing error. When every commit raises the epoch (KIP-890), a commit
 * during a takeover can fail with an invalid-state or server error. Retrying it would fence the newer operator. This
 * class therefore asks the broker: the id was taken over if its epoch grew by more than this operator's commits.
 */
final class OperatorSession {

    /** A takeover is visible only after the broker has completed it, so the check is repeated. */
    private static final int MAX_CHECKS = 5;

    private static final Duration CHECK_INTERVAL = Duration.ofMillis(200);

    private final Admin admin;
    private final String transactionalId;
    private Optional<TransactionDescription> initial = Optional.empty();
    private int commits;

    OperatorSession(Admin admin, String transactionalId) {
        this.admin = admin;
        this.transactionalId = transactionalId;
    }

    /** Call directly after {@code initTransactions()}. */
    void start() {
        initial = describe();
    }

    void recordCommit() {
        commits++;
    }

    /**
     * Whether another operator has taken over; false if the broker does not respond. Blocks for about a second if there
     * was no takeover.
     */
    boolean isTakenOver() {
        for (int check = 1; ; check++) {
            Optional<TransactionDescription> current = describe();
            if (initial.isEmpty() || current.isEmpty()) {
                return false;
            }
            if (current.get().producerId() != initial.get().producerId()
                    || current.get().producerEpoch() > initial.get().producerEpoch() + commits) {
                return true;
            }
            if (check == MAX_CHECKS) {
                return false;
            }
            LockSupport.parkNanos(CHECK_INTERVAL.toNanos());
        }
    }

    private Optional<TransactionDescription> describe() {
        try {
            return Optional.of(admin.describeTransactions(List.of(transactionalId))
                    .description(transactionalId)
                    .get());
        } catch (ExecutionException _) {
            return Optional.empty();
        } catch (InterruptedException interrupted) {
            Thread.currentThread().interrupt();
            return Optional.empty();
        }
    }
}
