package io.tailrace.router.flow;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.kafka.history.RowWatch;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.lane.ByteStore;
import io.tailrace.router.lane.KeyFilter;
import io.tailrace.router.lane.LaneScheduler;
import io.tailrace.router.lane.LaneStore;
import io.tailrace.router.lane.StopChecks;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.metrics.TaskLaneMetrics;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.routing.RoutingDecider;
import io.tailrace.router.state.DueIndex;
import io.tailrace.router.state.FinishedRevisions;
import java.time.InstantSource;
import java.util.function.Consumer;
import java.util.function.Function;
import java.util.function.Predicate;
import java.util.function.Supplier;

/** Gives the routing logic of one Kafka Streams task its state stores and services. For use by one stream thread. */
final class TaskView {

    final Topics topics;
    final RoutingDecider decider;
    final RowPolicies policies;
    final RouterMetrics metrics;
    final DueIndex dueIndex;
    final LaneScheduler lanes;
    final StopChecks stopChecks;
    final FinishedRevisions finished;
    final ByteStore history;
    final Consumer<OutgoingRecord> output;

    private final InstantSource clock;
    private final RowWatch watch;
    private final Predicate<Throwable> isSystemic;

    TaskView(
            RouterContext context,
            TaskRouter.Stores stores,
            TaskLaneMetrics taskMetrics,
            Consumer<OutgoingRecord> output,
            Predicate<Throwable> isSystemic) {
        this.topics = context.topics();
        this.decider = context.decider();
        this.policies = context.rules();
        this.metrics = context.metrics();
        this.clock = context.clock();
        this.watch = context.watch();
        this.history = stores.history();
        this.dueIndex =
                new DueIndex(stores.due(), history, new KeyFilter(context.dueKeySlots()), taskMetrics::commands);
        LaneStore laneStore =
                new LaneStore(stores.lanes(), stores.rows(), dueIndex, policies.inputLimits(), taskMetrics);
        this.lanes = new LaneScheduler(laneStore);
        this.stopChecks = new StopChecks(laneStore);
        this.finished = new FinishedRevisions(history);
        this.output = output;
        this.isSystemic = isSystemic;
    }

    long now() {
        return clock.millis();
    }

    /**
     * Builds a plan, or rejects the row if planning hits a bug; otherwise the row would kill every thread that reads
     * it. {@code plan} must not send or write, or its partial work would be committed.
     */
    <T> T planOrReject(RawRecord row, Supplier<T> plan, Function<ErrorDetails, T> reject) {
        watch.begin(() -> describe(row));
        try {
            return plan.get();
        } catch (RuntimeException e) {
            if (isSystemic.test(e)) {
                throw e;
            }
            return reject.apply(ErrorDetails.of(e));
        } finally {
            watch.end();
        }
    }

    /** The history leaves out a {@code rowId}, because whoever knows a command's id can cancel it. */
    private String describe(RawRecord row) {
        boolean isEvent = row.topic().equals(topics.rawEvents()) || row.topic().equals(topics.retry(Topics.EVENTS));
        return "%s=%s name=%s origin=%s"
                .formatted(
                        isEvent ? "eventId" : "rowId",
                        SafeText.of(row.text(HeaderName.CE_ID)),
                        SafeText.of(row.text(HeaderName.CE_TYPE)),
                        row.origin());
    }
}
