package io.tailrace.kafka.offsets;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import java.util.stream.LongStream;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.LongRange;
import net.jqwik.api.constraints.NotEmpty;
import org.junit.jupiter.api.Test;

class OffsetMetadataTest {

    @Property
    void roundTrips(
            @ForAll @LongRange(max = 1L << 50) long offset,
            @ForAll @NotEmpty List<@LongRange(max = 1 << 22) Long> gaps,
            @ForAll boolean owned) {
        long[] at = {offset};
        List<Long> unfinished = LongStream.concat(
                        LongStream.of(0), gaps.stream().mapToLong(gap -> gap + 1))
                .map(gap -> at[0] += gap)
                .boxed()
                .toList();
        OffsetMetadata metadata = new OffsetMetadata(owned, offset, at[0] + 3, unfinished);
        assertThat(OffsetMetadata.parse(offset, metadata.encode(OffsetMetadata.MAX_CHARS)))
                .isEqualTo(metadata);
    }

    /** The metadata of all partitions in a commit must fit one batch of 1 MiB. */
    @Test
    void lengthLimitShrinksWithPartitionCount() {
        assertThat(OffsetMetadata.maxCharsPerPartition(0)).isEqualTo(OffsetMetadata.MAX_CHARS);
        assertThat(OffsetMetadata.maxCharsPerPartition(100)).isEqualTo(OffsetMetadata.MAX_CHARS);
        assertThat(1000 * OffsetMetadata.maxCharsPerPartition(1000)).isBetween(100_000, 1 << 19);
    }

    @Test
    void truncationKeepsLeadingOffsetsAndLowersReadOffset() {
        List<Long> unfinished =
                LongStream.range(0, 3000).map(i -> 7 + i * 20_000).boxed().toList();
        OffsetMetadata metadata = new OffsetMetadata(true, 7, 80_000_000, unfinished);
        String text = metadata.encode(OffsetMetadata.MAX_CHARS);
        assertThat(text).hasSizeBetween(OffsetMetadata.MAX_CHARS - 40, OffsetMetadata.MAX_CHARS);
        OffsetMetadata read = OffsetMetadata.parse(7, text);
        int fits = read.unfinished().size();
        assertThat(fits).isGreaterThan(900);
        assertThat(read.unfinished()).isEqualTo(unfinished.subList(0, fits));
        assertThat(read.readUpTo()).isEqualTo(unfinished.get(fits));
    }

    @Test
    void emptyOrMalformedMetadataYieldsOnlyTheOffset() {
        assertThat(OffsetMetadata.offsetOnly(5).encode(0)).isEqualTo("1f");
        assertThat(new OffsetMetadata(true, 5, 9, List.of(5L)).encode(0)).isEqualTo("1o");
        assertThat(OffsetMetadata.parse(5, "1o"))
                .isEqualTo(OffsetMetadata.offsetOnly(5).owned(true));
        for (String text : List.of("", "1", "2oAAAA", "1f?", "1f_w", "1f________________", "anything", "1fé")) {
            assertThat(OffsetMetadata.parse(5, text)).isEqualTo(OffsetMetadata.offsetOnly(5));
        }
    }
}
