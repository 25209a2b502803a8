package io.tailrace.engine.recover;

import io.tailrace.engine.capture.CaptureSettings;
import io.tailrace.engine.capture.ChangeMapper;
import io.tailrace.engine.capture.RawRecord;
import io.tailrace.engine.log.Change;
import io.tailrace.engine.log.Columns;
import io.tailrace.engine.log.LogPoint;
import io.tailrace.engine.publish.RawProducer;
import io.tailrace.engine.source.LackingRows;
import io.tailrace.schema.CapturedColumns;
import java.nio.charset.StandardCharsets;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.List;
import java.util.function.Consumer;

/**
 * Publishes the rows that a recovery found missing, in Kafka transactions of limited size. It uses the same mapper as
 * the WAL stream. Not thread-safe.
 */
final class Republisher {

    /** A transaction must end long before its timeout. */
    private static final int CHUNK_ROWS = 2_000;

    private static final long CHUNK_BYTES = 8L << 20;
    private static final int PROGRESS_EVERY = 10_000;

    private final RawProducer producer;
    private final ChangeMapper mapper;
    private final Consumer<String> progress;
    private final List<RawRecord> chunk = new ArrayList<>();
    private long chunkBytes;
    private long published;
    private long reported;

    /** Numbers of published records. */
    record Counts(long events, long commands, long acts) {
        static final Counts NONE = new Counts(0, 0, 0);
    }

    Republisher(RawProducer producer, CaptureSettings settings, Consumer<String> progress) {
        this.producer = producer;
        this.mapper = new ChangeMapper(settings);
        this.progress = progress;
    }

    Counts publish(LackingRows rows) throws SQLException {
        long events = rows.events(sink(Columns.named(CapturedColumns.OUTBOX)));
        long commands = rows.commands(sink(Columns.named(CapturedColumns.COMMAND)));
        // Control messages must follow the rows that they refer to.
        long acts = rows.controls((xid, micros, values) -> {
            byte[] content = String.valueOf(values[0]).getBytes(StandardCharsets.UTF_8);
            add(Change.message(new LogPoint(0, xid, 0, micros), ChangeMapper.CONTROL_PREFIX, content));
        });
        if (!chunk.isEmpty()) {
            commit();
        }
        return new Counts(events, commands, acts);
    }

    private LackingRows.Sink sink(Columns columns) {
        return (xid, micros, values) -> add(Change.row(new LogPoint(0, xid, 0, micros), columns, values));
    }

    private void add(Change change) {
        chunk.add(mapper.map(change).record().orElseThrow());
        chunkBytes += change.bytes();
        if (chunk.size() >= CHUNK_ROWS || chunkBytes >= CHUNK_BYTES) {
            commit();
        }
    }

    private void commit() {
        producer.commit(chunk);
        published += chunk.size();
        chunk.clear();
        chunkBytes = 0;
        if (reported == 0 || published - reported >= PROGRESS_EVERY) {
            reported = published;
            progress.accept("published %,d rows".formatted(published));
        }
    }
}
