package io.tailrace.engine.position;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatIllegalArgumentException;

import java.util.List;
import net.jqwik.api.ForAll;
import net.jqwik.api.Property;
import net.jqwik.api.constraints.IntRange;
import net.jqwik.api.constraints.LongRange;
import org.junit.jupiter.api.Test;

class WalPositionTest {

    @Test
    void jsonFormatIsStable() {
        WalPosition position = new WalPosition(
                "7713733112675679441", 2, "tailrace_shop_db", 1, 0x16_B374D848L, 748, 0x16_B374D8F0L, 3);
        assertThat(position.toJson())
                .isEqualTo(
                        "{\"systemId\":\"7713733112675679441\",\"timeline\":2,\"slot\":\"tailrace_shop_db\",\"epoch\":1,"
                                + "\"lsnCommit\":\"16/B374D848\",\"txId\":748,\"lsn\":\"16/B374D8F0\",\"index\":3}");
        assertThat(position.withResourceIds(new WalPosition.ResourceIds("16400", "e", "c"))
                        .toJson())
                .endsWith("\"index\":3,\"publicationId\":\"16400\",\"rawEventsId\":\"e\",\"rawCommandsId\":\"c\"}");
    }

    @Test
    void everyOptionalFieldHasAStableKeyAndPlace() {
        WalPosition position = new WalPosition(
                "7",
                2,
                "s",
                3,
                0x10,
                4,
                0x20,
                5,
                0x30,
                new WalPosition.ReadHistory(6, 7, new WalPosition.RowLocation(8, 0x40, 9), 10, 11, 0x50),
                new WalPosition.ResourceIds("p", "e", "c", "v", "\"größe\"\n"));
        String json = """
                {"systemId":"7","timeline":2,"slot":"s","epoch":3,"lsnCommit":"0/10","txId":4,"lsn":"0/20","index":5,\
                "publicationId":"p","rawEventsId":"e","rawCommandsId":"c","publicationVersion":"v",\
                "refusal":"\\"größe\\"\\n","lsnRows":"0/30","readUpToMs":6,"openSinceMs":7,"lastCommitMicros":10,\
                "serverStartMicros":11,"unreadableUpTo":"0/50","beforeFailover":{"txId":8,"lsn":"0/40","index":9}}""";
        assertThat(position.toJson()).isEqualTo(json);
        assertThat(WalPosition.parse(json)).isEqualTo(position);
    }

    @Property
    void roundTripsThroughJson(
            @ForAll String systemId,
            @ForAll String slot,
            @ForAll long commitLsn,
            @ForAll long lsn,
            @ForAll @LongRange(min = 0, max = 0xFFFF_FFFFL) long txId,
            @ForAll @IntRange(min = 0) int index,
            @ForAll String topicId) {
        WalPosition position = new WalPosition(systemId, 1, slot, 1, commitLsn, txId, lsn, index);
        assertThat(WalPosition.parse(position.toJson())).isEqualTo(position);
        WalPosition withIds = position.withResourceIds(new WalPosition.ResourceIds("", topicId, ""));
        assertThat(WalPosition.parse(withIds.toJson())).isEqualTo(withIds);
        WalPosition withRefusal = position.withResourceIds(new WalPosition.ResourceIds("1", "e", "c", topicId, slot))
                .atCommit(lsn);
        assertThat(WalPosition.parse(withRefusal.toJson())).isEqualTo(withRefusal);
        WalPosition withMarks =
                position.withLastCommit(lsn).withServerStart(txId).withUnreadableUpTo(commitLsn);
        assertThat(WalPosition.parse(withMarks.toJson())).isEqualTo(withMarks);
    }

    /** A commit time that belongs to another transaction would be taken for a restore. */
    @Test
    void commitTimeIsDroppedWhenThePositionMovesOrChangesItsTimeline() {
        WalPosition position = WalPosition.initial("1", 1, "slot", 8).withLastCommit(5);

        assertThat(position.onTimeline(1).withReadUpTo(1).history().lastCommitMicros())
                .isEqualTo(5);
        assertThat(List.of(
                        position.atCommit(16),
                        position.atRow(8, 1, 9, 0),
                        position.atHeartbeat(8, 1, 9, 0),
                        position.onTimeline(2)))
                .allMatch(moved -> moved.history().lastCommitMicros() == 0);
    }

    @Test
    void ignoresUnknownKeys() {
        WalPosition position = WalPosition.initial("s", 1, "slot", 8);
        assertThat(WalPosition.parse(position.toJson().replace("{", "{\"later\":[1],")))
                .isEqualTo(position);
    }

    /** Read as zero, a damaged epoch would put new rows before waiting ones. */
    @Test
    void rejectsANumberThatIsNone() {
        String json = WalPosition.initial("s", 1, "slot", 8).toJson();
        assertThatIllegalArgumentException()
                .isThrownBy(() -> WalPosition.parse(json.replace("\"epoch\":1", "\"epoch\":\"one\"")));
    }

    @Test
    void rejectsInvalidText() {
        for (String text : new String[] {"", "null", "[]", "{", "{\"systemId\":\"s\"}", "x"}) {
            assertThatIllegalArgumentException().as(text).isThrownBy(() -> WalPosition.parse(text));
        }
        assertThatIllegalArgumentException()
                .isThrownBy(() -> WalPosition.parse(
                        WalPosition.initial("s", 1, "slot", 8).toJson().replace("0/8", "8")));
    }
}
