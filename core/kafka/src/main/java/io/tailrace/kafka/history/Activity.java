package io.tailrace.kafka.history;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.history.Incident.Cause;
import io.tailrace.contract.history.Incident.Kind;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Subject;
import io.tailrace.contract.history.Times;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.contract.record.Reason;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;

/**
 * Counts what a part does with rows, until its recorder takes the counts. Its size is bounded even if nobody does.
 * Thread-safe; the lock is never held during I/O.
 */
public final class Activity {

    private static final OutcomeCounts ONE_ROW = OutcomeCounts.ofRows(1);
    private static final OutcomeCounts ONE_FAILURE = new OutcomeCounts(0, 1, 0, Times.NONE, Times.NONE);
    private static final OutcomeCounts ONE_DEAD_LETTER = new OutcomeCounts(0, 0, 1, Times.NONE, Times.NONE);

    private final Map<String, Supplier<Map<String, PauseKind>>> pausesByChannel = new ConcurrentHashMap<>();
    private volatile Supplier<List<String>> awaitedSources = List::of;
    private volatile Supplier<Optional<String>> awaitedServices = Optional::empty;
    private Counts counts = new Counts();

    record Counts(Map<Subject, OutcomeCounts> tallies, Set<Cause> failures) {
        Counts() {
            this(new HashMap<>(), new HashSet<>());
        }
    }

    /** Counts rows that went on to the next part. */
    public void passedOn(int rows) {
        if (rows > 0) {
            add(Subject.NONE, OutcomeCounts.ofRows(rows));
        }
    }

    public void delivered(String channel, String name, Duration sinceCommit) {
        add(subject(channel, name), new OutcomeCounts(1, 0, 0, Times.of(sinceCommit), Times.NONE));
    }

    public void handlerStarted(String channel, String name, Duration sinceDue) {
        add(subject(channel, name), new OutcomeCounts(0, 0, 0, Times.of(sinceDue), Times.NONE));
    }

    public void handlerReturned(String channel, String name, Duration duration) {
        add(subject(channel, name), new OutcomeCounts(0, 0, 0, Times.NONE, Times.of(duration)));
    }

    public void completed(String channel, String name) {
        add(subject(channel, name), ONE_ROW);
    }

    public void failed(String channel, String name, String errorClass) {
        Subject subject = subject(channel, name);
        add(subject, ONE_FAILURE);
        note(new Cause(Kind.FAILING, subject, SafeText.of(errorClass)));
    }

    public void deadLetter(String channel, String name, Reason reason) {
        Subject subject = subject(channel, name);
        add(subject, ONE_DEAD_LETTER);
        note(new Cause(Kind.DEAD_LETTERS, subject, reason.text()));
    }

    /** @param pauses returns the paused names without blocking */
    public void watchPauses(String channel, Supplier<Map<String, PauseKind>> pauses) {
        pausesByChannel.put(channel, pauses);
    }

    /** @param sources returns the {@code ce_source} of those that a router's commands wait for, without blocking */
    public void watchAwaitedSources(Supplier<List<String>> sources) {
        awaitedSources = sources;
    }

    /** @param wait says for which other services a router's rules wait, without blocking */
    public void watchAwaitedServices(Supplier<Optional<String>> wait) {
        awaitedServices = wait;
    }

    /** Adds the counts to another activity, and starts again at zero. */
    public void moveTo(Activity other) {
        Counts taken = take();
        taken.tallies().forEach(other::add);
        taken.failures().forEach(other::note);
    }

    synchronized Counts take() {
        Counts taken = counts;
        counts = new Counts();
        return taken;
    }

    /** Returns the pauses and waits that hold now. */
    List<Cause> states() {
        List<Cause> causes = new ArrayList<>();
        pausesByChannel.forEach((channel, pauses) -> pauses.get()
                .forEach((name, kind) -> causes.add(new Cause(Kind.PAUSED, subject(channel, name), kind.text()))));
        awaitedSources.get().forEach(source -> causes.add(Cause.ofPart(Kind.AWAITS_SOURCE, source)));
        awaitedServices.get().ifPresent(wait -> causes.add(Cause.ofPart(Kind.AWAITS_SERVICE, wait)));
        return causes;
    }

    private synchronized void add(Subject subject, OutcomeCounts tally) {
        counts.tallies().merge(subject.keyIn(counts.tallies(), Report.MAX_NAMES), tally, OutcomeCounts::plus);
    }

    private synchronized void note(Cause failure) {
        if (counts.failures().size() < Report.MAX_INCIDENTS) {
            counts.failures().add(failure);
        }
    }

    private static Subject subject(String channel, String name) {
        return new Subject(channel, name.length() > RowName.MAX_LENGTH ? Subject.INVALID : name);
    }
}
