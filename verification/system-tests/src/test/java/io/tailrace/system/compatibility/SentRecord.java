package io.tailrace.system.compatibility;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import java.util.List;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;

/**
 * A record that another service sends to a recorded installation. The archives hold the rows of these records, so a
 * changed constant would no longer be a repeat.
 *
 * @param headers {@code name=value}, separated by blanks
 */
record SentRecord(String topic, int partition, String key, String headers, String value) {

    /** The topic of CloudEvents, which carry their name. */
    static final String PARTNER = "partner.events";
    /** The topic of Debezium's and plain records, whose name comes from the header {@code eventType}. */
    static final String WAREHOUSE = "outbox.event.order";

    private static final String FIRST = "{\"n\":1}";
    private static final String CLOUD_EVENT = "ce_specversion=1.0 ce_type=shop.order ";

    /** One record for each way in which a sender's id becomes a row's id. Each has a key of its own. */
    static final List<SentRecord> WITH_ID = List.of(
            // The row keeps the UUID.
            cloudEvent("in-tailrace", "tailrace-seq=0:17 ce_partitionkey=in-tailrace ce_source=/crm ce_id=" + uuid(1)),
            cloudEvent("in-uuid", "ce_source=/partner ce_id=" + uuid(2)),
            warehouse("in-debezium-uuid", "id=" + uuid(3)),
            warehouse("in-debezium-quoted", "id=\"" + uuid(4) + "\""),
            // Derived from the source and the id.
            cloudEvent("in-taken-uuid", "ce_source=/other ce_id=" + uuid(2)),
            cloudEvent("in-text", "ce_source=/partner ce_id=order-1"),
            cloudEvent("in-no-source", "ce_id=order-1"),
            new SentRecord(PARTNER, 0, "in-structured", "content-type=application/cloudevents+json", """
                    {"specversion":"1.0","type":"shop.order","source":"/partner","id":"order-2","data":{"n":1}}"""),
            // Derived from the name and the value too, because the id may be that of an entity.
            warehouse("in-debezium-number", "id=17"),
            warehouse(uuid(5), "id=" + uuid(5)));

    /** Its id is derived from its position. */
    static final SentRecord PLAIN = warehouse("in-plain", "origin=script");

    /** Unreadable, with an id from its position. */
    static final SentRecord NAMELESS = new SentRecord(WAREHOUSE, 0, "in-nameless", "origin=script", FIRST);

    /** Unreadable because of a constraint on the outbox, with an id from that of its event. */
    static final SentRecord REFUSED = cloudEvent("in-refused", "ce_source=/partner ce_id=refused");

    /** Returns a CloudEvent for the second partition, whose key and number are its id. */
    static SentRecord numbered(String key, int n, String moreFields) {
        return new SentRecord(
                PARTNER, 1, key, CLOUD_EVENT + "ce_source=/partner ce_id=" + key + n, "{\"n\":" + n + moreFields + "}");
    }

    static SentRecord withSharedId(int n) {
        return new SentRecord(
                PARTNER, 0, "in-shared", CLOUD_EVENT + "ce_source=/partner ce_id=shared", "{\"n\":" + n + "}");
    }

    static void send(KafkaConfig kafka, List<SentRecord> records) {
        try (KafkaProducer<byte[], byte[]> producer = KafkaClients.producer(ClientSettings.producer(kafka))) {
            records.forEach(record -> AdminCalls.await(producer.send(record.toProducerRecord())));
        }
    }

    private ProducerRecord<byte[], byte[]> toProducerRecord() {
        var record = new ProducerRecord<>(topic, partition, key.getBytes(UTF_8), value.getBytes(UTF_8));
        for (String header : headers.split(" ", -1)) {
            String[] nameAndValue = header.split("=", 2);
            record.headers().add(nameAndValue[0], nameAndValue[1].getBytes(UTF_8));
        }
        return record;
    }

    private static SentRecord cloudEvent(String key, String headers) {
        return new SentRecord(PARTNER, 0, key, CLOUD_EVENT + headers, FIRST);
    }

    private static SentRecord warehouse(String key, String headers) {
        return new SentRecord(WAREHOUSE, 0, key, "eventType=order " + headers, FIRST);
    }

    private static String uuid(int digit) {
        return "0190b7a0-0000-7000-8000-00000000000" + digit;
    }
}
