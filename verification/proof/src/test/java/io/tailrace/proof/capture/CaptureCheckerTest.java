package io.tailrace.proof.capture;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.proof.capture.CaptureChecker.RecordType;
import io.tailrace.proof.load.RowId;
import io.tailrace.proof.load.RowId.Table;
import java.util.UUID;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;

/** Tests that the engine's crash test counts each kind of violation separately. */
class CaptureCheckerTest {

    private final CaptureChecker checker = new CaptureChecker();

    @BeforeEach
    void commitRows() {
        for (int number : new int[] {0, 5, 10}) {
            checker.addCommitted(row(number).uuid(), RecordType.ROW);
        }
        checker.addCommitted(command().uuid(), RecordType.ROW);
        checker.addCommitted(command().uuid(), RecordType.CANCELLATION);
    }

    @Test
    void completeOrderedDeliveryIsClean() {
        read(0, 5, 10);
        read(command(), RecordType.ROW);
        read(command(), RecordType.CANCELLATION);
        assertThat(checker.counts().isClean()).isTrue();
        assertThat(checker.counts().committed()).isEqualTo(5);
        assertThat(checker.counts().read()).isEqualTo(5);
    }

    @Test
    void reportsMissingRowsWithExamples() {
        read(0, 10);
        read(command(), RecordType.ROW);
        assertThat(checker.counts().missing()).isEqualTo(2);
        assertThat(checker.counts().examples())
                .anyMatch(text -> text.contains(row(5).toString()))
                .anyMatch(text -> text.contains("CANCELLATION"));
        assertThat(checker.counts().orderViolations()).isZero();
        assertThat(checker.counts().isClean()).isFalse();
    }

    @Test
    void repeatedRecordCountsOnlyAsDuplicate() {
        read(0, 5, 0, 10, 5);
        assertThat(checker.counts().duplicated()).isEqualTo(2);
        assertThat(checker.counts().orderViolations()).isZero();
        assertThat(checker.counts().isClean()).isFalse();
    }

    @Test
    void overtakenRowIsOutOfOrder() {
        read(0, 10, 5);
        assertThat(checker.counts().orderViolations()).isEqualTo(1);
        checker.addRecord(row(0).uuid().toString(), RecordType.ROW, "another key", "there");
        assertThat(checker.counts().orderViolations()).isEqualTo(1);
    }

    @Test
    void cancellationBeforeCommandIsOutOfOrder() {
        read(command(), RecordType.CANCELLATION);
        read(command(), RecordType.ROW);
        assertThat(checker.counts().orderViolations()).isEqualTo(1);
    }

    @Test
    void recordOfUncommittedRowIsPhantom() {
        read(7);
        checker.addRecord(UUID.randomUUID().toString(), RecordType.ROW, "key", "there");
        checker.addRecord("no id", RecordType.ROW, "key", "there");
        read(row(5), RecordType.CANCELLATION);
        assertThat(checker.counts().phantoms()).isEqualTo(4);
        assertThat(checker.counts().isClean()).isFalse();
    }

    private void read(int... numbers) {
        for (int number : numbers) {
            read(row(number), RecordType.ROW);
        }
    }

    private void read(RowId row, RecordType type) {
        checker.addRecord(row.uuid().toString(), type, row.table() + " key", "there");
    }

    private static RowId row(int number) {
        return new RowId(Table.OUTBOX, 3, number);
    }

    private static RowId command() {
        return new RowId(Table.COMMAND, 3, 0);
    }
}
