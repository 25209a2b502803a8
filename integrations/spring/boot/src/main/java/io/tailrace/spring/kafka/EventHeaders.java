package io.tailrace.spring.kafka;

import static java.nio.charset.StandardCharsets.UTF_8;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.RowName;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.header.Header;
import org.apache.kafka.common.header.Headers;
import org.springframework.kafka.support.KafkaHeaders;
import org.springframework.kafka.support.SimpleKafkaHeaderMapper;
import org.springframework.messaging.MessageHeaders;

/** Reads a record's headers as text. Spring's default mapper would load classes that a header names. Thread-safe. */
final class EventHeaders extends SimpleKafkaHeaderMapper {
    /** Spring gives these a meaning and a type. */
    private static final Set<String> RESERVED =
            Set.of(MessageHeaders.ID, MessageHeaders.TIMESTAMP, MessageHeaders.CONTENT_TYPE);

    @Override
    public void toHeaders(Headers source, Map<String, Object> target) {
        for (Header header : source) {
            if (header.value() != null
                    && !RESERVED.contains(header.key())
                    && !header.key().startsWith(KafkaHeaders.PREFIX)) {
                target.put(header.key(), new String(header.value(), UTF_8));
            }
        }
    }

    static Optional<String> text(ConsumerRecord<?, ?> record, HeaderName name) {
        return Optional.ofNullable(record.headers().lastHeader(name.key()))
                .map(Header::value)
                .map(value -> new String(value, UTF_8));
    }

    /** Empty if the name is missing or invalid. */
    static Optional<RowName> name(ConsumerRecord<?, ?> record) {
        return text(record, HeaderName.CE_TYPE)
                .flatMap(text -> RowName.event(text).name());
    }

    /** Empty if the version is invalid or contradicts the name. */
    static OptionalInt version(ConsumerRecord<?, ?> record, RowName name) {
        try {
            return name.version(text(record, HeaderName.CE_EVENTVERSION).stream()
                    .mapToInt(Integer::parseInt)
                    .findFirst());
        } catch (NumberFormatException _) {
            return OptionalInt.empty();
        }
    }
}
