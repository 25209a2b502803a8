package io.tailrace.operations.replay.job;

import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.deadletter.DeadLetterIds;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.operations.TimeText;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.PageCursor;
import io.tailrace.operations.replay.DeadLetterAdmin;
import java.time.Instant;
import java.time.ZoneId;
import java.util.ArrayList;
import java.util.Base64;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Identifies the dead letters that an operator previewed, by filter and offsets, so that only those are replayed. It
 * never includes a letter that was written later, so a row that fails again is not replayed again.
 *
 * @param lastOffsets the highest previewed offset of each partition
 * @param lastFailureMs the latest previewed failure; excludes the letters of a recreated topic, whose offsets restart
 * @param lastLetter the cursor of the last previewed letter; keeps a limit from moving on as letters are removed
 */
public record ReplaySelection(
        String channel,
        DeadLetterFilter filter,
        Map<Integer, Long> lastOffsets,
        long lastFailureMs,
        String lastLetter) {

    static ReplaySelection of(String channel, DeadLetterFilter filter, List<DeadLetter> sorted) {
        return new ReplaySelection(
                channel,
                filter,
                sorted.stream().collect(Collectors.toMap(DeadLetter::partition, DeadLetter::offset, Math::max)),
                sorted.stream().mapToLong(DeadLetter::lastActivityMs).max().orElse(0),
                sorted.isEmpty() ? "" : PageCursor.of(sorted.getLast()).encode());
    }

    /** Returns a copy that relies on the time of the failures alone, because the letters have got other offsets. */
    ReplaySelection withAnyOffsets(int partitions) {
        Map<Integer, Long> any =
                IntStream.range(0, partitions).boxed().collect(Collectors.toMap(each -> each, _ -> Long.MAX_VALUE));
        return new ReplaySelection(channel, filter, any, lastFailureMs, lastLetter);
    }

    boolean isBeforeCutoff(DeadLetter letter) {
        return letter.offset() <= lastOffsets.getOrDefault(letter.partition(), -1L)
                && letter.lastActivityMs() <= lastFailureMs;
    }

    /** Returns the previewed letters that still exist, in order. */
    List<DeadLetter> read(DeadLetterAdmin admin) {
        List<DeadLetter> letters = admin.listWithoutPayloads(channel, filter.withLimit(Integer.MAX_VALUE)).stream()
                .filter(this::isBeforeCutoff)
                .toList();
        int beyondLimit = letters.isEmpty()
                ? 0
                : PageCursor.parse(lastLetter).remainderOf(letters).size();
        return letters.subList(0, letters.size() - beyondLimit);
    }

    /** Names the channel and the main criteria, for display. */
    public String summary() {
        return Stream.of(
                        Optional.of(channel),
                        filter.tenant().map("tenant "::concat),
                        filter.name(),
                        filter.reason(),
                        filter.orderingKey(),
                        filter.text())
                .flatMap(Optional::stream)
                .collect(Collectors.joining(", "));
    }

    /** Names the criteria that {@link #summary} omits, such as the time window; empty if there are none. */
    public String details(ZoneId zone) {
        List<String> parts = new ArrayList<>();
        TimeWindow failed = filter.failed();
        if (!failed.since().equals(Instant.MIN)) {
            parts.add("failed since " + TimeText.format(failed.since(), zone));
        }
        if (!failed.until().equals(Instant.MAX)) {
            parts.add("failed before " + TimeText.format(failed.until(), zone));
        }
        filter.error().ifPresent(id -> parts.add("error id " + id));
        if (!filter.rowIds().isEmpty()) {
            parts.add(
                    filter.rowIds().size() == 1
                            ? "row "
                                    + DeadLetterIds.rowId(
                                            filter.rowIds().iterator().next())
                            : filter.rowIds().size() + " chosen rows");
        }
        filter.sources().stream().sorted().forEach(source -> parts.add("from " + source));
        if (filter.limit() < Integer.MAX_VALUE) {
            parts.add("the first " + filter.limit());
        }
        return String.join(", ", parts);
    }

    /** Names the channel and all criteria. */
    public String describe(ZoneId zone) {
        String details = details(zone);
        return summary() + (details.isEmpty() ? "" : ", " + details);
    }

    /** Returns URL-safe text for {@link #parse}. */
    public String encode() {
        ByteWriter out = new ByteWriter(256).writeString(channel);
        ReplayCodec.writeFilter(out, filter);
        ReplayCodec.writeAll(
                out,
                lastOffsets.entrySet(),
                each -> out.writeVarlong(each.getKey()).writeLong(each.getValue()));
        out.writeLong(lastFailureMs).writeString(lastLetter);
        return Base64.getUrlEncoder()
                .withoutPadding()
                .encodeToString(out.toBytes().array());
    }

    /** @throws IllegalArgumentException if the text is not from {@link #encode} */
    public static ReplaySelection parse(String text) {
        try {
            Bytes bytes = Bytes.of(Base64.getUrlDecoder().decode(text));
            ByteReader in = new ByteReader(bytes, () -> "the text is cut off or altered");
            return new ReplaySelection(
                    in.readString(),
                    ReplayCodec.readFilter(in),
                    ReplayCodec.readMap(in, in::readVarint, in::readLong),
                    in.readLong(),
                    in.readString());
        } catch (RuntimeException e) {
            throw new IllegalArgumentException("the dead letter selection is unreadable; open the preview again", e);
        }
    }
}
