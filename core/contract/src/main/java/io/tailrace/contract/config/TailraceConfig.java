package io.tailrace.contract.config;

import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.schedule.Schedule;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * The complete configuration of one Tailrace process.
 *
 * <p>A configuration may have several sources. Code that works on one database, such as an engine or executor, receives
 * the single-source copy from {@link #of(SourceConfig)}.
 *
 * <p>Read a configuration from a file or {@code Properties}. This record and those of its sections gain a component
 * with each new key, so their constructors may change in any release.
 *
 * @param sources at least one, in file order, with distinct names and tables
 * @param subscriptions sorted by name, with distinct names
 * @param inbound those of all sources, also in a single-source copy; sorted by name
 * @param schedules those of all sources, also in a single-source copy
 * @param limits with distinct names; each source is counted separately
 * @param stated which keys were written, and which were left to defaults
 */
public record TailraceConfig(
        Namespace namespace,
        List<SourceConfig> sources,
        KafkaConfig kafka,
        TopicsConfig topics,
        OutboxConfig outbox,
        EngineConfig engine,
        RouterConfig router,
        ExecutorConfig executor,
        List<SubscriptionConfig> subscriptions,
        List<InboundConfig> inbound,
        ContractsConfig contracts,
        RedactConfig redact,
        RetentionConfig retention,
        HttpConfig http,
        ConsoleConfig console,
        VerifyConfig verify,
        List<Schedule> schedules,
        List<LimitConfig> limits,
        StatedSettings stated) {

    public TailraceConfig {
        Objects.requireNonNull(namespace, "namespace");
        sources = List.copyOf(sources);
        Objects.requireNonNull(kafka, "kafka");
        Objects.requireNonNull(topics, "topics");
        Objects.requireNonNull(outbox, "outbox");
        Objects.requireNonNull(engine, "engine");
        Objects.requireNonNull(router, "router");
        Objects.requireNonNull(executor, "executor");
        subscriptions = List.copyOf(subscriptions);
        inbound = List.copyOf(inbound);
        // Here, so that no copy with other redaction settings loses the secrets of the contracts.
        redact = contracts.addSecretsTo(Objects.requireNonNull(redact, "redact"));
        Objects.requireNonNull(retention, "retention");
        Objects.requireNonNull(http, "http");
        Objects.requireNonNull(console, "console");
        Objects.requireNonNull(verify, "verify");
        schedules = List.copyOf(schedules);
        limits = List.copyOf(limits);
        if (limits.stream().map(LimitConfig::name).distinct().count() < limits.size()) {
            throw new IllegalArgumentException("two limits have the same name; rename one of them");
        }
        if (sources.isEmpty()) {
            throw new IllegalArgumentException("a configuration needs at least one source");
        }
        Map<String, SourceConfig> sourcesByPath = new LinkedHashMap<>();
        for (SourceConfig source : sources) {
            sourcesByPath.put("sources[%d]".formatted(sourcesByPath.size()), source);
        }
        SourceConflicts.find(sourcesByPath).forEach((path, problem) -> {
            throw new IllegalArgumentException(path + " " + problem);
        });
    }

    /** Returns a copy with the given outbox settings. */
    public TailraceConfig with(OutboxConfig events) {
        return withSection(events);
    }

    /** Returns a copy with the given redaction settings. */
    public TailraceConfig with(RedactConfig secrets) {
        return withSection(secrets);
    }

    /** Returns a copy with the given retention settings. */
    public TailraceConfig with(RetentionConfig changed) {
        return withSection(changed);
    }

    /** Returns a copy with the given router settings. */
    public TailraceConfig with(RouterConfig changed) {
        return withSection(changed);
    }

    /** Returns a copy with the given Kafka settings. */
    public TailraceConfig with(KafkaConfig changed) {
        return withSection(changed);
    }

    /** Returns a copy with the given executor settings. */
    public TailraceConfig with(ExecutorConfig changed) {
        return withSection(changed);
    }

    /** Returns a copy with the given topic settings. */
    public TailraceConfig with(TopicsConfig changed) {
        return withSection(changed);
    }

    TailraceConfig stating(StatedSettings changed) {
        return withSection(changed);
    }

    private TailraceConfig withSection(Object section) {
        Objects.requireNonNull(section, "section");
        return new TailraceConfig(
                namespace,
                sources,
                section instanceof KafkaConfig other ? other : kafka,
                section instanceof TopicsConfig other ? other : topics,
                section instanceof OutboxConfig other ? other : outbox,
                engine,
                section instanceof RouterConfig other ? other : router,
                section instanceof ExecutorConfig other ? other : executor,
                subscriptions,
                inbound,
                contracts,
                section instanceof RedactConfig other ? other : redact,
                section instanceof RetentionConfig other ? other : retention,
                http,
                console,
                verify,
                schedules,
                limits,
                section instanceof StatedSettings other ? other : stated);
    }

    /** Returns a copy with the given subscriptions. */
    public TailraceConfig subscribing(List<SubscriptionConfig> newSubscriptions) {
        return withLists(sources, newSubscriptions, schedules, limits);
    }

    /** Returns a copy with the given schedules. */
    public TailraceConfig scheduling(List<Schedule> newSchedules) {
        return withLists(sources, subscriptions, newSchedules, limits);
    }

    /** Returns a copy with the given limits. */
    public TailraceConfig limiting(List<LimitConfig> newLimits) {
        return withLists(sources, subscriptions, schedules, newLimits);
    }

    private TailraceConfig withLists(
            List<SourceConfig> newSources,
            List<SubscriptionConfig> newSubscriptions,
            List<Schedule> newSchedules,
            List<LimitConfig> newLimits) {
        return new TailraceConfig(
                namespace,
                newSources,
                kafka,
                topics,
                outbox,
                engine,
                router,
                executor,
                newSubscriptions,
                inbound,
                contracts,
                redact,
                retention,
                http,
                console,
                verify,
                newSchedules,
                newLimits,
                stated);
    }

    /** Returns what the subscriptions and limits lack that wait for the declarations of handlers. */
    public List<Problem> incomplete() {
        return stated.incomplete(this);
    }

    public List<String> subscriptionNames() {
        return subscriptions.stream().map(SubscriptionConfig::name).toList();
    }

    /** Returns the webhooks of the subscriptions that have one, sorted by the subscription's name. */
    public Map<String, WebhookConfig> subscriptionWebhooks() {
        Map<String, WebhookConfig> webhooks = new TreeMap<>();
        subscriptions.forEach(each -> each.webhook().ifPresent(webhook -> webhooks.put(each.name(), webhook)));
        return webhooks;
    }

    /** Returns the names of all channels: events, commands, then each subscription. */
    public List<String> channels() {
        return Stream.concat(Stream.of(Topics.EVENTS, Topics.COMMANDS), subscriptionNames().stream())
                .toList();
    }

    /** Returns a copy with only the given source. */
    public TailraceConfig of(SourceConfig source) {
        return of(List.of(source));
    }

    /** Returns a copy with the given sources. */
    public TailraceConfig of(List<SourceConfig> newSources) {
        return withLists(newSources, subscriptions, schedules, limits);
    }

    /** Returns one single-source configuration per source, in the order of {@link #sources}. */
    public List<TailraceConfig> eachSource() {
        return sources.stream().map(this::of).toList();
    }

    /**
     * Returns the only source.
     *
     * @throws IllegalStateException if there are several; select one with {@link #of(SourceConfig)}
     */
    public SourceConfig source() {
        if (sources.size() != 1) {
            throw new IllegalStateException(
                    "one source database is expected, but there are several sources (%s): use the configuration of one of them"
                            .formatted(sources.stream().map(SourceConfig::name).collect(Collectors.joining(", "))));
        }
        return sources.getFirst();
    }

    public Topics topicNames() {
        return new Topics(namespace);
    }

    /** Returns the replication slot name of the only source. */
    public String slot() {
        return namespace.slot(source().name());
    }

    /** Returns the publication name of the only source. */
    public String publication() {
        return namespace.publication(source().name());
    }

    /** Returns the {@code ce_source} header value of the only source. */
    public String ceSource() {
        return namespace.source(source().name());
    }
}
