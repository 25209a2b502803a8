package io.tailrace.executor;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.Release;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.schema.PatternDeclaration;
import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/** Completes a configuration with the subscriptions, limits and retry policies that handlers declare. Stateless. */
public final class DeclaredSettings {
    private DeclaredSettings() {}

    /**
     * Returns the configuration in effect. The given one wins key by key, and a subscription without {@code events}
     * takes the patterns of its handlers. Applying the same handlers to the result changes nothing.
     *
     * @throws StartRefused with each invalid declaration
     */
    public static TailraceConfig apply(TailraceConfig config, Handlers handlers) {
        Map<List<String>, Object> declared = new LinkedHashMap<>(handlers.declared());
        for (String name : handlers.events().subscriptions()) {
            if (handlers.events().hasMethod(name)
                    || (!config.subscriptionNames().contains(name) && isIntended(name, config, handlers))) {
                declared.putIfAbsent(
                        List.of("subscriptions", name, "events"),
                        handlers.events().patterns(name));
            }
        }
        return ConfigReader.complete(config, declared).match(complete -> complete, problems -> {
            throw new StartRefused(problems.stream()
                    .map(problem -> problem + " (with the settings that handlers declare)")
                    .toList());
        });
    }

    /**
     * Returns the patterns that an application declares before its first row. Without an executor, it speaks only for the
     * subscriptions whose patterns come from its handlers, because the executors may have other settings.
     */
    public static PatternDeclaration patterns(TailraceConfig configured, Handlers handlers, boolean runsExecutor) {
        TailraceConfig config;
        try {
            config = apply(configured, handlers);
        } catch (StartRefused refusedByEachExecutor) {
            return new PatternDeclaration(new Release(configured, List.of()), List.of(), runsExecutor);
        }
        Set<String> handled = new TreeSet<>(handlers.events().subscriptions());
        if (runsExecutor) {
            handled.addAll(config.subscriptionWebhooks().keySet());
        }
        return new PatternDeclaration(
                new Release(config, List.copyOf(handled)),
                handled.stream()
                        .filter(name ->
                                runsExecutor || !configured.subscriptionNames().contains(name))
                        .toList(),
                runsExecutor);
    }

    /**
     * A mistyped name would handle all retained events again. An implementation of {@code EventHandler} therefore
     * creates a subscription only if it names its events, and the configuration has no list from which it is missing.
     */
    private static boolean isIntended(String name, TailraceConfig config, Handlers handlers) {
        List<String> section = List.of("subscriptions", name);
        return config.stated().omitsEventsOf(name)
                || handlers.declared().keySet().stream()
                        .anyMatch(path -> Collections.indexOfSubList(path, section) == 0)
                || (config.subscriptions().isEmpty()
                        && !handlers.events().patterns(name).contains("*"));
    }
}
