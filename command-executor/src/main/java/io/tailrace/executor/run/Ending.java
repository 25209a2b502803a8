package io.tailrace.executor.run;

import io.tailrace.executor.handler.Result;
import org.jspecify.annotations.Nullable;

/**
 * The raw outcome of one handler call: its result or exception, and whether it was aborted.
 *
 * @param result null if the call threw
 * @param thrown null if the call returned
 * @param begun whether the handler or an interceptor was entered and may have written data
 * @param interruptedByOthers whether code other than the {@link RunGuard} interrupted the thread
 */
record Ending(
        @Nullable Result result,
        @Nullable Throwable thrown,
        RunGuard.Ended ended,
        boolean begun,
        boolean interruptedByOthers) {

    Ending(@Nullable Result result, @Nullable Throwable thrown, RunGuard.Ended ended, boolean begun) {
        this(result, thrown, ended, begun, false);
    }

    boolean isSuccess() {
        return result instanceof Result.Success && thrown == null && ended == RunGuard.Ended.NOT;
    }
}
