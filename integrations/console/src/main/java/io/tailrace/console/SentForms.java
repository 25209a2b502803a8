package io.tailrace.console;

import io.tailrace.console.web.Request;
import io.tailrace.console.web.Routes.ActionResult;
import io.tailrace.console.web.Ui;
import io.tailrace.contract.record.Sha256;
import java.time.Duration;
import java.time.Instant;
import java.time.InstantSource;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.TreeMap;
import java.util.function.Supplier;
import org.jspecify.annotations.Nullable;

/**
 * Runs the action of a form once, however often the browser sends that form. After a double click, a browser shows only
 * the answer to its second request, so that request waits for the first and gets the same result. Thread-safe.
 */
final class SentForms {

    /** A hidden field with a new value in each page. It tells a repeated form from the same action on a later page. */
    static final String PAGE_ID = "tailrace_page";

    private static final int MAX_FORMS = 1_000;

    /** A later repetition comes from an old page, and its result may no longer describe the present. */
    private static final Duration RECENT = Duration.ofSeconds(10);

    private final InstantSource clock;

    /** By a digest of the form, oldest first. */
    private final Map<String, Form> forms = new LinkedHashMap<>();

    SentForms(InstantSource clock) {
        this.clock = clock;
    }

    ActionResult once(Request request, Supplier<ActionResult> action) {
        return request.parameter(PAGE_ID).isEmpty()
                ? action.get()
                : form(request).result(action);
    }

    private synchronized Form form(Request request) {
        Map<String, String> fields = new TreeMap<>(request.parameters());
        // An operator may go on typing the reason while the first request is under way.
        fields.remove("why");
        Form form = forms.computeIfAbsent(Sha256.hex(Ui.address(request.path(), fields)), _ -> new Form());
        if (forms.size() > MAX_FORMS) {
            forms.remove(forms.keySet().iterator().next());
        }
        return form;
    }

    private final class Form {

        private @Nullable ActionResult result;
        private Instant endedAt = Instant.MIN;

        /** An action that throws leaves no result, so that the operator can try it again. */
        synchronized ActionResult result(Supplier<ActionResult> action) {
            if (result == null) {
                result = action.get();
                endedAt = clock.instant();
                return result;
            }
            Duration age = Duration.between(endedAt, clock.instant());
            if (age.compareTo(RECENT) < 0) {
                return result;
            }
            String notice =
                    "This form was already sent %s ago, so it was not applied again.".formatted(Ui.duration(age))
                            + (result.notice().isEmpty() ? "" : " The answer then was: " + result.notice());
            return new ActionResult(result.address(), notice, false);
        }
    }
}
