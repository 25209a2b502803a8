package io.tailrace.executor.limit;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.executor.limit.LimitRules.BucketId;
import io.tailrace.executor.limit.PermitTable.Answer;
import io.tailrace.executor.limit.PermitTable.Ask;
import io.tailrace.executor.queue.Scope;
import java.time.Duration;
import java.util.Comparator;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.OptionalLong;
import java.util.Set;
import java.util.concurrent.TimeUnit;
import java.util.function.LongSupplier;
import java.util.function.Predicate;

/**
 * Decides which row gets the permits that this executor has borrowed, and how many it asks for. It has neither threads
 * nor a database; {@link PermitKeeper} carries its asks there.
 *
 * <p>A row takes a permit of all its buckets or of none. If it is refused, its scope waits in one line with the others,
 * and a permit that becomes free goes to the oldest that can use it.
 *
 * <p>While all workers are busy, a row may get no turn before its place or its offer lapses. Keeping the permit for it
 * would stop other executors. Instead its next worker waits briefly for the database's answer. Thread-safe.
 */
final class Limiter {

    /** How long a worker waits for the database's answer. */
    private static final long ANSWER_NANOS = Duration.ofSeconds(1).toNanos();

    /** A refused row asks again after this time, and may then be parked. */
    static final Duration SUSPENSION = Duration.ofSeconds(1);

    /** How long a scope that is not suspended keeps its place, or its offer, without asking. */
    private static final long GRACE_NANOS = Duration.ofMillis(250).toNanos();

    /** A lapsed waiter is remembered this long. Its scope never asks again if its rows were parked or revoked. */
    private static final long LAPSED_NANOS = Duration.ofHours(1).toNanos();

    /** Carries out the decisions. It is called under the limiter's lock, so that no resumption overtakes its suspension. */
    interface Effects {

        void suspend(Scope scope);

        /** Lets one row of the scope ask, if it is suspended. */
        void allowOne(Scope scope);

        void resume(Scope scope);

        void syncSoon();

        void onWait(LimitConfig limit);
    }

    /** One call of the database. Its answer makes the permits valid for the term, counted from the time it was sent. */
    record Sync(List<Ask> asks, long sentAtNanos, Duration term) {}

    /** A waiter has lost its place, because it did not ask again in time. */
    private record Lapse(long atNanos, boolean hadOffer) {}

    final LimitRules rules;
    private final Effects effects;
    private final LongSupplier nanoTime;
    private final SyncInterval pace = new SyncInterval();
    private final Map<String, Bucket> buckets = new LinkedHashMap<>();

    /** Oldest first. */
    private final Map<Scope, Waiter> waiters = new LinkedHashMap<>();

    /** Oldest first. */
    private final Map<Scope, Lapse> lapses = new LinkedHashMap<>();

    private Set<String> contested = Set.of();

    /** Rises whenever the permits have run out, which voids those that are taken and not started. */
    private long term;

    private OptionalLong termEnd = OptionalLong.empty();

    Limiter(LimitRules rules, Effects effects, LongSupplier nanoTime) {
        this.rules = rules;
        this.effects = effects;
        this.nanoTime = nanoTime;
    }

    /** Decides on the next row of a scope whose name is limited. After a lapse, that can take up to a second. */
    synchronized Admission admit(Scope scope, boolean mayPark) {
        Lapse lapse = lapses.remove(scope);
        Admission admission = decide(scope, mayPark);
        if (lapse == null || !staysQueued(admission) || !(lapse.hadOffer() || mayPark)) {
            return admission;
        }
        Waiter waiter = Objects.requireNonNull(waiters.get(scope));
        if (!lapse.hadOffer()) {
            waiter.blocker().continueShortage(nanoTime.getAsLong());
        }
        awaitOfferOrShortage(waiter);
        return decide(scope, mayPark);
    }

