package io.tailrace.executor.run;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.executor.claim.ClaimedRow;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.PayloadCodec;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Upcaster;
import io.tailrace.executor.handler.Upcasters;
import io.tailrace.executor.handler.Versions;
import io.tailrace.executor.payload.Payloads;
import java.util.List;
import java.util.Optional;
import java.util.OptionalInt;

/** Upcasts a payload and reads it as the type that its handler asks for. Immutable. */
final class PayloadReader {

    private final Upcasters registry;
    private final PayloadCodec codec;

    PayloadReader(Upcasters upcasters, PayloadCodec codec) {
        this.codec = codec;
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
        return Payloads.read(bytes.array(), upcasters(row, eventVersion, handler), codec, type);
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
