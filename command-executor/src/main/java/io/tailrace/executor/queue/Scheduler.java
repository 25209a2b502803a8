package io.tailrace.executor.queue;

import io.tailrace.executor.queue.ReadyKeys.Kind;
import io.tailrace.executor.queue.ReadyKeys.Line;
import io.tailrace.executor.queue.ReadyKeys.Turn;
import io.tailrace.executor.queue.WorkerCounts.Room;
import java.util.HashSet;
import java.util.List;
import java.util.OptionalLong;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which key runs next. It has neither threads nor a clock; {@link KeyedWorkerPool} carries out its decisions.
 *
 * <p>Transactional and external handlers have separate workers, so each kind has its own {@link ReadyKeys}. External
 * handlers are never suspects, because their lease already counts a crash. Not thread-safe.
 */
final class Scheduler {

    /** Rows that stay locked must not keep passing the others. */
    private static final int BACKOFFS_THAT_KEEP_PLACE = 5;

    private static final int ROWS_OF_BURST = 10;

    private final Set<Scope> suspended = new HashSet<>();

    /** Scopes that are suspended again once one of their rows has a turn. */
    private final Set<Scope> allowedOne = new HashSet<>();

    private final Predicate<String> isExternal;
    private final ReadyKeys transactional;
    private final ReadyKeys external;
    private final CrashIsolation isolation;
    private final EndpointGate gate;
    private OptionalLong holdEnd = OptionalLong.empty();

    /** @param isExternal tests whether a name has an external handler */
    Scheduler(WorkerCounts workers, Predicate<String> isExternal, EndpointGate gate) {
        this.gate = gate;
        this.isExternal = isExternal;
        this.transactional = new ReadyKeys(workers::forTransactional, suspended);
        this.external = new ReadyKeys(workers::forExternal, suspended);
        this.isolation = new CrashIsolation(workers.regular());
    }

    /** Like {@link #add}, for a key that has not run yet. */
    void addNew(KeyQueue queue) {
        add(queue, queue.size() >= ROWS_OF_BURST ? Kind.BURST : Kind.NORMAL, false);
    }

    /** Lets a key with at least one row wait for its turn. */
    void add(KeyQueue queue) {
        add(queue, Kind.NORMAL, false);
    }

    /** Such a key has had its wait in the line, and may have a result to stamp. */
    void addAfterBackoff(KeyQueue queue) {
        add(queue, Kind.NORMAL, ++queue.first().backoffs <= BACKOFFS_THAT_KEEP_PLACE);
    }

    private void add(KeyQueue queue, Kind kind, boolean keepsPlace) {
        ReadyKeys keys = keysOf(queue.flow().name());
        boolean isSuspect = keys == transactional && isolation.suspects(queue);
        Kind ofRetry = queue.first().wasRefused() ? Kind.REFUSED_RETRY : Kind.RETRY;
        keys.add(queue, isSuspect ? Kind.SUSPECT : queue.first().isFromLane() ? ofRetry : kind, keepsPlace);
    }

    /** Starts the next turn; null if no key can have one now. That can change by the passing of time alone. */
    @Nullable
    Turn next(long now) {
        if (holdEnd.isPresent() && now - holdEnd.getAsLong() >= 0) {
            hold(Set.of(), now);
        }
        Turn turn = transactional.next(now, _ -> Room.ANY, line -> isolation.mayStart(line, now));
        if (turn == null) {
            turn = external.next(now, gate::room, _ -> true);
            if (turn != null) {
                gate.onStarted(turn);
            }
        }
        if (turn != null) {
            isolation.onStarted(turn);
            if (!allowedOne.isEmpty() && allowedOne.contains(turn.head().scope())) {
                setSuspended(turn.head().scope(), true);
            }
        }
        return turn;
    }

