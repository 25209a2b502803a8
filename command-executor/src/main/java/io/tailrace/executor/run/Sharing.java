package io.tailrace.executor.run;

import io.tailrace.contract.record.Origin;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimRequest;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.HandlerWrapper;
import io.tailrace.executor.handler.RowHandler;
import io.tailrace.executor.handler.Transactions;
import io.tailrace.executor.limit.Permit;
import io.tailrace.executor.queue.KeyQueue;
import io.tailrace.executor.queue.RowTask;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Decides which rows of a backlog run in one {@link SharedTransaction}, and how many. Thread-safe. */
final class Sharing {

    private static final Logger LOG = LoggerFactory.getLogger(Sharing.class);

    /** How long nothing is shared after the smallest transaction has failed. */
    private static final Duration COOL_DOWN = Duration.ofSeconds(10);

    private final WorkerContext context;
    private final HandlerInvoker invoker;
    private final ChannelHandlers handlers;
    private final @Nullable Transactions manager;
    private final Optional<String> interceptorsObjection;

    /** Handlers that ask for shared transactions, but cannot have them. */
    private final Set<RowHandler> alone = ConcurrentHashMap.newKeySet();

    /**
     * Grows by one after a commit, and falls halfway to the number of rows that had succeeded after a rollback. Guarded by this,
     * as is the end of the cool-down.
     */
    private int size;

    private long coolDownEndNanos = System.nanoTime();

    /** What the rows of a transaction have in common. A manager may bind its session or connection to all of this. */
    record Group(
            @Nullable RowHandler handler,
            @Nullable String tenant,
            @Nullable String user,
            @Nullable String roles) {}

    Sharing(WorkerContext context, HandlerInvoker invoker) {
        this.context = context;
        this.invoker = invoker;
        this.handlers = context.channel().handlers();
        this.manager = context.channel().manager();
        this.interceptorsObjection = handlers.objectionToSharing();
        this.size = context.channel().table().maxSharedRows();
    }

    /** Finishes tasks of this and other queues. Returns false if there is nothing to share, and the head must run alone. */
    boolean run(KeyQueue queue, Permit permit) {
        RowTask head = queue.head();
        Optional<Group> group = groupOf(head);
        if (group.isEmpty() || !isUntried(head) || !isEligible(head)) {
            return false;
        }
        // The other rows may be a quarter larger than the head.
        int claimBytes = context.channel().table().maxSharedBytes();
        int rows = Math.clamp(claimBytes / (1 + head.payloadBytes() * 5L / 4), 1, limit());
        int user = manager == null ? 0 : head.userHash();
        List<RowTask> tasks = queue.collect(
                rows,
                task -> isUntried(task)
                        && task.payloadBytes() <= claimBytes / rows
                        && (manager == null || task.userHash() == user),
                task -> groupOf(task).equals(group) && isEligible(task));
        if (tasks.size() > 1) {
            run(tasks, group.orElseThrow(), permit);
        }
        return tasks.size() > 1;
    }

    /** The rows that had succeeded before a handler failed share one more transaction, which no other row joins. */
    private void run(List<RowTask> tasks, Group group, Permit permit) {
        SharedTransaction transaction = new SharedTransaction(context, invoker, this, tasks, permit);
        boolean hasCommitted = transaction.run(group);
        List<RowTask> undone = transaction.beforeFailedHandler();
        resize(hasCommitted, undone.size());
        if (undone.size() > 1) {
            var _ = new SharedTransaction(context, invoker, this, undone, permit).run(group);
        }
    }

    /** Whether a row is better left to a shared transaction than claimed alone. */
    boolean wants(RowTask task) {
        return isUntried(task) && groupOf(task).isPresent();
    }

    private static boolean isUntried(RowTask task) {
        return task.mayShareTransaction() && !task.isFromLane();
    }

    private boolean isEligible(RowTask task) {
        if (!context.isKnownToRun(task)) {
            return false;
        }
        ClaimRequest row = task.record().row();
        return !row.rejected()
                && !context.channel().secrets().mayLack(task)
                && !context.scrubber().needsScrub(row, task.flow().name());
    }

    /** Does not unpack the record of a command that does not share. */
    private Optional<Group> groupOf(RowTask task) {
        return handlers.find(task.flow().name(), () -> task.record().row())
                .filter(this::mayShare)
                .map(handler -> groupOf(handler, task.record().headers().origin()));
    }

    /** Empty if the row's handler does not share transactions. */
    Optional<Group> groupOf(Claim claim) {
        return handlers.find(claim.name(), claim::request)
                .filter(this::mayShare)
                .map(handler -> groupOf(handler, claim.requireRow().origin()));
    }

    /** Events have one handler too, so that it is known which one has used the inbox. */
    private Group groupOf(RowHandler handler, Origin origin) {
        return manager == null
                ? new Group(handlers.isCommands() ? null : handler, origin.tenantId(), null, null)
                : new Group(handler, origin.tenantId(), origin.userId(), origin.userRoles());
    }

    private boolean mayShare(RowHandler handler) {
        if (!handler.sharesTransaction() || handler instanceof ExternalHandler) {
            return false;
        }
        interceptorsObjection.ifPresent(cause -> exclude(handler, cause));
        if (manager != null && !manager.allowsSharing()) {
            exclude(handler, "the application's Transactions do not allow sharing");
        }
        return alone.isEmpty() || !alone.contains(handler);
    }

    /** Has the row's handler run alone until the executor restarts. */
    void exclude(Claim claim, String cause) {
        handlers.find(claim.name(), claim::request).ifPresent(handler -> exclude(handler, cause));
    }

    private void exclude(RowHandler handler, String cause) {
        if (handler.sharesTransaction() && alone.add(handler)) {
            LOG.warn("{} asks for shared transactions, but runs alone: {}", HandlerWrapper.describe(handler), cause);
        }
    }

    private synchronized int limit() {
        return System.nanoTime() - coolDownEndNanos >= 0 ? size : 1;
    }

    private synchronized void resize(boolean succeeded, int rowsBeforeFailure) {
        if (!succeeded && size == 2) {
            coolDownEndNanos = System.nanoTime() + COOL_DOWN.toNanos();
        }
        size = succeeded
                ? Math.min(context.channel().table().maxSharedRows(), size + 1)
                : Math.clamp((size + rowsBeforeFailure) / 2, 2, size);
    }
}
