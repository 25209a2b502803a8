package io.tailrace.executor.run;

import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.RowDecision;
import io.tailrace.executor.claim.SharedClaim;
import io.tailrace.executor.connection.RowTransaction;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.limit.Permit;
import io.tailrace.executor.queue.RowTask;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collections;
import java.util.HashSet;
import java.util.Iterator;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs several rows in one transaction. Only success is decided here. Anything else rolls the transaction back without
 * using an attempt, and {@link RowWorker} then runs the rows that were tried one by one, unless {@link Sharing} repeats them.
 * That also resolves a commit in doubt.
 *
 * <p>The run interceptors of two rows never nest, so no row inherits another's context. The transaction ends inside those
 * of its last row, and a manager's begins inside those of the first. Single use; not thread-safe.
 */
final class SharedTransaction {

    private static final Logger LOG = LoggerFactory.getLogger(SharedTransaction.class);

    /** No further handler starts after this time. */
    private static final Duration MAX_DURATION = Duration.ofMillis(100);

    /** A slower handler is interrupted, because it delays the other keys. */
    private static final Duration HANDLER_TIMEOUT = Duration.ofSeconds(1);

    private static final String UNIQUE_VIOLATION = "23505";

    private static final RowDecision ROLLED_BACK = new RowDecision.Readmit();

    private final WorkerContext context;
    private final HandlerInvoker invoker;
    private final Sharing sharing;
    private final RunChain chain;
    private final List<RowTask> tasks;
    private final Iterator<RowTask> remaining;
    private final Permit permit;
    private final Set<String> skippedKeys = new HashSet<>();
    private final List<Row> ran = new ArrayList<>();

    private @Nullable RowTransaction transaction;
    private @Nullable SharedClaim claims;
    private Sharing.@Nullable Group group;
    private @Nullable Row next;
    private long deadlineNanos;
    private boolean hasHandlerFailed;

    private record Row(RowTask task, Claim claim, CommandHandler handler, RunDetails details) {}

    SharedTransaction(
            WorkerContext context, HandlerInvoker invoker, Sharing sharing, List<RowTask> tasks, Permit permit) {
        this.context = context;
        this.invoker = invoker;
        this.sharing = sharing;
        this.chain = new RunChain(context.channel());
        this.tasks = tasks;
        this.remaining = tasks.iterator();
        this.permit = permit;
    }

    /** Returns false if the transaction has failed. */
    boolean run(Sharing.Group ofRecords) {
        try {
            RowDecision last = begin(ofRecords);
            while (next != null) {
                last = chain.around(next.details(), this::runNext);
            }
            if (ROLLED_BACK.equals(last)) {
                return false;
            }
            ran.forEach(this::report);
            return true;
        } finally {
            end();
        }
    }

    /** Returns the rows that were rolled back only because the handler of a later row failed. */
    List<RowTask> beforeFailedHandler() {
        return hasHandlerFailed ? ran.stream().map(Row::task).toList() : List.of();
    }

    private RowDecision begin(Sharing.Group ofRecords) {
        Transactions manager = context.channel().manager();
        if (manager == null || chain.isEmpty()) {
            return claimAll(manager);
        }
        // The interceptors set the transaction up for the first record, so rows that differ from it stay out.
        group = ofRecords;
        tasks.getFirst().runAlone();
        RunDetails first = chain.predict(tasks.getFirst().record()).orElse(null);
        return first == null
                ? RunChain.SKIPPED
                : chain.around(first, refusal -> {
                    RowDecision claimed = refusal == null ? claimAll(manager) : ROLLED_BACK;
                    return next != null && next.details().equals(first) ? runNext(null) : claimed;
                });
    }

