package io.tailrace.operations.upkeep;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.event.StoredEvent;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.progress.InFlightRows;
import io.tailrace.operations.subscription.InboxEventLoader;
import io.tailrace.operations.subscription.InboxRow;
import io.tailrace.operations.subscription.LastCopies;
import io.tailrace.operations.subscription.RedeliveryWriter;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Finds the overdue inbox rows of a subscription and sends their events to its executors again.
 *
 * <p>If {@link InboxEventLoader} does not find an event, its row stays as it is, because the router may still have
 * the event. Duplicates are harmless, because the executor's claim checks revision and key order. Not thread-safe.
 */
public final class OverdueInboxRows extends OverdueTable {

    private static final Logger LOG = LoggerFactory.getLogger(OverdueInboxRows.class);

    /** {@code greatest} ignores nulls. */
    private static final String DUE = "greatest(${row}.not_before, ${row}.created_at)";

    private static final String WAITS =
            "(coalesce(${row}.claimed_until >= clock_timestamp(), false) OR ${row}.hold IS NOT NULL)";

    private static final String FILTER = "r.source = ? AND r.place IS NOT NULL AND r.raw_offset IS NOT NULL";

    private static final String FIND = "SELECT r.ctid::text, " + InboxRow.COLUMNS;

    /** Skips locked rows, which are running or being changed. */
    private static final String LOCK_BATCH = " LIMIT " + TableScanner.MAX_ROWS + " FOR UPDATE OF r SKIP LOCKED";

    private record Candidate(String ctid, InboxRow mapRow) {}

    private final TailraceConfig config;

    public OverdueInboxRows(TailraceConfig config, String subscription) {
        super(
                WorkTable.INBOX
                        .sql(config.source().tables())
                        .withRule("due", DUE)
                        .withRule("waits", WAITS)
                        .withRule("stale_stop", "false"),
                subscription,
                FILTER,
                List.of(config.ceSource()));
        this.config = config;
    }

    @Override
    public OverdueCounts redispatch(Connection connection, Duration overdue, InFlightRows inFlight, StopSignal stop)
            throws SQLException {
        List<OverdueCounts> sent = new ArrayList<>();
        List<UUID> left = new ArrayList<>();
        LastCopies copies = new LastCopies(config, channel);
        try (InboxEventLoader events = new InboxEventLoader(config);
                RedeliveryWriter writer = new RedeliveryWriter(config, channel)) {
            TableScanner.scan(connection, table, stop, range -> {
                Object[] parameters = parameters(connection, range, overdue, inFlight);
                List<Candidate> found = Sql.list(
                        connection,
                        FIND + fromClause(range) + LOCK_BATCH,
                        row -> new Candidate(row.getString("ctid"), InboxRow.read(row)),
                        parameters);
                List<InboxRow> rows = found.stream()
                        .map(Candidate::mapRow)
                        .sorted(Comparator.comparing(InboxRow::place))
                        .toList();
                long pending = 0;
                long dead = 0;
                for (InboxRow row : rows) {
                    // One at a time, because each payload may be large.
                    Optional<StoredEvent> event =
                            events.load(connection, List.of(row)).getFirst();
                    if (event.isPresent() || copies.maySendWithoutEvent(row)) {
                        writer.add(row, event);
                        pending += row.isDead() ? 0 : 1;
                        dead += row.isDead() ? 1 : 0;
                    } else {
                        left.add(row.id());
                    }
                }
                writer.flush();
                sent.add(new OverdueCounts(pending, dead, 0));
                return TableScanner.resumeAfter(found, Candidate::ctid);
            });
        }
        if (!left.isEmpty()) {
            LOG.warn(
                    "Overdue events were not sent again, because neither the raw topic nor the outbox gives their payloads."
                            + " They stay as they are, since the router or a dead letter may have them. If 'tailrace verify' reports"
                            + " one as missing, and names no dead letter, give it up with"
                            + " 'tailrace commands cancel <id> --channel {} --source {}': source={} rows={} rowId={}",
                    channel,
                    config.source().name(),
                    config.source().name(),
                    left.size(),
                    left.getFirst());
        }
        return sent.stream().reduce(OverdueCounts.NONE, OverdueCounts::plus);
    }
}
