package io.tailrace.formats.registry;

import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.RegistryRule;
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
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The schemas with which received records were written. Thread-safe; two threads may fetch the same one.
 *
 * <p>A registry that has lost its data gives an id to another schema. So a router's record is read only with a schema
 * that has the fingerprint which the record states. Other records have only the id, which is confirmed from time to
 * time and after a start. While it means another schema than at first, they wait, because either may be theirs.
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

    /** The ids that the registry has last answered with another schema than the remembered one. */
    private final Set<SchemaId> reused = ConcurrentHashMap.newKeySet();

    // Both guarded by this. A key is an id or a fingerprint. The least recently used schema comes first.
    private final Map<Object, Known> known = new LinkedHashMap<>(16, 0.75f, true);
    private int totalSize;

    /** Shared by all ids, because each request to a silent registry takes its whole timeout. */
    private volatile @Nullable Period outage;

    @FunctionalInterface
    interface Decoder {
        Decoded decode(Bytes body, boolean hasDeclaredNames);
    }

    /** @param believed for how long its id needs no confirmation */
    private record Known(RegisteredSchema schema, String fingerprint, Decoder decoder, Period believed) {}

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

    /** Returns the schema with a fingerprint. The id only tells where to fetch one that was never seen. */
    Decoder find(SchemaId id, String fingerprint) throws RegistryUnavailableException {
        Known cached = cached(fingerprint);
        if (cached != null) {
            return cached.decoder();
        }
        String key = "fingerprints/" + fingerprint;
        Known found = stored(id, key);
        if (found == null || !found.fingerprint().equals(fingerprint)) {
            Optional<RegisteredSchema> current = api.schema(id);
            if (current.isEmpty()) {
                throw new RegistryUnavailableException(
                        describeLack(id) + "; restore the registry, or set contracts.registry.url to the sender's");
            }
            found = compile(id, current.get());
            if (!found.fingerprint().equals(fingerprint) && !id.subject().isEmpty() && isOfOtherContext(found)) {
                return find(id.withoutSubject(), fingerprint);
            }
            if (!found.fingerprint().equals(fingerprint)) {
                throw new RegistryUnavailableException(
                        "the registry at " + api.url() + " has another schema under the id " + id
                                + " than the sender used; restore the registry, or set contracts.registry.url to the"
                                + " sender's");
            }
            store.put(key, found.schema().toJson());
        }
        cache(fingerprint, found);
        return found.decoder();
    }

    /** Returns the schema of a record without a fingerprint; empty if the registry lacks the id, and it was never seen. */
    Optional<Decoder> find(SchemaId id) throws RegistryUnavailableException {
        Known cached = cached(id);
        Instant now = clock.instant();
        if (cached != null && cached.believed().contains(now)) {
            return Optional.of(forOtherSenders(cached));
        }
        Known earlier = cached == null ? stored(id, key(id)) : cached;
        if (earlier == null) {
            // An id may be stored without its topic.
            earlier = stored(id, key(id.withoutSubject()));
        }
        Known fallback = reused.contains(id) ? null : earlier;
        Period down = outage;
        if (fallback != null && down != null && down.contains(now)) {
            return Optional.of(remember(id, fallback, down));
        }
        Optional<RegisteredSchema> current;
        try {
            current = api.schema(id);
        } catch (RegistryUnavailableException e) {
            if (fallback == null) {
                throw e;
            }
            if (down == null) {
                LOG.warn("Records are decoded with the schemas that are known already, because {}", e.getMessage());
            }
            Period next = startingNow(CONFIRM_INTERVAL);
            outage = next;
            return Optional.of(remember(id, fallback, next));
        }
        if (outage != null) {
            outage = null;
            LOG.info("The registry at {} answers again", api.url());
        }
        if (current.isPresent()) {
            return Optional.of(confirm(id, current.get(), earlier));
        }
        if (reused.contains(id)) {
            throw reusedId(id);
        }
        return earlier == null ? Optional.empty() : Optional.of(remember(id, earlier, startingNow(LOST_INTERVAL)));
    }

    String describeLack(SchemaId id) {
        return "the registry at " + api.url() + " lacks the schema " + id + ", or one that it refers to";
    }

    private Decoder confirm(SchemaId id, RegisteredSchema schema, @Nullable Known earlier)
            throws RegistryUnavailableException {
        Known current = earlier != null && earlier.schema().equals(schema) ? earlier : compile(id, schema);
        // An id that was remembered without a context says nothing about another context.
        boolean isUnrelated = earlier != null && earlier.schema().context().isEmpty() && isOfOtherContext(current);
        if (earlier != null && !isUnrelated && !earlier.fingerprint().equals(current.fingerprint())) {
            reused.add(id);
            throw reusedId(id);
        }
        reused.remove(id);
        // Also makes up for a put that has failed.
        store.put(key(id), schema.toJson());
        return remember(id, current, startingNow(CONFIRM_INTERVAL));
    }

    private RegistryUnavailableException reusedId(SchemaId id) {
        return new RegistryUnavailableException(
                "the registry at " + api.url() + " has given the id " + id
                        + " to another schema; restore the registry, or give up the older records with a seek past them in"
                        + " every encoded topic, and then give contracts.registry.url another name of its host, because ids are remembered by address");
    }

    private @Nullable Known stored(SchemaId id, String key) {
        return store.get(key)
                .flatMap(RegisteredSchema::fromJson)
                .map(schema -> compile(id, schema))
                .orElse(null);
    }

    private Decoder remember(SchemaId id, Known entry, Period believed) {
        cache(id, new Known(entry.schema(), entry.fingerprint(), entry.decoder(), believed));
        return forOtherSenders(entry);
    }

    /** Encrypted bytes can look like a record with other values. */
    private static Decoder forOtherSenders(Known entry) {
        for (RegistryRule rule : entry.schema().rules()) {
            if (rule.type().equals(RuleSets.PAYLOAD_ENCRYPTION)) {
                return (_, _) -> Decoded.unreadable("it is encrypted, and " + RegistryRule.warning(List.of(rule)));
            }
        }
        return entry.decoder();
    }

    private static boolean isOfOtherContext(Known entry) {
        return !entry.schema().context().equals(RegisteredSchema.OWN_CONTEXT);
    }

    /** Asking again would give the same schema, so an unusable one makes its records unreadable and is no outage. */
    private Known compile(SchemaId id, RegisteredSchema schema) {
        if (!schema.rules().isEmpty() && !reused.contains(id)) {
            LOG.warn(
                    "Received records are decoded as they were written, so an encrypted field stays encrypted: schema={}; {}",
                    id,
                    RegistryRule.warning(schema.rules()));
        }
        Period never = startingNow(Duration.ZERO);
        try {
            Compiled compiled = schema.compile(formats);
            Decoder decoder = (body, hasDeclaredNames) ->
                    hasDeclaredNames ? compiled.decodeWithDeclaredNames(body) : compiled.decode(body);
            return new Known(schema, compiled.fingerprint(), decoder, never);
        } catch (InvalidContractException e) {
            Decoded unreadable =
                    Decoded.unreadable("the schema " + id + " cannot be used: " + String.join("; ", e.problems()));
            return new Known(schema, schema.hash(), (_, _) -> unreadable, never);
        }
    }

    private synchronized @Nullable Known cached(Object key) {
        return known.get(key);
    }

    private synchronized void cache(Object key, Known entry) {
        Known replaced = known.put(key, entry);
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

    private String key(SchemaId id) {
        return api.url() + id.path();
    }
}
