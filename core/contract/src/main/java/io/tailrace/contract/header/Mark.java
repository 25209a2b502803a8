package io.tailrace.contract.header;

import io.tailrace.contract.record.ControlAction;
import io.tailrace.contract.record.RecordKind;

/**
 * A record of {@code raw.commands} that carries only a commit time. It tells the router that all commands which its
 * source committed before that time precede it in its partition.
 *
 * <p>A mark has the form of the action {@code skip} without a place. That action changes nothing, so a reader that does
 * not look for marks passes over them.
 */
public final class Mark {

    /** The highest UUID, which no generator returns. */
    private static final String ID = "ffffffff-ffff-ffff-ffff-ffffffffffff";

    private Mark() {}

    /** @param commitTime in the format of {@code ce_time} */
    public static Headers headers(String ceSource, int epoch, String commitTime) {
        return Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, ID)
                .put(HeaderName.CE_TYPE, "tailrace.mark")
                .put(HeaderName.CE_SOURCE, ceSource)
                .put(HeaderName.CE_TIME, commitTime)
                .put(HeaderName.KIND, RecordKind.CONTROL.text())
                .put(HeaderName.CONTROL, ControlAction.SKIP.text())
                .put(HeaderName.SEQ, epoch)
                .put(HeaderName.TURN, 0)
                .build();
    }

    public static boolean is(Headers headers) {
        return ID.equals(headers.textOrNull(HeaderName.CE_ID)) && headers.has(HeaderName.CONTROL);
    }
}
