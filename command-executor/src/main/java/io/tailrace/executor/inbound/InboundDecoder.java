package io.tailrace.executor.inbound;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.RecordTemplate;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Origin;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.contract.route.TopicTemplate;
import io.tailrace.executor.inbound.Arrival.Kind;
import io.tailrace.executor.inbound.Envelope.Form;
import io.tailrace.kafka.client.KafkaHeaders;
import java.nio.ByteBuffer;
import java.time.Instant;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.UUID;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.jspecify.annotations.Nullable;

/**
 * Turns the records of one inbound into outbox rows. It reads the records of Tailrace, both modes of CloudEvents, those of
 * Debezium's outbox router, and plain ones. Any bytes give a row that the outbox accepts. Thread-safe.
 */
public final class InboundDecoder {

    private static final int MAX_CONTENT_TYPE_LENGTH = 255;

    /** What Go and .NET send for an id that nobody has set. It identifies nothing. */
    private static final String UNSET_ID = new UUID(0, 0).toString();

    /** Where Confluent's serializers can put the bytes that otherwise precede the value. */
    private static final String SCHEMA_ID_HEADER = "__value_schema_id";

    /** Turns a value that is encoded for a registry into JSON. */
    public interface EncodedValues {
        /** @param label the header {@code tailrace-schema}; empty if the record has none */
        Decoded decode(Bytes framed, String label, String topic) throws RegistryUnavailableException;
    }

    /**
     * What identifies a record within its source.
     *
     * @param id empty if only the position does
     * @param shown the id for the mark; empty if the sender has written no such text
     */
    private record Identity(Kind kind, String id, String shown) {
        static final Identity NONE = new Identity(Kind.POSITION, "", "");
    }

    private final InboundConfig inbound;
    private final TailraceConfig config;
    private final Supplier<RoutesConfig> routes;
    private final String ownSource;
    private final Secrets secrets;
    private final EncodedValues encoded;
    private final RecordTemplate nameTemplate;
    private final Optional<RecordTemplate> idTemplate;
    private final OrderingKeys keys;
    private final Notices notices = new Notices();

    /** @param config restricted to the receiving source */
    public InboundDecoder(
            InboundConfig inbound, TailraceConfig config, Supplier<RoutesConfig> routes, EncodedValues encoded) {
        this.inbound = inbound;
        this.config = config;
        this.routes = routes;
        this.ownSource = config.ceSource();
        this.secrets = config.redact().secrets();
        this.encoded = encoded;
        this.nameTemplate = new RecordTemplate(inbound.eventName());
        this.idTemplate = inbound.idTemplate();
        this.keys = new OrderingKeys(inbound);
    }

    /**
     * Returns the record's row, which may be {@linkplain ReceivedRow#unreadable unreadable}, and what identifies it.
     *
     * @throws RegistryUnavailableException if the record must be tried again later
     */
    public Arrival decode(ConsumerRecord<byte[], byte[]> record, String topicId) throws RegistryUnavailableException {
        return decode(record, topicId, Set.of());
    }

    /** @param answers the positions of those {@linkplain #candidate candidates} that are not the service's own events */
    Arrival decode(ConsumerRecord<byte[], byte[]> record, String topicId, Set<UUID> answers)
            throws RegistryUnavailableException {
        UUID position = RowIds.ofPosition(topicId, record);
        try {
            Envelope written = withIdInValue(record, Envelope.of(record));
            boolean isOwn = isCopyOfReceived(written)
                    || (!answers.contains(position)
                            && candidate(record, topicId).isPresent());
            return isOwn ? withoutEvent(record, position, Kind.OWN, "") : arrivalOf(record, written, position);
        } catch (UnreadableRecord unreadable) {
            return withoutEvent(record, position, Kind.UNREADABLE, String.valueOf(unreadable.getMessage()));
        }
    }

