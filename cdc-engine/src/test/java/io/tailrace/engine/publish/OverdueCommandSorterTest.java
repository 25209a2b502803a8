package io.tailrace.engine.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.debezium.WalLocation;
import io.tailrace.engine.mapping.CapturedRecord;
import io.tailrace.engine.mapping.MappedChange;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OverdueCommandSorterTest {

    @Test
    void sortsOverdueCommandsAndKeepsInsertOrderOfThoseDueNow() {
        List<Long> sent = new ArrayList<>();
        OverdueCommandSorter commands = new OverdueCommandSorter(record ->
                sent.add(record.headers().longValue(HeaderName.NOT_BEFORE).orElseThrow()));
        WalLocation committedAt60s = new WalLocation(1, 1, 1, 60_000_000);
        for (long runAt : List.of(59_995L, 59_990L, 20_000L, 10_000L)) {
            Headers headers =
                    Headers.builder().put(HeaderName.NOT_BEFORE, runAt).build();
            CapturedRecord record = new CapturedRecord("raw", Bytes.utf8("k"), null, headers);
            commands.add(new MappedChange(committedAt60s, MappedChange.ChangeType.ROW, Optional.of(record)), record);
        }
        commands.flush();

        assertThat(sent).containsExactly(10_000L, 20_000L, 59_995L, 59_990L);
    }
}
