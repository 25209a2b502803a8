package io.tailrace.engine.log;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.engine.source.Position;
import io.tailrace.testkit.PersianLocale;
import org.junit.jupiter.api.Test;

class CommittedOffsetsTest {

    @Test
    void formatsOffsetIndependentlyOfLocale() throws Exception {
        Position position = new Position("1", 1, "slot", 1, 42, 7, 40, 0);

        String offset = PersianLocale.during(() -> CommittedOffsets.offset(position));

        assertThat(offset).contains("\"lsn\":41,\"lsn_commit\":42");
    }
}
