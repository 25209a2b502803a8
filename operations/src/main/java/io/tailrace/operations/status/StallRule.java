package io.tailrace.operations.status;

import io.tailrace.contract.Plural;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.history.RowWatch;
import io.tailrace.operations.progress.BacklogFront;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.status.Concern.Kind;
import io.tailrace.operations.status.Concern.Line;
import io.tailrace.operations.status.FlowReport.Stage;
import io.tailrace.operations.work.LimitView;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.function.Function;

/**
 * Tells why a part is more than a minute behind. Its rows either move or wait as intended, which is a warning, or they
 * make no progress, which is a {@linkplain Kind#isStall stall}. It asks the database only about a part that is behind.
 */
final class StallRule {

    private final TailraceConfig config;
    private final StallReadings readings;
    private final Function<SourceConfig, Reading<BacklogBlockers>> holdsOf;
    private final List<PartWait> waits;

    /**
     * A part's own report that it lacks something.
     *
     * @param part as in {@link Reporter}
     */
    record PartWait(String part, String text, Instant since) {

        Concern concern(Instant now) {
            if (isStuck()) {
                return Concern.of(
                        Kind.NO_PROGRESS,
                        "The " + part + " is stuck on one row",
                        text + ". Its log shows where. Another " + part + " would meet the same row.");
            }
            Kind kind = since.plus(FlowReport.MAX_AGE).isBefore(now) ? Kind.NO_PROGRESS : Kind.PART_WAITING;
            return Concern.of(kind, title(part), text);
        }

        boolean isStuck() {
            return text.contains(RowWatch.STUCK);
        }

        static String title(String part) {
            return "The " + part + " lacks something that it needs";
        }
    }

    StallRule(
            TailraceConfig config,
            StallReadings readings,
            Function<SourceConfig, Reading<BacklogBlockers>> holdsOf,
            List<PartWait> waits) {
        this.config = config;
        this.readings = readings;
        this.holdsOf = holdsOf;
        this.waits = waits;
    }

    /** Gives each stage that is behind its cause. */
    FlowReport explain(FlowReport flow, KafkaProgress progress) {
        List<Stage> stages = new ArrayList<>();
        for (Stage stage : flow.stages()) {
            // A stuck router stops polling, and so leaves its consumer group. Its own report is the concern.
            if (stage.state() == FlowReport.State.NOT_RUNNING
                    && stage.place().part().equals(Reporter.ROUTER)
                    && waits.stream().anyMatch(wait -> wait.part().equals(Reporter.ROUTER) && wait.isStuck())) {
                stages.add(new Stage(stage.place(), FlowReport.State.BEHIND, stage.throughput(), Optional.empty()));
                continue;
            }
            stages.add(stage.concern()
                    .filter(_ -> stage.state() == FlowReport.State.BEHIND)
                    .map(late -> stage.with(explain(stage, late, progress)))
                    .orElse(stage));
        }
        return new FlowReport(List.copyOf(stages));
    }

    private Concern explain(Stage stage, Concern late, KafkaProgress progress) {
        FlowReport.Place place = stage.place();
        if (place.part().equals(Reporter.EXECUTOR)) {
            KafkaProgress.Group group = progress.groups().get(place.id());
            return group == null
                    ? ofExecutor(stage, late, BacklogFront.NONE, 0)
                    : ofExecutor(stage, late, group.front(), group.members());
        }
        return stands(stage) && !reportsCause(stage) ? noProgress(stage, late.remedy()) : late;
    }

