package io.tailrace.router.destination;

import io.tailrace.contract.format.Contract;
import io.tailrace.contract.format.SchemaStore;
import io.tailrace.router.routing.SchemaLookup.Rules;
import java.net.URI;
import java.util.HashMap;
import java.util.Map;
import java.util.NavigableMap;
import java.util.TreeMap;
import java.util.stream.Collectors;

/**
 * Remembers which contracts the registry refuses, and whose tags it has found harmless, so that a dead letter needs no
 * lookup. All routers share one entry of the store, which an installation without rules and tags never writes.
 *
 * <p>The entry has lines of the form {@code <event> <version> <topic> <answer>}. The answer is {@code refused}, or the hash
 * of the harmless files. Routers can overwrite each other's lines, but each repeats its own at its next check.
 *
 * <p>{@link #of} is thread-safe and never blocks. One thread calls the other methods.
 */
final class RuleAnswers {

    private static final String REFUSED = "refused";
    private static final String NONE = "";

    private final SchemaStore store;
    private final String storeKey;

    /** These override the stored answers, because the store may not be writable. */
    private final Map<String, String> own = new HashMap<>();

    private Map<String, String> stored = Map.of();

    /** Replaced, never changed. */
    private volatile NavigableMap<String, String> all = new TreeMap<>();

    RuleAnswers(SchemaStore store, URI registry) {
        this.store = store;
        this.storeKey = "answers " + registry;
    }

    /** Returns the answers by topic. */
    Map<String, Rules> of(Contract contract) {
        String prefix = key(contract, "");
        Map<String, Rules> byTopic = new HashMap<>();
        all.subMap(prefix, prefix + Character.MAX_VALUE).forEach((key, answer) -> {
            if (answer.equals(REFUSED)) {
                byTopic.put(key.substring(prefix.length()), Rules.CHANGE_PAYLOAD);
            } else if (answer.equals(contract.sourceHash())) {
                byTopic.put(key.substring(prefix.length()), Rules.HARMLESS);
            }
        });
        return byTopic;
    }

    void setRefused(String topic, Contract contract) {
        set(key(contract, topic), REFUSED);
    }

    void setAccepted(String topic, Contract contract, boolean isRegistered) {
        set(key(contract, topic), isRegistered && contract.hasTags() ? contract.sourceHash() : NONE);
    }

    /** Takes over the answers that earlier and other routers have stored. */
    void read() {
        Map<String, String> lines = new HashMap<>();
        store.get(storeKey)
                .orElse("")
                .lines()
                .filter(line -> line.contains(" "))
                .forEach(line -> {
                    int last = line.lastIndexOf(' ');
                    lines.put(line.substring(0, last), line.substring(last + 1));
                });
        stored = lines;
        merge();
    }

    private void set(String key, String answer) {
        // First, because the store may block.
        if (!answer.equals(own.put(key, answer))) {
            merge();
        }
        if (!answer.equals(stored.getOrDefault(key, NONE))) {
            read();
            // Only this line, because another router may have a later answer for the others.
            Map<String, String> lines = new TreeMap<>(stored);
            lines.put(key, answer);
            store.put(
                    storeKey,
                    lines.entrySet().stream()
                            .filter(line -> !line.getValue().equals(NONE))
                            .map(line -> line.getKey() + " " + line.getValue())
                            .collect(Collectors.joining("\n")));
            read();
        }
    }

    private void merge() {
        NavigableMap<String, String> merged = new TreeMap<>(stored);
        merged.putAll(own);
        merged.values().removeIf(NONE::equals);
        all = merged;
    }

    private static String key(Contract contract, String topic) {
        return contract.name() + " " + contract.version() + " " + topic;
    }
}
