package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Stream;

/** Reads the section {@code inbound}, and checks its entries against the sources, the topics and the routes. */
final class InboundReader {

    private final Topics topics;
    private final List<String> sources;
    private final List<String> subscriptions;

    /** The entry that reads each topic, by source and topic. A source has one position for a partition. */
    private final Map<List<String>, String> readers = new HashMap<>();

    private InboundReader(Topics topics, List<String> sources, List<String> subscriptions) {
        this.topics = topics;
        this.sources = sources;
        this.subscriptions = subscriptions;
    }

    static List<Value<InboundConfig>> read(
            ConfigSection all,
            Value<Namespace> namespace,
            Value<List<SourceConfig>> sources,
            Value<RouterConfig> router,
            Set<String> subscriptions) {
        Map<ConfigSection, Value<InboundConfig>> entries = new LinkedHashMap<>();
        all.sections().forEach((name, section) -> entries.put(section, section.build(() -> readEntry(name, section))));
        if (entries.isEmpty() || namespace.orNull() == null || sources.orNull() == null) {
            return List.copyOf(entries.values());
        }
        InboundReader reader = new InboundReader(
                new Topics(namespace.get()),
                sources.get().stream().map(SourceConfig::name).toList(),
                List.copyOf(subscriptions));
        entries.forEach((section, entry) -> {
            if (entry.orNull() != null) {
                reader.checkEntry(section, entry.get());
            }
        });
        if (router.orNull() != null) {
            reader.checkRules(all, router.get().routes());
        }
        return List.copyOf(entries.values());
    }

    private static InboundConfig readEntry(String name, ConfigSection section) {
        return new InboundConfig(
                name,
                Stream.of(section.get(ConfigKeys.INBOUND_TOPICS).split(",", -1))
                        .map(String::strip)
                        .toList(),
                section.get(ConfigKeys.INBOUND_EVENT_NAME),
                section.get(ConfigKeys.INBOUND_TRUST_ROLES),
                section.get(ConfigKeys.INBOUND_ENCODING),
                section.value(ConfigKeys.INBOUND_EVENT_ID).optional(),
                section.value(ConfigKeys.INBOUND_KEY).optional(),
                section.value(ConfigKeys.INBOUND_SOURCE).optional());
    }

    private void checkEntry(ConfigSection section, InboundConfig entry) {
        String source = entry.source().orElse(sources.size() == 1 ? sources.getFirst() : "");
        if (!sources.contains(source)) {
            section.report(
                    "must name the source that stores its events; set source to " + String.join(" or ", sources));
        }
        String key = ConfigKeys.INBOUND_TOPICS.name();
        for (String topic : entry.topics()) {
            if (topics.isReserved(topic, subscriptions) || Topics.isPrivate(topic)) {
                section.report(
                        key,
                        "names the internal topic %s; name a topic to which the sender publishes".formatted(topic));
            }
            String other = readers.putIfAbsent(List.of(source, topic), entry.name());
            if (other != null) {
                section.report(key, "names %s, which inbound.%s already reads; remove one".formatted(topic, other));
            }
        }
    }

    /** Without {@code inbound}, a rule may name the private topic, because earlier releases allowed that. */
    private void checkRules(ConfigSection all, RoutesConfig routes) {
        routes.rules().stream()
                .filter(rule -> Stream.of(rule.topic(), rule.legacyTopic())
                        .anyMatch(topic ->
                                topic.filter(topics.inboundEvents()::equals).isPresent()))
                .forEach(rule -> all.report("needs the topic %s for itself; give the rule for %s another topic"
                        .formatted(topics.inboundEvents(), rule.pattern())));
    }
}
