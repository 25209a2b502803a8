package io.tailrace.engine.mapping;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.OutboxMode;
import io.tailrace.engine.debezium.WalChange;
import io.tailrace.engine.debezium.WalLocation;
import java.nio.charset.StandardCharsets;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.params.ParameterizedTest;
import org.junit.jupiter.params.provider.ValueSource;

/** Tests the mapping of malformed logical decoding messages, which any login role can write. */
class HandWrittenMessagesTest {

    private static final String ID = "01890a5d-ac96-774b-bcce-b302099a8057";

    private final ChangeMapper mapper = new ChangeMapper(new CaptureSettings(
            "shop/db",
            "raw.events",
            "raw.commands",
            TableNames.DEFAULT,
            OutboxMode.TABLE,
            "slot",
            1,
            new RecordSizeLimit(1024 * 1024)));

    @Test
    void ignoresUnknownControlFieldsAndTruncatesName() {
        String json = "{'more':[{'act':'x'},1],'act':'cancel','id':'%s','key':'%s','name':'%s','turn':3,'place':null}"
                .formatted(ID, "😀".repeat(512), "n".repeat(2_000_000));
        CapturedRecord record = control(json).orElseThrow();
        assertThat(record.key()).isEqualTo(Bytes.utf8("😀".repeat(512)));
        assertThat(record.headers().text(HeaderName.CONTROL)).contains("cancel");
        assertThat(record.headers().longValue(HeaderName.TURN)).hasValue(3);
        assertThat(record.headers().text(HeaderName.PLACE)).isEmpty();
        assertThat(record.headers().text(HeaderName.CE_TYPE)).contains("n".repeat(1024));
    }

    @ParameterizedTest
    @ValueSource(
            strings = {
                "{'act':'wake','id':'" + ID + "','key':'k\\u0000'}",
                "{'act':'wake','id':'" + ID + "\\u0000'}",
                "{'act':'wake','id':'" + ID + "','name':'\\u0000'}",
                "{'act':'wake'}",
                "{'act':'wake','id':'1'}",
                "{'act':'wake','id':'" + ID + "'",
                "['act']",
                "",
            })
    void dropsInvalidControlMessage(String json) {
        assertThat(control(json)).isEmpty();
    }

    @Test
    void dropsControlMessageWithOverlongField() {
        String row = "'id':'" + ID + "'}";
        assertThat(control("{'act':'" + "a".repeat(65) + "'," + row)).isEmpty();
        assertThat(control("{'act':'wake','subscription':'" + "s".repeat(65) + "'," + row))
                .isEmpty();
        assertThat(control("{'act':'wake','key':'" + "k".repeat(513) + "'," + row))
                .isEmpty();
        assertThat(control("{'act':'wake','key':'" + "k".repeat(512) + "'," + row))
                .isPresent();
    }

    @Test
    void marksEventMalformedAndReplacesNulInKey() {
        @Nullable
        String[] values = {
            "tailrace", ID, "a.b", null, "k\0ö", null, null, null, null, null, null, null, null, "1", null
        };
        StringBuilder lengths = new StringBuilder("v1 ");
        StringBuilder texts = new StringBuilder();
        for (@Nullable String value : values) {
            lengths.append(value == null ? "-" : Bytes.utf8(value).length()).append(',');
            texts.append(value == null ? "" : value);
        }
        lengths.setCharAt(lengths.length() - 1, ';');
        CapturedRecord record = map(
                        ChangeMapper.OUTBOX_PREFIX, lengths.append(texts).toString())
                .orElseThrow();
        assertThat(record.headers().text(HeaderName.REASON)).contains("malformed");
        assertThat(record.headers().text(HeaderName.ERROR_MESSAGE)).contains("ordering_key holds a NUL character");
        assertThat(record.headers().text(HeaderName.CE_PARTITIONKEY)).contains("k\uFFFDö");
        assertThat(record.key()).isEqualTo(Bytes.utf8("k\uFFFDö"));
    }

    private Optional<CapturedRecord> control(String json) {
        return map(ChangeMapper.CONTROL_PREFIX, json.replace('\'', '"'));
    }

    private Optional<CapturedRecord> map(String prefix, String content) {
        WalLocation at = new WalLocation(1, 2, 1, 0);
        return mapper.map(WalChange.message(at, prefix, content.getBytes(StandardCharsets.UTF_8)))
                .record();
    }
}
