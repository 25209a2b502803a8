package io.tailrace.operations.replay.job;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.BackgroundTasks;
import io.tailrace.operations.Discovery;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.OperatorLog;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.DeadLetterTransactions;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import io.tailrace.operations.replay.job.ReplayJob.State;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.ZoneOffset;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Function;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.jspecify.annotations.Nullable;

/**
 * Replays dead letters in the background, in steps of 1, 10, 100 and then 500 rows. A step follows when each row of the
 * last one has a result, and the job halts when a row fails again.
 *
 * <p>Jobs are stored in Kafka, so any process can list, stop and continue them. A channel runs one job at a time.
 * Refusals are thrown as {@link OperationFailedException}. Thread-safe.
 */
public final class ReplayJobs implements AutoCloseable {

    /** A job that is silent for longer counts as interrupted. A mistake is harmless, because continuing fences it. */
    private static final Duration MAX_SILENCE = Duration.ofMinutes(1);

    private static final Duration WATCH_INTERVAL = Duration.ofSeconds(5);

    /** Ends the attempts on a job that breaks each time without storing its failure. */
    private static final int MAX_TAKEOVERS = 5;

    private static final long CLOSE_TIMEOUT_MS = 10_000;
    private static final int JOBS_KEPT_PER_CHANNEL = 50;

    private final TailraceConfig config;
    private final DeadLetterAdmin admin;
    private final Clock clock;
    private final ReplayStore store;
    private final OperatorLog log;
    private final Map<ReplayRun, Thread> runs = new ConcurrentHashMap<>();
    private final Map<String, Integer> takeovers = new ConcurrentHashMap<>();
    private final AtomicBoolean mustWatch = new AtomicBoolean(true);
    private volatile @Nullable BackgroundLoop watcher;

    public ReplayJobs(TailraceConfig config, DeadLetterAdmin admin, Clock clock) {
        this.config = config;
        this.admin = admin;
        this.clock = clock;
        this.store = new ReplayStore(config);
        this.log = new OperatorLog(config);
    }

    /**
     * Makes this process continue the interrupted jobs of servers, in the background. It looks for them now and after
     * each of its own runs, until no other server runs a job. A job of the command line stays interrupted.
     */
    public synchronized ReplayJobs asServer() {
        if (watcher == null) {
            watcher = BackgroundTasks.start("interrupted replays", Duration.ZERO, WATCH_INTERVAL, this::watch);
        }
        return this;
    }

    private void watch() {
        if (!mustWatch.getAndSet(false)) {
            return;
        }
        try {
            Discovery.RECORDED.complete(config).channels().forEach(this::continueIfInterrupted);
        } catch (UnknownTopicOrPartitionException noPartHasStarted) {
            // There are no jobs.
        } catch (RuntimeException e) {
            mustWatch.set(true);
            throw e;
        }
    }

    private void continueIfInterrupted(String channel) {
        ReplayJob job = latest(jobsOf(channel)).orElse(null);
        if (job == null || !job.isOnServer() || runs.keySet().stream().anyMatch(run -> run.isOf(job))) {
            return;
        }
        if (job.state() == State.RUNNING) {
            mustWatch.set(true);
        } else if (job.state() == State.INTERRUPTED && takeovers.getOrDefault(job.id(), 0) < MAX_TAKEOVERS) {
            change(channel, State.RUNNING, "", jobs -> {
                require(latest(jobs).equals(Optional.of(job)), "replay " + job.id() + " has changed meanwhile");
                return job;
            });
            takeovers.merge(job.id(), 1, Integer::sum);
            log(job, "continued after an interruption");
        }
    }

    /** A later action on the channel supersedes an interrupted job. */
    private static Optional<ReplayJob> latest(List<ReplayJob> jobs) {
        return jobs.stream().max(Comparator.comparing(ReplayJob::updatedAt));
    }

    /** Changes nothing. For keyed rows it scans the command table or the raw topic, for up to 30 seconds. */
    public ReplayPreview preview(String channel, DeadLetterFilter filter) {
        return ReplayPreview.take(admin, channel, filter);
    }

    /** Previews each channel in which the filter selects a dead letter. */
    public List<ReplayPreview> preview(List<String> channels, DeadLetterFilter filter) {
        return channels.stream()
                .map(channel -> preview(channel, filter))
                .filter(preview -> !preview.isEmpty())
                .toList();
    }

    /** Returns the jobs of all processes, newest first. */
    public List<ReplayJob> list() {
        Instant silentSince = clock.instant().minus(MAX_SILENCE);
        return store.jobs().stream()
                .map(job -> job.state() == State.RUNNING && job.updatedAt().isBefore(silentSince)
                        ? job.in(State.INTERRUPTED, "", job.updatedAt())
                        : job)
                .toList();
    }