    /** @param isReady whether the key has a row that could run at once */
    void finish(Turn turn, boolean isReady, long now) {
        gate.onFinished(turn);
        if (isolation.onFinished(turn)) {
            transactional
                    .remove(turn.line().id::equals, queue -> !isolation.suspects(queue))
                    .forEach(this::add);
        }
        if (isReady) {
            boolean joinsRefused =
                    turn.line().id.kind() == Kind.RETRY && turn.head().wasRefused();
            add(turn.queue(), kindAfter(turn, now), !turn.head().finished && !joinsRefused);
        }
        keysOf(turn.line().id.flow().name()).finish(turn, turn.head().finished, now);
    }

    /**
     * See {@link ReadyKeys#startSuccessor}. Suspects run alone, and a slow key would gain nothing.
     *
     * @param isWanted must refuse rows with a limit, whose turns {@link #next} counts
     */
    @Nullable
    Turn startSuccessor(Turn turn, Predicate<RowTask> isWanted, long now) {
        Predicate<Line> mayStart = line -> switch (line.id.kind()) {
            case SLOW, SUSPECT, REFUSED_RETRY -> false;
            case NORMAL, BURST, RETRY -> !line.nextRow().staysSuspect && isWanted.test(line.nextRow());
        };
        return turn.head().suspect ? null : transactional.startSuccessor(turn, mayStart, now);
    }

    /** A turn that a limit has refused tells nothing about the key's speed. */
    private static Kind kindAfter(Turn turn, long now) {
        Kind before = turn.line().id.kind();
        if (!turn.head().finished) {
            return before == Kind.SLOW || before == Kind.BURST ? before : Kind.NORMAL;
        }
        return turn.isSlow(now) ? Kind.SLOW : Kind.NORMAL;
    }

    /** See {@link ReadyKeys#lend}. Only transactional handlers can share a transaction. */
    void lend(Flow own, Predicate<KeyQueue> isPassedOver, Predicate<KeyQueue> borrower) {
        transactional.lend(own, isPassedOver, borrower);
    }

    void remove(Predicate<KeyQueue> isRemoved) {
        transactional.remove(_ -> true, isRemoved);
        external.remove(_ -> true, isRemoved);
    }

    /** See {@link KeyedWorkerPool#allowOne}. */
    void allowOne(Scope scope) {
        if (suspended.contains(scope)) {
            setSuspended(scope, false);
            allowedOne.add(scope);
        }
    }

    void setSuspended(Scope scope, boolean isSuspended) {
        allowedOne.remove(scope);
        if (isSuspended ? suspended.add(scope) : suspended.remove(scope)) {
            keysOf(scope.flow().name()).onSuspensionChanged(scope.flow());
        }
    }

    /** See {@link KeyedWorkerPool#hold}. */
    void hold(Set<Flow> flows, long until) {
        holdEnd = flows.isEmpty() ? OptionalLong.empty() : OptionalLong.of(until);
        transactional.hold(flows);
        external.hold(flows);
    }

    void beginIsolation(PartitionAssignment assignment) {
        isolation.begin(assignment);
    }

    /** See {@link CrashIsolation#onArrival}. */
    boolean beginsTimeLimit(RowTask arriving) {
        return isolation.onArrival(arriving);
    }

    void endIsolation(PartitionAssignment assignment, Set<Flow> flows) {
        List<KeyQueue> waiting = transactional.remove(
                line -> line.kind() == Kind.SUSPECT && flows.contains(line.flow()),
                queue -> queue.assignment() == assignment);
        isolation.onTimeLimit(assignment, flows, waiting);
        waiting.forEach(this::add);
    }

    void onRevoked(PartitionAssignment assignment) {
        isolation.forget(assignment);
    }

    /** Whether the passing of time alone may let a key start. */
    boolean hasWaiting() {
        return holdEnd.isPresent() || transactional.hasWaiting() || external.hasWaiting();
    }

    int running() {
        return transactional.running() + external.running();
    }

    int runningExternal() {
        return external.running();
    }

    private ReadyKeys keysOf(String name) {
        return isExternal.test(name) ? external : transactional;
    }
}
