package io.tailrace.operations.work;

import io.tailrace.operations.work.RowActions.ActionResult;
import java.util.Optional;

/**
 * The result of an operator's request to cancel a row.
 *
 * @param isRemembered whether a command is running and will not be retried; false unless the result is RUNNING
 */
public record Cancellation(ActionResult result, boolean isRemembered) {

    /** Says what becomes of a running row, to follow its name or id. Empty for any other result. */
    public Optional<String> explanation() {
        if (result != ActionResult.RUNNING) {
            return Optional.empty();
        }
        return Optional.of(
                isRemembered
                        ? "is running. That run is not interrupted; if it fails, the command is cancelled instead of retried"
                        : "is running or leased, so it was not changed. Cancel it again when it waits");
    }
}