    public ReplayJob get(String id) {
        return find(list(), id);
    }

    /** Starts a job in this process. With {@code strict}, it leaves out rows that may be late. */
    public ReplayJob start(ReplaySelection selection, boolean strict, String operator, String why) {
        int total = selection.read(admin).size();
        OperatorRequest request = new OperatorRequest(UUID.randomUUID().toString(), operator, false, strict, why);
        ReplayJob.Progress progress = new ReplayJob.Progress(total, 0, 0, 0, 0, Map.of(), List.of(), List.of());
        ReplayJob job = change(selection.channel(), State.RUNNING, "", jobs -> {
            requireIdle(jobs);
            require(total > 0, "the previewed dead letters are gone or have changed; take a new preview");
            return new ReplayJob(
                    request, selection, clock.instant(), clock.instant(), State.RUNNING, "", progress, false);
        });
        String ids = selection.filter().rowIds().stream().sorted().collect(Collectors.joining(" "));
        String target = "replay %s of %s".formatted(job.id(), selection.describe(ZoneOffset.UTC))
                + (ids.isEmpty() ? "" : ": " + ids);
        log.record(operator, "dlq replay --steps", target, "started with " + total + " dead letters", why);
        return job;
    }

    /** Returns the latest rows that came back, with their errors. */
    public List<ReturnedRow> returnedRows(ReplayJob job) {
        return job.progress().cameBackIds().isEmpty() ? List.of() : returnedRows(job, returnedLetters(job));
    }

    private List<ReturnedRow> returnedRows(ReplayJob job, List<DeadLetter> letters) {
        return ReturnedRow.read(
                config.channels().contains(job.channel()) ? config : Discovery.RECORDED.complete(config), job, letters);
    }

    /** Starts a new job for those {@link #returnedRows} that are dead letters again. The given job stays as it is. */
    public ReplayJob retry(String id, String operator) {
        ReplayJob job = get(id);
        List<DeadLetter> letters = new ArrayList<>(returnedLetters(job));
        returnedRows(job, letters).stream()
                .filter(row -> row.state() != ReturnedRow.State.DEAD)
                .forEach(row -> letters.removeIf(letter -> letter.rowId().equals(row.id())));
        require(
                !letters.isEmpty(),
                "no row that came back in replay " + id
                        + " is now a dead letter with an id of its own; a row with attempts left runs again by itself");
        ReplaySelection selection = ReplaySelection.of(job.channel(), DeadLetterFilter.of(letters), letters);
        return start(selection, job.request().strict(), operator, job.request().why());
    }

    private List<DeadLetter> returnedLetters(ReplayJob job) {
        Set<String> ids = Set.copyOf(job.progress().cameBackIds());
        if (ids.isEmpty()) {
            return List.of(); // A filter without ids would select all.
        }
        DeadLetterFilter filter = DeadLetterFilter.ofRows(ids)
                .withSources(job.selection().filter().sources());
        return admin.listWithoutPayloads(job.channel(), filter).stream()
                .filter(letter -> !job.selection().isBeforeCutoff(letter))
                // No table tells an event from another with the same id.
                .filter(letter -> !job.channel().equals(Topics.EVENTS)
                        || letter.headers().text(HeaderName.REPLAY_ID).equals(Optional.of(job.id())))
                .toList();
    }

    /** Lets the jobs find their letters after those were moved to this many partitions. No job may run. */
    public void onDeadLettersMoved(int partitions) {
        store.jobs().stream().collect(Collectors.groupingBy(ReplayJob::channel)).forEach((channel, jobs) -> {
            try (ReplayStore.Writer writer = store.takeOver(channel)) {
                jobs.forEach(job -> writer.save(job.with(job.selection().withAnyOffsets(partitions)), null));
            }
        });
    }

    /** Stops a job of any process. The rows of its current step still run. */
    public ReplayJob stop(String id, String operator) {
        ReplayJob job = change(get(id).channel(), State.STOPPED, "stopped by " + operator, jobs -> {
            ReplayJob found = find(jobs, id);
            require(
                    found.state() == State.RUNNING || found.state() == State.INTERRUPTED,
                    "replay %s is not running; its state is %s"
                            .formatted(id, found.state().text()));
            requireIdle(jobs.stream().filter(other -> !other.id().equals(id)).toList());
            return found;
        });
        log.record(operator, "dlq replays --stop", target(job), job.progress().summary(), "");
        return job;
    }

