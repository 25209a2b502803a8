package io.tailrace.router.flow;

import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.lane.Budget;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * The records to send and the state changes to make for one input record or timer. Everything that a bad row can break
 * happens while the plan is built, before anything is sent or written.
 *
 * @param records sent first, in this order
 * @param laneChange applied second; it may dispatch more rows
 * @param after run last: writes to the other stores, metrics and log lines
 */
record Deed(List<Outgoing> records, Consumer<Budget> laneChange, Runnable after) {

    static final Deed NONE = new Deed(List.of(), budget -> {}, () -> {});

    static Deed send(List<Outgoing> records, Runnable after) {
        return new Deed(records, NONE.laneChange, after);
    }

    static Deed send(Outgoing record, Runnable after) {
        return send(List.of(record), after);
    }

    static Deed send(Outgoing record) {
        return send(record, NONE.after);
    }

    static Deed run(Runnable after) {
        return send(List.of(), after);
    }

    /** Joins two plans, phase by phase. */
    Deed and(Deed other) {
        List<Outgoing> all = new ArrayList<>(records);
        all.addAll(other.records);
        return new Deed(all, laneChange.andThen(other.laneChange), after).then(other.after);
    }

    Deed then(Runnable more) {
        return new Deed(records, laneChange, () -> {
            after.run();
            more.run();
        });
    }

    /** Carries out the plan. An exception aborts the task's transaction. */
    void perform(Consumer<Outgoing> output, Budget budget) {
        records.forEach(output);
        laneChange.accept(budget);
        after.run();
    }
}
