package io.tailrace.formats.registry;

import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.Limits;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The schemas with which received records were written, by their ids. Thread-safe; two threads may fetch the same one.
 *
 * <p>A registry that has lost its data gives an id to another schema, so an answer is believed only for a while. After
 * that, and after a start, the remembered schema is used only if the registry is unreachable or lacks the id.
 */
final class WriterSchemas {

    private static final Logger LOG = LoggerFactory.getLogger(WriterSchemas.class);

    private static final Duration CONFIRM_INTERVAL = Duration.ofSeconds(30);

    /** A registry that has lost an id is about to give it out again. */
    private static final Duration LOST_INTERVAL = Duration.ofSeconds(1);

    private static final int MAX_SCHEMAS = 2_000;
    private static final int MAX_TOTAL_SIZE = 8 * Limits.SCHEMA_BYTES;

    private final RegistryApi api;
    private final SchemaStore store;
    private final Clock clock;
    private final List<Format> formats;

    // Both guarded by this. The least recently used schema comes first.
    private final Map<Integer, Known> known = new LinkedHashMap<>(16, 0.75f, true);
    private int totalSize;

    /** Shared by all ids, because each request to a silent registry takes its whole timeout. */
    private volatile @Nullable Period outage;

    @FunctionalInterface
    interface Decoder {
        Decoded decode(Bytes body);
    }

    private record Known(RegisteredSchema schema, Decoder decoder, Period believed) {}

    private record Period(Instant start, Duration length) {
        /** A clock that is set back ends the period. */
        boolean contains(Instant now) {
            return !now.isBefore(start) && now.isBefore(start.plus(length));
        }
    }

    WriterSchemas(RegistryApi api, SchemaStore store, Clock clock, List<Format> formats) {
        this.api = api;
        this.store = store;
        this.clock = clock;
        this.formats = formats;
    }

    /** Returns empty if the registry lacks the id, and it was never seen. */
    Optional<Decoder> find(int id) throws RegistryUnavailableException {
        Known cached = cached(id);
        Instant now = clock.instant();
        if (cached != null && cached.believed().contains(now)) {
            return Optional.of(cached.decoder());
        }
        Optional<RegisteredSchema> earlier =
                cached == null ? store.get(key(id)).flatMap(RegisteredSchema::fromJson) : Optional.of(cached.schema());
        Period down = outage;
        if (earlier.isPresent() && down != null && down.contains(now)) {
            return Optional.of(remember(id, earlier.get(), down));
        }
        try {
            return fetch(id, earlier);
        } catch (RegistryUnavailableException e) {
            if (earlier.isEmpty()) {
                throw e;
            }
            if (down == null) {
                LOG.warn("Records are decoded with the schemas that are known already, because {}", e.getMessage());
            }
            Period next = startingNow(CONFIRM_INTERVAL);
            outage = next;
            return Optional.of(remember(id, earlier.get(), next));
        }
    }

    private Optional<Decoder> fetch(int id, Optional<RegisteredSchema> earlier) throws RegistryUnavailableException {
        Optional<RegisteredSchema> current = api.schema(id);
        if (outage != null) {
            outage = null;
            LOG.info("The registry at {} answers again", api.url());
        }
        if (current.isEmpty()) {
            return earlier.map(schema -> remember(id, schema, startingNow(LOST_INTERVAL)));
        }
        if (!current.equals(earlier)) {
            if (earlier.isPresent()) {
                LOG.error(
                        "The registry at {} now has another schema under the id {}, which is used from now on. Records"
                                + " with that id from before the change, or from the {} s after it, may be decoded"
                                + " wrongly. Restore the registry from a backup.",
                        api.url(),
                        id,
                        CONFIRM_INTERVAL.toSeconds());
            }
            store.put(key(id), current.get().toJson());
        }
        return Optional.of(remember(id, current.get(), startingNow(CONFIRM_INTERVAL)));
    }

    private Decoder remember(int id, RegisteredSchema schema, Period believed) {
        Known cached = cached(id);
        Decoder decoder = cached != null && cached.schema().equals(schema) ? cached.decoder() : compile(id, schema);
        cache(id, new Known(schema, decoder, believed));
        return decoder;
    }

    /** Asking again would give the same schema, so an unusable one makes its records unreadable and is no outage. */
    private Decoder compile(int id, RegisteredSchema schema) {
        try {
            Compiled compiled = schema.compile(formats);
            return compiled::decode;
        } catch (InvalidContractException e) {
            Decoded unreadable =
                    Decoded.unreadable("the schema " + id + " cannot be used: " + String.join("; ", e.problems()));
            return body -> unreadable;
        }
    }

    private synchronized @Nullable Known cached(int id) {
        return known.get(id);
    }

    private synchronized void cache(int id, Known entry) {
        Known replaced = known.put(id, entry);
        totalSize += entry.schema().size()
                - (replaced == null ? 0 : replaced.schema().size());
        Iterator<Known> eldest = known.values().iterator();
        while (known.size() > MAX_SCHEMAS || totalSize > MAX_TOTAL_SIZE) {
            totalSize -= eldest.next().schema().size();
            eldest.remove();
        }
    }

    private Period startingNow(Duration length) {
        return new Period(clock.instant(), length);
    }

    private String key(int id) {
        return api.url() + "/schemas/ids/" + id;
    }
}
