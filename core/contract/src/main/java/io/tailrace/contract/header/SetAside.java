package io.tailrace.contract.header;

import io.tailrace.contract.record.Reason;

/**
 * Tells an event that was set aside from other {@link Reason#HANDLER_MISSING} dead letters. Such an event has no handler in
 * any running executor. Its dead letter neither stops its key nor expires, and its inbox row stays dead until a replay.
 */
public final class SetAside {

    /** Stored in the dead letter's header, and at the start of the inbox row's {@code last_error}. */
    public static final String ERROR_CLASS = "SetAside";

    private SetAside() {}

    public static boolean isLetter(Headers headers) {
        return headers.reason().filter(Reason.HANDLER_MISSING::equals).isPresent()
                && headers.text(HeaderName.ERROR_CLASS)
                        .filter(ERROR_CLASS::equals)
                        .isPresent();
    }
}
