package io.tailrace.operations.replay.job;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.PageCursor;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.DeadLetterRows.Row;
import io.tailrace.operations.replay.DeadLetterTransactions;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.replay.Replay.ActionReport;
import io.tailrace.operations.replay.Replay.Completion;
import io.tailrace.operations.replay.Replay.LetterResult;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.operations.replay.job.ReplayEvidence.Finding;
import io.tailrace.operations.replay.job.ReplayJob.State;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Runs one background job that replays dead letters, batch by batch, on one thread. Single use.
 *
 * <p>Each step is stored before it is submitted, so a fenced run begins no further step. Submitting a step again is
 * harmless: a replayed event has no letter before the cutoff, and a command is requeued only if it has not failed since.
 */
final class ReplayRun {

    private static final Logger LOG = LoggerFactory.getLogger(ReplayRun.class);
    private static final Duration HEARTBEAT = Duration.ofSeconds(10);
    private static final long MIN_POLL_MS = 100;
    private static final long MAX_POLL_MS = 3_000;
    private static final int MAX_SUBMISSIONS = 5;
    private static final String CHANGED = "the dead letter was removed or rewritten after the preview";

    private final DeadLetterAdmin admin;
    private final ReplayStore.Writer writer;
    private final ReplayEvidence evidence;
    private final Clock clock;
    private final StopSignal cancelled = new StopSignal();

    private ReplayJob job;
    private ReplayStep step;
    private ReplayStep savedStep;

    /** The successes among this run's own steps. They determine the size of the next step. */
    private int proven;

    ReplayRun(
            TailraceConfig config,
            DeadLetterAdmin admin,
            ReplayStore.Writer writer,
            ReplayJob job,
            ReplayStep step,
            Clock clock) {
        this.admin = admin;
        this.writer = writer;
        this.evidence = new ReplayEvidence(config, admin, job);
        this.clock = clock;
        this.job = job;
        this.step = step;
        this.savedStep = step;
    }

    /** Thread-safe, because the id never changes. */
    boolean isOf(ReplayJob other) {
        return job.id().equals(other.id());
    }

    /** Ends the run after its current call. Thread-safe. */
    void cancel() {
        cancelled.stop();
    }

    /** Returns the job as it ended; empty if that could not be stored. */
    Optional<ReplayJob> run() {
        try (writer) {
            try {
                save(runSteps(), "");
            } catch (InterruptedException _) {
                save(State.INTERRUPTED, "");
            } catch (RuntimeException e) {
                return fail(e);
            }
            return Optional.of(job);
        }
    }

    private Optional<ReplayJob> fail(RuntimeException cause) {
        if (DeadLetterTransactions.isFenced(cause)) {
            LOG.info("Replay {} was stopped or taken over by another operator", job.id());
            return Optional.empty();
        }
        LOG.warn("Replay {} failed; 'tailrace dlq replays --continue' resumes it", job.id(), cause);
        try {
            save(State.FAILED, Objects.requireNonNullElse(cause.getMessage(), cause.toString()));
            return Optional.of(job);
        } catch (KafkaException | IllegalStateException writerIsBroken) {
            return Optional.empty(); // The missing heartbeat shows the job as interrupted.
        }
    }

    private State runSteps() throws InterruptedException {
        boolean wasHalted = job.state() == State.STOPPED || job.state() == State.CAME_BACK;
        List<DeadLetter> rest = step.remainderOf(job.selection().read(admin));
        evidence.expect(step.rows(), rest);
        if (!step.isSubmitted()) {
            // Fails if the job was stopped during the read.
            save(State.RUNNING, "");
            submit(true);
        } else if (wasHalted && !step.rows().isEmpty()) {
            int cameBack = job.progress().cameBack();
            check();
            if (job.state() == State.STOPPED && job.progress().cameBack() > cameBack) {
                return State.CAME_BACK;
            }
            // The operator has seen these rows wait or fail, and chose to go on.
            advance(0, step.rows().size(), List.of(), List.of());
        }
        State state = watch();
        proven = 0;
        while (state == State.RUNNING && !rest.isEmpty()) {
            if (cancelled.isStopped()) {
                return State.INTERRUPTED;
            }
            List<DeadLetter> letters = nextStep(rest);
            rest = rest.subList(letters.size(), rest.size());
            DeadLetter last = letters.getLast();
            step = new ReplayStep(
                    ReplayStep.keyOf(last), PageCursor.of(last).encode(), false, evidence.before(letters));
            job = job.with(job.progress().plus(0, 0, List.of(), step.rows()));
            save(State.RUNNING, "");
            submit(false);
            state = watch();
        }
        if (state != State.RUNNING) {
            return state;
        }
        job = job.with(job.progress().leavingOut(CHANGED, job.progress().remaining()));
        return State.DONE;
    }

