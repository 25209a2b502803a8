package io.tailrace.executor.consumer;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Versions;
import io.tailrace.kafka.topic.OperationsTopic;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Stores the command names behind each digest that {@link PeerDiscovery} advertises. The operations topic has {@code
 * patterns/<group>/<digest>}, whose value is {@link Handlers#namesWithVersions}, one a line. Stateless.
 *
 * @param config a configuration with exactly one source
 */
public record AnnouncedHandlers(TailraceConfig config) {

    private static final Pattern RANGED = Pattern.compile("(\\S+) v(\\d+)(?: to v(\\d+))?");

    /** Stands for another executor's handler, so that {@link Handlers#find} decides here as it does there. */
    private record Elsewhere(Set<String> names, Optional<Versions> versions) implements ExternalHandler {
        @Override
        public Result call(ExternalContext command) {
            throw new UnsupportedOperationException("another executor has this handler");
        }
    }

    public void announce(Handlers own) {
        OperationsTopic operations = new OperationsTopic(config);
        if (!own.names().isEmpty() && !operations.read(prefix()).containsKey(own.digest())) {
            operations.write(prefix(), Map.of(own.digest(), String.join("\n", own.namesWithVersions())));
        }
    }

    /**
     * Returns a test of whether one of these sets of handlers takes a command name. It is empty if a set is not announced,
     * because its executors have only just started or are of an earlier release.
     */
    public Optional<Predicate<String>> handledBy(Set<String> digests) {
        Map<String, String> announced = new OperationsTopic(config).read(prefix());
        if (!announced.keySet().containsAll(digests)) {
            return Optional.empty();
        }
        List<Handlers> sets = announced.entrySet().stream()
                .filter(entry -> digests.contains(entry.getKey()))
                .map(entry -> parse(entry.getValue()))
                .toList();
        return Optional.of(name -> sets.stream().anyMatch(set -> set.find(name).isPresent()));
    }

    private String prefix() {
        return OperationsKey.PATTERNS.prefix(ExecutorConsumer.commandGroup(config));
    }

    private static Handlers parse(String text) {
        Handlers.Builder handlers = Handlers.builder();
        for (String line : text.lines().toList()) {
            Matcher ranged = RANGED.matcher(line);
            if (ranged.matches()) {
                int from = Integer.parseInt(ranged.group(2));
                int to = ranged.group(3) == null ? from : Integer.parseInt(ranged.group(3));
                handlers.add(new Elsewhere(Set.of(ranged.group(1)), Optional.of(Versions.between(from, to))));
            } else {
                handlers.addWebhook(line, new Elsewhere(Set.of(line), Optional.empty()));
            }
        }
        return handlers.build();
    }
}
