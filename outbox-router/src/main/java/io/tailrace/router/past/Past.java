package io.tailrace.router.past;

/**
 * The memories of a task.
 *
 * @param finished rows of subscriptions that are done
 * @param passed keys of the router's own rows that have delivered past a dead letter
 * @param latest instant that the task has seen
 * @param absent subscriptions that are not configured any more
 * @param epochs of dispatched commands
 */
public record Past(Finished finished, Passed passed, LatestInstant latest, AbsentSubscriptions absent, Epochs epochs) {

    /** Opens all of them over one store. */
    public static Past over(PastStore store) {
        return new Past(
                new Finished(store),
                new Passed(store),
                new LatestInstant(store),
                new AbsentSubscriptions(store),
                new Epochs(store));
    }
}
