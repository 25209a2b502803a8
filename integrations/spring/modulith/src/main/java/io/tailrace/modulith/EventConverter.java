package io.tailrace.modulith;

import io.tailrace.client.Event;
import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.name.RowName;
import java.nio.ByteBuffer;
import java.nio.charset.CharacterCodingException;
import java.nio.charset.StandardCharsets;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.BeanFactory;
import org.springframework.context.expression.BeanFactoryResolver;
import org.springframework.expression.spel.support.StandardEvaluationContext;
import org.springframework.messaging.Message;
import org.springframework.messaging.MessageHeaders;
import org.springframework.modulith.events.EventExternalizationConfiguration;
import org.springframework.modulith.events.RoutingTarget;
import org.springframework.modulith.events.core.EventSerializer;
import org.springframework.modulith.events.support.BrokerRouting;

/**
 * Converts a Spring Modulith application event to an outbox event. As in Modulith's Kafka module, the published event
 * selects the target, while expressions and headers read the mapped event. Thread-safe.
 */
final class EventConverter {
    private static final Logger LOG = LoggerFactory.getLogger(EventConverter.class);
    private static final Pattern WORD_BOUNDARY = Pattern.compile("(?<=[a-z0-9])(?=[A-Z])|(?<=[A-Z])(?=[A-Z][a-z])");

    // Spring Kafka's headers that override the target, the key and the partition.
    private static final String TARGET_HEADER = "kafka_topic";
    private static final String KEY_HEADER = "kafka_messageKey";
    private static final String PARTITION_HEADER = "kafka_partitionId";

    /** Routes by {@code @Externalized} alone. */
    private static final EventExternalizationConfiguration ANNOTATIONS =
            EventExternalizationConfiguration.externalizing().select(_ -> true).build();

    private final EventExternalizationConfiguration configuration;
    private final EventSerializer serializer;
    private final StandardEvaluationContext expressions = new StandardEvaluationContext();
    private final BoundedCache<String, Set<String>> typesByDerivedName = new BoundedCache<>(1_000);

    EventConverter(EventExternalizationConfiguration configuration, EventSerializer serializer, BeanFactory beans) {
        this.configuration = configuration;
        this.serializer = serializer;
        expressions.setBeanResolver(new BeanFactoryResolver(beans));
    }

    Event convert(Object published) {
        RoutingTarget target = configuration.determineTarget(published);
        Object mapped = configuration.map(published);
        List<RoutingTarget> declared =
                List.of(ANNOTATIONS.determineTarget(published), ANNOTATIONS.determineTarget(mapped));
        Map<String, String> headers = headers(mapped);
        String topic = headers.remove(TARGET_HEADER);
        String key = headers.remove(KEY_HEADER);
        if (topic == null) {
            topic = routing(declared, each -> each.getTarget().equals(target.getTarget()))
                    .map(routing -> routing.getTarget(mapped))
                    .orElse(target.getTarget());
        }
        String keyText = target.getKey();
        if (key == null && keyText != null) {
            Optional<BrokerRouting> routing = routing(declared, each -> keyText.equals(each.getKey()));
            key = routing.isPresent() ? routing.get().getKey(mapped) : keyText;
        }
        String name = name(topic, published.getClass());
        if (!name.equals(topic)) {
            warnIfShared(name, published.getClass());
        }
        Event event = Event.of(name).headers(headers);
        if (key != null && !key.isEmpty()) {
            event = event.key(key);
        } else if (headers.containsKey(PARTITION_HEADER)) {
            // Kafka would have kept the order of that partition.
            event = event.key(topic + "-" + headers.get(PARTITION_HEADER));
        }
        Object body = serializer.serialize(mapped instanceof Message<?> message ? message.getPayload() : mapped);
        return body instanceof byte[] bytes
                ? event.binary(bytes, "application/octet-stream")
                : event.json(body.toString());
    }

    private void warnIfShared(String name, Class<?> type) {
        Set<String> types = typesByDerivedName.get(name, _ -> ConcurrentHashMap.newKeySet());
        if (types.add(type.getName()) && types.size() > 1) {
            LOG.warn(
                    "The classes {} all get the event name {}, so consumers cannot tell their events apart."
                            + " Give each class a target with two segments, such as @Externalized(\"orders.order-created\").",
                    types,
                    name);
        }
    }

    /** Only text from an annotation is evaluated. A routing function may return user data, and an expression can run any code. */
    private Optional<BrokerRouting> routing(List<RoutingTarget> declared, Predicate<RoutingTarget> hasText) {
        return declared.stream().filter(hasText).findFirst().map(target -> BrokerRouting.of(target, expressions));
    }

    /** Returns the target, with the type's name inserted if the target has one segment before its version. */
    static String name(String target, Class<?> type) {
        // The rules for command names allow a single segment.
        RowName parsed = requireValid(RowName.command(target), target, type);
        if (parsed.segments().size() > 1) {
            return requireValid(RowName.event(target), target, type).text();
        }
        String version = target.substring(parsed.context().length());
        String name = parsed.context() + "." + kebabCase(type) + version;
        return requireValid(RowName.event(name), target, type).text();
    }

    private static RowName requireValid(RowName.Verdict verdict, String target, Class<?> type) {
        return verdict.match(name -> name, problem -> {
            throw new IllegalArgumentException(
                    "The target '%s' of %s gives no valid event name: %s. ".formatted(target, type.getName(), problem)
                            + "Use a target such as @Externalized(\"orders.order-completed\"), "
                            + "and choose its topic in router.routes.");
        });
    }

    private static String kebabCase(Class<?> type) {
        return WORD_BOUNDARY.matcher(type.getSimpleName()).replaceAll("-").toLowerCase(Locale.ROOT);
    }

    private Map<String, String> headers(Object mapped) {
        if (mapped instanceof Message<?> message) {
            Map<String, String> headers = asText(message.getHeaders());
            headers.remove(MessageHeaders.ID);
            headers.remove(MessageHeaders.TIMESTAMP);
            return headers;
        }
        return asText(configuration.getHeadersFor(mapped));
    }

    private static Map<String, String> asText(Map<String, Object> headers) {
        Map<String, String> texts = new LinkedHashMap<>();
        headers.forEach((name, value) -> {
            if (value != null) {
                texts.put(name, value instanceof byte[] bytes ? decode(name, bytes) : value.toString());
            }
        });
        return texts;
    }

    private static String decode(String header, byte[] bytes) {
        try {
            return StandardCharsets.UTF_8
                    .newDecoder()
                    .decode(ByteBuffer.wrap(bytes))
                    .toString();
        } catch (CharacterCodingException e) {
            throw new IllegalArgumentException(
                    "The header '" + header + "' is not UTF-8. Encode it as text, for example in Base64.", e);
        }
    }
}
