package io.tailrace.engine.debezium;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.engine.position.WalPosition;
import io.tailrace.testkit.PersianLocale;
import org.junit.jupiter.api.Test;

class CommittedOffsetStoreTest {

    @Test
    void formatsOffsetIndependentlyOfLocale() throws Exception {
        WalPosition position = new WalPosition("1", 1, "slot", 1, 42, 7, 40, 0);

        String offset = PersianLocale.during(() -> CommittedOffsetStore.toOffsetJson(position));

        assertThat(offset).contains("\"lsn\":41,\"lsn_commit\":42");
    }
}
