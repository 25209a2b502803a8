package io.tailrace.executor.queue;

import io.tailrace.executor.queue.WorkerCounts.Room;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.HashMap;
import java.util.Iterator;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;

/**
 * Decides which of the keys that could run gets the next worker.
 *
 * <p>Names share the workers' time equally, the {@linkplain Line lines} of a name share its time equally, and the keys of a
 * line take turns. A name or line is forgotten when it has nothing to run. Not thread-safe.
 */
final class ReadyKeys {

    /** A run that takes longer counts as slow. Other rows wait this long before they get a spare worker. */
    static final Duration SLOW_RUN = Duration.ofMillis(100);

    /** These bound the search for a shared transaction's rows, which holds the lock of all workers. */
    private static final int MAX_LENDING_NAMES = 50;

    private static final int MAX_PASSED_KEYS = 500;

    /** Separates keys that would hold up the others of their flow. */
    enum Kind {
        NORMAL,
        /** The key's previous run was slow. */
        SLOW,
        /** The key has arrived with many rows, as slow keys do, and has not run yet. */
        BURST,
        /** The key's head has waited in the router, and should not wait for its flow's whole backlog too. */
        RETRY,
        /** The same, after a limit has refused it. Until then no suspension stops it, because it may have been cancelled. */
        REFUSED_RETRY,
        /** The key's head may have crashed the partition's previous owner. */
        SUSPECT
    }

    /** Tells for which rows of a name a worker is free. */
    interface Capacity {
        Room room(int running, int runningOfName, boolean hasSlowRun);
    }

    /** The ready keys of one flow and kind, in the order of their turns. */
    static final class Line extends FairQueue.Member {
        final LineId id;
        private final Name name;
        private final Deque<KeyQueue> keys = new ArrayDeque<>(1);

        private int onSpareWorkers;

        /** Whether it is a normal line, whose last finished row was not slow. */
        private boolean isQuick;

        private Line(LineId id, Name name) {
            this.id = id;
            this.name = name;
        }

        RowTask nextRow() {
            return keys.getFirst().first();
        }
    }

    record LineId(Flow flow, Kind kind) {}

    private static final class Name extends FairQueue.Member {
        private final String text;
        private final FairQueue<Line> waiting = new FairQueue<>();
        private int lines;

        private Name(String text) {
            this.text = text;
        }
    }

    /** A key's time with a worker. */
    record Turn(
            KeyQueue queue,
            RowTask head,
            Line line,
            boolean isSpare,
            long startNanos,
            long nameCharge,
            long lineCharge) {
        boolean isSlow(long now) {
            return now - startNanos > SLOW_RUN.toNanos();
        }
    }

    private final Capacity capacity;
    private final Set<Scope> suspended;
    private final Map<String, Name> names = new HashMap<>();
    private final Map<LineId, Line> lines = new HashMap<>();
    private final FairQueue<Name> waiting = new FairQueue<>();

    private Set<Flow> held = Set.of();

    /** Oldest first. */
    private final Set<Turn> running = new LinkedHashSet<>();

    /** @param suspended a live view; call {@link #onSuspensionChanged} after each change */
    ReadyKeys(Capacity capacity, Set<Scope> suspended) {
        this.capacity = capacity;
        this.suspended = suspended;
    }

    /** @param keepsPlace whether the key goes to the front of its line, because it could not use its turn */
    void add(KeyQueue queue, Kind kind, boolean keepsPlace) {
        Line line = lines.computeIfAbsent(new LineId(queue.flow(), kind), id -> {
            Name name = names.computeIfAbsent(id.flow().name(), Name::new);
            name.lines++;
            return new Line(id, name);
        });
        if (keepsPlace) {
            line.keys.addFirst(queue);
        } else {
            line.keys.addLast(queue);
        }
        update(line);
    }

    /**
     * Starts the next turn. Returns null if no key that may start has a free worker.
     *
     * @param roomOfName restricts a name further. It is asked only if a line of the name has a free worker
     */
    @Nullable
    Turn next(long now, Function<String, Room> roomOfName, Predicate<Line> mayStart) {
        boolean hasSlowRun = !running.isEmpty() && running.iterator().next().isSlow(now);
        for (Name name : waiting) {
            Room workers = capacity.room(running.size(), name.running(), hasSlowRun);
            Room room = fitsAnyLine(workers, name) ? workers.and(roomOfName.apply(name.text)) : Room.NONE;
            if (room == Room.NONE) {
                continue;
            }
            for (Line line : name.waiting) {
                if (fits(room, line) && mayStart.test(line)) {
                    return start(line, workers != Room.ANY, now);
                }
            }
        }
        return null;
    }

    private boolean fitsAnyLine(Room room, Name name) {
        if (room == Room.ANY || room == Room.NONE) {
            return room == Room.ANY;
        }
        for (Line line : name.waiting) {
            if (fits(room, line)) {
                return true;
            }
        }
        return false;
    }

    private boolean fits(Room room, Line line) {
        return switch (room) {
            case ANY -> true;
            case IDLE_OR_QUICK_LINE -> line.isQuick || isIdle(line);
            case IDLE_LINE -> isIdle(line);
            case NONE -> false;
        };
    }

    /** Keys that are slow and keys that may be so share one spare worker, which leaves another for their flow. */
    private boolean isIdle(Line line) {
        Line twin = switch (line.id.kind()) {
            case SLOW -> lines.get(new LineId(line.id.flow(), Kind.BURST));
            case BURST -> lines.get(new LineId(line.id.flow(), Kind.SLOW));
            case NORMAL, RETRY, REFUSED_RETRY, SUSPECT -> null;
        };
        return line.running() == 0 && (twin == null || twin.onSpareWorkers == 0);
    }

