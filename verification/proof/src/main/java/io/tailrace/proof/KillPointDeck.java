package io.tailrace.proof;

import java.util.ArrayList;
import java.util.Collection;
import java.util.Collections;
import java.util.List;
import java.util.Random;

/**
 * Chooses the step at which a crash test next kills a process, in a seeded random order that uses all equally often.
 * Not thread-safe.
 */
public final class KillPointDeck<P extends Comparable<P>> {

    private final List<P> all;
    private final Random random;
    private final List<P> remaining = new ArrayList<>();

    private KillPointDeck(List<P> all, Random random) {
        this.all = all;
        this.random = random;
    }

    public static <P extends Comparable<P>> KillPointDeck<P> of(Collection<P> points, Random random) {
        if (points.isEmpty()) {
            throw new IllegalArgumentException("a crash test needs at least one kill point");
        }
        return new KillPointDeck<>(points.stream().sorted().toList(), random);
    }

    /** Returns the next point. Reshuffles after all points have been drawn. */
    public P draw() {
        if (remaining.isEmpty()) {
            remaining.addAll(all);
            Collections.shuffle(remaining, random);
        }
        return remaining.removeLast();
    }

    /** Draws the given point out of turn. It must not have been drawn since the last shuffle. */
    public P draw(P point) {
        putBack(draw());
        remaining.remove(point);
        return point;
    }

    /** Requeues a missed point after the remaining ones, so that a point that is hard to hit does not delay the others. */
    public void putBack(P point) {
        remaining.add(0, point);
    }
}
