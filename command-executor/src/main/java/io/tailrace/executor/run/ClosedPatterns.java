package io.tailrace.executor.run;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.pattern.Patterns.Fate;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.InboxTable;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;

/**
 * Cancels an event that has no handler, if an operator has ended its pattern or moved it to another subscription. The
 * patterns are read for each such event, because a cached end could skip the events of a pattern that is open again.
 */
final class ClosedPatterns {

    private ClosedPatterns() {}

    /** Returns whether the claimed row is now cancelled. The caller commits. */
    static boolean cancel(Connection connection, Claim claim, Channel channel) throws SQLException {
        EventContent event = claim.request().event();
        RowName name = event == null ? null : RowName.event(event.name()).name().orElse(null);
        if (event == null || name == null || !(channel.table() instanceof InboxTable inbox)) {
            return false;
        }
        String subscription = channel.handlers().channel();
        PatternTable patterns = new PatternTable(channel.source().tables());
        Fate fate = patterns.read(connection, subscription).fateOf(name, event.version());
        boolean isGivenUp = switch (fate) {
            case OWED -> false;
            case ENDED -> true;
            // Only a finished move has handed the event over.
            case MOVED -> !patterns.isMoving(connection, subscription);
        };
        if (isGivenUp) {
            inbox.cancel(connection, claim);
        }
        return isGivenUp;
    }
}
