package io.tailrace.router.flow;

import io.tailrace.router.lane.WorkBudget;
import io.tailrace.router.output.OutgoingRecord;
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
record Plan(List<OutgoingRecord> records, Consumer<WorkBudget> laneChange, Runnable after) {

    static final Plan NONE = new Plan(List.of(), _ -> {}, () -> {});

    static Plan send(List<OutgoingRecord> records, Runnable after) {
        return new Plan(records, NONE.laneChange, after);
    }

    static Plan send(OutgoingRecord record, Runnable after) {
        return send(List.of(record), after);
    }

    static Plan send(OutgoingRecord record) {
        return send(record, NONE.after);
    }

    static Plan run(Runnable after) {
        return send(List.of(), after);
    }

    /** Joins two plans, phase by phase. */
    Plan and(Plan other) {
        List<OutgoingRecord> all = new ArrayList<>(records);
        all.addAll(other.records);
        return new Plan(all, laneChange.andThen(other.laneChange), after).then(other.after);
    }

    Plan then(Runnable more) {
        return new Plan(records, laneChange, () -> {
            after.run();
            more.run();
        });
    }

    /** Carries out the plan. An exception aborts the task's transaction. */
    void execute(Consumer<OutgoingRecord> output, WorkBudget budget) {
        records.forEach(output);
        laneChange.accept(budget);
        after.run();
    }
}
