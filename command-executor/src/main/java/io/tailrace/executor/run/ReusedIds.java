package io.tailrace.executor.run;

import io.tailrace.contract.name.BoundedCache;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.CustomHeaders;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.claim.InboxTable;
import io.tailrace.executor.claim.RowTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.EnumSet;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns, once for each event name, when the inbox skips an event because the application gave its id to a different
 * event. Thread-safe.
 */
final class ReusedIds {

    private static final Logger LOG = LoggerFactory.getLogger(ReusedIds.class);
    private static final Set<Claim.Verdict> SKIPS =
            EnumSet.of(Claim.Verdict.SETTLED, Claim.Verdict.REPEAT, Claim.Verdict.DEAD);

    private final RowTable table;
    private final BoundedCache<String, AtomicBoolean> loggedNames = new BoundedCache<>(1_000);

    ReusedIds(RowTable table) {
        this.table = table;
    }

    /** Costs a query only for an event that is skipped. */
    void check(Connection connection, Claim claim) throws SQLException {
        if (!SKIPS.contains(claim.verdict()) || !(table instanceof InboxTable inbox)) {
            return;
        }
        EventContent event = claim.request().requireEvent();
        AtomicBoolean isLogged = loggedNames.get(event.name(), _ -> new AtomicBoolean());
        // A record that is received again keeps its id, even if new settings give it another name or key.
        if (isLogged.get()
                || claim.request().revision() > 0
                || CustomHeaders.markOf(claim.id(), event.headersJson()).isPresent()) {
            return;
        }
        Optional<String> earlier = inbox.nameOfDifferentEvent(connection, claim.request());
        if (earlier.isPresent() && !isLogged.getAndSet(true)) {
            LOG.warn(
                    "An event is skipped as a repeat, because an earlier event with another name or key has the same id."
                            + " Give each event an id of its own, or omit the id, and publish this event again."
                            + " Later cases of this name are not logged, but tailrace verify lists them: rowId={} name={} earlierName={}",
                    claim.id(),
                    event.name(),
                    earlier.get());
        }
    }
}
