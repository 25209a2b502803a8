package io.tailrace.operations.erase;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.KeyAmbiguity;
import io.tailrace.operations.OperationFailedException;
import io.tailrace.operations.erase.ErasureReport.Counts;
import io.tailrace.operations.erase.ErasureReport.Outcome;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.SortedSet;
import java.util.TreeSet;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.IntStream;
import org.apache.kafka.common.KafkaException;

/**
 * Erases the commands, events and dead letters of a tenant or a key, and cancels those events in all subscriptions,
 * including later ones.
 *
 * <p>Rows move meanwhile: a handler inserts a child, a failure becomes a dead letter, an operator replays one. So it
 * repeats its round until a survey finds nothing after engine and router have caught up. It stores no progress, and a
 * second erasure finishes an interrupted one. Single use.
 *
 * <p>A target that does not fit the heap is first counted and thinned in slices, by the hash of the ids. That leaves
 * the unfinished rows with a key, which the rounds must see together.
 */
public final class Eraser {

    /** Before a round that only waits for others. */
    private static final Duration PAUSE = Duration.ofSeconds(1);

    private static final Duration PROGRESS_INTERVAL = Duration.ofSeconds(5);

    /** The heap for a row of a table or of the raw topic. About half is room for the dead letters and the lanes. */
    private static final int BYTES_PER_ROW = 800;

    private static final int BYTES_PER_INBOX_ROW = 100;

    private final TailraceConfig config;
    private final Request request;
    private final Clock clock;
    private final DeadLetterAdmin deadLetters;
    private final KnownEvents events;
    private final StopSignal stop = new StopSignal();
    private final SortedSet<String> tenants = new TreeSet<>();
    private final Set<String> names = new TreeSet<>();
    private final ErasureCounts erased = new ErasureCounts();
    private final List<String> obstacles = new ArrayList<>();
    private final Progress progress;
    private boolean hadErased;

    /** Empty if the target fits the heap. */
    private final List<Predicate<UUID>> slices = new ArrayList<>();

    private final ErasureCounts found;
    private Survey survey;

    /**
     * What to erase, and how.
     *
     * @param sources the {@code ce_source} values of the dead letters and waiting rows; empty for all
     * @param deliversBlocked whether a dead letter of the router may be discarded although that releases events of the
     *     target to their destinations
     * @param patience for each wait for engine and router; no round begins later than this after the first
     */
    public record Request(
            ErasureTarget target,
            Set<String> sources,
            boolean deliversBlocked,
            Duration patience,
            Replay.OperatorRequest operator) {}

    /**
     * Checks the erasure and finds its rows, without changing anything.
     *
     * @param config with all subscriptions that have run, and the sources to erase from
     * @param listener receives a line every few seconds while the erasure lasts
     * @throws StartRefused unless this is a dry run, which reports the reasons instead
     */
    public Eraser(TailraceConfig config, Request request, Clock clock, Consumer<String> listener) {
        this(config, request, clock, listener, rowsThatFit(config));
    }

    /** @param maxRows the size of a slice, in rows of the tables and records of the raw topic */
    public Eraser(TailraceConfig config, Request request, Clock clock, Consumer<String> listener, long maxRows) {
        this.config = config;
        this.request = request;
        this.clock = clock;
        this.deadLetters = new DeadLetterAdmin(config);
        this.progress = new Progress(listener, PROGRESS_INTERVAL);
        this.events = new KnownEvents(config, request.target(), progress);
        refuseFor(Prerequisites.missing(config));

        AtomicLong seen = new AtomicLong();
        Predicate<UUID> fits = _ -> seen.incrementAndGet() <= maxRows;
        events.readTopics(fits);
        this.survey = new Survey(config, request, deadLetters, events, fits, progress);
        this.found = seen.get() <= maxRows ? survey.counts() : countInSlices((int) (seen.get() / maxRows) + 1);
        names.addAll(found.byName().keySet());
        refuseFor(objections());
        if (names.isEmpty() && survey.waiting.lanes().isEmpty() && survey.schedules.isEmpty()) {
            refuseFor(request.target().objections());
        }
    }

    private static long rowsThatFit(TailraceConfig config) {
        long subscriptions = config.subscriptions().size();
        return Runtime.getRuntime().maxMemory() / (BYTES_PER_ROW + BYTES_PER_INBOX_ROW * subscriptions);
    }

    private ErasureCounts countInSlices(int count) {
        IntStream.range(0, count).forEach(index -> slices.add(id -> Math.floorMod(id.hashCode(), count) == index));
        ErasureCounts counts = new ErasureCounts();
        for (Predicate<UUID> slice : slices) {
            lookAt(slice, Set.of());
            counts.addAll(survey.counts(slice));
            tenants.addAll(survey.tenants);
        }
        return counts;
    }

    /** @param carried the events of other slices that stay known */
    private void lookAt(Predicate<UUID> slice, Set<UUID> carried) {
        releaseSurvey();
        events.retain(carried);
        events.rereadTopics(slice);
        survey = new Survey(config, request, deadLetters, events, slice, progress);
    }

