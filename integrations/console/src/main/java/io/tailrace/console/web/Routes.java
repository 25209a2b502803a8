package io.tailrace.console.web;

import java.util.function.Function;

/** Registers the console's pages and form actions by URL path. */
public interface Routes {

    void page(String path, Function<Visit, Page> page);

    /** Actions run only for a POST with a valid token, and never in a read-only console. */
    void action(String path, Function<Request, ActionResult> action);

    /**
     * @param address the page to show next, from {@link Ui#address}
     * @param notice what happened; shown once on that page, unless empty
     * @param isDone false if the action changed nothing, or only some of its rows
     */
    record ActionResult(String address, String notice, boolean isDone) {}
}