    /**
     * Takes whole keys, because a newer row could pass the rest of a key between two steps. Only a key that exceeds a
     * step is split. Letters that cannot be replayed do not count towards the size.
     */
    private List<DeadLetter> nextStep(List<DeadLetter> rest) {
        int size = proven == 0 ? 1 : proven <= 10 ? 10 : proven <= 110 ? 100 : ReplayStep.MAX_ROWS;
        List<DeadLetter> candidates = rest.subList(0, Math.min(rest.size(), ReplayStep.MAX_ROWS));
        Set<String> replayable = size >= candidates.size() ? Set.of() : replayable(candidates);
        int end = candidates.size();
        int rows = 0;
        for (int i = 0; i < candidates.size(); i++) {
            rows += replayable.contains(rest.get(i).letterId()) ? 1 : 0;
            if (i + 1 == rest.size() || !ReplayStep.keyOf(rest.get(i)).equals(ReplayStep.keyOf(rest.get(i + 1)))) {
                end = i + 1;
                if (rows >= size) {
                    break;
                }
            }
        }
        return rest.subList(0, end);
    }

    private Set<String> replayable(List<DeadLetter> letters) {
        OperatorRequest dryRun =
                new OperatorRequest(job.id(), "", true, job.request().strict());
        return replay(DeadLetterFilter.of(letters), dryRun, Map.of()).rows().stream()
                // A lock may be gone when the step is submitted.
                .filter(row -> row.outcome() == Outcome.WOULD_REPLAY || row.outcome() == Outcome.RUNNING)
                .map(row -> row.letter().letterId())
                .collect(Collectors.toSet());
    }

    private ActionReport replay(DeadLetterFilter filter, OperatorRequest request, Map<String, Long> failures) {
        Replay.Conditions conditions =
                new Replay.Conditions(job.selection()::isBeforeCutoff, request.strict(), failures);
        ActionReport report = admin.replay(job.channel(), filter, request, ReplayStep.MAX_ROWS, conditions);
        if (report.completion() == Completion.FAILED) {
            throw new OperationFailedException(report.because());
        }
        return report;
    }

    /** @param isRepeated whether an earlier run may have replayed some of the rows */
    private void submit(boolean isRepeated) throws InterruptedException {
        Map<String, LetterResult> results = replayStep();
        List<Row> open = new ArrayList<>();
        for (Row row : step.rows()) {
            LetterResult result = results.get(row.letterId());
            Outcome outcome = result == null ? Outcome.NOT_DEAD : result.outcome();
            if (outcome == Outcome.REPLAYED) {
                open.add(row.replayed());
            } else if (isRepeated && (outcome.isDone() || outcome == Outcome.NOT_DEAD || outcome == Outcome.RUNNING)) {
                open.add(row);
            } else {
                job = job.with(job.progress().leavingOut(result == null ? CHANGED : ReplayPreview.explain(result), 1));
            }
        }
        advance(0, 0, List.of(), open);
        save(State.RUNNING, "");
    }

    /** Retries when fenced, because each skip, discard or expiry on the channel fences a replay. */
    private Map<String, LetterResult> replayStep() throws InterruptedException {
        Map<String, Long> open = new HashMap<>();
        step.rows().forEach(row -> open.put(row.letterId(), row.failure()));
        Map<String, LetterResult> results = new HashMap<>();
        for (int attempt = 1; attempt <= MAX_SUBMISSIONS; attempt++) {
            ActionReport report = replay(DeadLetterFilter.ofRows(open.keySet()), job.request(), open);
            report.rows().forEach(row -> results.put(row.letter().letterId(), row));
            open.keySet().removeAll(results.keySet());
            if (open.isEmpty() || report.completion() == Completion.COMPLETE) {
                return results;
            }
            if (cancelled.isStoppedWithin(Duration.ofSeconds(attempt))) {
                throw new InterruptedException();
            }
            save(State.RUNNING, "");
        }
        throw new OperationFailedException("another operator is changing the dead letters of " + job.channel()
                + "; continue the replay afterwards");
    }

    /** Waits without a time limit for the step's results. Returns RUNNING if the next step may follow. */
    private State watch() throws InterruptedException {
        for (long delayMs = MIN_POLL_MS; !step.rows().isEmpty(); delayMs = Math.min(MAX_POLL_MS, delayMs * 3 / 2)) {
            if (cancelled.isStoppedWithin(Duration.ofMillis(delayMs))) {
                return State.INTERRUPTED;
            }
            int cameBack = job.progress().cameBack();
            check();
            if (job.progress().cameBack() > cameBack) {
                return State.CAME_BACK;
            }
            if (Duration.between(job.updatedAt(), clock.instant()).abs().compareTo(HEARTBEAT) > 0) {
                save(State.RUNNING, "");
            }
        }
        return State.RUNNING;
    }

    private void check() {
        Map<Finding, List<Row>> found = evidence.check(step.rows());
        Function<Finding, List<Row>> rows = finding -> found.getOrDefault(finding, List.of());
        advance(
                rows.apply(Finding.SUCCEEDED).size(),
                rows.apply(Finding.UNCONFIRMED).size(),
                rows.apply(Finding.CAME_BACK),
                rows.apply(Finding.WAITING));
    }

    private void advance(int succeeded, int unconfirmed, List<Row> cameBack, List<Row> waiting) {
        proven += succeeded;
        step = step.waitingFor(waiting);
        job = job.with(job.progress().plus(succeeded, unconfirmed, cameBack, waiting));
    }

    private void save(State state, String detail) {
        job = job.in(state, detail, clock.instant());
        writer.save(job, step.equals(savedStep) ? null : step);
        savedStep = step;
    }
}