    private void lookAtAll() {
        releaseSurvey();
        events.readTopics(_ -> true);
        survey = new Survey(config, request, deadLetters, events, _ -> true, progress);
    }

    /** The rows of two surveys need not fit the heap together. */
    private void releaseSurvey() {
        hadErased |= survey.hasErased();
        survey.sources.clear();
    }

    private Round newRound() {
        return new Round(survey, request, deadLetters, progress);
    }

    private void refuseFor(List<String> reasons) {
        if (!reasons.isEmpty() && !request.operator().dryRun()) {
            throw new StartRefused(reasons);
        }
        obstacles.addAll(reasons);
    }

    /**
     * @throws OperationFailedException if a database fails; what was erased stays erased
     * @throws KafkaException if Kafka fails, likewise
     */
    public ErasureReport run() {
        if (request.operator().dryRun()) {
            obstacles.addAll(schedules());
            return report(Outcome.WOULD_ERASE, found, obstacles);
        }
        Set<UUID> left = Set.of();
        for (Predicate<UUID> slice : slices) {
            lookAt(slice, left);
            if (!objections().isEmpty()) {
                return report(Outcome.INCOMPLETE, erased, objections());
            }
            Round round = newRound();
            erased.addAll(round.runUnordered());
            // These include the carried events, which each survey finds again.
            left = round.left();
        }
        if (!slices.isEmpty()) {
            events.retain(left);
            lookAtAll();
        }
        if (objections().isEmpty()) {
            erased.addAll(newRound().run().counts());
        }
        return repeatRounds();
    }

    private ErasureReport repeatRounds() {
        Deadline deadline = Deadline.after(request.patience());
        while (true) {
            List<String> causes = new ArrayList<>();
            progress.begin("waiting for the engine and the router");
            new PartsWait(config, stop).await(request.patience()).ifPresent(causes::add);
            lookAtAll();
            List<String> objections = objections();
            boolean isDone = survey.isEmpty() && survey.waiting.lanes().isEmpty();
            boolean isLast = isDone || deadline.isExpired() || !objections.isEmpty();
            causes.addAll(objections);
            Counts before = erased.total();
            if (!survey.isEmpty() && objections.isEmpty()) {
                Round.Result round = newRound().run();
                erased.addAll(round.counts());
                causes.addAll(
                        round.causes().isEmpty()
                                ? List.of("The last look still found rows. Is something inserting new ones?")
                                : round.causes());
            }
            if (isLast || !stop.sleep(erased.total().equals(before) ? PAUSE : Duration.ZERO)) {
                causes.addAll(survey.waiting.describe());
                causes.addAll(schedules());
                return report(causes.isEmpty() ? Outcome.ERASED : Outcome.INCOMPLETE, erased, causes);
            }
        }
    }

    /** Finds what the operator may not have meant. A later survey can find it too. */
    private List<String> objections() {
        List<String> objections = new ArrayList<>();
        tenants.addAll(survey.tenants);
        names.addAll(survey.counts().byName().keySet());
        ErasureTarget target = request.target();
        if (target.tenant().isEmpty()) {
            KeyAmbiguity.ofTenants(tenants).ifPresent(objections::add);
        }
        if (target.names().isEmpty()) {
            target.key().flatMap(key -> KeyAmbiguity.ofNames(key, names)).ifPresent(objections::add);
        }
        long blocked = survey.waiting.blockedBy(survey.letters.getOrDefault(Topics.EVENTS, List.of()));
        if (blocked > 0 && !request.deliversBlocked()) {
            objections.add("Erasing frees a stopped key, so the router would deliver "
                    + ErasureReport.count(blocked, "event")
                    + " that it now holds back. To accept that, add --deliver-blocked.");
        }
        return objections;
    }

    private List<String> schedules() {
        return survey.schedules.stream()
                .map(name -> "The schedule %s has this tenant or key, and inserts more commands. Remove it."
                        .formatted(SafeText.of(name)))
                .toList();
    }

    private List<String> notes() {
        return events.unreadable().stream()
                .map(topic ->
                        ("Topic %s could not be read, so a subscription may handle the events that only this topic still has."
                                        + " Check its brokers and the operator's ACLs, and erase again.")
                                .formatted(topic))
                .toList();
    }

    private Optional<Instant> ignoredUntil(Counts counts) {
        boolean hasErasedEvents = hadErased || survey.hasErased() || counts.inboxRows() + counts.markedEvents() > 0;
        return hasErasedEvents && !config.retention().inbox().isZero()
                ? Optional.of(ErasureReport.FOREVER)
                : Optional.empty();
    }

    private ErasureReport report(Outcome outcome, ErasureCounts counts, List<String> causes) {
        return new ErasureReport(
                outcome,
                counts.total(),
                counts.byName(),
                notes(),
                List.copyOf(causes),
                outcome == Outcome.INCOMPLETE ? List.of() : RemainingCopies.read(config, clock.instant()),
                ignoredUntil(counts.total()),
                survey.waiting.undelivered(),
                survey.sharedIds());
    }
}
