package io.tailrace.engine;

import io.tailrace.engine.source.SourceFacts.Publication;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;

/**
 * Ends a run when its publication changes, because the server does not report skipped rows. The position keeps the version that the run
 * began with, so the pre-flight of the next run judges the change. Thread-safe.
 */
final class PublicationWatch {

    private String version = "";
    private CompletableFuture<String> changed = new CompletableFuture<>();

    /** A run begins with this version of the publication. */
    synchronized void begins(String now) {
        version = now;
        changed = new CompletableFuture<>();
    }

    /** Takes the result of a periodic check. */
    synchronized void seen(Optional<Publication> publication) {
        if (!publication.map(Publication::version).orElse("").equals(version)) {
            changed.complete("the publication was altered and is checked again");
        }
    }

    /** Completes with the reason for ending the current run. */
    synchronized CompletableFuture<String> changed() {
        return changed;
    }
}
