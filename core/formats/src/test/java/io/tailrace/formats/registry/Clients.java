package io.tailrace.formats.registry;

import io.tailrace.contract.config.Secret;
import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.Decoded;
import io.tailrace.contract.format.InvalidContractException;
import io.tailrace.contract.format.Registry;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.contract.format.RegistryUnavailableException;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.contract.record.Bytes;
import io.tailrace.formats.avro.AvroFormat;
import io.tailrace.formats.json.JsonSchemaFormat;
import io.tailrace.formats.proto.ProtoFormat;
import io.tailrace.formats.schema.Format;
import io.tailrace.formats.schema.LoadedContract;
import io.tailrace.testkit.MutableClock;
import java.net.URI;
import java.time.Duration;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;

/** Creates the clients of one test, which share a clock and a store as the starts of one installation do. */
final class Clients implements SchemaStore {

    /** Only ends a test that hangs. */
    private static final Duration PATIENT = Duration.ofMinutes(2);

    private static final List<Format> FORMATS = List.of(new AvroFormat(), new JsonSchemaFormat(), new ProtoFormat());

    private final MutableClock clock = MutableClock.at(Instant.parse("2026-01-01T00:00:00Z"));
    private final Map<String, String> stored = new ConcurrentHashMap<>();

    static RegistrySettings settings(URI url, Optional<Secret> authorization, Map<String, String> ssl) {
        Map<String, Secret> values = new HashMap<>();
        ssl.forEach((name, value) -> values.put(name, Secret.of(value)));
        return new RegistrySettings(url, authorization, values);
    }

    /** Returns a record with one field. */
    static String avsc(String field, String type) {
        return "{\"type\":\"record\",\"name\":\"Order\",\"fields\":[{\"name\":\"" + field + "\",\"type\":\"" + type
                + "\"}]}";
    }

    static Contract avro(String field, String type) throws InvalidContractException {
        return contract("order.v1.avsc", Map.of("order.v1.avsc", avsc(field, type)));
    }

    static Contract contract(String file, Map<String, String> files) throws InvalidContractException {
        Format format = FORMATS.stream()
                .filter(each -> file.endsWith(each.ending()))
                .findFirst()
                .orElseThrow();
        return new LoadedContract("order", 1, file, format, format.compile(file, files, "order"));
    }

    static Bytes encode(int id, Contract contract, String json) {
        return Registry.frame(
                id, Objects.requireNonNull(contract.check(Bytes.utf8(json)).body()));
    }

    /** Returns the JSON, or why there is none. */
    static String decode(Registry registry, Bytes framed) throws RegistryUnavailableException {
        return decode(registry, framed, "");
    }

    static String decode(Registry registry, Bytes framed, String label) throws RegistryUnavailableException {
        Decoded decoded = registry.decode(framed, label);
        Bytes json = decoded.json();
        return json == null ? decoded.problem() : json.utf8();
    }

    Registry of(URI url) {
        return of(settings(url, Optional.empty(), Map.of()));
    }

    Registry of(RegistrySettings settings) {
        return of(settings, PATIENT);
    }

    Registry of(RegistrySettings settings, Duration timeout) {
        return new HttpRegistry(new RegistryHttp(settings, timeout), this, clock, FORMATS);
    }

    void pass(Duration time) {
        clock.advance(time);
    }

    @Override
    public Optional<String> get(String key) {
        return Optional.ofNullable(stored.get(key));
    }

    @Override
    public void put(String key, String text) {
        stored.put(key, text);
    }
}