    /**
     * Continues a job in this process, with a step of one row. Rows that came back are not replayed again. After a stop
     * or a return, the job no longer waits for the rows of its last step.
     */
    public ReplayJob resume(String id, String operator) {
        ReplayJob job = change(get(id).channel(), State.RUNNING, "", jobs -> {
            requireIdle(jobs);
            ReplayJob found = find(jobs, id);
            require(found.state().canContinue(), "replay " + id + " is done; start a new one");
            return found;
        });
        log.record(
                operator, "dlq replays --continue", target(job), job.progress().summary(), "");
        return job;
    }

    /** @param choose returns the job to change, given the channel's jobs, or refuses */
    private synchronized ReplayJob change(
            String channel, State state, String detail, Function<List<ReplayJob>, ReplayJob> choose) {
        require(
                config.channels().contains(channel)
                        || Discovery.RECORDED.complete(config).channels().contains(channel),
                "channel " + channel + " is not in this configuration");
        // The first check keeps a refused request from fencing the running job.
        ReplayJob job = choose.apply(jobsOf(channel));
        ReplayStore.Writer writer = store.takeOver(channel);
        boolean isLaunched = false;
        try {
            List<ReplayJob> jobs = jobsOf(channel);
            try {
                job = choose.apply(jobs).onServer(watcher != null);
            } catch (OperationFailedException refusal) {
                // A job started between the checks. This process has fenced it, and so has to run it.
                running(jobs).ifPresent(fenced -> launch(writer, fenced));
                isLaunched = running(jobs).isPresent();
                throw refusal;
            }
            ReplayJob changed = job.in(state, detail, clock.instant());
            jobs.stream()
                    .filter(old -> !old.id().equals(changed.id()))
                    .skip(JOBS_KEPT_PER_CHANNEL - 1)
                    .forEach(writer::delete);
            writer.save(changed, null);
            if (state == State.RUNNING) {
                launch(writer, job);
                isLaunched = true;
            }
            return changed;
        } catch (KafkaException e) {
            require(
                    !DeadLetterTransactions.isFenced(e),
                    "another operator has just changed a replay of " + channel + "; check the list of replays");
            throw e;
        } finally {
            if (!isLaunched) {
                writer.close();
            }
        }
    }

    private void launch(ReplayStore.Writer writer, ReplayJob job) {
        ReplayRun run = new ReplayRun(config, admin, writer, job, store.step(job.id()), clock);
        Thread thread = Daemons.thread("tailrace-replay", () -> {
            try {
                run.run().ifPresent(ended -> log(ended, ended.state().text()));
            } finally {
                runs.remove(run);
                mustWatch.set(true);
            }
        });
        runs.put(run, thread);
        thread.start();
    }

    private void log(ReplayJob job, String event) {
        String result = event + ": " + job.progress().summary();
        log.record(
                job.request().operator(),
                "dlq replay --steps",
                target(job),
                result,
                job.request().why());
    }

    private List<ReplayJob> jobsOf(String channel) {
        return list().stream().filter(job -> job.channel().equals(channel)).toList();
    }

    private static Optional<ReplayJob> running(List<ReplayJob> jobs) {
        return jobs.stream().filter(job -> job.state() == State.RUNNING).findFirst();
    }

    private static void requireIdle(List<ReplayJob> jobs) {
        running(jobs).ifPresent(job -> {
            throw new OperationFailedException(
                    "replay %s of %s, started by %s, is already running; wait for it or stop it"
                            .formatted(job.id(), job.channel(), job.request().operator()));
        });
    }

    private static void require(boolean condition, String refusal) {
        if (!condition) {
            throw new OperationFailedException(refusal);
        }
    }

    private static ReplayJob find(List<ReplayJob> jobs, String id) {
        return jobs.stream()
                .filter(job -> job.id().equals(id))
                .findFirst()
                .orElseThrow(() -> new OperationFailedException(
                        "there is no replay " + id + "; 'tailrace dlq replays' lists them"));
    }

    private static String target(ReplayJob job) {
        return "replay " + job.id() + " of " + job.channel();
    }

    /** Waits up to the timeout for each job of this process, and returns whether all have ended. */
    public boolean awaitIdle(Duration timeout) throws InterruptedException {
        for (Thread thread : runs.values()) {
            thread.join(timeout.toMillis());
        }
        return runs.isEmpty();
    }

    /** Leaves the jobs of this process as interrupted. */
    @Override
    public void close() {
        Optional.ofNullable(watcher).ifPresent(BackgroundLoop::close);
        runs.keySet().forEach(ReplayRun::cancel);
        try {
            awaitIdle(Duration.ofMillis(CLOSE_TIMEOUT_MS));
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }
}
