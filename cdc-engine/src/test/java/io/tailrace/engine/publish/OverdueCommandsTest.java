package io.tailrace.engine.publish;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.engine.capture.Captured;
import io.tailrace.engine.capture.RawRecord;
import io.tailrace.engine.log.LogPoint;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.junit.jupiter.api.Test;

class OverdueCommandsTest {

    @Test
    void sortsOverdueCommandsAndKeepsInsertOrderOfThoseDueNow() {
        List<Long> sent = new ArrayList<>();
        OverdueCommands commands = new OverdueCommands(record ->
                sent.add(record.headers().number(HeaderName.NOT_BEFORE).orElseThrow()));
        LogPoint committedAt60s = new LogPoint(1, 1, 1, 60_000_000);
        for (long runAt : List.of(59_995L, 59_990L, 20_000L, 10_000L)) {
            Headers headers =
                    Headers.builder().put(HeaderName.NOT_BEFORE, runAt).build();
            RawRecord record = new RawRecord("raw", Bytes.utf8("k"), null, headers);
            commands.add(new Captured(committedAt60s, Captured.What.ROW, Optional.of(record)), record);
        }
        commands.flush();

        assertThat(sent).containsExactly(10_000L, 20_000L, 59_995L, 59_990L);
    }
}
