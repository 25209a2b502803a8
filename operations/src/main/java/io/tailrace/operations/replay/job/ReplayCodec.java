package io.tailrace.operations.replay.job;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterRows;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import java.time.Instant;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Serializes dead letter replay jobs and their steps. Add fields only at the end, where older releases ignore them. A
 * criterion of the filter must not be ignored, so it is stored as {@link #errorField} describes.
 */
final class ReplayCodec {

    private static final int VERSION = 1;

    private static final Pattern TENANT_PREFIX = Pattern.compile("tenant:([0-9]{1,9}):");

    private ReplayCodec() {}

    static byte[] encode(ReplayJob job) {
        ByteWriter out = new ByteWriter(512).writeByte(VERSION);
        OperatorRequest request = job.request();
        out.writeString(request.id()).writeString(request.operator()).writeByte(request.strict() ? 1 : 0);
        Stream.of(request.why(), job.selection().encode(), job.startedAt(), job.updatedAt(), job.state(), job.detail())
                .forEach(field -> out.writeString(field.toString()));
        ReplayJob.Progress rows = job.progress();
        IntStream.of(rows.total(), rows.succeeded(), rows.cameBack(), rows.unconfirmed(), rows.waiting())
                .forEach(out::writeVarlong);
        writeAll(
                out,
                rows.leftOut().entrySet(),
                each -> out.writeString(each.getKey()).writeVarlong(each.getValue()));
        writeAll(out, rows.cameBackIds(), out::writeString);
        writeAll(out, rows.waitingIds(), out::writeString);
        return out.writeByte(job.isOnServer() ? 1 : 0).toBytes().array();
    }

    static ReplayJob job(ByteReader in) {
        in.readVersion(VERSION, "a replay");
        return new ReplayJob(
                new OperatorRequest(in.readString(), in.readString(), false, in.readByte() == 1, in.readString()),
                ReplaySelection.parse(in.readString()),
                Instant.parse(in.readString()),
                Instant.parse(in.readString()),
                ReplayJob.State.valueOf(in.readString()),
                in.readString(),
                new ReplayJob.Progress(
                        in.readVarint(),
                        in.readVarint(),
                        in.readVarint(),
                        in.readVarint(),
                        in.readVarint(),
                        readMap(in, in::readString, in::readVarint),
                        readAll(in, in::readString),
                        readAll(in, in::readString)),
                in.readByte() == 1);
    }

    static byte[] encode(ReplayStep step) {
        ByteWriter out = new ByteWriter(512).writeByte(VERSION);
        out.writeString(step.lastKey()).writeString(step.lastLetter()).writeByte(step.isSubmitted() ? 1 : 0);
        writeAll(out, step.rows(), row -> {
            out.writeString(row.letterId()).writeString(row.source()).writeLong(row.laneHash());
            out.writeLong(row.place()).writeLong(row.failure()).writeByte(row.isReplayed() ? 1 : 0);
        });
        return out.toBytes().array();
    }

    static ReplayStep step(ByteReader in) {
        in.readVersion(VERSION, "a replay step");
        Supplier<DeadLetterRows.Row> row = () -> new DeadLetterRows.Row(
                in.readString(),
                in.readString(),
                (int) in.readLong(),
                in.readLong(),
                in.readLong(),
                in.readByte() == 1);
        return new ReplayStep(in.readString(), in.readString(), in.readByte() == 1, readAll(in, row));
    }

    static void writeFilter(ByteWriter out, DeadLetterFilter filter) {
        Consumer<Optional<String>> optional =
                text -> out.writeNullableBytes(text.map(Bytes::utf8).orElse(null));
        writeAll(out, filter.rowIds(), out::writeString);
        List.of(filter.reason(), filter.name(), filter.orderingKey()).forEach(optional);
        writeAll(out, filter.sources(), out::writeString);
        out.writeVarlong(filter.limit()).writeString(filter.failed().since().toString());
        out.writeString(filter.failed().until().toString());
        List.of(errorField(filter), filter.text()).forEach(optional);
    }

    /**
     * Stores a tenant in the field of the error id, as {@code tenant:<length>:<tenant><error id>}. That is the
     * stored format. Store a new criterion in this field too: a release that does not know the criterion then finds no
     * such error and replays nothing, whereas it would ignore a further field and replay too much.
     */
    private static Optional<String> errorField(DeadLetterFilter filter) {
        return filter.tenant()
                .map(tenant -> "tenant:" + tenant.length() + ":" + tenant
                        + filter.error().orElse(""))
                .or(filter::error);
    }

    /** Reverses {@link #errorField}. Any other text stays an error id. */
    private static DeadLetterFilter withStoredTenant(DeadLetterFilter stored) {
        String field = stored.error().orElse("");
        Matcher prefix = TENANT_PREFIX.matcher(field);
        if (!prefix.lookingAt()) {
            return stored;
        }
        int end = prefix.end() + Integer.parseInt(prefix.group(1));
        return end > field.length()
                ? stored
                : stored.withTenant(Optional.of(field.substring(prefix.end(), end)))
                        .withError(Optional.of(field.substring(end)).filter(id -> !id.isEmpty()));
    }

    static DeadLetterFilter readFilter(ByteReader in) {
        Supplier<Optional<String>> optional =
                () -> Optional.ofNullable(in.readNullableBytes()).map(Bytes::utf8);
        return withStoredTenant(new DeadLetterFilter(
                Set.copyOf(readAll(in, in::readString)),
                optional.get(),
                optional.get(),
                optional.get(),
                Set.copyOf(readAll(in, in::readString)),
                in.readVarint(),
                new TimeWindow(Instant.parse(in.readString()), Instant.parse(in.readString())),
                optional.get(),
                optional.get(),
                Optional.empty(),
                false));
    }

    static <T> void writeAll(ByteWriter out, Collection<T> items, Consumer<T> writer) {
        out.writeVarlong(items.size());
        items.forEach(writer);
    }

    private static <T> List<T> readAll(ByteReader in, Supplier<T> reader) {
        return Stream.generate(reader).limit(in.readVarint()).toList();
    }

    static <K, V> Map<K, V> readMap(ByteReader in, Supplier<K> key, Supplier<V> value) {
        Map<K, V> map = new LinkedHashMap<>();
        IntStream.range(0, in.readVarint()).forEach(_ -> map.put(key.get(), value.get()));
        return map;
    }
}