    private Arrival withoutEvent(ConsumerRecord<byte[], byte[]> record, UUID position, Kind kind, String cause) {
        ReceivedRow standIn = ReceivedRow.unreadable(
                RowIds.ofUnreadable(position),
                inbound.name(),
                record.topic(),
                record.partition(),
                record.offset(),
                cause);
        return Arrival.withoutEvent(standIn, kind, position);
    }

    /** Storing a copy from the private topic or from an audit feed would cause the next copy. */
    private boolean isCopyOfReceived(Envelope envelope) {
        return Received.read(
                                envelope.get(HeaderName.CE_ID),
                                envelope.attributes().get(Received.HEADER))
                        .isPresent()
                && (ownSource.equals(envelope.get(HeaderName.CE_SOURCE))
                        || envelope.get(HeaderName.DESTINATION) != null);
    }

    /** Returns empty unless the record has the service's own source, and its routes lead to the record's topic. */
    Optional<Answers.Candidate> candidate(ConsumerRecord<byte[], byte[]> record, String topicId) {
        if (!ownSource.equals(textOf(record, HeaderName.CE_SOURCE))) {
            return Optional.empty();
        }
        String id = textOf(record, HeaderName.CE_ID);
        String type = textOf(record, HeaderName.CE_TYPE);
        boolean mayBeOwn = RowIds.isUuid(id)
                && RowName.event(type)
                        .name()
                        .filter(name -> isAtDestination(name, record))
                        .isPresent();
        return mayBeOwn
                ? Optional.of(new Answers.Candidate(RowIds.ofPosition(topicId, record), UUID.fromString(id), type))
                : Optional.empty();
    }

    private static String textOf(ConsumerRecord<byte[], byte[]> record, HeaderName name) {
        Header header = record.headers().lastHeader(name.key());
        return header == null || header.value() == null
                ? ""
                : Bytes.of(header.value()).utf8();
    }

    private boolean isAtDestination(RowName name, ConsumerRecord<byte[], byte[]> record) {
        RoutesConfig current = routes.get();
        int version = name.version(KafkaHeaders.fromKafka(record.headers()).intValue(HeaderName.CE_EVENTVERSION))
                .orElse(1);
        Optional<RoutesConfig.Rule> rule = RoutePattern.matching(name, version).stream()
                .flatMap(pattern ->
                        current.rules().stream().filter(each -> each.pattern().equals(pattern)))
                .findFirst();
        Optional<String> topic = rule.flatMap(RoutesConfig.Rule::topic)
                .or(() -> Optional.of(config.topicNames().defaultDestination("{context}"))
                        .filter(_ -> current.byDefault() == RoutesConfig.Default.CONTEXT));
        return Stream.concat(topic.stream(), rule.flatMap(RoutesConfig.Rule::legacyTopic).stream())
                .anyMatch(template ->
                        new TopicTemplate(template).expand(name, version).equals(record.topic()));
    }

