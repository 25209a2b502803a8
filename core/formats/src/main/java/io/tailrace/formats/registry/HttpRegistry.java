package io.tailrace.formats.registry;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryRule;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaLabel;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.schema.Compiled;
import io.tailrace.formats.schema.Compiled.Source;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.LoadedContract;
import java.nio.ByteBuffer;
import java.time.Clock;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.stream.Stream;

/**
 * A registry that speaks Confluent's HTTP API. Thread-safe.
 *
 * <p>Schemas are compared by their fingerprints. A registry's own lookup by content misses the same schema with another
 * indentation or with {@code avro.java.string}, and "latest" changes under a running router.
 */
public final class HttpRegistry implements Registry {

    private static final Duration TIMEOUT = Duration.ofSeconds(10);

    private static final int MAX_FINGERPRINTS = 4_096;

    private final RegistryApi api;
    private final List<Format> formats;
    private final WriterSchemas writerSchemas;

    /** By the hash of a registry's answer, so that confirming an id compiles nothing. Empty for an unusable schema. */
    private final BoundedCache<String, String> fingerprints = new BoundedCache<>(MAX_FINGERPRINTS);

    /**
     * Creates a client, without contacting the registry.
     *
     * @throws io.tailrace.contract.StartRefused if the settings of TLS cannot be used
     */
    public HttpRegistry(RegistrySettings settings, SchemaStore store, Clock clock, List<Format> formats) {
        this(new RegistryHttp(settings, TIMEOUT), store, clock, formats);
    }

    HttpRegistry(RegistryHttp http, SchemaStore store, Clock clock, List<Format> formats) {
        this.api = new RegistryApi(http);
        this.formats = List.copyOf(formats);
        this.writerSchemas = new WriterSchemas(api, store, clock, this.formats);
    }

    @Override
    public OptionalInt find(String subject, Contract contract) throws RegistryUnavailableException {
        for (int version : api.versionsNewestFirst(subject)) {
            OptionalInt id = api.idOf(subject, version);
            if (id.isPresent() && confirms(id.getAsInt(), contract)) {
                return id;
            }
        }
        return OptionalInt.empty();
    }

    @Override
    public boolean confirms(int id, Contract contract) throws RegistryUnavailableException {
        return api.schema(SchemaId.of(id))
                .filter(schema -> schema.type().equals(loaded(contract).format().registryType()))
                .filter(schema -> fingerprintOf(schema).equals(contract.fingerprint()))
                .isPresent();
    }

    @Override
    public List<RegistryRule> rules(String subject, OptionalInt id, Contract contract)
            throws RegistryUnavailableException {
        Compiled compiled = loaded(contract).compiled();
        List<RegistryRule> own = rulesOf(id, compiled);
        // A failure of the next request must not hide this answer.
        if (RegistryRule.refusal(own).isPresent()) {
            return own;
        }
        List<Integer> versions = api.versionsNewestFirst(subject);
        OptionalInt latest = versions.isEmpty() ? id : api.idOf(subject, versions.getFirst());
        return latest.equals(id)
                ? own
                : Stream.concat(own.stream(), rulesOf(latest, compiled).stream())
                        .distinct()
                        .toList();
    }

    private List<RegistryRule> rulesOf(OptionalInt id, Compiled contract) throws RegistryUnavailableException {
        return id.isEmpty()
                ? List.of()
                : api.schema(SchemaId.of(id.getAsInt()), contract)
                        .map(RegisteredSchema::rules)
                        .orElse(List.of());
    }

    @Override
    public int publish(String subject, Contract contract)
            throws RegistryUnavailableException, InvalidContractException {
        OptionalInt known = find(subject, contract);
        if (known.isPresent()) {
            return known.getAsInt();
        }
        String type = loaded(contract).format().registryType();
        try {
            int id = api.register(
                    subject, draft(type, loaded(contract).compiled().source(), new HashMap<>()));
            if (!confirms(id, contract)) {
                // Some registries take a known text for a known schema, although its references have changed.
                throw new InvalidContractException(("the registry answered with the id %d, which is another schema;"
                                + " if only a file that this one refers to has changed, change a comment in this one too")
                        .formatted(id));
            }
            return id;
        } catch (InvalidContractException e) {
            throw new InvalidContractException(contract.file() + ": " + e.getMessage());
        }
    }

    @Override
    public Decoded decode(Bytes framed, String label) throws RegistryUnavailableException {
        return decode(framed, label, "");
    }

    @Override
    public Decoded decode(Bytes framed, String label, String topic) throws RegistryUnavailableException {
        byte[] bytes = framed.array();
        ByteBuffer buffer = ByteBuffer.wrap(bytes);
        SchemaId id = SchemaId.read(buffer, topic).orElse(null);
        if (id == null) {
            return Decoded.unreadable("the value does not begin with a zero byte and a schema id of four bytes");
        }
        Bytes body = Bytes.of(Arrays.copyOfRange(bytes, buffer.position(), bytes.length));
        SchemaLabel stated = SchemaLabel.parse(label);
        if (!stated.fingerprint().isEmpty()) {
            return writerSchemas.find(id, stated.fingerprint()).decode(body, stated.hasDeclaredNames());
        }
        Optional<WriterSchemas.Decoder> decoder = writerSchemas.find(id);
        return decoder.isPresent()
                ? decoder.get().decode(body, false)
                : Decoded.unreadable(writerSchemas.describeLack(id));
    }

    /** Registers what a schema refers to, each under its name as the subject, and returns what is left to register. */
    private RegistryApi.Draft draft(String type, Source source, Map<String, RegistryApi.Reference> registered)
            throws RegistryUnavailableException, InvalidContractException {
        List<RegistryApi.Reference> references = new ArrayList<>();
        for (Source other : source.references()) {
            RegistryApi.Reference reference = registered.get(other.name());
            if (reference == null) {
                RegistryApi.Draft draft = draft(type, other, registered);
                api.register(other.name(), draft);
                reference = new RegistryApi.Reference(other.name(), other.name(), api.versionOf(other.name(), draft));
                registered.put(other.name(), reference);
            }
            references.add(reference);
        }
        return new RegistryApi.Draft(type, source.text(), references);
    }

    private String fingerprintOf(RegisteredSchema schema) {
        return fingerprints.get(schema.hash(), _ -> {
            try {
                return schema.compile(formats).fingerprint();
            } catch (InvalidContractException _) {
                return "";
            }
        });
    }

    private static LoadedContract loaded(Contract contract) {
        return (LoadedContract) contract;
    }
}
