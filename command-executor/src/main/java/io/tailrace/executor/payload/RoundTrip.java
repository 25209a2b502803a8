package io.tailrace.executor.payload;

import io.tailrace.client.JsonWriter;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadTypes;
import io.tailrace.executor.handler.PayloadUnreadable;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Checks that the handlers of an application can read the typed rows that it writes. Thread-safe. */
public final class RoundTrip {

    private static final Logger LOG = LoggerFactory.getLogger(RoundTrip.class);

    private static final String FIX =
            "use records, a constructor with @JsonCreator or, in Kotlin, jackson-module-kotlin; an interface needs @JsonTypeInfo";

    /** How many objects of a type without a handler are read back. */
    private static final int SAMPLES = 100;

    private static final ClassValue<AtomicInteger> SAMPLES_LEFT = new ClassValue<>() {
        @Override
        protected AtomicInteger computeValue(Class<?> type) {
            return new AtomicInteger(SAMPLES);
        }
    };

    private RoundTrip() {}

    /** Returns a client's writer that uses the handlers' codec, and applies {@link #check}. */
    public static JsonWriter writer(Handlers handlers) {
        return payload -> {
            String json = codecOf(handlers).write(payload);
            check(handlers, payload, json);
            return json;
        };
    }

    /**
     * Reads a typed event or command back from its JSON. A type without a handler gets only a warning, because its
     * readers may have other types.
     *
     * @throws IllegalArgumentException if one of the handlers takes the type, and could not read all of the JSON
     */
    public static void check(Handlers handlers, Object payload, String json) {
        Class<?> type = payload.getClass();
        if (!isRow(type)) {
            return;
        }
        AtomicInteger samples = SAMPLES_LEFT.get(type);
        boolean isSample = samples.get() > 0 && samples.getAndDecrement() > 0;
        boolean isHandled = PayloadTypes.isHandled(handlers, type);
        if (!isSample && !isHandled) {
            return;
        }
        byte[] bytes = json.getBytes(StandardCharsets.UTF_8);
        try {
            Object copy = Payloads.read(bytes, List.of(), codecOf(handlers), type);
            Optional<String> dropped =
                    isHandled ? DroppedFields.find(payload, json, copy, codecOf(handlers)) : Optional.empty();
            if (dropped.isPresent()) {
                throw new IllegalArgumentException(
                        "the row is not written, because its handler would not get the value of "
                                + dropped.get()
                                + "; use a record, a setter or a constructor with @JsonCreator, and @JsonTypeInfo for a subclass."
                                + " If the handler does not need the value, give the field @JsonProperty(access = READ_ONLY)");
            }
        } catch (PayloadUnreadable e) {
            if (isHandled) {
                throw new IllegalArgumentException(
                        "the row is not written, because its handler could not read it: %s; %s"
                                .formatted(e.getMessage(), FIX),
                        e);
            }
            warn(type, String.valueOf(e.getMessage()));
        }
    }

    /** Returns a line for each typed event or command of the handlers that no payload could be read as. */
    public static List<String> problems(Handlers handlers) {
        return PayloadTypes.all(handlers)
                .filter(type -> isRow(type) && !canConstruct(codecOf(handlers), type))
                .map(type -> "a handler takes %s, which the codec cannot construct: %s".formatted(type.getName(), FIX))
                .sorted()
                .toList();
    }

    /** Only a fault of the type counts. A sound type may reject these values, or be written as just one of them. */
    private static boolean canConstruct(PayloadCodec codec, Class<?> type) {
        return Stream.of("{}", "\"a\"", "1").anyMatch(json -> {
            try {
                codec.read(json.getBytes(StandardCharsets.UTF_8), type);
                return true;
            } catch (Exception | AssertionError e) {
                PayloadCodec.Mismatch mismatch = codec.describe(e);
                return mismatch.problem() != PayloadCodec.Problem.UNSUPPORTED_TYPE || !type.equals(mismatch.expected());
            }
        });
    }

    private static void warn(Class<?> type, String problem) {
        SAMPLES_LEFT.get(type).set(0);
        LOG.warn("A handler that takes {} cannot get what is written for it: {}; {}", type.getName(), problem, FIX);
    }

    private static boolean isRow(Class<?> type) {
        return type.isAnnotationPresent(TailraceEvent.class) || type.isAnnotationPresent(TailraceCommand.class);
    }

    private static PayloadCodec codecOf(Handlers handlers) {
        return handlers.payloadCodec().orElse(Payloads.DEFAULT_CODEC);
    }
}
