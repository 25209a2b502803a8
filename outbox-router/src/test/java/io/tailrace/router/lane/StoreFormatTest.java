package io.tailrace.router.lane;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.store.ByteReader;
import io.tailrace.kafka.store.ByteWriter;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.kafka.store.RawRecord;
import io.tailrace.kafka.store.RowState;
import io.tailrace.kafka.store.StoredRowPrefix;
import io.tailrace.router.state.HistorySection;
import java.util.HexFormat;
import org.junit.jupiter.api.Test;

/**
 * Pins the byte formats of the router's state stores. Running systems hold these bytes, so a change needs a new format
 * version beside the old one.
 */
class StoreFormatTest {

    private static final LaneKey KEY = LaneKey.of("commands", "shop/db", "k", "-");

    @Test
    void encodesLane() {
        Lane lane = new Lane(
                new Place(0, 300), new Lane.DispatchWindow(true, new Place(0, 301), 2), 3, 4_000, Lane.NEVER, 5);
        assertHex(
                LaneCodec.lane(lane),
                "01" + "ac02" + "01" + "ad02" + "02" + "03" + "a01f" + "ffffffffffffffff7f" + "05");
        assertThat(LaneCodec.lane(LaneCodec.lane(lane))).isEqualTo(lane);
        assertThat(LaneCodec.lane(append(LaneCodec.lane(lane), "02" + "ac02")))
                .as("as release 0.8 stored it")
                .isEqualTo(lane);
    }

    @Test
    void encodesRow() {
        Headers headers =
                Headers.builder().put(HeaderName.CE_ID, "a").add("x", null).build();
        RawRecord record = new RawRecord("t", 1, 2, Bytes.utf8("k"), null, headers);
        LaneRow row = new LaneRow(
                new Place(0, 9), new RowStatus(RowState.DISPATCHED, 4, 5, 6, 7, Reason.LANE_OVERFLOW), record);
        assertHex(
                LaneCodec.row(row),
                "01" + "09" + "02" + "04" + "05" + "06" + "07"
                        + "01" + "0d6c616e652d6f766572666c6f77"
                        + "0174" + "01" + "02" + "026b" + "00"
                        + "02" + "0563655f6964" + "0261" + "0178" + "00");
        assertThat(LaneCodec.row(LaneCodec.row(row))).isEqualTo(row);
        LaneRow untouched = LaneRow.fresh(new Place(3, 9), record);
        assertThat(LaneCodec.row(LaneCodec.row(untouched))).isEqualTo(untouched);
    }

    /** Newer fields follow all fields that an older release reads. */
    @Test
    void encodesWaitingRowWithAppendedFields() {
        RawRecord record = new RawRecord("t", 1, 2, null, null, Headers.empty());
        RowStatus status = new RowStatus(RowState.WAITING, 4, 5, 6, 7, null, 300);
        LaneRow row = new LaneRow(new Place(0, 9), status, record);
        assertHex(
                LaneCodec.row(row),
                "01" + "09" + "01" + "04" + "05" + "06" + "07" + "00"
                        + "0174" + "01" + "02" + "00" + "00" + "00"
                        + "ac02");
        assertThat(LaneCodec.row(LaneCodec.row(row))).isEqualTo(row);
        assertThat(LaneCodec.row(append(LaneCodec.row(row), "01")))
                .as("as release 0.8 stored it")
                .isEqualTo(row);
    }

    @Test
    void encodesLaneAndRowKeys() {
        assertHex(KEY.bytes(), "01" + "08636f6d6d616e6473" + "0773686f702f6462" + "016b");
        assertHex(
                KEY.rowKey(new Place(1, 2)),
                "01" + "08636f6d6d616e6473" + "0773686f702f6462" + "016b" + "0001000000000002");
        for (LaneKey.LaneType sort : LaneKey.LaneType.values()) {
            LaneKey key = new LaneKey("x", "s", sort, "k");
            assertThat(LaneKey.read(new ByteReader(key.bytes()))).isEqualTo(key);
        }
    }

    @Test
    void rejectsNewerFormatAndTruncatedValue() {
        assertThatThrownBy(() -> LaneCodec.lane(Bytes.of(new byte[] {2, 0}))).hasMessageContaining("newer release");
        assertThatThrownBy(() -> LaneCodec.row(Bytes.of(new byte[] {1, 9, 2}))).hasMessageContaining("corrupt");
        assertThatThrownBy(() -> LaneCodec.row(Bytes.of(new byte[1]))).hasMessageContaining("state directory");
    }

    @Test
    void storedEnumOrdinalsAreStable() {
        assertThat(LaneKey.LaneType.values())
                .startsWith(LaneKey.LaneType.KEYED, LaneKey.LaneType.ROW, LaneKey.LaneType.DESTINATION);
        assertThat(HistorySection.Section.values())
                .startsWith(
                        HistorySection.Section.FINISHED_ROWS,
                        HistorySection.Section.KEYS_WITH_DEAD_LETTERS,
                        HistorySection.Section.SCHEDULED_COMMANDS,
                        HistorySection.Section.LATEST_INSTANT,
                        HistorySection.Section.ABSENT_SUBSCRIPTIONS,
                        HistorySection.Section.EPOCHS,
                        HistorySection.Section.QUEUE_POSITION,
                        HistorySection.Section.LEARNED_SUBSCRIPTIONS);
        assertHex(
                new HistorySection(new MemoryStore(), HistorySection.Section.EPOCHS)
                        .key()
                        .toBytes(),
                "06");
        assertHex(
                new StoredRowPrefix(new Place(0, 9), RowState.STOPPED)
                        .writeTo(new ByteWriter(3))
                        .toBytes(),
                "010903");
    }

    private static Bytes append(Bytes bytes, String hex) {
        return Bytes.of(HexFormat.of().parseHex(HexFormat.of().formatHex(bytes.array()) + hex));
    }

    private static void assertHex(Bytes actual, String expected) {
        assertThat(HexFormat.of().formatHex(actual.array())).isEqualTo(expected);
    }
}
