package io.tailrace.router.lane;

import io.tailrace.contract.record.Place;
import io.tailrace.router.lane.LaneEvent.Kind;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;

/**
 * A simple reference model of a lane for property tests. It scans all rows each time instead of keeping cursors and
 * counters.
 */
final class ReferenceLane {

    private static final class Row {
        boolean isDispatched;
        int revision;
        int waits;
        long notBefore;
        long overdueAt;
        long since;

        /** A clock rollback also ends the wait. */
        boolean hasElapsed(long instant, long now) {
            return instant <= now || now < since - 10_000;
        }

        void setReplyDeadline(long now, int timeouts) {
            since = now;
            long minutes = Math.min(240, 15L << Math.min(timeouts, 10));
            overdueAt = (now / 60_000 + minutes + 1) * 60_000;
        }
    }

    private final int window;
    private TreeMap<Place, Row> rows = new TreeMap<>();
    private boolean isOpen;
    private long currentTime;

    ReferenceLane(int window) {
        this.window = window;
    }

    boolean isEmpty() {
        return rows.isEmpty();
    }

    /** Applies an event and returns the places of the dispatched rows, in order. */
    List<Place> apply(LaneEvent event, long now) {
        currentTime = now;
        Row row = rows.get(event.place());
        if (row != null && !event.kind().passesFence(event.revision(), row.revision)) {
            return List.of();
        }
        boolean isNew = row == null;
        boolean isHead = !rows.isEmpty() && rows.firstKey().equals(event.place());
        return switch (event.kind()) {
            case DONE, DEAD -> {
                rows.remove(event.place());
                isOpen = !rows.isEmpty() && (isOpen || (isHead && event.kind() == Kind.DONE));
                yield dispatchDueRows(now);
            }
            case EARLY -> {
                if (row == null || row.isDispatched) {
                    enqueue(
                            event,
                            event.notBefore(),
                            row == null ? 0 : row.waits,
                            row == null ? event.revision() : row.revision);
                    isOpen = false;
                }
                yield dispatchDueRows(now);
            }
            case BLOCKED -> {
                int waits = row != null && row.isDispatched && isHead ? row.waits + 1 : 0;
                long wait = waits == 0 ? 0 : Math.min(30_000, 100L << Math.min(waits - 1, 20));
                enqueue(event, now + wait, waits, event.revision());
                isOpen = isOpen && isNew;
                yield dispatchDueRows(now);
            }
            case FAILED, REPLAYED -> {
                enqueue(event, event.notBefore(), 0, event.revision());
                isOpen = false;
                yield dispatchDueRows(now);
            }
            default -> throw new IllegalArgumentException("unsupported event: " + event.kind());
        };
    }

    /** Dispatches the due rows and returns their places. */
    List<Place> dispatchDueRows(long now) {
        List<Place> dispatched = new ArrayList<>();
        for (Map.Entry<Place, Row> each : rows.entrySet()) {
            Row row = each.getValue();
            boolean isHead = each.getKey().equals(rows.firstKey());
            if (!isHead && !isOpen) {
                break;
            }
            if (row.isDispatched) {
                if (isHead && row.hasElapsed(row.overdueAt, now)) {
                    row.waits++;
                    row.setReplyDeadline(now, row.waits);
                    dispatched.add(each.getKey());
                }
                continue;
            }
            boolean isFull = !isHead
                    && rows.values().stream().filter(any -> any.isDispatched).count() >= window;
            if (isFull) {
                break;
            }
            if (!row.hasElapsed(row.notBefore, now)) {
                isOpen = false;
                break;
            }
            row.isDispatched = true;
            row.setReplyDeadline(now, 0);
            dispatched.add(each.getKey());
        }
        return dispatched;
    }

    private void enqueue(LaneEvent event, long notBefore, int waits, int revision) {
        Row row = rows.computeIfAbsent(event.place(), _ -> new Row());
        row.isDispatched = false;
        row.revision = revision;
        row.waits = waits;
        row.notBefore = notBefore;
        row.since = currentTime;
    }

    /** Returns an action that restores the current state. */
    Runnable snapshot() {
        TreeMap<Place, Row> saved = new TreeMap<>();
        rows.forEach((place, row) -> {
            Row copy = new Row();
            copy.isDispatched = row.isDispatched;
            copy.revision = row.revision;
            copy.waits = row.waits;
            copy.notBefore = row.notBefore;
            copy.overdueAt = row.overdueAt;
            copy.since = row.since;
            saved.put(place, copy);
        });
        boolean open = isOpen;
        return () -> {
            rows = saved;
            isOpen = open;
        };
    }
}
