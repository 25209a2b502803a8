package io.tailrace.proof.deployments;

import io.tailrace.contract.Health;
import io.tailrace.runtime.Tailrace;
import java.util.ArrayList;
import java.util.List;
import java.util.function.BiFunction;
import java.util.function.Function;
import java.util.function.Predicate;

/** The running routers, or the running executors. Between deployments there are two. Not thread-safe. */
final class Fleet {

    private record Instance(int number, Release release, Tailrace part) {}

    private final Installation installation;
    private final String type;
    private final BiFunction<Release, Integer, Tailrace> starter;
    private final Predicate<Health> isUp;
    private final Function<Release, Object> content;
    private final List<Instance> instances = new ArrayList<>();

    /**
     * @param starter gets the lowest number that no running instance has
     * @param isUp whether a rollout may go on after the start of an instance
     * @param content the part of a release that these instances run; a change of another part leaves them running
     */
    Fleet(
            Installation installation,
            String type,
            BiFunction<Release, Integer, Tailrace> starter,
            Predicate<Health> isUp,
            Function<Release, Object> content) {
        this.content = content;
        this.installation = installation;
        this.type = type;
        this.starter = starter;
        this.isUp = isUp;
    }

    /** Starts instances, and waits until they are up. */
    void start(Release release, int count) {
        List<Tailrace> started = new ArrayList<>();
        for (int number = 1; started.size() < count; number++) {
            if (!instances.stream().map(Instance::number).toList().contains(number)) {
                started.add(starter.apply(release, number));
                instances.add(new Instance(number, release, started.getLast()));
            }
        }
        installation.await(
                "a new " + type + " to be ready",
                () -> started.stream()
                        .flatMap(part -> part.health().values().stream())
                        .allMatch(isUp));
    }

    /** Stops the oldest instances of a release. */
    void stop(Release release, int count) {
        List<Instance> oldest = instances.stream()
                .filter(instance -> content.apply(instance.release()).equals(content.apply(release)))
                .limit(count)
                .toList();
        instances.removeAll(oldest);
        oldest.forEach(instance -> installation.stop(instance.part()));
    }

    /**
     * Replaces the two instances of the old release.
     *
     * @param isAborted whether the new instances are stopped again, so that the old release remains
     * @param observer is told each time that the instances stay as they are for a while, and returns after that while
     */
    void rollOut(Release old, Release next, Step.Strategy strategy, boolean isAborted, Observer observer) {
        int started = strategy == Step.Strategy.BLUE_GREEN ? 2 : 1;
        if (strategy == Step.Strategy.STOP_FIRST) {
            stop(old, 2);
            observer.dwell();
        }
        start(next, started);
        if (strategy == Step.Strategy.CANARY) {
            observer.dwellOn(next);
            // Instances restart while a canary runs, and so does the canary.
            stop(old, 1);
            start(old, 1);
            stop(next, 1);
            observer.dwellOn(old);
            start(next, 1);
            observer.dwellOn(next);
        } else {
            observer.dwell();
        }
        if (isAborted) {
            stop(next, 2);
            start(old, 2 - instances.size());
        } else {
            stop(old, 1);
            start(next, 2 - started);
            stop(old, 1);
        }
    }

    /** Lets events flow between the steps of a rollout. */
    interface Observer {
        void dwell();

        /** Dwells beside a canary, or in its absence. The release is the newest one that runs. */
        default void dwellOn(Release newest) {
            dwell();
        }
    }
}
