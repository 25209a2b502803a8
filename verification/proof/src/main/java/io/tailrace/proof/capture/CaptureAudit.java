package io.tailrace.proof.capture;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.proof.capture.CaptureChecker.RecordType;
import io.tailrace.proof.load.EngineWorkload;
import io.tailrace.proof.load.RowId;
import java.nio.charset.StandardCharsets;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.UUID;
import org.apache.kafka.clients.consumer.ConsumerRecord;

/**
 * Reads the tables and the raw topics into a {@link CaptureChecker}, after all writers have stopped. A final marker row
 * distinguishes missing rows from late ones. Not thread-safe.
 */
public final class CaptureAudit {

    /** No writer has this number. */
    private static final int MARKER_WRITER = 999;

    private final CaptureChecker checker = new CaptureChecker();
    private final SqlRunner sql;
    private final TopicScan scan;

    /** Reads the tables. Each cancellation counts as a record of its own. */
    public CaptureAudit(SqlRunner sql, TopicScan scan) throws SQLException {
        this.sql = sql;
        this.scan = scan;
        readTable("tailrace.outbox", RecordType.ROW);
        readTable(EngineWorkload.EMITTED_TABLE, RecordType.ROW);
        readTable("tailrace.internal_command", RecordType.ROW);
        readTable("tailrace.internal_command WHERE status = 'CANCELLED'", RecordType.CANCELLATION);
    }

    private void readTable(String rows, RecordType type) throws SQLException {
        String query = "SELECT id FROM " + rows;
        try (Connection connection = sql.connect()) {
            connection.setAutoCommit(false);
            SqlRunner.forEach(
                    connection, query, row -> row.getObject(1, UUID.class), id -> checker.addCommitted(id, type));
        }
    }

    /** Commits a marker row and reads until it arrives. Returns false if no record at all arrives for the length of the timeout. */
    public boolean readToMarker(int number, Duration timeout) throws SQLException {
        UUID marker = new RowId(RowId.Table.OUTBOX, MARKER_WRITER, number).uuid();
        sql.execute("INSERT INTO tailrace.outbox (id, event_name, ordering_key) VALUES ('%s', 'proof.end', 'end')"
                .formatted(marker));
        checker.addCommitted(marker, RecordType.ROW);
        long deadline = System.nanoTime() + timeout.toNanos();
        boolean found = false;
        while (!found && System.nanoTime() - deadline < 0) {
            for (ConsumerRecord<byte[], byte[]> record : scan.poll()) {
                deadline = System.nanoTime() + timeout.toNanos();
                found |= count(record).equals(marker.toString());
            }
        }
        return found;
    }

    public CaptureCounts readToEnd() {
        scan.readToEnd(Duration.ofMinutes(5), this::count);
        return checker.counts();
    }

    private String count(ConsumerRecord<byte[], byte[]> record) {
        String id = header(record, HeaderName.CE_ID);
        if (Mark.is(KafkaHeaders.fromKafka(record.headers()))) {
            return id;
        }
        RecordType type = header(record, HeaderName.KIND).equals(RecordKind.CONTROL.text())
                ? RecordType.CANCELLATION
                : RecordType.ROW;
        String key = record.key() == null ? "" : new String(record.key(), StandardCharsets.UTF_8);
        checker.addRecord(
                id,
                type,
                record.topic() + " " + key,
                record.topic() + "-" + record.partition() + "@" + record.offset());
        return id;
    }

    private static String header(ConsumerRecord<byte[], byte[]> record, HeaderName name) {
        return Objects.requireNonNullElse(KafkaHeaders.text(record, name), "(none)");
    }
}
