package io.tailrace.executor.inbound;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.RecordTemplate;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Sha256;
import java.util.HexFormat;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;

/** Chooses the ordering keys of one inbound's records, so that no order is lost that Kafka has given them. Thread-safe. */
final class OrderingKeys {

    private static final int MAX_LENGTH = 512;

    private final InboundConfig inbound;
    private final Optional<RecordTemplate> template;
    private final Notices notices = new Notices();

    OrderingKeys(InboundConfig inbound) {
        this.inbound = inbound;
        this.template = inbound.keyTemplate();
    }

    /** @param custom gains the record's key, if the handler could not tell it from the result */
    @Nullable
    String of(RecordFields fields, Map<String, String> custom) throws UnreadableRecord {
        String key = inbound.key().isPresent() ? stated(fields) : byDefault(fields);
        String written = fields.key();
        if (written != null
                && !written.equals(key)
                && (inbound.key().isPresent() || fields.envelope().get(HeaderName.CE_PARTITIONKEY) == null)
                && !written.equals(fields.envelope().get(HeaderName.CE_ID))) {
            custom.put(ReceivedRow.SENDER_KEY, written);
        }
        return key;
    }

    boolean reads(String header) {
        return template.isPresent() && template.get().reads(header);
    }

    private @Nullable String stated(RecordFields fields) throws UnreadableRecord {
        if (template.isEmpty()) {
            return null;
        }
        Optional<RecordTemplate.Filled> filled = template.get().fill(fields::findNonEmpty);
        if (filled.isPresent()) {
            return fitted(filled.get().text());
        }
        if (hasKeyOfEntity(fields)) {
            // Under any other key, a tombstone could overtake the records that it deletes.
            throw new UnreadableRecord(
                    "the record lacks a field for inbound.%s.key, which is %s; use {@key}, or give a default as in {field:default}"
                            .formatted(inbound.name(), inbound.key().orElseThrow()));
        }
        warn("A record lacks a field of inbound.{}.key, and is ordered as without that setting: topic={}", fields);
        return byDefault(fields);
    }

    /** The router gives a record key also to an event that was published without an ordering key. */
    private static boolean hasKeyOfEntity(RecordFields fields) {
        Envelope envelope = fields.envelope();
        return fields.findNonEmpty(RecordTemplate.KEY) != null
                && !(envelope.hasRoutedKey() && envelope.get(HeaderName.CE_PARTITIONKEY) == null);
    }

    private @Nullable String byDefault(RecordFields fields) {
        Envelope envelope = fields.envelope();
        String header = envelope.get(HeaderName.CE_PARTITIONKEY);
        Bytes key = envelope.key();
        if (key == null && header == null) {
            warn(
                    "Records without a key run one after another in each partition. To run them in parallel, set"
                            + " inbound.{}.key to a template or to none: topic={}",
                    fields);
            return Received.inventedKey(fields.record().topic(), fields.record().partition());
        }
        if (key != null && envelope.form() == Envelope.Form.TAILRACE && !envelope.hasRoutedKey()) {
            // A stream processor has chosen another key, and copied the headers.
            return fitted(key);
        }
        if (key != null && header != null && !header.equals(key.utf8())) {
            warn(
                    "A record's key differs from its ce_partitionkey, by which it is ordered. To choose, set"
                            + " inbound.{}.key to {@key} or {ce_partitionkey}: topic={}",
                    fields);
        }
        String declared = declared(envelope);
        if (declared == null && key != null && !key.utf8().equals(envelope.get(HeaderName.CE_ID))) {
            warn(
                    "Events that were published without a key run in any order, although their records have a key. To"
                            + " choose, set inbound.{}.key to {@key} or none: topic={}",
                    fields);
        }
        return declared;
    }

    /** Returns the key that the record's form declares. The record of a Tailrace event without a key has its id as key. */
    static @Nullable String declared(Envelope envelope) {
        String header = envelope.get(HeaderName.CE_PARTITIONKEY);
        if (header != null) {
            return fitted(header);
        }
        Bytes key = envelope.key();
        return key == null || envelope.form() == Envelope.Form.TAILRACE ? null : fitted(key);
    }

    private static String fitted(Bytes key) {
        String text = JsonSlice.utf8(key.array());
        return text == null ? HexFormat.of().formatHex(Sha256.bytes(key.array())) : fitted(text);
    }

    private static String fitted(String key) {
        return InboundDecoder.fits(key, MAX_LENGTH) ? key : Sha256.hex(key);
    }

    private void warn(String message, RecordFields fields) {
        notices.warnOnce(message, inbound.name(), fields.record().topic());
    }
}
