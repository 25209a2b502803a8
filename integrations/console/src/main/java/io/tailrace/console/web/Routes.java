package io.tailrace.console.web;

import java.util.HashMap;
import java.util.Map;
import java.util.Set;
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
    record ActionResult(String address, String notice, boolean isDone) {

        /**
         * Leads back to the page of a form that was refused, so that the operator can correct what was typed.
         *
         * @param fields the parameters of that page, and those that it puts into the form again
         */
        public static ActionResult refused(
                IllegalArgumentException refusal, Request form, String page, Set<String> fields) {
            Map<String, String> typed = new HashMap<>(form.parameters());
            typed.keySet().retainAll(fields);
            return new ActionResult(Ui.address(page, typed), String.valueOf(refusal.getMessage()), false);
        }
    }
}
