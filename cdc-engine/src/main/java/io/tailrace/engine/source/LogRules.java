package io.tailrace.engine.source;

import static io.tailrace.engine.source.Preflight.refusal;

import io.tailrace.engine.source.Preflight.Gap;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.SourceFacts.Owner;
import io.tailrace.engine.source.SourceFacts.Slot;
import io.tailrace.engine.source.SourceFacts.TransactionStatus;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks that a server's WAL and slot continue from the stored position without a gap. Detects another cluster, a
 * restore, a failover that lost rows, and a moved or dropped slot. Does no I/O.
 */
record LogRules(String slotName) {

    List<Problem> problems(SourceFacts facts, Position position) {
        long known = position.commitLsn();
        if (!position.systemId().equals(facts.systemId())) {
            return List.of(
                    refusal("This is another database cluster: its system id is %s, the last position was taken on %s."
                                    .formatted(facts.systemId(), position.systemId())
                            + " LSNs of different clusters are not comparable, so missing rows can be found only from the tables."
                            + WayOut.since(Lsn.text(known) + " of the other cluster", facts.flushLsn())
                            + WayOut.or("connect to the cluster you meant")));
        }
        List<Problem> problems = new ArrayList<>();
        if (position.timeline() != facts.timeline()) {
            timeline(facts, position, problems);
        }
        Optional<Slot> slot = facts.slot();
        if (slot.isEmpty()) {
            problems.add(refusal(
                    ("Slot %s is gone. Rows committed after %s were not captured; they are still in the tables. A new slot "
                                            + "alone would leave that gap.")
                                    .formatted(slotName, Lsn.text(known))
                            + WayOut.of(known, facts.flushLsn())));
        } else if (Lsn.compare(slot.get().confirmedLsn(), known) > 0) {
            long confirmed = slot.get().confirmedLsn();
            problems.add(refusal(
                    "Slot %s is confirmed up to %s, but the last position in Kafka is %s: the slot was advanced or recreated."
                                    .formatted(slotName, Lsn.text(confirmed), Lsn.text(known))
                            + " Rows committed between %s and %s were not captured; they are still in the tables."
                                    .formatted(Lsn.text(known), Lsn.text(confirmed))
                            + WayOut.of(known, confirmed)));
        }
        if (problems.isEmpty() && !facts.inRecovery() && Lsn.compare(known, facts.flushLsn()) > 0) {
            // Stored as a gap, because the restore becomes undetectable once the WAL grows past the position.
            problems.add(gap(
                    "The last position in Kafka is %s, but the WAL of the database ends at %s: it was restored from a backup."
                                    .formatted(Lsn.text(known), Lsn.text(facts.flushLsn()))
                            + " New rows would be skipped as already published, and the raw topics may contain rows that the database has lost."
                            + WayOut.of(facts.flushLsn(), known)));
        }
        String stored = facts.owner().map(Owner::refusal).orElse("");
        if (problems.isEmpty() && !stored.isEmpty()) {
            problems.add(Preflight.remembered(stored));
        }
        if (problems.isEmpty() && !facts.inRecovery() && lacksCommit(facts, position)) {
            problems.add(gap(
                    "The database has not committed transaction %d, whose rows are in the raw topics: a failover or a restore lost the commit."
                                    .formatted(position.txId())
                            + " The header tailrace-xid identifies these rows." + WayOut.of(known, facts.flushLsn())));
        }
        return problems;
    }

    private static void timeline(SourceFacts facts, Position position, List<Problem> problems) {
        long known = position.commitLsn();
        Optional<Long> end = endOf(position.timeline(), facts);
        if (end.isEmpty()) {
            problems.add(refusal(
                    ("The database is on timeline %d, which does not descend from timeline %d of the last position (%s): its "
                                            + "history has diverged from that of the captured server.")
                                    .formatted(facts.timeline(), position.timeline(), Lsn.text(known))
                            + WayOut.since(Lsn.text(known) + " of timeline " + position.timeline(), facts.flushLsn())
                            + WayOut.or("connect to the server you meant")));
        } else if (isBeyond(position, end.get())) {
            problems.add(refusal(
                    "The database left timeline %d at %s, before the last position in Kafka (%s): rows after that are in the"
                                    .formatted(position.timeline(), Lsn.text(end.get()), Lsn.text(known))
                            + " raw topics although this database has lost them."
                            + WayOut.of(end.get(), known)));
        }
    }

    /**
     * Moves the position back to the timeline switch if a promoted standby lacks only heartbeats. No rows are lost in
     * that case.
     */
    static Position withoutHeartbeatsOfThePast(SourceFacts facts, Position last) {
        long rows = last.rowsLsn();
        return endOf(last.timeline(), facts)
                .filter(end -> last.timeline() != facts.timeline() && rows != Position.UNKNOWN_LSN)
                .filter(end -> isBeyond(last, end) && Lsn.compare(rows, end) <= 0)
                .map(last::atCommit)
                .orElse(last);
    }

    private static boolean isBeyond(Position position, long end) {
        return Lsn.compare(position.commitLsn(), end) > 0 || Lsn.compare(position.lsn(), end) >= 0;
    }

    private static Optional<Long> endOf(int timeline, SourceFacts facts) {
        return facts.history().stream()
                .filter(past -> past.timeline() == timeline)
                .map(SourceFacts.TimelineSwitch::endLsn)
                .findAny();
    }

    /**
     * A transaction's rows precede its commit in the WAL, so a copy of the database can have the rows without the
     * commit.
     */
    private static boolean lacksCommit(SourceFacts facts, Position position) {

        // On the same timeline a commit that waits for a synchronous standby is still in progress.
        return position.isInRows()
                && (facts.transaction() == TransactionStatus.ABORTED
                        || (facts.transaction() == TransactionStatus.IN_PROGRESS
                                && position.timeline() != facts.timeline()));
    }

    private static Problem gap(String text) {
        return new Problem(text, false, Gap.LOG);
    }
}
