package io.tailrace.router.destination;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.ConcurrentSkipListSet;
import java.util.stream.Stream;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Holds what the router knows about its channels: which subscriptions exist, which can be served, and why the others
 * wait. {@code ChannelTopicMonitor} updates it, and stream threads read it without blocking. Thread-safe.
 */
public final class ChannelStates {

    private static final Logger LOG = LoggerFactory.getLogger(ChannelStates.class);

    /**
     * The result of one check of the topics.
     *
     * @param topicIds of the topics that exist with the right settings
     * @param usable the subscriptions whose topics can all be used
     * @param problems why a subscription waits; lacks those that wait only for a topic being created
     * @param wrongSettings by topic, with the commands that correct them
     */
    public record Snapshot(
            Map<String, String> topicIds,
            Set<String> usable,
            Map<String, String> problems,
            Map<String, String> wrongSettings) {}

    /** Those that are configured, and those whose retry topic a stream thread was assigned. */
    private final Set<String> subscriptions = new ConcurrentSkipListSet<>();

    private final Map<String, String> offsetProblems = new ConcurrentHashMap<>();
    private volatile Snapshot snapshot = new Snapshot(Map.of(), Set.of(), Map.of(), Map.of());

    public ChannelStates(TailraceConfig config) {
        subscriptions.addAll(config.subscriptionNames());
    }

    /** Whether rows of the channel may be dispatched. The {@link IntakeGate} guards the topics of commands. */
    public boolean canDispatch(String channel) {
        return channel.equals(Topics.COMMANDS) || snapshot.usable().contains(channel);
    }

    /** Returns the subscriptions that can be served, including those that the configuration lacks. */
    public List<String> usableSubscriptions() {
        return List.copyOf(snapshot.usable());
    }

    /** Returns why a topic that was recreated with wrong settings must not be used. */
    public Optional<String> wrongSettingsOf(String topic) {
        return Optional.ofNullable(snapshot.wrongSettings().get(topic));
    }

    /** Describes the subscriptions that wait in one line; empty if there are none. */
    public Optional<String> describeWaiting() {
        return problems().entrySet().stream()
                .map(each -> "the retries and dead letters of subscription %s wait: %s"
                        .formatted(each.getKey(), each.getValue()))
                .reduce((one, other) -> one + "; " + other);
    }

    /** Returns events, commands and all subscriptions. */
    public List<String> channels() {
        return Stream.concat(Stream.of(Topics.EVENTS, Topics.COMMANDS), subscriptions.stream())
                .toList();
    }

    public List<String> subscriptions() {
        return List.copyOf(subscriptions);
    }

    public void add(String subscription) {
        subscriptions.add(subscription);
    }

    public void remove(String subscription) {
        subscriptions.remove(subscription);
        offsetProblems.remove(subscription);
    }

    /** Returns the same object until something changes. */
    public Snapshot snapshot() {
        return snapshot;
    }

    public Map<String, String> problems() {
        Map<String, String> all = new TreeMap<>(offsetProblems);
        all.putAll(snapshot.problems());
        return all;
    }

    /** Called by one thread. Logs once when a subscription begins to wait, and once when that ends. */
    public void update(Snapshot next) {
        Snapshot before = snapshot;
        if (next.equals(before)) {
            return;
        }
        snapshot = next;
        next.problems().forEach((name, problem) -> {
            if (!before.problems().containsKey(name)) {
                logWaiting(name, problem);
            }
        });
        before.problems().keySet().stream()
                .filter(next.usable()::contains)
                .forEach(name -> LOG.info("The topics of subscription {} can be used again", name));
    }

    public void onOffsetsRefused(String subscription, String problem) {
        if (offsetProblems.put(subscription, problem) == null) {
            logWaiting(subscription, problem);
        }
    }

    public void clearOffsetProblem(String subscription) {
        offsetProblems.remove(subscription);
    }

    private static void logWaiting(String subscription, String problem) {
        LOG.warn(
                "The retries and dead letters of subscription {} wait; other rows are delivered: {}",
                subscription,
                problem);
    }
}
