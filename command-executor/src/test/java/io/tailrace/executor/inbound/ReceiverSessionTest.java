package io.tailrace.executor.inbound;

import static org.assertj.core.api.Assertions.assertThat;

import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.CorruptRecordException;
import org.junit.jupiter.api.Test;

class ReceiverSessionTest {

    @Test
    void offersToGiveUpRecordsOnlyIfTheyMayBeDamaged() {
        KafkaException damaged = new KafkaException(new CorruptRecordException());
        KafkaException withoutLibrary =
                new KafkaException(new KafkaException(new ExceptionInInitializerError("Cannot unpack libzstd-jni")));

        assertThat(ReceiverSession.remedyForUnreadable(damaged, "shop", "orders"))
                .contains("subscriptions seek shop --topic orders");
        assertThat(ReceiverSession.remedyForUnreadable(withoutLibrary, "shop", "orders"))
                .contains("java.io.tmpdir")
                .doesNotContain("seek");
    }
}
