package io.tailrace.executor.run;

import io.tailrace.client.DeferredRow;
import io.tailrace.executor.connection.HandlerErrorKind;
import io.tailrace.executor.handler.Result;
import java.util.List;
import org.jspecify.annotations.Nullable;

/**
 * The raw outcome of one handler call: its result or exception, and whether it was aborted.
 *
 * @param result null if the call threw
 * @param thrown null if the call returned
 * @param started whether the handler or an interceptor was entered and may have written data
 * @param interruptedExternally whether code other than the {@link HandlerWatchdog} interrupted the thread
 * @param answer the rows that an external handler wants inserted with its success
 */
record HandlerOutcome(
        @Nullable Result result,
        @Nullable Throwable thrown,
        HandlerWatchdog.AbortReason abortReason,
        boolean started,
        boolean interruptedExternally,
        List<DeferredRow> answer) {

    /** A failure that kept the handler from being called. An interrupt there comes from the executor's stop. */
    static HandlerOutcome refused(Throwable cause) {
        boolean interrupted = Thread.interrupted() || cause instanceof InterruptedException;
        return new HandlerOutcome(
                null,
                cause,
                interrupted ? HandlerWatchdog.AbortReason.STOP : HandlerWatchdog.AbortReason.NONE,
                false,
                interrupted,
                List.of());
    }

    boolean isTimeout() {
        return abortReason == HandlerWatchdog.AbortReason.TIMEOUT
                || (thrown instanceof RequestFailed request && request.isTimeout())
                || (thrown != null && HandlerErrorKind.of(thrown) == HandlerErrorKind.TIMEOUT);
    }

    boolean isSuccess() {
        return completesRow(result) && thrown == null && abortReason == HandlerWatchdog.AbortReason.NONE;
    }

    /** Whether the result asks to commit the handler's writes. */
    static boolean completesRow(@Nullable Result result) {
        return switch (result) {
            case Result.Success _ -> true;
            case Result.Failure _, Result.Unavailable _, Result.Snooze _ -> false;
            case null -> false;
        };
    }
}