    private RowDecision claimAll(@Nullable Transactions manager) {
        try {
            transaction = manager == null
                    ? RowTransaction.on(context.pool().getConnection())
                    : RowTransaction.begin(manager, context.pool(), true);
            transaction.applySettings();
            claims = context.channel()
                    .table()
                    .claimMany(
                            transaction.connection(),
                            tasks.stream().map(task -> task.record().row()).toList());
        } catch (SQLException error) {
            return fail(error);
        }
        deadlineNanos = System.nanoTime() + MAX_DURATION.toNanos();
        next = takeNext(claims);
        if (next == null) {
            end();
        }
        return RunChain.SKIPPED;
    }

    private @Nullable Row takeNext(SharedClaim locked) {
        while (remaining.hasNext() && (ran.isEmpty() || System.nanoTime() - deadlineNanos <= 0)) {
            RowTask task = remaining.next();
            String key = task.record().row().orderingKey();
            if (!task.isRevoked() && !skippedKeys.contains(key) && permit.extendTo(task.flow())) {
                // Each row gets one try in a shared transaction.
                task.runAlone();
                Claim claim = locked.take(task.record().row(), task.flow().name())
                        .filter(this::mayRun)
                        .orElse(null);
                // The executor's patterns may have been narrowed since the check.
                CommandHandler handler = claim == null
                        ? null
                        : context.channel().handlers().findHandler(claim).orElse(null);
                if (claim != null && handler != null) {
                    return new Row(task, claim, handler, chain.describe(claim, handler));
                }
            }
            Optional.ofNullable(key).ifPresent(skippedKeys::add);
        }
        return null;
    }

    /** The locked row decides, because it may have been updated since its record was written. */
    private boolean mayRun(Claim claim) {
        Sharing.Group ofRow = sharing.groupOf(claim).orElse(null);
        group = group == null ? ofRow : group;
        return ofRow != null
                && ofRow.equals(group)
                && FailurePolicy.ifMalformed(claim.requireRow()).isEmpty()
                && permit.covers(RowClaimer.flowOf(claim))
                && permit.isValid();
    }

    private RowDecision runNext(@Nullable HandlerOutcome refusal) {
        Row row = Objects.requireNonNull(next);
        RowTransaction open = Objects.requireNonNull(transaction);
        SharedClaim locked = Objects.requireNonNull(claims);
        Duration timeout = Collections.min(
                List.of(HANDLER_TIMEOUT, context.channel().config().handlerTimeout()));
        if (refusal != null
                || !invoker.call(row.handler(), open, row.claim(), timeout, permit::start)
                        .isSuccess()) {
            hasHandlerFailed = true;
            end();
            return ROLLED_BACK;
        }
        ran.add(row);
        // A callback must see its own row's context, and should not fire because of a later row's failure.
        open.whyNotReleased().ifPresent(cause -> sharing.exclude(row.claim(), cause));
        next = open.mayHaveCallbacks() ? null : takeNext(locked);
        return next == null ? commit(open, locked) : new RowDecision.Complete();
    }

    private RowDecision commit(RowTransaction open, SharedClaim locked) {
        boolean isCompleted = false;
        try {
            isCompleted = locked.complete(ran.stream().map(Row::claim).toList());
            if (isCompleted) {
                open.commit(ran.getFirst().claim().xid());
            }
            end();
            return isCompleted ? new RowDecision.Complete() : ROLLED_BACK;
        } catch (SQLException error) {
            if (!isCompleted && UNIQUE_VIOLATION.equals(error.getSQLState())) {
                sharing.exclude(ran.getFirst().claim(), "it writes its events to the inbox itself");
            }
            return fail(error);
        }
    }

    private RowDecision fail(SQLException error) {
        LOG.debug("A shared transaction failed; its rows run one by one: sqlState={}", error.getSQLState());
        tasks.forEach(RowTask::runAlone);
        end();
        return ROLLED_BACK;
    }

    /** Rolls back what is not committed. */
    private void end() {
        next = null;
        if (transaction != null) {
            transaction.close();
        }
    }

    private void report(Row row) {
        context.recordStart(row.task(), row.claim());
        context.pauses().breakers().onSuccess(row.claim());
        context.log().completed(row.claim());
        row.task().settle();
        row.task().finish();
    }
}