    private Concern ofExecutor(Stage stage, Concern late, BacklogFront front, int executors) {
        String channel = stage.place().channel();
        SourceConfig source = stage.place().source().orElseThrow();
        Reading<BacklogBlockers> reading = holdsOf.apply(source);
        BacklogBlockers holds = reading.value().orElse(BacklogBlockers.NONE);
        List<BacklogBlockers.Held> locked =
                holds.of(channel).filter(held -> held.lockedBy().isPresent()).toList();
        if (!locked.isEmpty()) {
            return locked(stage, locked);
        }
        if (reportsCause(stage)) {
            return late.adding("An executor lacks something that it needs.");
        }
        Optional<BacklogFront.Row> oldest = front.rows().stream().findFirst();
        Optional<LimitView.Limit> limit = oldest.flatMap(row -> holds.limitOf(channel, row.name()));
        if (limit.isPresent()) {
            return late.adding("The rows wait for the limit %s: %s."
                    .formatted(limit.get().name(), limit.get().description()));
        }
        String trace = oldest.map(row -> "tailrace trace " + row.id()).orElse("");
        boolean isRead = reading.value().isPresent() || reading.error().isPresent();
        boolean isRunning = holds.of(channel).findAny().isPresent();
        if (isRead && !isRunning && stands(stage)) {
            String cause = reading.error()
                    .map(error -> "The cause could not be read from the database: " + error + ".")
                    .orElse("No handler is running these rows, and no lock or limit blocks them.");
            return noProgress(
                            stage,
                            late.remedy() + " " + cause
                                    + " The executors' logs should name the cause. If they name none, restart the executor that has stopped working.")
                    .run(trace);
        }
        boolean waitsForTurn = stage.throughput().running() > 0
                && oldest.filter(row -> !holds.running(channel).contains(row.id()))
                        .isPresent();
        boolean hasManyKeys = front.keys() > config.executor().workers();
        if ((waitsForTurn || hasManyKeys)
                && oldest.filter(row -> isWebhookWithFreeWorker(channel, row.name(), holds, executors))
                        .isPresent()) {
            return late.adding(
                    "The rows wait for their webhook's endpoint, which gets more requests at a time only while"
                            + " its answers do not slow down. Give the endpoint more capacity, or make its jobs quicker.");
        }
        if (waitsForTurn) {
            return late.adding("The rows wait for a free worker, or for a webhook's endpoint to take more requests."
                    + " Look for a slow handler, or add workers there.");
        }
        if (hasManyKeys) {
            boolean isBusy = isRunning || stage.throughput().rate().orElse(0) > 0;
            return isBusy ? late.adding("Look for a slow handler, or add workers.") : late;
        }
        return oldest.map(row -> late.adding(
                                "The rows wait behind %s, the oldest of %s. The rows of a key run one at a time."
                                        .formatted(
                                                Plural.of(Math.max(1, front.keys()), "row"), SafeText.of(row.name())))
                        .run(trace))
                .orElse(late);
    }

    /** Each command name has workers of its own for its webhook, and the names of a subscription share theirs. */
    private boolean isWebhookWithFreeWorker(String channel, String name, BacklogBlockers holds, int executors) {
        boolean isCommand = channel.equals(Topics.COMMANDS);
        boolean hasWebhook = isCommand
                ? NamePattern.best(config.executor().webhooks().keySet(), name).isPresent()
                : config.subscriptionWebhooks().containsKey(channel);
        int workers = config.subscriptions().stream()
                .filter(subscription -> subscription.name().equals(channel))
                .map(SubscriptionConfig::workers)
                .findFirst()
                .orElse(config.executor().workers());
        long running = holds.of(channel)
                .filter(held -> !isCommand || held.row().name().equals(name))
                .distinct()
                .count();
        return hasWebhook && running < (long) workers * executors;
    }

    private static Concern locked(Stage stage, List<BacklogBlockers.Held> locked) {
        BacklogBlockers.Held first = locked.getFirst();
        String kind = stage.place().channel().equals(Topics.COMMANDS) ? "command" : "event";
        String remedy = "The transaction of %s has locked the %s %s %s, so it and the later rows of its key wait."
                        .formatted(
                                first.lockedBy().orElseThrow(),
                                kind,
                                SafeText.of(first.row().name()),
                                first.row().id())
                + " End that transaction, or call pg_terminate_backend with that pid.";
        List<BacklogBlockers.Held> others =
                locked.stream().filter(held -> !held.row().equals(first.row())).toList();
        return Concern.of(Kind.NO_PROGRESS, stage.name() + " waits for a locked row", remedy)
                .listing(
                        others,
                        held -> Line.of("Also %s %s, by %s"
                                .formatted(
                                        SafeText.of(held.row().name()),
                                        held.row().id(),
                                        held.lockedBy().orElseThrow())));
    }

    private static Concern noProgress(Stage stage, String remedy) {
        return Concern.of(Kind.NO_PROGRESS, stage.name() + " makes no progress", remedy);
    }

    /** That report is a concern of its own. */
    private boolean reportsCause(Stage stage) {
        return waits.stream().anyMatch(wait -> wait.part().equals(stage.place().part()));
    }

    /** False if that is not known. */
    private boolean stands(Stage stage) {
        return readings.hasMoved(stage.place().id())
                .map(hasMoved -> !hasMoved)
                .orElseGet(() -> stage.throughput().rate().orElse(1) == 0);
    }
}