    private static boolean staysQueued(Admission admission) {
        return switch (admission) {
            case Admission.Wait _ -> true;
            case Permit _, Admission.Park _ -> false;
        };
    }

    /** Releases the lock meanwhile. Does not wait for a database that has stopped answering. */
    private void awaitOfferOrShortage(Waiter waiter) {
        long now = checkTerm();
        long end = now + ANSWER_NANOS;
        try {
            while (waiter.offer == null
                    && !waiter.blocker().isOutOfStock(now)
                    && termEnd.isPresent()
                    && end - now > 0) {
                TimeUnit.NANOSECONDS.timedWait(this, end - now);
                now = checkTerm();
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    private Admission decide(Scope scope, boolean mayPark) {
        long now = checkTerm();
        Waiter waiter = waiters.get(scope);
        if (waiter == null) {
            List<BucketId> ids = rules.bucketsOf(scope.flow());
            waiter = new Waiter(ids.stream().map(id -> bucket(id, now)).toList(), now);
            if (!waiter.lineUp(now)) {
                return admitted(scope, take(ids, now));
            }
            waiters.put(scope, waiter);
            effects.onWait(waiter.blocker().id.bound().limit());
            if (!waiter.blocker().isExhausted()) {
                effects.syncSoon();
            }
        }
        Permit offer = waiter.offer;
        if (offer != null) {
            waiters.remove(scope);
            return admitted(scope, offer);
        }
        Bucket blocker = waiter.blocker();
        if (mayPark && blocker.isOutOfStock(now)) {
            waiter.expiresAt = now + GRACE_NANOS;
            effects.resume(scope);
            return new Admission.Park(blocker.id.bound().limit());
        }
        waiter.expiresAt = now + 2 * SUSPENSION.toNanos();
        effects.suspend(scope);
        return new Admission.Wait(blocker.id.bound().limit());
    }

    /** Without a free permit only one further row asks, to join the line. All others would take a worker in vain. */
    private Permit admitted(Scope scope, Permit permit) {
        if (permit.held.stream().allMatch(Bucket::isFree)) {
            effects.resume(scope);
        } else {
            effects.allowOne(scope);
        }
        return permit;
    }

    private Permit take(List<BucketId> ids, long now) {
        Permit permit = new Permit(this);
        permit.next = ids;
        add(permit, ids.stream().map(id -> bucket(id, now)).toList());
        return permit;
    }

    private void add(Permit permit, List<Bucket> free) {
        if (permit.held.isEmpty()) {
            permit.term = term;
        }
        free.forEach(Bucket::take);
        permit.held.addAll(free);
    }

    synchronized boolean extend(Permit permit) {
        long now = checkTerm();
        List<Bucket> missing = permit.next.stream()
                .map(id -> bucket(id, now))
                .filter(bucket -> !permit.held.contains(bucket))
                .toList();
        boolean isFree = missing.stream().allMatch(Bucket::isFree);
        if (isFree) {
            add(permit, missing);
        } else {
            missing.forEach(Bucket::wantSpare);
        }
        return isFree;
    }

    synchronized boolean isValid(Permit permit) {
        long now = checkTerm();
        return permit.term == term && permit.next.stream().allMatch(id -> permit.held.contains(bucket(id, now)));
    }

    synchronized void start(Permit permit) {
        for (BucketId id : permit.next) {
            Bucket bucket = buckets.get(id.text());
            if (bucket != null && id.bound().isRate() && permit.held.remove(bucket)) {
                bucket.spend();
            }
        }
    }

    synchronized void release(Permit permit) {
        boolean isAwaited = permit.held.stream().anyMatch(Bucket::blocksWaiter);
        giveBack(permit);
        if (isAwaited) {
            deal();
        }
    }

    private void giveBack(Permit permit) {
        for (Bucket bucket : permit.held) {
            if (bucket.giveBack()) {
                effects.syncSoon();
            }
        }
        permit.held.clear();
    }

    /** Forms the line anew, and makes an offer to each waiter that can run. */
    private void deal() {
        long now = checkTerm();
        for (Bucket bucket : buckets.values()) {
            bucket.age(now);
            bucket.clearWaiters();
        }
        waiters.forEach((scope, waiter) -> {
            if (waiter.offer == null && !waiter.lineUp(now)) {
                waiter.offer = take(rules.bucketsOf(scope.flow()), now);
                waiter.expiresAt = now + GRACE_NANOS;
                effects.allowOne(scope);
            }
        });
        notifyAll();
    }

    /** Returns what to ask the database now. The previous sync must have been answered or have failed. */
    synchronized Sync nextSync() {
        long now = checkTerm();
        dropWaiters(waiter -> now - waiter.expiresAt > 0, now);
        forgetOldLapses(now);
        deal();
        buckets.values().removeIf(Bucket::isUnused);
        List<Bucket> due = buckets.values().stream()
                .filter(bucket -> bucket.isDueToAsk(contested.contains(bucket.id.text()), now))
                .sorted(Comparator.comparing(
                                (Bucket bucket) -> bucket.id.bound().limit().perTenant())
                        .thenComparing(Bucket::wasAsked)
                        .thenComparingLong(bucket -> bucket.askedAt() - now))
                .limit(pace.maxAsks())
                .toList();
        // The database may store a shorter term even if its answer is lost.
        long latestEnd = now + pace.term().toNanos();
        if (termEnd.isPresent() && termEnd.getAsLong() - latestEnd > 0) {
            termEnd = OptionalLong.of(latestEnd);
        }
        return new Sync(due.stream().map(bucket -> bucket.ask(now)).toList(), now, pace.term());
    }

    /** Returns the asks that give everything back, once the workers have stopped. They may need several syncs. */
    synchronized List<Ask> lastAsks() {
        long now = checkTerm();
        dropWaiters(_ -> true, now);
        buckets.values().forEach(Bucket::giveUpSpares);
        return buckets.values().stream().map(bucket -> bucket.ask(now)).toList();
    }

    private void dropWaiters(Predicate<Waiter> isGone, long now) {
        waiters.forEach((scope, waiter) -> {
            if (isGone.test(waiter)) {
                Permit offer = waiter.offer;
                lapses.put(scope, new Lapse(now, offer != null));
                if (offer != null) {
                    giveBack(offer);
                }
            }
        });
        waiters.values().removeIf(isGone);
    }

    private void forgetOldLapses(long now) {
        Iterator<Lapse> oldest = lapses.values().iterator();
        while (oldest.hasNext() && now - oldest.next().atNanos() > LAPSED_NANOS) {
            oldest.remove();
        }
    }

    synchronized void onAnswer(Sync sync, Answer answer) {
        pace.onAnswer(sync.sentAtNanos(), checkTerm());
        for (Ask ask : sync.asks()) {
            Objects.requireNonNull(buckets.get(ask.bucket()))
                    .onAnswer(ask, answer.granted().getOrDefault(ask.bucket(), 0));
        }
        contested = answer.contested();
        termEnd = OptionalLong.of(sync.sentAtNanos() + sync.term().toNanos());
        deal();
    }

    synchronized void onFailure(Sync sync) {
        pace.onFailure(sync.sentAtNanos(), checkTerm());
    }

    synchronized boolean isIdle() {
        return buckets.isEmpty();
    }

    /** Ends the term if it has run out, and returns the time. */
    private long checkTerm() {
        long now = nanoTime.getAsLong();
        if (termEnd.isPresent() && now - termEnd.getAsLong() >= 0) {
            termEnd = OptionalLong.empty();
            term++;
            buckets.values().forEach(Bucket::onTermEnded);
        }
        return now;
    }

    private Bucket bucket(BucketId id, long now) {
        return buckets.computeIfAbsent(id.text(), _ -> new Bucket(id, now));
    }
}
