package io.tailrace.engine.preflight;

import static io.tailrace.engine.preflight.PreflightCheck.refusal;

import io.tailrace.engine.position.WalPosition;
import io.tailrace.engine.preflight.PreflightCheck.GapKind;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.preflight.SourceState.Owner;
import io.tailrace.engine.preflight.SourceState.Slot;
import io.tailrace.engine.preflight.SourceState.TransactionStatus;
import io.tailrace.postgres.format.Lsn;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;

/**
 * Checks that a server's WAL and slot continue from the stored position without a gap. Detects another cluster, a
 * restore, a failover that lost rows, and a moved or dropped slot. Does no I/O.
 */
record WalContinuityCheck(String slotName) {

    List<Problem> problems(SourceState facts, WalPosition position) {
        long positionLsn = position.commitLsn();
        if (!position.systemId().equals(facts.systemId())) {
            return List.of(
                    refusal("This is another database cluster: its system id is %s, the last position was taken on %s."
                                    .formatted(facts.systemId(), position.systemId())
                            + " LSNs of different clusters are not comparable, so missing rows can be found only from the tables."
                            + RecoveryAdvice.forGapSince(
                                    Lsn.format(positionLsn) + " of the other cluster", facts.flushLsn())
                            + RecoveryAdvice.alternative("connect to the cluster you meant")));
        }
        List<Problem> problems = new ArrayList<>();
        if (position.timeline() != facts.timeline()) {
            checkTimeline(facts, position, problems);
        }
        Optional<Slot> slot = facts.slot();
        if (slot.isEmpty()) {
            problems.add(refusal(
                    ("Slot %s is gone. Rows committed after %s were not captured; they are still in the tables. A new slot "
                                            + "alone would leave that gap.")
                                    .formatted(slotName, Lsn.format(positionLsn))
                            + RecoveryAdvice.forGap(positionLsn, facts.flushLsn())));
        } else if (Lsn.compare(slot.get().confirmedLsn(), positionLsn) > 0) {
            long confirmed = slot.get().confirmedLsn();
            problems.add(refusal(
                    "Slot %s is confirmed up to %s, but the last position in Kafka is %s: the slot was advanced or recreated."
                                    .formatted(slotName, Lsn.format(confirmed), Lsn.format(positionLsn))
                            + " Rows committed between %s and %s were not captured; they are still in the tables."
                                    .formatted(Lsn.format(positionLsn), Lsn.format(confirmed))
                            + RecoveryAdvice.forGap(positionLsn, confirmed)));
        }
        if (problems.isEmpty() && !facts.inRecovery() && Lsn.compare(positionLsn, facts.flushLsn()) > 0) {
            // Stored as a gap, because the WAL soon grows past the position, and not every position has a commit time.
            problems.add(gap(
                    "The last position in Kafka is %s, but the WAL of the database ends at %s: it was restored from a backup."
                                    .formatted(Lsn.format(positionLsn), Lsn.format(facts.flushLsn()))
                            + " New rows would be skipped as already published, and the raw topics may contain rows that the database has lost."
                            + RecoveryAdvice.forGap(facts.flushLsn(), positionLsn)));
        }
        String storedRefusal = facts.owner().map(Owner::refusal).orElse("");
        if (problems.isEmpty() && !storedRefusal.isEmpty()) {
            problems.add(PreflightCheck.storedRefusal(storedRefusal));
        }
        if (problems.isEmpty() && !facts.inRecovery() && lacksCommit(facts, position)) {
            problems.add(gap(
                    "The database has not committed transaction %d, whose rows are in the raw topics: a failover or a restore lost the commit."
                                    .formatted(position.txId())
                            + " The header tailrace-xid identifies these rows."
                            + RecoveryAdvice.forGap(positionLsn, facts.flushLsn())));
        }
        if (problems.isEmpty() && facts.server().lacksLastCommit()) {
            long confirmed = slot.orElseThrow().confirmedLsn();
            problems.add(gap(
                    "The WAL of this database lacks the last transaction that the engine has read, which committed at %s:"
                                    .formatted(Instant.EPOCH.plus(
                                            position.history().lastCommitMicros(), ChronoUnit.MICROS))
                            + " it was restored from a snapshot or a copy of its files. New rows before %s would be skipped as"
                                    .formatted(Lsn.format(positionLsn))
                            + " already published, and the raw topics may contain rows that the database has lost."
                            + RecoveryAdvice.forGap(confirmed, facts.flushLsn())
                            + RecoveryAdvice.alternative("connect to the server you meant")));
        }
        return problems;
    }

    private static void checkTimeline(SourceState facts, WalPosition position, List<Problem> problems) {
        long positionLsn = position.commitLsn();
        Optional<Long> end = timelineEnd(position.timeline(), facts);
        if (end.isEmpty()) {
            problems.add(refusal(
                    ("The database is on timeline %d, which does not descend from timeline %d of the last position (%s): its "
                                            + "history has diverged from that of the captured server.")
                                    .formatted(facts.timeline(), position.timeline(), Lsn.format(positionLsn))
                            + RecoveryAdvice.forGapSince(
                                    Lsn.format(positionLsn) + " of timeline " + position.timeline(), facts.flushLsn())
                            + RecoveryAdvice.alternative("connect to the server you meant")));
        } else if (isBeyond(position, end.get())) {
            problems.add(refusal(
                    "The database left timeline %d at %s, before the last position in Kafka (%s): rows after that are in the"
                                    .formatted(position.timeline(), Lsn.format(end.get()), Lsn.format(positionLsn))
                            + " raw topics although this database has lost them."
                            + RecoveryAdvice.forGap(end.get(), positionLsn)));
        }
    }

    /**
     * Moves the position back to the timeline switch if a promoted standby lacks only heartbeats. No rows are lost in
     * that case.
     */
    static WalPosition rewindLostHeartbeats(SourceState facts, WalPosition last) {
        long lastRowsLsn = last.rowsLsn();
        return timelineEnd(last.timeline(), facts)
                .filter(_ -> last.timeline() != facts.timeline() && lastRowsLsn != WalPosition.UNKNOWN_LSN)
                .filter(end -> isBeyond(last, end) && Lsn.compare(lastRowsLsn, end) <= 0)
                .map(last::atCommit)
                .orElse(last);
    }

    private static boolean isBeyond(WalPosition position, long end) {
        return Lsn.compare(position.commitLsn(), end) > 0 || Lsn.compare(position.lsn(), end) >= 0;
    }

    private static Optional<Long> timelineEnd(int timeline, SourceState facts) {
        return facts.history().stream()
                .filter(timelineSwitch -> timelineSwitch.timeline() == timeline)
                .map(SourceState.TimelineSwitch::endLsn)
                .findAny();
    }

    /**
     * A transaction's rows precede its commit in the WAL, so a copy of the database can have the rows without the
     * commit.
     */
    private static boolean lacksCommit(SourceState facts, WalPosition position) {

        // On the same timeline a commit that waits for a synchronous standby is still in progress.
        return position.isInRowTransaction()
                && (facts.transaction() == TransactionStatus.ABORTED
                        || (facts.transaction() == TransactionStatus.IN_PROGRESS
                                && position.timeline() != facts.timeline()));
    }

    private static Problem gap(String text) {
        return new Problem(text, false, GapKind.LOG);
    }
}
