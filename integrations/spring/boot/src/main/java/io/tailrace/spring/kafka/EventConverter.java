package io.tailrace.spring.kafka;

import io.tailrace.client.OutboxHook;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.RowName;
import io.tailrace.spring.TenantHolder;
import java.io.IOException;
import java.lang.reflect.Type;
import java.util.Optional;
import org.apache.kafka.clients.consumer.Consumer;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.springframework.kafka.listener.RecordInterceptor;
import org.springframework.kafka.support.converter.MessagingMessageConverter;
import org.springframework.messaging.converter.MessageConversionException;

/** Prepares each record for one listener: skips the names that it does not take, sets the tenant and reads the payload. Thread-safe. */
final class EventConverter extends MessagingMessageConverter implements RecordInterceptor<String, byte[]> {
    private final ListenerTypes types;
    private final PayloadReader reader;
    private final @Nullable TenantHolder tenants;
    private final ListenerLog log;

    EventConverter(ListenerTypes types, PayloadReader reader, @Nullable TenantHolder tenants, ListenerLog log) {
        this.types = types;
        this.reader = reader;
        this.tenants = tenants;
        this.log = log;
        setHeaderMapper(new EventHeaders());
    }

    /** Must not throw, because the container would drop the rest of its poll. So the tenant is set later. */
    @Override
    public @Nullable ConsumerRecord<String, byte[]> intercept(
            ConsumerRecord<String, byte[]> record, Consumer<String, byte[]> consumer) {
        Optional<RowName> name = EventHeaders.name(record);
        if (types.takesOthers() || name.isEmpty() || isTaken(name.get())) {
            return record;
        }
        log.notTaken(record, name.get().unversioned());
        return null;
    }

    @Override
    protected Object extractAndConvertValue(ConsumerRecord<?, ?> record, @Nullable Type declared) {
        Optional<RowName> name = EventHeaders.name(record).filter(this::isTaken);
        if (record.value() == null && (name.isPresent() || !types.takesOthers())) {
            throw new Skipped("it has no payload");
        }
        if (tenants != null) {
            tenants.set(EventHeaders.text(record, HeaderName.CE_TENANTID).orElse(null));
        }
        if (name.isPresent()) {
            return read(record, typeOf(record, name.get()));
        }
        if (!types.takesOthers()) {
            throw new Unreadable("it has no event name in the header ce_type", null);
        }
        return record.value() instanceof byte[] payload ? payload : new byte[0];
    }

    @Override
    public void afterRecord(ConsumerRecord<String, byte[]> record, Consumer<String, byte[]> consumer) {
        if (tenants != null) {
            tenants.set(null);
        }
    }

    private boolean isTaken(RowName name) {
        return !types.versionsOf(name.unversioned()).isEmpty();
    }

    private Class<?> typeOf(ConsumerRecord<?, ?> record, RowName name) {
        int version = EventHeaders.version(record, name)
                .orElseThrow(() -> new Unreadable("its header ce_eventversion is invalid", null));
        Class<?> type = types.versionsOf(name.unversioned()).get(version);
        if (type == null) {
            throw new Unreadable(
                    "no method takes a type with @TailraceEvent(value = \"%s\", version = %d)"
                            .formatted(name.unversioned(), version),
                    null);
        }
        return type;
    }

    private Object read(ConsumerRecord<?, ?> record, Class<?> type) {
        if (EventHeaders.text(record, HeaderName.ENCODED).isPresent()) {
            throw new Unreadable(
                    "it is encoded for a schema registry, and this listener reads JSON; handle it with @OnEvent, or use"
                            + " a container factory with the registry's deserializer",
                    null);
        }
        Object event;
        try {
            event = record.value() instanceof byte[] payload ? reader.read(payload, type) : null;
        } catch (IOException | RuntimeException e) {
            throw new Unreadable(
                    "its payload cannot be read as %s (%s)"
                            .formatted(type.getName(), e.getClass().getSimpleName()),
                    e);
        }
        if (event == null) {
            throw new Skipped("the PayloadReader has returned null for " + type.getName());
        }
        OutboxHook.hasRow(event);
        return event;
    }

    /** Spring's error handlers do not retry the superclass. The message contains no payload, but that of the cause may. */
    static class Unreadable extends MessageConversionException {
        private static final long serialVersionUID = 1;

        Unreadable(String problem, @Nullable Throwable cause) {
            super(problem, cause);
        }
    }

    /** A tombstone, or a record that the application's own reader declines. */
    static final class Skipped extends Unreadable {
        private static final long serialVersionUID = 1;

        Skipped(String problem) {
            super(problem, null);
        }
    }
}
