package io.tailrace.operations.status;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

class DeadLetterConcernsTest {

    private static final String ERROR = "inbound warehouse cannot read the record in outbox.event.stock-movements,"
            + " partition 3, offset 1700: it has no header ce_type";

    @Test
    void unreadableRecordShowsItsCauseAndIsNotToBeReplayed() {
        Concern concern = concern(group(Received.UNREADABLE_NAME));

        assertThat(concern.details().get(0).text()).endsWith(ERROR);
        assertThat(concern.remedy()).contains("event-name", "seek", "discard").doesNotContain("and replay");
    }

    @Test
    void otherDeadLettersKeepTheirAdvice() {
        assertThat(concern(group("sales.paid")).remedy()).doesNotContain("unreadable");
        assertThat(concern(group(Received.UNREADABLE_NAME), group("sales.paid")).remedy())
                .startsWith("For rejected: Fix the cause and replay")
                .contains("For tailrace.unreadable: An unreadable record cannot be replayed");
    }

    private static Concern concern(Group... groups) {
        return DeadLetterConcerns.ofChannels(Map.of("events", new DeadLetterSummary(List.of(groups), 0, true)))
                .get(0);
    }

    private static Group group(String name) {
        Headers headers = Headers.builder()
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.REASON, name.equals(Received.UNREADABLE_NAME) ? "name-invalid" : "rejected")
                .put(HeaderName.ERROR_MESSAGE, ERROR)
                .build();
        DeadLetter letter = new DeadLetter("events", "row", headers, Bytes.utf8(""), 0, 0, 0, "row", 0);
        return new Group(letter, 1, Instant.EPOCH, Instant.EPOCH, List.of());
    }
}
