package io.tailrace.postgres.format;

import static org.assertj.core.api.Assertions.assertThat;

import java.util.List;
import org.junit.jupiter.api.Test;

class PositionJsonTest {

    @Test
    void findsTopLevelFieldsAmongThoseOfLaterReleases() {
        String json = """
                {"later": {"lsnCommit": "0/1", "readUpToMs": 1}, "lsnCommit": "16/B374D848", "readUpToMs": 7000}""";
        assertThat(PositionJson.findCommitLsn(json)).hasValue(0x16_B374D848L);
        assertThat(PositionJson.findReadUpToMs(json)).hasValue(7_000);
    }

    /** A report must still show everything else. */
    @Test
    void findsNothingInAnOlderOrDamagedPosition() {
        for (String json : List.of(
                "",
                "x",
                "[]",
                "{",
                "{}",
                "{\"lsnCommit\":8,\"readUpToMs\":\"x\"}",
                "{\"lsnCommit\":null,\"readUpToMs\":[1]}")) {
            assertThat(PositionJson.findCommitLsn(json)).as(json).isEmpty();
            assertThat(PositionJson.findReadUpToMs(json)).as(json).isEmpty();
        }
    }
}
