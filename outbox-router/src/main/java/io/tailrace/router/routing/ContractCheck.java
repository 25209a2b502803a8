package io.tailrace.router.routing;

import io.tailrace.contract.format.Checked;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.SchemaLabel;
import io.tailrace.contract.header.EncodedHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.name.BoundedCache;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.redact.SecretPaths;
import io.tailrace.router.output.OutgoingRecord;
import io.tailrace.router.routing.SchemaLookup.Known;
import io.tailrace.router.routing.SchemaLookup.Rules;
import io.tailrace.router.routing.SchemaLookup.SchemaStatus;
import io.tailrace.router.routing.SchemaLookup.Unavailable;
import io.tailrace.router.routing.SchemaLookup.Unknown;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/**
 * Checks an event against its contract, and encodes it for the destinations that want that. The payload is parsed
 * once, whatever the number of destinations. Thread-safe.
 */
public final class ContractCheck {

    /** Checks and encodes nothing. */
    public static final ContractCheck NONE = new ContractCheck(Contracts.NONE, _ -> false, SchemaLookup.NONE);

    private static final int MAX_CACHED_TOPICS = 4_096;

    /** The outcome for one event. */
    sealed interface Result {}

    /** @param records in the order in which they were given */
    record Passed(List<OutgoingRecord> records) implements Result {}

    /** @param problem names paths and expectations, and no value */
    record Violated(String problem) implements Result {}

    /** The event was not checked, because a destination has no id for its contract. */
    record LacksId(String topic, Contract contract, SchemaStatus status) implements Result {}

    private final Contracts contracts;
    private final Predicate<String> encodes;
    private final SchemaLookup schemas;
    private final BoundedCache<String, Boolean> encodedTopics = new BoundedCache<>(MAX_CACHED_TOPICS);

    /** @param encodes whether a destination is encoded */
    public ContractCheck(Contracts contracts, Predicate<String> encodes, SchemaLookup schemas) {
        this.contracts = contracts;
        this.encodes = encodes;
        this.schemas = schemas;
    }

    /** False if {@link #apply} would pass the records unchanged. */
    boolean concerns(RowName name, List<String> topics) {
        return this != NONE && (contracts.covers(name) || topics.stream().anyMatch(this::isEncoded));
    }

    /**
     * Whether there is evidence that the registry wants fields of an event encrypted. A missing answer alone is none,
     * because a dead letter may be the last copy of its payload.
     *
     * @param topics returns the event's destinations; it is called only if there is a rule or a tag
     */
    @SuppressWarnings("ReferenceEquality") // NONE is a single instance.
    boolean mayNeedEncryption(RowName name, int version, Supplier<List<String>> topics) {
        if (schemas == SchemaLookup.NONE) {
            return false;
        }
        String event = name.unversioned();
        List<Contract> versions = contracts.all().stream()
                .filter(each -> each.name().equals(event))
                .toList();
        if (versions.isEmpty()) {
            Set<String> ruled = topicsWithRule(contracts.all());
            return !ruled.isEmpty() && topics.get().stream().anyMatch(ruled::contains);
        }
        // A version without a contract may be the very mistake, so the payload can have the shape of any other.
        List<Contract> shapes = contracts.find(name, version).map(List::of).orElse(versions);
        return !topicsWithRule(versions).isEmpty()
                || shapes.stream().anyMatch(each -> each.hasTags() && !isHarmless(each, topics.get()));
    }

    private Set<String> topicsWithRule(List<Contract> some) {
        return some.stream()
                .flatMap(each -> schemas.rulesOf(each).entrySet().stream())
                .filter(answer -> answer.getValue() == Rules.CHANGE_PAYLOAD && isEncoded(answer.getKey()))
                .map(Map.Entry::getKey)
                .collect(Collectors.toSet());
    }

    /** No rule applies to a topic that is not encoded. Without a route, the answer for any topic counts. */
    private boolean isHarmless(Contract contract, List<String> topics) {
        Map<String, Rules> answers = schemas.rulesOf(contract);
        return topics.isEmpty()
                ? answers.containsValue(Rules.HARMLESS)
                : topics.stream().filter(this::isEncoded).allMatch(topic -> answers.get(topic) == Rules.HARMLESS);
    }

    /** @param records the event's records with the payload as it was inserted, one for each destination */
    Result apply(RowName name, int version, List<OutgoingRecord> records) {
        Optional<Contract> contract = contracts.find(name, version);
        // The ids come first, or each attempt of a waiting row would parse its payload again.
        Map<String, Integer> ids = new HashMap<>();
        for (OutgoingRecord record : records) {
            if (contract.isPresent() && isEncoded(record.topic())) {
                SchemaStatus status = schemas.of(record.topic(), contract.get());
                switch (status) {
                    case Known(int id) -> ids.put(record.topic(), id);
                    case Unknown _, Unavailable _ -> {
                        return new LacksId(record.topic(), contract.get(), status);
                    }
                }
            }
        }
        OutgoingRecord first = records.getFirst();
        Optional<Checked> checked =
                contracts.check(name, version, first.headers().textOrNull(HeaderName.CONTENT_TYPE), first.value());
        if (checked.isEmpty()) {
            return withoutContract(name, version, records);
        }
        Bytes body = checked.get().body();
        if (body == null) {
            String what = contract.map(Contract::file).orElseGet(() -> name.unversioned() + " version " + version);
            String doubt =
                    contract.flatMap(Contract::doubt).map(text -> "; " + text).orElse("");
            Checked shown = SecretPaths.of(first.headers()).arePartOfThePayload()
                    ? checked.get().withoutUnknownNames()
                    : checked.get();
            return new Violated(what + ": " + shown.describe() + doubt);
        }
        String contentType = contract.orElseThrow().contentType();
        SchemaLabel label = new SchemaLabel(
                contract.orElseThrow().fingerprint(), checked.get().hasDeclaredNames());
        List<OutgoingRecord> passed = new ArrayList<>(records.size());
        for (OutgoingRecord record : records) {
            Integer id = ids.get(record.topic());
            passed.add(id == null ? record : encode(record, Registry.frame(id, body), contentType, label));
        }
        return new Passed(passed);
    }

    private static OutgoingRecord encode(OutgoingRecord record, Bytes framed, String contentType, SchemaLabel label) {
        return new OutgoingRecord(
                record.topic(), record.key(), framed, EncodedHeaders.of(record.headers(), contentType, label.text()));
    }

    /** A registry's clients read a tombstone without a schema, and nothing else. */
    private Result withoutContract(RowName name, int version, List<OutgoingRecord> records) {
        for (OutgoingRecord record : records) {
            if (record.value() != null && isEncoded(record.topic())) {
                return new Violated(("topic %s is encoded, but the event has no contract: add %s.v%d with the ending"
                                + " .avsc, .proto or .schema.json to contracts.directory, or route it elsewhere")
                        .formatted(record.topic(), name.unversioned(), version));
            }
        }
        return new Passed(records);
    }

    private boolean isEncoded(String topic) {
        return encodedTopics.get(topic, encodes::test);
    }
}