    private Arrival arrivalOf(ConsumerRecord<byte[], byte[]> record, Envelope written, UUID position)
            throws UnreadableRecord, RegistryUnavailableException {
        Envelope envelope = SenderHeaders.normalized(written, record);
        RecordFields fields = fieldsOf(record, envelope);
        RecordTemplate.Filled type = typeOf(fields);
        RowName name = EventNames.of(type.text(), inbound.name())
                .orElseThrow(() -> unnamed("no valid event name comes from", ""));

        Identity declared = declaredIdentity(envelope);
        if (declared.id().isEmpty()
                && inbound.eventId().isEmpty()
                && envelope.form() != Form.PLAIN
                && envelope.form() != Form.DEBEZIUM) {
            throw new UnreadableRecord(("the CloudEvent has no id; correct the sender. Only if no record has an id, set"
                            + " inbound.%s.event-id to position and seek back; duplicates then run twice")
                    .formatted(inbound.name()));
        }
        Identity identity = inbound.eventId().isPresent() ? statedIdentity(fields) : declared;
        if (identity.id().equals(UNSET_ID)) {
            identity = Identity.NONE;
        }
        Received mark = markOf(record, envelope, identity, name, position);
        Received former = identity.equals(declared) && envelope.attributes().equals(written.attributes())
                ? mark
                : markOf(record, written, declaredIdentity(written), name, position);

        Map<String, String> custom = SenderHeaders.custom(fields, inbound.trustRoles(), secrets.ofEvent(name.text()));
        addIfOther(custom, ReceivedRow.SENDER_ID, declared.id(), identity.id());
        addIfOther(
                custom,
                ReceivedRow.SENDER_TYPE,
                Objects.requireNonNullElse(envelope.get(HeaderName.CE_TYPE), fields.type()),
                name.text());
        ReceivedRow row = rowOf(fields, mark, name, custom);
        return new Arrival(
                row,
                identity.kind(),
                position,
                identity.id().isEmpty() ? null : RowIds.ofSender(mark.source(), identity.id()),
                ContentDigest.of(fields, type.values(), keys::reads, row.isJson()),
                written.senderEpoch(),
                new Arrival.Former(
                        former,
                        OrderingKeys.declared(written),
                        written.get(HeaderName.CE_TENANTID),
                        record.timestamp()));
    }

    /**
     * A serializer writes no type for a tombstone. Such a record stays a dead letter if no subscription would take it, and
     * also if {@code event-name} may have been forgotten, because it would then run before the records that it deletes.
     */
    private RecordTemplate.Filled typeOf(RecordFields fields) throws UnreadableRecord {
        Optional<RecordTemplate.Filled> type = nameTemplate.fill(fields);
        if (type.isPresent()) {
            return type.get();
        }
        String advice = "; correct it and seek back";
        if (fields.record().value() == null && !nameTemplate.reads(HeaderName.CE_TYPE.key())) {
            String name = inbound.name() + ".tombstone";
            if (RowName.event(name).name().filter(this::isSubscribed).isPresent()) {
                return new RecordTemplate.Filled(name, List.of());
            }
            advice += ", or subscribe to " + name;
        }
        throw unnamed("the record lacks " + nameTemplate.missingIn(fields) + " for", advice);
    }

    private boolean isSubscribed(RowName name) {
        return config.subscriptions().stream().anyMatch(subscription -> subscription.takes(name, 1));
    }

    private static void addIfOther(Map<String, String> custom, String header, String senders, String own) {
        if (!senders.isEmpty() && !senders.equals(own)) {
            custom.put(header, senders);
        }
    }

    private ReceivedRow rowOf(RecordFields fields, Received mark, RowName name, Map<String, String> custom)
            throws UnreadableRecord {
        Envelope envelope = fields.envelope();
        Integer version = versionOf(envelope, name);
        Origin origin = originOf(envelope, custom);
        String key = keys.of(fields, custom);
        String contentType = column(
                envelope, isEncoded(envelope) ? HeaderName.ENCODED : HeaderName.CONTENT_TYPE, MAX_CONTENT_TYPE_LENGTH);
        Bytes payload = fields.payload();
        boolean isJson = payload != null
                && (contentType == null || SecretPaths.isJson(contentType))
                && JsonSlice.parse(payload) != null;
        return new ReceivedRow(mark, name.text(), version, key, payload, isJson, contentType, custom, origin).fitted();
    }

    /** Other producers than Debezium write a header {@code id} too, and may mean the order instead of the event. */
    private static Identity declaredIdentity(Envelope envelope) {
        String id = Objects.requireNonNullElse(envelope.get(HeaderName.CE_ID), "");
        Kind kind = Kind.CLOUD_EVENT;
        if (envelope.form() == Form.DEBEZIUM) {
            id = id.isEmpty() ? envelope.attributes().getOrDefault(Envelope.DEBEZIUM_ID, "") : id;
            kind = RowIds.isUuid(id) && !id.equals(OrderingKeys.declared(envelope))
                    ? Kind.HEADER_UUID
                    : Kind.HEADER_ENTITY;
        }
        return id.isEmpty() ? Identity.NONE : new Identity(kind, id, id);
    }

