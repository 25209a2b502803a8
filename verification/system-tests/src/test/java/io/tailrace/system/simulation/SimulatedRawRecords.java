package io.tailrace.system.simulation;

import com.fasterxml.jackson.core.JsonProcessingException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Mark;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.contract.record.RecordKind;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.router.topology.SimulatedContracts;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.time.Instant;

/** Builds raw-topic records for the simulation, in the engine's format. */
final class SimulatedRawRecords {

    static final String SOURCE = "shop/shop";

    /** Name suffix of events whose dead letters stop their key. */
    static final String STOPS_KEY_SUFFIX = ".halting";

    private static final ObjectMapper JSON = new ObjectMapper();

    private static final Topics TOPICS = SimulatedRouter.topics();

    private static final Bytes PAYLOAD = Bytes.utf8("{}");

    /** Placeholder for a large payload. Storing the real one in the table would only cost time. */
    static final String LARGE_PLACEHOLDER = "\"large\"";

    private static final Bytes LARGE_PAYLOAD = Bytes.utf8("\"" + "x".repeat(150_000) + "\"");

    private SimulatedRawRecords() {}

    static TopicRecord event(ModelRow row, String topic) {
        Headers headers = headers(
                        row.id.toString(),
                        topic + (row.key.startsWith("h") ? STOPS_KEY_SUFFIX : ".happened"),
                        row.key,
                        RecordKind.EVENT)
                .put(HeaderName.PAYLOAD, "inline")
                .build();
        return new TopicRecord(
                TOPICS.rawEvents(), Bytes.utf8(row.key), SimulatedContracts.payloadOf(row.id.toString()), headers);
    }

    /** Builds the record for an inserted command or a control message. */
    static TopicRecord command(SimulatedDatabase.WalEntry entry, Instant committed) {
        JsonNode row;
        try {
            row = JSON.readTree(entry.content());
        } catch (JsonProcessingException e) {
            throw new IllegalStateException(entry.content(), e);
        }
        boolean isControl = entry.kind().equals("control");
        String key = row.get("key").asText();
        Headers.Builder headers = headers(
                        row.get("id").asText(),
                        row.get("name").asText(),
                        key,
                        isControl ? RecordKind.CONTROL : RecordKind.COMMAND)
                .put(HeaderName.CE_TIME, committed.toString())
                .put(HeaderName.NOT_BEFORE, row.get("runAt").asLong());
        if (!isControl) {
            JsonNode payload = row.get("payload");
            Bytes value = payload.toString().equals(LARGE_PLACEHOLDER) ? LARGE_PAYLOAD : PAYLOAD;
            return new TopicRecord(
                    TOPICS.rawCommands(),
                    Bytes.utf8(key),
                    value,
                    headers.put(HeaderName.PAYLOAD, "inline").build());
        }
        headers.put(HeaderName.CONTROL, row.get("act").asText())
                .put(HeaderName.TURN, row.get("turn").asLong());
        headers.putIfPresent(HeaderName.SUBSCRIPTION, row.path("subscription").textValue());
        if (!row.get("place").isNull()) {
            headers.put(
                    HeaderName.PLACE, Place.unpacked(row.get("place").asLong()).text());
        }
        return new TopicRecord(TOPICS.rawCommands(), Bytes.utf8(key), null, headers.build());
    }

    static TopicRecord mark(int partition, int partitions, int epoch, Instant readUpTo) {
        Bytes key = Bytes.of(KeyPartitions.keyFor("mark-", partition, partitions));
        return new TopicRecord(TOPICS.rawCommands(), key, null, Mark.headers(SOURCE, epoch, readUpTo.toString()));
    }

    private static Headers.Builder headers(String id, String name, String key, RecordKind kind) {
        return Headers.builder()
                .put(HeaderName.CE_SPECVERSION, "1.0")
                .put(HeaderName.CE_ID, id)
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_SOURCE, SOURCE)
                .put(HeaderName.CE_PARTITIONKEY, key)
                .put(HeaderName.CONTENT_TYPE, "application/json")
                .put(HeaderName.KIND, kind.text())
                .put(HeaderName.SEQ, "1");
    }
}
