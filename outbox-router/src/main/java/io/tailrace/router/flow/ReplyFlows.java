package io.tailrace.router.flow;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.router.lane.WorkBudget;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.state.DueEntry;
import io.tailrace.router.state.HistorySection;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.function.Predicate;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds a stream task's {@link ReplyFlow} for each subscription, and postpones or deletes the waiting rows of removed
 * subscriptions. For use by one stream thread.
 */
final class ReplyFlows {

    private static final Logger LOG = LoggerFactory.getLogger(ReplyFlows.class);

    private static final long MIN_WAIT_MILLIS = 60_000;
    private static final long MAX_WAIT_MILLIS = 24 * 3_600_000L;

    private static final long MIN_UNUSABLE_WAIT_MILLIS = 1_000;

    /** A subscription that is not configured counts as removed once its topics have been unusable this long. */
    private static final long REMOVED_AFTER_MILLIS = 3_600_000;

    /** Each row is read before it is deleted, and a transaction must stay short. */
    private static final int ROWS_PER_REQUEST = 500;

    private final TaskView task;
    private final List<String> configured;
    private final HistorySection section;
    private final Map<String, ReplyFlow> flows = new HashMap<>();
    private final Map<String, Long> absentSince = new HashMap<>();

    /** Subscriptions that replied without being configured. Stored, because a waiting row causes no further reply. */
    private final Set<String> learned = new HashSet<>();

    private final HistorySection learnedSection;
    private final Predicate<String> canDispatch;

    /** Since when the topics of a known subscription have been found unusable. */
    private final Map<String, Long> unusableSince = new HashMap<>();

    ReplyFlows(TaskView task, RouterContext context) {
        this.task = task;
        this.configured = context.subscriptions();
        this.canDispatch = context.canDispatch();
        this.learnedSection = new HistorySection(task.history, HistorySection.Section.LEARNED_SUBSCRIPTIONS);
        learnedSection.forEachValue(in -> learned.add(in.readString()));
        this.section = new HistorySection(task.history, HistorySection.Section.ABSENT_SUBSCRIPTIONS);
        section.forEachValue(in -> absentSince.put(in.readString(), in.readLong()));
    }

    /** Serves the configured subscriptions. May write to the stores. */
    void start() {
        configured.forEach(this::removeLearned);
        configured.forEach(this::serve);
    }

    /** Serves a channel that has replied, also after a restart. */
    ReplyFlow learn(String name) {
        if (!flows.containsKey(name) && learned.add(name)) {
            learnedSection.put(
                    learnedSection.key().writeString(name),
                    learnedSection.value().writeString(name));
        }
        return serve(name);
    }

    /** Serves a subscription from now on, and wakes the rows that waited for it. */
    ReplyFlow serve(String name) {
        if (removeAbsent(name)) {
            task.lanes.wakeAll(key -> key.channel().equals(name), task.now());
        }
        return flows.computeIfAbsent(name, _ -> new ReplyFlow(name, task));
    }

    @Nullable
    ReplyFlow find(String name) {
        return learned.contains(name) ? flows.computeIfAbsent(name, _ -> new ReplyFlow(name, task)) : flows.get(name);
    }

    /** Dispatching to a topic that cannot be written would stop the task. */
    boolean canDispatch(String name) {
        return canDispatch.test(name);
    }

    /** Dispatches a due lane, or postpones it if its subscription is unknown or its topics are unusable. */
    void onTimer(DueEntry.LaneTimer timer, long now, WorkBudget budget) {
        String name = timer.lane().channel();
        ReplyFlow flow = find(name);
        if (flow != null && canDispatch(name)) {
            unusableSince.remove(name);
            task.lanes.onTimer(timer.lane(), timer.at(), now, flow, budget);
            return;
        }
        long unusableMillis = now - unusableSince.computeIfAbsent(name, _ -> now);
        if (flow != null && (configured.contains(name) || unusableMillis < REMOVED_AFTER_MILLIS)) {
            long wait = Math.max(MIN_UNUSABLE_WAIT_MILLIS, Math.min(MIN_WAIT_MILLIS, unusableMillis));
            task.lanes.postpone(timer.lane(), timer.at(), now + wait);
        } else {
            postponeAbsent(timer, now);
        }
    }

    /** Postpones a lane of a subscription that is not served, by as long as it has been absent. */
    private void postponeAbsent(DueEntry.LaneTimer timer, long now) {
        String name = timer.lane().channel();
        Long since = absentSince.putIfAbsent(name, now);
        if (since == null) {
            section.put(
                    section.key().writeString(name),
                    section.value().writeString(name).writeLong(now));
            LOG.warn(
                    "Rows wait for a subscription that is not configured; configure it again, give them to its new name "
                            + "with 'tailrace subscriptions rename', or delete them with 'tailrace subscriptions forget': "
                            + "subscription={}",
                    name);
        }
        long wait = Math.max(MIN_WAIT_MILLIS, since == null ? 0 : now - since);
        task.lanes.postpone(timer.lane(), timer.at(), now + Math.min(MAX_WAIT_MILLIS, wait));
    }

    /** Whether a record on the retry topic of events comes from {@code subscriptions forget}. */
    static boolean isForgetRequest(RawRecord record) {
        return record.is(RecordKind.CONTROL)
                && record.text(HeaderName.CONTROL).equals(ControlAction.FORGET.text())
                && Topics.isSubscriptionName(record.text(HeaderName.SUBSCRIPTION));
    }

    /** Deletes a part of a removed subscription's state. The task sends itself the request again until nothing is left. */
    void forget(RawRecord request) {
        String name = request.text(HeaderName.SUBSCRIPTION);
        if (configured.contains(name)) {
            LOG.warn(
                    "A subscription's waiting rows were not deleted, because this router is still configured with it; restart"
                            + " the router without it and repeat 'tailrace subscriptions forget': subscription={} partition={}",
                    name,
                    request.partition());
        } else if (task.lanes.deleteSubscription(name, task.now(), new WorkBudget(ROWS_PER_REQUEST, 0, () -> 0))) {
            task.finished.deleteSubscription(name);
            removeLearned(name);
            removeAbsent(name);
            LOG.info(
                    "The router deleted the waiting rows of a removed subscription,"
                            + " as an operator requested: subscription={} partition={}",
                    name,
                    request.partition());
        } else {
            // The same key routes the request back to this partition.
            task.output.accept(new OutgoingRecord(request.topic(), request.key(), null, request.headers()));
        }
    }

    private void removeLearned(String name) {
        if (learned.remove(name)) {
            learnedSection.delete(learnedSection.key().writeString(name));
        }
    }

    private boolean removeAbsent(String name) {
        boolean wasAbsent = absentSince.remove(name) != null;
        if (wasAbsent) {
            section.delete(section.key().writeString(name));
        }
        return wasAbsent;
    }
}