    private Identity statedIdentity(RecordFields fields) {
        Optional<RecordTemplate.Filled> filled = idTemplate.flatMap(template -> template.fill(fields::findNonEmpty));
        if (filled.isEmpty() && idTemplate.isPresent()) {
            notices.warnOnce(
                    "A record lacks a field of inbound.{}.event-id, so a repeat of it would be a new event: topic={}",
                    inbound.name(),
                    fields.record().topic());
        }
        return filled.map(id -> id.values().size() == 1
                        ? new Identity(Kind.STATED, id.text(), id.text())
                        : new Identity(Kind.STATED, ContentDigest.joined(id.values()), ""))
                .orElse(Identity.NONE);
    }

    private Received markOf(
            ConsumerRecord<byte[], byte[]> record, Envelope envelope, Identity identity, RowName name, UUID position) {
        String stated = envelope.get(HeaderName.CE_SOURCE);
        String source = stated == null || stated.isEmpty() ? record.topic() : stated;
        // An answer to an own event has that event's id, which the inbox may know even if the outbox does not.
        boolean isAnswer = source.equals(ownSource);
        UUID rowId = switch (identity.kind()) {
            case POSITION -> position;
            case HEADER_ENTITY -> RowIds.ofContent(source, identity.id(), name.text(), envelope.value());
            default -> isAnswer ? RowIds.ofName(source, identity.id()) : RowIds.ofEvent(source, identity.id());
        };
        return new Received(
                rowId,
                inbound.name(),
                record.topic(),
                record.partition(),
                record.offset(),
                source,
                identity.shown(),
                timeOf(envelope, record),
                Optional.empty());
    }

    private static Optional<Instant> timeOf(Envelope envelope, ConsumerRecord<byte[], byte[]> record) {
        return Optional.ofNullable(envelope.get(HeaderName.CE_TIME))
                .flatMap(EventTimes::parse)
                .or(() -> EventTimes.plausible(Instant.ofEpochMilli(record.timestamp())));
    }

    private UnreadableRecord unnamed(String problem, String advice) {
        return new UnreadableRecord("%s inbound.%s.event-name, which is %s%s"
                .formatted(problem, inbound.name(), inbound.eventName(), advice));
    }

    private static @Nullable Integer versionOf(Envelope envelope, RowName name) throws UnreadableRecord {
        String text = envelope.get(HeaderName.CE_EVENTVERSION);
        if (text == null) {
            return null;
        }
        try {
            int version = Integer.parseInt(text);
            if (version == 0) {
                return null;
            }
            return name.version(OptionalInt.of(version))
                    .orElseThrow(
                            () -> new UnreadableRecord("ce_eventversion is negative, or contradicts the event name"));
        } catch (NumberFormatException _) {
            throw new UnreadableRecord("ce_eventversion is not a whole number");
        }
    }

    private boolean isEncoded(Envelope envelope) {
        return envelope.get(HeaderName.ENCODED) != null
                || (inbound.encoding() == InboundConfig.Encoding.REGISTRY
                        && envelope.form() != Form.STRUCTURED
                        && (envelope.form() != Form.TAILRACE || isReencoded(envelope)));
    }

    /** Whether a stream processor has encoded a Tailrace sender's JSON, which never begins with the byte 0 or 1. */
    private static boolean isReencoded(Envelope envelope) {
        return SecretPaths.isJson(envelope.get(HeaderName.CONTENT_TYPE))
                && (beginsWith(envelope.value(), '\0') || beginsWith(envelope.value(), '\1'));
    }

