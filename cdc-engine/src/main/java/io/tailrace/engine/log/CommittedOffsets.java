package io.tailrace.engine.log;

import io.tailrace.engine.source.Position;
import java.nio.ByteBuffer;
import java.nio.charset.StandardCharsets;
import java.util.Collection;
import java.util.HashMap;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.Future;
import org.apache.kafka.connect.runtime.WorkerConfig;
import org.apache.kafka.connect.storage.OffsetBackingStore;
import org.apache.kafka.connect.util.Callback;
import org.jspecify.annotations.Nullable;

/**
 * The offset store that Debezium reads, within this process. It shows only positions that Kafka has committed, and takes none:
 * Debezium reads it when it starts and again before each confirmation to the slot, so the slot cannot pass what Kafka holds.
 *
 * <p>The offset has no {@code lsn_proc}: with it Debezium would search for the place to resume, and its search loses rows. Without it
 * Debezium streams from {@code lsn} at once. The server then sends every transaction whose commit record begins there or later. {@code
 * lsn_commit} is the end of the last commit, B, and the slot is confirmed at it. {@code lsn} is B - 1: behind the beginning of that
 * commit's record, and before that of every later one.
 *
 * <p>Debezium makes the store by class name; it finds its run by a number among the options. Thread-safe.
 */
public final class CommittedOffsets implements OffsetBackingStore {

    private @Nullable LogRun run;

    @Override
    public void configure(WorkerConfig config) {
        run = LogRun.numbered(config.originals().get(LogRun.NUMBER));
    }

    @Override
    public void start() {}

    @Override
    public void stop() {}

    @Override
    public Future<Map<ByteBuffer, ByteBuffer>> get(Collection<ByteBuffer> keys) {
        Position committed = Objects.requireNonNull(run, "the offset store was not configured")
                .committed();
        Map<ByteBuffer, ByteBuffer> answer = new HashMap<>();
        for (ByteBuffer key : keys) {
            answer.put(key, ByteBuffer.wrap(offset(committed).getBytes(StandardCharsets.UTF_8)));
        }
        return CompletableFuture.completedFuture(answer);
    }

    /** Takes nothing: what is in these values was not necessarily committed. */
    @Override
    public Future<Void> set(Map<ByteBuffer, ByteBuffer> values, @Nullable Callback<Void> callback) {
        if (callback != null) {
            callback.onCompletion(null, null);
        }
        return CompletableFuture.completedFuture(null);
    }

    @Override
    public Set<Map<String, Object>> connectorPartitions(String connectorName) {
        return Set.of();
    }

    static String offset(Position position) {
        long commit = position.commitLsn();
        return "{\"lsn\":%s,\"lsn_commit\":%s,\"messageType\":\"COMMIT\"}".formatted(commit - 1, commit);
    }
}
