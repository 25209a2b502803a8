package io.tailrace.executor.run;

import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import com.fasterxml.jackson.databind.cfg.JsonNodeFeature;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.CommandRow;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Upcasters;
import io.tailrace.executor.handler.Versions;
import io.tailrace.executor.payload.Payloads;
import java.io.IOException;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Upcasts a payload and reads it as the type that its handler asks for. Immutable. */
final class PayloadReader {

    private final Upcasters all;
    private final ObjectMapper mapper;

    PayloadReader(Upcasters upcasters, ObjectMapper mapper) {
        this.mapper = mapper;
        this.all = upcasters;
    }

    /**
     * Returns the payload's version after upcasting.
     *
     * @param stated an event's version; empty for a command, whose version is part of its name
     */
    int version(CommandRow row, OptionalInt stated, CommandHandler handler) {
        return versionOf(row, stated) + upcasters(row, stated, handler).size();
    }

    <T> T read(CommandRow row, OptionalInt stated, CommandHandler handler, Class<T> type) throws PayloadUnreadable {
        Bytes bytes = row.payload();
        if (bytes == null) {
            throw new PayloadUnreadable(row.name() + " has no payload, but its handler expects " + type.getName());
        }
        List<Upcaster> upcasters = upcasters(row, stated, handler);
        T value;
        try {
            // Parse the upcast payload from text again: Jackson maps the same values to different types from a tree.
            value = mapper.readValue(upcasters.isEmpty() ? bytes.array() : upcast(bytes.array(), upcasters), type);
        } catch (IOException mismatch) {
            throw new PayloadUnreadable("the payload cannot be read as %s: %s"
                    .formatted(type.getName(), Payloads.describe(mismatch, !upcasters.isEmpty())));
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
            } catch (RuntimeException refused) {
                // The exception's message is omitted because it may quote the payload.
                throw new PayloadUnreadable("version %d of %s cannot be upcast to version %d: %s threw %s"
                        .formatted(
                                upcaster.from(),
                                upcaster.name(),
                                upcaster.from() + 1,
                                upcaster.getClass().getName(),
                                refused.getClass().getName()));
            }
        }
        return Payloads.DEFAULT.writeValueAsBytes(current);
    }

    private List<Upcaster> upcasters(CommandRow row, OptionalInt stated, CommandHandler handler) {
        int last = handler.versions().map(Versions::to).orElse(Integer.MAX_VALUE);
        return nameOf(row)
                .map(name -> all.chain(String.join(".", name.segments()), versionOf(row, stated), last))
                .orElse(List.of());
    }

    private static int versionOf(CommandRow row, OptionalInt stated) {
        return nameOf(row).map(name -> name.version(stated).orElse(1)).orElse(1);
    }

    /** Every valid event name is also a valid command name. */
    private static Optional<RowName> nameOf(CommandRow row) {
        return RowName.command(row.name()).name();
    }
}
