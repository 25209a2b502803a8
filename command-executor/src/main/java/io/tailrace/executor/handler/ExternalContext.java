package io.tailrace.executor.handler;

import io.tailrace.contract.UserRoles;
import io.tailrace.contract.schedule.Occurrence;
import java.util.Optional;
import java.util.Set;

/**
 * Gives an {@link ExternalHandler} the command's data, without a database connection. The data is the row's state when
 * it was claimed. Valid until the handler returns.
 */
public interface ExternalContext extends RowContext {

    /** Returns the run of a schedule that this command stands for; empty for any other command. */
    default Optional<Occurrence> occurrence() {
        return Occurrence.from(headers());
    }

    /** Returns the user roles of {@link #origin()} as a set. */
    default Set<String> roles() {
        return Set.copyOf(UserRoles.of(origin()).names());
    }
}
