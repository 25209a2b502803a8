package io.tailrace.operations.trace;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.replay.DeadLetterAdmin;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Function;
import java.util.stream.Collectors;

/**
 * Finds the delivery history of an event or command by its id, and lists the ordering keys that have waiting rows. A
 * server that fails leaves a gap in the result instead of an exception. Keep the instance: it reads the router's
 * changelog once and then follows it. Thread-safe.
 */
public final class RowTracer {

    private static final Duration KAFKA_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration TRACE_TIMEOUT = Duration.ofMinutes(1);

    private final TailraceConfig config;
    private final DeadLetterAdmin letters;
    private final Function<SourceConfig, OperatorDatabase> databases;
    private final EventLanes lanes;

    /** Read only for the tenants, which inbox rows lack. */
    private final EventLanes subscriptionLanes;

    private final Map<String, TableRows> tables = new ConcurrentHashMap<>();

    public RowTracer(TailraceConfig config, DeadLetterAdmin letters) {
        this(config, letters, OperatorDatabase::forConsole);
    }

    public RowTracer(
            TailraceConfig config, DeadLetterAdmin letters, Function<SourceConfig, OperatorDatabase> databases) {
        this.databases = databases;
        this.config = config.with(ClientSettings.withShortTimeouts(config.kafka(), KAFKA_TIMEOUT));
        this.letters = letters;
        this.lanes = new EventLanes(this.config, Set.of(Topics.EVENTS));
        this.subscriptionLanes = new EventLanes(
                this.config,
                config.subscriptions().stream().map(SubscriptionConfig::name).collect(Collectors.toSet()));
    }

    static Duration readTimeout(TailraceConfig config) {
        return ClientSettings.callTimeout(config.kafka(), KAFKA_TIMEOUT);
    }

    /**
     * Lists the waiting keys of all channels and sources, with the tenant of each head.
     *
     * @param tenant selects the keys in which any waiting row has this tenant
     */
    public WaitingKey.Listing keys(Optional<String> key, Optional<String> tenant) {
        return inEachSpelling(key, tenant, this::allKeys);
    }

    private List<WaitingKey> allKeys(KeySearch search) {
        List<WaitingKey> routed = new ArrayList<>();
        search.gaps.attempt(KeySearch.LANES, () -> routed.addAll(search.inRouter(lanes)));
        List<WaitingKey> all = new ArrayList<>();
        for (SourceConfig source : config.sources()) {
            search.gaps.attempt(
                    source.name(), () -> all.addAll(search.inTables(source, tables(source), subscriptionLanes)));
        }
        all.addAll(routed);
        return all;
    }

    private WaitingKey.Listing inEachSpelling(
            Optional<String> key, Optional<String> tenant, Function<KeySearch, List<WaitingKey>> read) {
        List<WaitingKey.Listing> parts = new ArrayList<>();
        // A key in which both spellings of the tenant wait is found twice.
        Set<List<?>> seen = new HashSet<>();
        for (Optional<String> keySpelling : TypedText.spellings(key)) {
            for (Optional<String> tenantSpelling : TypedText.spellings(tenant)) {
                KeySearch search = new KeySearch(config, letters, keySpelling, tenantSpelling);
                List<WaitingKey> keys = read.apply(search).stream()
                        .filter(each -> seen.add(List.of(
                                each.channel(),
                                each.source(),
                                each.key(),
                                each.head().id())))
                        .toList();
                parts.add(new WaitingKey.Listing(keys, search.gaps.list()));
            }
        }
        return WaitingKey.Listing.merge(parts);
    }

    /**
     * The part of {@link #keys} for one source's commands and subscriptions. Throws if the database fails. Only Kafka
     * knows the tenants of a subscription's events, and leaves a gap if it fails.
     */
    public WaitingKey.Listing tableKeys(SourceConfig source, Optional<String> key, Optional<String> tenant) {
        return inEachSpelling(key, tenant, search -> search.inTables(source, tables(source), subscriptionLanes));
    }

    /** Reads only the database, so the heads of subscriptions lack their tenant. Throws if it fails. */
    public WaitingKey.Listing tableKeys(SourceConfig source, Optional<String> key) {
        List<String> gaps = new ArrayList<>();
        return new WaitingKey.Listing(tables(source).keys(key, gaps), gaps);
    }

    /** The part of {@link #keys} for events in the router. Throws if Kafka fails. */
    public WaitingKey.Listing eventKeys(Optional<String> key, Optional<String> tenant) {
        return inEachSpelling(key, tenant, search -> search.inRouter(lanes));
    }

    /** Reads no dead letters, so the heads of stopped keys lack their tenant. Throws if Kafka fails. */
    public WaitingKey.Listing eventKeys(Optional<String> key) {
        List<String> gaps = new ArrayList<>();
        List<WaitingKey> keys = lanes.read(gaps).queues(key, Optional.empty(), gaps).stream()
                .map(WaitingEvents.Queue::summary)
                .sorted(WaitingKey.URGENCY)
                .toList();
        return new WaitingKey.Listing(keys, gaps);
    }

    /** Returns the topic that {@link #eventKeys} reads. */
    public String eventKeysTopic() {
        return lanes.topic();
    }

    private TableRows tables(SourceConfig source) {
        return tables.computeIfAbsent(source.name(), _ -> new TableRows(config.of(source), databases.apply(source)));
    }

    /**
     * @param id a row id or a letter id
     * @param withPayload whether to include the payload, the application's header values and whole errors
     */
    public RowTrace trace(String id, boolean withPayload) {
        try (RowLookup lookup = open()) {
            return lookup.trace(id, withPayload, Deadline.after(TRACE_TIMEOUT));
        }
    }

    /** Begins an answer that covers several rows. */
    public RowLookup open() {
        return new RowLookup(config, this::tables, lanes, letters);
    }

    /** Returns the configuration with the short Kafka timeouts that suit a waiting person. */
    public TailraceConfig config() {
        return config;
    }

    public OperatorDatabase database(SourceConfig source) {
        return databases.apply(source);
    }
}