    private Turn start(Line line, boolean isSpare, long now) {
        line.onSpareWorkers += isSpare ? 1 : 0;
        KeyQueue queue = line.keys.removeFirst();
        Turn turn = new Turn(
                queue, queue.acquire(), line, isSpare, now, waiting.start(line.name), line.name.waiting.start(line));
        running.add(turn);
        update(line);
        return turn;
    }

    /**
     * Gives a turn's worker to the key that is next, although the turn has yet to {@link #finish}. Returns null if that key may
     * not start, and never a key behind it.
     */
    @Nullable
    Turn startSuccessor(Turn turn, Predicate<Line> mayStart, long now) {
        if (waiting.isEmpty() || turn.isSpare()) {
            return null;
        }
        Name name = waiting.iterator().next();
        Line line = name.waiting.iterator().next();
        // A further row of the turn's key is not in line yet. It would wait behind its own flow, but must not lose to
        // another.
        boolean isFair = turn.queue().size() == 1
                || line.id.flow().equals(turn.queue().second().flow());
        if (!isFair || capacity.room(running.size() - 1, name.running(), false) != Room.ANY || !mayStart.test(line)) {
            return null;
        }
        running.remove(turn);
        return start(line, false, now);
    }

    /** Ends a turn. Add its key again first, or a line with only that key would forget the time that it has used. */
    void finish(Turn turn, boolean hasRun, long now) {
        Line line = turn.line();
        running.remove(turn);
        line.onSpareWorkers -= turn.isSpare() ? 1 : 0;
        if (hasRun) {
            line.isQuick = line.id.kind() == Kind.NORMAL && !turn.isSlow(now);
        }
        waiting.finish(line.name, turn.nameCharge(), now - turn.startNanos());
        line.name.waiting.finish(line, turn.lineCharge(), now - turn.startNanos());
        update(line);
    }

    /**
     * Offers the keys of a flow, and then those of its tenant's other names, and removes those that the borrower takes. A key
     * that it refuses ends the offers of that line. Retries and suspects are not offered.
     */
    void lend(Flow own, Predicate<KeyQueue> isPassedOver, Predicate<KeyQueue> borrower) {
        Set<String> asked = new LinkedHashSet<>(List.of(own.name()));
        for (Iterator<Name> next = waiting.iterator(); next.hasNext() && asked.size() < MAX_LENDING_NAMES; ) {
            asked.add(next.next().text);
        }
        int passes = MAX_PASSED_KEYS;
        for (String name : asked) {
            for (Kind kind : List.of(Kind.NORMAL, Kind.BURST, Kind.SLOW)) {
                Line line = lines.get(new LineId(new Flow(name, own.tenant()), kind));
                if (line != null && mayRun(line)) {
                    passes = lend(line, passes, isPassedOver, borrower);
                }
            }
        }
    }

    /** Returns how many more keys may be passed over. */
    private int lend(Line line, int passes, Predicate<KeyQueue> isPassedOver, Predicate<KeyQueue> borrower) {
        int left = passes;
        for (Iterator<KeyQueue> keys = line.keys.iterator(); left > 0 && keys.hasNext(); ) {
            KeyQueue key = keys.next();
            if (isPassedOver.test(key)) {
                left--;
            } else if (borrower.test(key)) {
                keys.remove();
            } else {
                break;
            }
        }
        update(line);
        return left;
    }

    /** Removes the matching keys, and returns them in the order of each line. */
    List<KeyQueue> remove(Predicate<LineId> ofLines, Predicate<KeyQueue> isRemoved) {
        List<KeyQueue> removed = new ArrayList<>();
        for (Line line :
                lines.values().stream().filter(each -> ofLines.test(each.id)).toList()) {
            line.keys.stream().filter(isRemoved).forEach(removed::add);
            line.keys.removeIf(isRemoved);
            update(line);
        }
        return removed;
    }

    void onSuspensionChanged(Flow flow) {
        for (Kind kind : Kind.values()) {
            Optional.ofNullable(lines.get(new LineId(flow, kind))).ifPresent(this::update);
        }
    }

    /** Replaces the flows that are held. */
    void hold(Set<Flow> flows) {
        Set<Flow> before = held;
        held = flows;
        before.forEach(this::onSuspensionChanged);
        flows.forEach(this::onSuspensionChanged);
    }

    /** Whether a key waits for nothing but a worker, or for its turn as a suspect. */
    boolean hasWaiting() {
        return !waiting.isEmpty();
    }

    int running() {
        return running.size();
    }

    private void update(Line line) {
        line.name.waiting.setWaiting(line, mayRun(line));
        if (line.keys.isEmpty() && line.running() == 0) {
            lines.remove(line.id);
            line.name.lines--;
        }
        waiting.setWaiting(line.name, !line.name.waiting.isEmpty());
        if (line.name.lines == 0) {
            names.remove(line.id.flow().name());
        }
    }

    private boolean mayRun(Line line) {
        return !line.keys.isEmpty() && !isSuspended(line) && !isHeld(line);
    }

    /** Slow keys take little of the processors, and retries and suspects are few. */
    private boolean isHeld(Line line) {
        return !held.isEmpty()
                && (line.id.kind() == Kind.NORMAL || line.id.kind() == Kind.BURST)
                && held.contains(line.id.flow());
    }

    private boolean isSuspended(Line line) {
        return !suspended.isEmpty()
                && line.id.kind() != Kind.RETRY
                && suspended.contains(new Scope(line.id.flow(), line.nextRow().isFromLane()));
    }
}
