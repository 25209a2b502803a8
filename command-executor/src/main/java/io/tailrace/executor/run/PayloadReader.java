package io.tailrace.executor.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Upcasters;
import io.tailrace.executor.handler.Versions;
import io.tailrace.executor.payload.PayloadMapping;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Upcasts a payload and reads it as the type that its handler asks for. Immutable. */
final class PayloadReader {

    private final Upcasters registry;
    private final ObjectMapper mapper;

    PayloadReader(Upcasters upcasters, ObjectMapper mapper) {
        this.mapper = mapper;
        this.registry = upcasters;
    }

    /**
     * Returns the payload's version after upcasting.
     *
     * @param eventVersion an event's version; empty for a command, whose version is part of its name
     */
    int version(ClaimedRow row, OptionalInt eventVersion, CommandHandler handler) {
        return versionOf(row, eventVersion)
                + upcasters(row, eventVersion, handler).size();
    }

    <T> T read(ClaimedRow row, OptionalInt eventVersion, CommandHandler handler, Class<T> type)
            throws PayloadUnreadable {
        Bytes bytes = row.payload();
        if (bytes == null) {
            throw new PayloadUnreadable(row.name() + " has no payload, but its handler expects " + type.getName());
        }
        List<Upcaster> upcasters = upcasters(row, eventVersion, handler);
        T value;
        try {
            // Parse the upcast payload from text again: Jackson maps the same values to different types from a tree.
            value = mapper.readValue(upcasters.isEmpty() ? bytes.array() : upcast(bytes.array(), upcasters), type);
        } catch (IOException e) {
            throw new PayloadUnreadable("the payload cannot be read as %s: %s"
                    .formatted(type.getName(), PayloadMapping.describe(e, !upcasters.isEmpty())));
        }
        if (value == null) {
            throw new PayloadUnreadable("the payload is null, but the handler expects " + type.getName());
        }
        return value;
    }

    private byte[] upcast(byte[] payload, List<Upcaster> upcasters) throws IOException, PayloadUnreadable {
        JsonNode current = mapper.reader()
                .with(JsonNodeFeature.USE_BIG_DECIMAL_FOR_FLOATS)
                .without(JsonNodeFeature.STRIP_TRAILING_BIGDECIMAL_ZEROES)
                .readTree(payload);
        for (Upcaster upcaster : upcasters) {
            try {
                current = upcaster.upcast(current);
            } catch (RuntimeException e) {
                // The exception's message is omitted because it may quote the payload.
                throw new PayloadUnreadable("version %d of %s cannot be upcast to version %d: %s threw %s"
                        .formatted(
                                upcaster.from(),
                                upcaster.name(),
                                upcaster.from() + 1,
                                upcaster.getClass().getName(),
                                e.getClass().getName()));
            }
        }
        return PayloadMapping.DEFAULT.writeValueAsBytes(current);
    }

    private List<Upcaster> upcasters(ClaimedRow row, OptionalInt eventVersion, CommandHandler handler) {
        int targetVersion = handler.versions().map(Versions::to).orElse(Integer.MAX_VALUE);
        return nameOf(row)
                .map(name ->
                        registry.chain(String.join(".", name.segments()), versionOf(row, eventVersion), targetVersion))
                .orElse(List.of());
    }

    private static int versionOf(ClaimedRow row, OptionalInt eventVersion) {
        return nameOf(row).map(name -> name.version(eventVersion).orElse(1)).orElse(1);
    }

    /** Every valid event name is also a valid command name. */
    private static Optional<RowName> nameOf(ClaimedRow row) {
        return RowName.command(row.name()).name();
    }
}
