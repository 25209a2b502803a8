package io.tailrace.router.topology;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.router.destination.SchemaIds;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.ContractCheck;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import java.net.URI;
import java.time.InstantSource;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.Set;
import java.util.stream.IntStream;
import java.util.stream.Stream;

/**
 * Simulates the contracts of all events, and a registry that fails. The destinations {@code a} and {@code d} are
 * encoded. The router learns of ids only through its real {@link SchemaIds}.
 */
public final class SimulatedContracts implements Registry, SchemaStore {

    private static final Set<String> ENCODED = Set.of(
            SimulatedRouter.topics().defaultDestination("a"),
            SimulatedRouter.topics().defaultDestination("d"));

    private final Contracts contracts = new Contracts(Stream.of("a", "b", "c")
            .flatMap(context -> Stream.of(context + ".happened", context + ".halting"))
            .<Contract>map(ListContract::new)
            .toList());

    private final Set<Bytes> violating = new HashSet<>();
    private final Map<String, String> stored = new HashMap<>();

    /** The id of every schema. It rises when the registry is emptied. */
    private int id = 1;

    private boolean isDown;
    private boolean isEmpty;

    /** Returns the payload of an event, by which the contracts know it. */
    public static Bytes payloadOf(String rowId) {
        return Bytes.utf8("\"" + rowId + "\"");
    }

    /** Makes the event violate its contract. It may be inserted later. */
    public void violate(String rowId) {
        violating.add(payloadOf(rowId));
    }

    /** Accepts the event again, as if an operator had mended its contract. */
    public void mend(String rowId) {
        violating.remove(payloadOf(rowId));
    }

    public void beginOutage() {
        isDown = true;
    }

    /** The registry loses its schemas. */
    public void empty() {
        isEmpty = true;
        id++;
    }

    /** Ends an outage, and publishes the contracts. */
    public void restoreRegistry() {
        isDown = false;
        isEmpty = false;
    }

    /** Says what is wrong with a delivered event; empty if nothing is. */
    public Optional<String> faultOf(TopicRecord delivery) {
        Bytes payload = payloadOf(delivery.headers().text(HeaderName.CE_ID).orElseThrow());
        if (violating.contains(payload)) {
            return Optional.of("violates its contract");
        }
        boolean isEncoded = ENCODED.contains(delivery.topic());
        // An id of an emptied registry stays in use until the next confirmation.
        boolean hasValue = isEncoded
                ? IntStream.rangeClosed(1, id)
                        .anyMatch(each -> Objects.equals(Registry.frame(each, payload), delivery.value()))
                : Objects.equals(payload, delivery.value());
        return hasValue && isEncoded == delivery.headers().has(HeaderName.ENCODED)
                ? Optional.empty()
                : Optional.of("has the wrong encoding in " + delivery.topic());
    }

    /** Returns the check of a router that has just started. Its background work happens at each lookup. */
    ContractCheck newCheck(RouterMetrics metrics, InstantSource clock) {
        var source = new SchemaIds.Source(this, URI.create("http://nowhere"), (topic, _) -> topic, this);
        SchemaIds ids = new SchemaIds(source, metrics, clock, () -> {});
        return new ContractCheck(contracts, ENCODED::contains, (topic, contract) -> {
            do {
                ids.of(topic, contract);
            } while (ids.checkNext());
            return ids.of(topic, contract);
        });
    }

    @Override
    public OptionalInt find(String subject, Contract contract) throws RegistryUnavailableException {
        if (isDown) {
            throw new RegistryUnavailableException("simulated");
        }
        return isEmpty ? OptionalInt.empty() : OptionalInt.of(id);
    }

    @Override
    public boolean confirms(int known, Contract contract) throws RegistryUnavailableException {
        return find("", contract).equals(OptionalInt.of(known));
    }

    @Override
    public int publish(String subject, Contract contract) {
        throw new AssertionError("a router only reads");
    }

    @Override
    public Decoded decode(Bytes framed, String label) {
        throw new AssertionError("a router does not decode");
    }

    @Override
    public Optional<String> get(String key) {
        return Optional.ofNullable(stored.get(key));
    }

    @Override
    public void put(String key, String text) {
        stored.put(key, text);
    }

    /** Refuses the payloads that are listed as violating. */
    private final class ListContract implements Contract {

        private final String name;

        private ListContract(String name) {
            this.name = name;
        }

        @Override
        public String name() {
            return name;
        }

        @Override
        public int version() {
            return 1;
        }

        @Override
        public String file() {
            return name + ".v1.avsc";
        }

        @Override
        public String recordName() {
            return name;
        }

        @Override
        public String fingerprint() {
            return name;
        }

        @Override
        public String contentType() {
            return "application/simulated";
        }

        @Override
        public List<String> secretPaths() {
            return List.of();
        }

        @Override
        public Checked check(Bytes json) {
            return violating.contains(json) ? Checked.violates("id", "another") : Checked.fits(json);
        }
    }
}
