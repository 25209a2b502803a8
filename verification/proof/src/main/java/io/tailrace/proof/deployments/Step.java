package io.tailrace.proof.deployments;

import java.util.List;
import java.util.Locale;
import java.util.stream.Collectors;

/** One deployment: its changes, how it is rolled out, and how it ends. */
record Step(List<Change> changes, Strategy strategy, Fate fate) {

    enum Strategy {
        ROLLING_UPDATE,
        STOP_FIRST,
        CANARY,
        BLUE_GREEN
    }

    enum Fate {
        KEPT,
        /** Stopped before the old release was gone, and deployed again later. */
        ABORTED,
        /** Completed, replaced by the old release, and deployed again later. */
        ROLLED_BACK,
        /** Rolled back, and never deployed again. */
        WITHDRAWN,
        /** Kept at the second attempt. It follows once no key waits for a missing handler, and may have no changes. */
        DEPLOYED_AGAIN
    }

    Release applyTo(Release release) {
        Release next = release;
        for (Change change : changes) {
            next = change.applyTo(next);
        }
        return next;
    }

    String text() {
        if (changes.isEmpty()) {
            return "nothing is left to deploy again";
        }
        return changes.stream().map(Change::text).collect(Collectors.joining("; "))
                + " (%s, %s)".formatted(strategy, fate).toLowerCase(Locale.ROOT).replace('_', ' ');
    }
}
