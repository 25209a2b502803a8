package io.tailrace.engine.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.position.WalPosition;
import java.util.ArrayList;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Random;
import java.util.Set;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import org.junit.jupiter.api.Test;

class ResumeCursorTest {

    private static final WalPosition START = WalPosition.initial("system", 1, "slot", 800);

    @Test
    void skipsNothingWhenResumingAtCommit() {
        ResumeCursor cursor = new ResumeCursor(START);
        assertThat(cursor.advanceToRow(800, 7, 808)).isTrue();
        assertThat(cursor.position()).isEqualTo(START.atRow(800, 7, 808, 0));
    }

    @Test
    void distinguishesRowsWithSameLsnByIndex() {
        ResumeCursor cursor = new ResumeCursor(START.atRow(800, 7, 816, 1));
        assertThat(cursor.advanceToRow(800, 7, 808)).isFalse();
        assertThat(cursor.advanceToRow(800, 7, 816)).isFalse();
        assertThat(cursor.advanceToRow(800, 7, 816)).isFalse();
        assertThat(cursor.advanceToRow(800, 7, 816)).isTrue();
        assertThat(cursor.position()).isEqualTo(START.atRow(800, 7, 816, 2));
    }

    @Test
    void acceptsRowOfOtherTransactionWithLowerLsn() {
        ResumeCursor cursor = new ResumeCursor(START.atRow(800, 7, 900, 0));
        assertThat(cursor.advanceToRow(800, 7, 900)).isFalse();
        assertThat(cursor.advanceToRow(960, 8, 808)).isTrue();
        assertThat(cursor.isResuming()).isFalse();
    }

    @Test
    void skipsPreparedTransactionRecommittedAfterFailover() {
        ResumeCursor cursor = new ResumeCursor(START.atRow(800, 7, 816, 0).onTimeline(2));
        assertThat(cursor.advanceToRow(800, 8, 900)).isTrue();

        ResumeCursor restarted =
                new ResumeCursor(WalPosition.parse(cursor.position().toJson()).onTimeline(2));
        assertThat(restarted.advanceToRow(800, 8, 900)).isFalse();
        assertThat(restarted.advanceToRow(960, 7, 808)).isFalse();
        assertThat(restarted.advanceToRow(960, 7, 816)).isFalse();
        assertThat(restarted.advanceToRow(960, 7, 816)).isTrue();
    }

    @Test
    void tracksOldestOpenTransactionAcrossXidWraparound() {
        ResumeCursor cursor = new ResumeCursor(START.withOpenSince(1));
        long wrap = 1L << 32;
        cursor.recordOldestOpenXid(new WalLocation(0, wrap - 1, 0, 2_000), wrap - 5);
        cursor.recordOldestOpenXid(new WalLocation(0, 10, 0, 3_000), wrap - 5);
        assertThat(cursor.position().history().openSinceMs()).isEqualTo(1);

        cursor.recordOldestOpenXid(new WalLocation(0, 20, 0, 4_000), wrap + 5);
        assertThat(cursor.position().history().openSinceMs()).isEqualTo(2);
    }

    @Test
    void ignoresCommitMarkersWhileResuming() {
        ResumeCursor cursor = new ResumeCursor(START.atRow(800, 7, 900, 0));
        cursor.advanceToCommit(800);
        cursor.advanceToCommit(856);
        assertThat(cursor.advanceToRow(856, 7, 900)).isFalse();
        assertThat(cursor.position()).isEqualTo(START.atRow(800, 7, 900, 0));
    }

    @Test
    void advancesOnlyToNewerCommit() {
        ResumeCursor cursor = new ResumeCursor(START);
        cursor.advanceToRow(800, 7, 808);
        cursor.advanceToCommit(800);
        assertThat(cursor.position()).isEqualTo(START.atRow(800, 7, 808, 0));
        cursor.advanceToCommit(840);
        assertThat(cursor.position()).isEqualTo(START.atCommit(840));
    }

    /** Simulates a WAL of concurrent transactions, with repeated crashes between and within batches. */
    @Property(tries = 2000)
    void publishesEveryRowOnceDespiteCrashes(@ForAll long seed, @ForAll @IntRange(min = 1, max = 12) int transactions) {
        Random random = new Random(seed);
        List<Transaction> log = generateWal(random, transactions);
        List<String> published = new ArrayList<>();
        WalPosition committed = START;
        for (int run = 0; run < 60; run++) {
            boolean survives = run == 59;
            committed = simulateRun(log, committed, published, random, survives);
        }
        List<String> expected = new ArrayList<>();
        log.forEach(transaction -> expected.addAll(transaction.rows()));
        assertThat(published).as("seed " + seed).isEqualTo(expected);
    }

    /** Simulates one run: resumes at the position, publishes whole batches and crashes at random unless it survives. */
    private static WalPosition simulateRun(
            List<Transaction> log, WalPosition from, List<String> published, Random random, boolean survives) {
        ResumeCursor cursor = new ResumeCursor(from);
        int rowsUntilCrash = survives ? Integer.MAX_VALUE : random.nextInt(12);
        List<String> batch = new ArrayList<>();
        WalPosition committed = from;
        long commitSeen = from.commitLsn();
        for (Transaction transaction : log) {
            if (transaction.commitLsn <= from.commitLsn()) {
                continue;
            }
            for (int i = 0; i < transaction.lsns.size(); i++) {
                if (random.nextInt(5) == 0) {
                    cursor.advanceToCommit(commitSeen); // Commit markers may also arrive within a transaction.
                }
                if (cursor.advanceToRow(commitSeen, transaction.txId, transaction.lsns.get(i))) {
                    batch.add(transaction.row(i));
                }
                if (random.nextInt(3) == 0 || survives) {
                    published.addAll(batch);
                    batch.clear();
                    committed = cursor.position();
                }
                if (rowsUntilCrash-- == 0) {
                    return committed;
                }
            }
            commitSeen = transaction.commitLsn;
            if (random.nextBoolean()) {
                cursor.advanceToCommit(commitSeen);
            }
        }
        published.addAll(batch);
        return cursor.position();
    }

    /** Generates randomly interleaved transactions. One WAL record may hold several rows. */
    private static List<Transaction> generateWal(Random random, int count) {
        List<Transaction> open = new ArrayList<>();
        Set<Integer> ids = new LinkedHashSet<>();
        while (ids.size() < count) {
            ids.add(1 + random.nextInt(1000));
        }
        ids.forEach(id -> open.add(new Transaction(id)));
        List<Transaction> log = new ArrayList<>();
        long lsn = 808;
        while (!open.isEmpty()) {
            Transaction transaction = open.get(random.nextInt(open.size()));
            if (random.nextInt(4) == 0) {
                transaction.commitLsn = lsn + 8;
                open.remove(transaction);
                log.add(transaction);
                // The end of a commit is where the next record begins.
                lsn += 8;
            } else {
                int rows = random.nextInt(4) == 0 ? 1 + random.nextInt(6) : 1;
                for (int i = 0; i < rows; i++) {
                    transaction.lsns.add(lsn);
                }
                lsn += 8;
            }
        }
        return log;
    }

    private static final class Transaction {
        final long txId;
        final List<Long> lsns = new ArrayList<>();
        long commitLsn;

        Transaction(long txId) {
            this.txId = txId;
        }

        String row(int index) {
            return txId + "/" + index;
        }

        List<String> rows() {
            List<String> rows = new ArrayList<>();
            for (int i = 0; i < lsns.size(); i++) {
                rows.add(row(i));
            }
            return rows;
        }
    }
}