    /**
     * Moves a schema id from its header to the front of the value. Confluent's deserializers prefer the header too. Equal
     * bytes of two schemas are then different content, and so no repeat.
     */
    private Envelope withIdInValue(ConsumerRecord<byte[], byte[]> record, Envelope envelope) {
        Header id = record.headers().lastHeader(SCHEMA_ID_HEADER);
        Bytes value = envelope.value();
        boolean mayBeEncoded = envelope.get(HeaderName.ENCODED) != null
                || (inbound.encoding() == InboundConfig.Encoding.REGISTRY && envelope.form() != Form.STRUCTURED);
        if (id == null || id.value() == null || value == null || !mayBeEncoded) {
            return envelope;
        }
        Map<String, String> attributes = new LinkedHashMap<>(envelope.attributes());
        attributes.remove(SCHEMA_ID_HEADER);
        // No router writes that header, so a label was copied from another record.
        attributes.remove(HeaderName.SCHEMA.key());
        ByteBuffer framed = ByteBuffer.allocate(id.value().length + value.length())
                .put(id.value())
                .put(value.array());
        return new Envelope(envelope.form(), attributes, envelope.key(), Bytes.of(framed.array()));
    }

    private static boolean beginsWith(@Nullable Bytes value, char first) {
        return value != null && value.length() > 0 && value.array()[0] == first;
    }

    private RecordFields fieldsOf(ConsumerRecord<byte[], byte[]> record, Envelope envelope)
            throws UnreadableRecord, RegistryUnavailableException {
        Bytes value = envelope.value();
        String type = "";
        // A stream processor that turns an encoded value into JSON copies the label too.
        boolean isDecoded = envelope.get(HeaderName.ENCODED) != null && beginsWith(value, '{');
        if (value != null && isEncoded(envelope) && !isDecoded) {
            Decoded decoded = encoded.decode(
                    value, Objects.requireNonNullElse(envelope.get(HeaderName.SCHEMA), ""), record.topic());
            value = decoded.json();
            type = decoded.type();
            if (value == null) {
                throw new UnreadableRecord("the encoded value cannot be decoded: " + decoded.problem());
            }
        }
        return new RecordFields(
                record,
                envelope,
                value != null && envelope.form() == Form.DEBEZIUM ? ConnectJson.payload(value) : value,
                type);
    }

    /** @param custom gains the values that are too long for their columns */
    private Origin originOf(Envelope envelope, Map<String, String> custom) throws UnreadableRecord {
        // The extension for tracing of CloudEvents has the prefix; OpenTelemetry writes the header without it.
        String trace = envelope.attributes().getOrDefault(HeaderName.TRACEPARENT.key(), custom.get("ce_traceparent"));
        return new Origin(
                column(envelope, HeaderName.CE_TENANTID, Origin.MAX_ID),
                column(envelope, HeaderName.CE_USERID, Origin.MAX_ID),
                inbound.trustRoles() ? column(envelope, HeaderName.CE_USERROLES, Origin.MAX_ROLES) : null,
                columnOrCustom(envelope.get(HeaderName.CE_CORRELATIONID), "correlation-id", custom),
                columnOrCustom(envelope.get(HeaderName.CE_CAUSATIONID), "causation-id", custom),
                trace != null && fits(trace, Origin.MAX_TRACEPARENT) ? trace : null);
    }

    /** A value is never cut, because a part of a tenant's id could be another tenant's. */
    private static @Nullable String column(Envelope envelope, HeaderName name, int maxLength) throws UnreadableRecord {
        String text = envelope.get(name);
        if (text != null && !fits(text, maxLength)) {
            throw new UnreadableRecord(name.key() + " has more than " + maxLength + " characters, or a NUL");
        }
        return text;
    }

    private static @Nullable String columnOrCustom(@Nullable String text, String header, Map<String, String> custom) {
        if (text == null || fits(text, Origin.MAX_ID)) {
            return text;
        }
        custom.put(header, text);
        return null;
    }

    static boolean fits(String text, int maxLength) {
        return text.indexOf('\0') < 0 && text.codePointCount(0, text.length()) <= maxLength;
    }
}
