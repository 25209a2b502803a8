package io.tailrace.executor.queue;

/**
 * How many handlers of a channel run at the same time.
 *
 * <p>A running handler cannot be asked to make room, and nobody knows beforehand which one will hang. So some workers
 * are spare: they are used only while a run is slow, and only for rows that are unlikely to be slow too.
 *
 * @param regular the workers for any transactional handler
 * @param spare further workers for transactional handlers
 * @param external the workers that each name with an external handler has for itself
 * @param hasOneWebhook whether all names go to one webhook, and therefore share their workers as transactional ones do
 */
public record WorkerCounts(int regular, int spare, int external, boolean hasOneWebhook) {

    /** Bounds the threads, if many endpoints hang at once. */
    private static final int BUSY_EXTERNAL_NAMES = 32;

    /** The rows for which a worker is free, from the most to the fewest. */
    enum Room {
        ANY,
        /** Those of an idle line, or of one whose runs are quick. */
        IDLE_OR_QUICK_LINE,
        /** Those of a {@linkplain ReadyKeys.Line line} with nothing running. */
        IDLE_LINE,
        NONE;

        Room and(Room other) {
            return compareTo(other) > 0 ? this : other;
        }
    }

    /**
     * @param workers the configured number
     * @param usesApplicationPool whether handlers take their connections from the application. That pool is known to
     *     suffice only for the configured number, so the spare workers are part of it
     */
    public static WorkerCounts of(int workers, boolean usesApplicationPool) {
        return usesApplicationPool
                ? new WorkerCounts(workers - workers / 4, workers / 4, workers, false)
                : new WorkerCounts(workers, workers / 2, workers, false);
    }

    /** For a subscription with a webhook. */
    public static WorkerCounts ofOneWebhook(int workers) {
        return new WorkerCounts(workers, workers / 2, workers, true);
    }

    /** The connections on which external handlers are leased and stamped. They hold none while they run. */
    public int externalConnections() {
        return Math.max(1, external / 2);
    }

    /** The most connections that all workers use together. */
    public int connections() {
        return regular + spare + externalConnections();
    }

    /**
     * A name that has the regular workers gets only half of the spare ones, because it may hang for all its tenants. A name
     * that others have crowded out gets all but the last, or it could not keep up with its rows.
     */
    Room forTransactional(int running, int runningOfName, boolean hasSlowRun) {
        if (hasSlowRun && running >= regular && running < regular + spare - 1 && runningOfName < regular + spare / 2) {
            return runningOfName < spare - 1 ? Room.IDLE_OR_QUICK_LINE : Room.IDLE_LINE;
        }
        return room(running, regular, !hasSlowRun ? 0 : runningOfName == 0 ? spare : spare / 2);
    }

    Room forExternal(int running, int runningOfName, boolean hasSlowRun) {
        if (hasOneWebhook) {
            return forTransactional(running, runningOfName, hasSlowRun);
        }
        return running >= BUSY_EXTERNAL_NAMES * external
                ? Room.NONE
                : room(runningOfName, external, hasSlowRun ? external / 2 : 0);
    }

    private static Room room(int running, int regular, int spare) {
        return running < regular ? Room.ANY : running < regular + spare ? Room.IDLE_LINE : Room.NONE;
    }
}
