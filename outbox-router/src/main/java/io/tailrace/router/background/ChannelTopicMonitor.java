package io.tailrace.router.background;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.offsets.TopicLosses;
import io.tailrace.kafka.offsets.TopicLosses.Loss;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.kafka.topic.TopicSpec;
import io.tailrace.kafka.topic.TopicView;
import io.tailrace.router.destination.ChannelStates;
import io.tailrace.router.destination.TopicWritabilityCheck;
import io.tailrace.router.metrics.RouterMetrics;
import io.tailrace.router.routing.DestinationStatus;
import io.tailrace.router.routing.DestinationStatus.State;
import io.tailrace.router.topology.RouterTopology;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Set;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks the topics of commands and subscriptions every second, recreates those whose content {@code tailrace
 * reconcile} can restore, and reports each such loss until it has. It also reports a recreated changelog or dead
 * letter topic of events. The results go to {@link ChannelStates}.
 *
 * <p>Anyone may have created a topic, including a broker with {@code auto.create.topics.enable}. So a topic with a new
 * id is used only once its settings are verified and its generation is stored.
 *
 * <p>The topics of a subscription that the configuration lacks are not recreated here, because an operator deletes them
 * to remove it. Its executors recreate them. One thread at a time.
 */
public final class ChannelTopicMonitor {

    private static final Logger LOG = LoggerFactory.getLogger(ChannelTopicMonitor.class);

    private static final Duration CHECK_INTERVAL = Duration.ofSeconds(1);

    private static final Duration CREATE_TIMEOUT = Duration.ofSeconds(10);

    /** While a loss is open, the operations topic is read once in this many checks. */
    private static final int CHECKS_PER_LOSS_UPDATE = 5;

    private final Admin admin;
    private final TailraceConfig config;
    private final Topics topics;
    private final TopicCatalog catalog;
    private final TopicProvisioner provisioner;
    private final TopicWritabilityCheck check;
    private final TopicLosses losses;
    private final ChannelStates states;
    private final RouterMetrics metrics;

    /** The ids of the verified topics. */
    private final Map<String, String> topicIds = new HashMap<>();

    private final Map<String, String> wrongSettings = new HashMap<>();
    private final Set<String> beingCreated = ConcurrentHashMap.newKeySet();
    private final Map<String, String> creationFailures = new ConcurrentHashMap<>();

    /** The topics that have ever been observed; null until they are needed. */
    private @Nullable Set<String> observed;

    private List<Loss> openLosses = List.of();
    private boolean areLossesOutdated;
    private long checks;

    /** @param admin closed by the caller, after the task */
    public ChannelTopicMonitor(
            Admin admin,
            TailraceConfig config,
            TopicProvisioner provisioner,
            ChannelStates states,
            RouterMetrics metrics) {
        this.admin = admin;
        this.config = config;
        this.topics = config.topicNames();
        this.catalog = new TopicCatalog(topics, config.topics());
        this.provisioner = provisioner;
        this.check = new TopicWritabilityCheck(
                admin,
                config.kafka().bootstrapServers(),
                topic -> RouterTopology.subscriptionOf(topic, topics).isPresent(),
                _ -> false);
        this.losses = new TopicLosses(config);
        this.states = states;
        this.metrics = metrics;
    }

    /**
     * Checks once, so that the ids of the topics are stored before any row is routed, and then in the background.
     *
     * @throws KafkaException if the cluster is unreachable
     */
    public BackgroundLoop start() {
        TopicView view = new TopicView(config.kafka(), CHECK_INTERVAL);
        try {
            check(view);
        } catch (RuntimeException e) {
            view.close();
            throw e;
        }
        return BackgroundLoop.paced(
                        "tailrace-channel-topics",
                        CHECK_INTERVAL,
                        () -> checkAgain(view),
                        bug -> LOG.warn("Checking the topics of commands and subscriptions failed and is retried", bug))
                .whenEnded(view::close)
                .startAfter(view.untilNextLook());
    }

    private Duration checkAgain(TopicView view) {
        try {
            check(view);
        } catch (KafkaException e) {
            // Keep the last known states. DestinationMonitor reports the outage.
            LOG.debug("The topics of commands and subscriptions cannot be checked", e);
        }
        return view.untilNextLook();
    }

    private void check(TopicView view) {
        List<String> subscriptions = states.subscriptions();
        Map<String, TopicSpec> specs = new HashMap<>();
        specs.put(topics.deadLetters(Topics.EVENTS), catalog.deadLetters(Topics.EVENTS));
        RouterTopology.changelogs(config).forEach(spec -> specs.put(spec.name(), spec));
        catalog.restorableTopics(Topics.COMMANDS).forEach(spec -> specs.put(spec.name(), spec));
        subscriptions.forEach(name -> catalog.restorableTopics(name).forEach(spec -> specs.put(spec.name(), spec)));
        Map<String, DestinationStatus> found = new HashMap<>(check.fetchStates(specs.keySet(), view));
        verifyNewTopics(specs, found);
        catalog.restorableTopics(Topics.COMMANDS).stream()
                .filter(spec -> stateOf(spec.name(), found) == State.MISSING)
                .forEach(this::create);
        // Kafka Streams creates them only in a rebalance, which a router that restarts after a crash does not cause.
        RouterTopology.changelogs(config).stream()
                .filter(spec -> stateOf(spec.name(), found) == State.MISSING && hasExisted(spec.name()))
                .forEach(this::create);
        Set<String> usable = new HashSet<>();
        Map<String, String> problems = new HashMap<>();
        for (String name : subscriptions) {
            if (isSubscription(name, found)) {
                checkSubscription(name, found, usable, problems);
            }
        }
        states.update(new ChannelStates.Snapshot(Map.copyOf(topicIds), usable, problems, Map.copyOf(wrongSettings)));
        metrics.subscriptionsWaiting(states.problems().keySet());
        updateLosses();
    }

    /** Replaces the state of a topic that could not be verified. */
    private void verifyNewTopics(Map<String, TopicSpec> specs, Map<String, DestinationStatus> found) {
        topicIds.keySet().removeIf(topic -> stateOf(topic, found) == State.MISSING);
        wrongSettings.clear();
        List<TopicSpec> changed = specs.values().stream()
                .filter(spec -> {
                    DestinationStatus status = Objects.requireNonNull(found.get(spec.name()));
                    return status.state() == State.WRITABLE && !status.topicId().equals(topicIds.get(spec.name()));
                })
                .toList();
        if (changed.isEmpty()) {
            return;
        }
        Set<String> names = changed.stream().map(TopicSpec::name).collect(Collectors.toSet());
        topicIds.keySet().removeAll(names);
        creationFailures.keySet().removeAll(names);
        try {
            Map<String, List<String>> mismatches = provisioner.mismatches(changed);
            mismatches.forEach((topic, differences) -> {
                if (!differences.isEmpty()) {
                    wrongSettings.put(topic, String.join("; ", differences));
                }
            });
            // A topic that the answering broker does not know yet is verified in the next check.
            names.retainAll(mismatches.keySet());
            names.removeAll(wrongSettings.keySet());
            if (!names.isEmpty()) {
                losses.observe(admin, names).forEach((topic, generation) -> {
                    // With another id, the settings may have been those of the topic's predecessor.
                    if (generation
                            .topicId()
                            .equals(Objects.requireNonNull(found.get(topic)).topicId())) {
                        topicIds.put(topic, generation.topicId());
                    }
                    areLossesOutdated |= generation.number() > 0;
                });
                observed = null;
            }
        } catch (KafkaException e) {
            String problem = "its id cannot be stored in %s: %s%s"
                    .formatted(topics.operations(), e.getMessage(), KafkaErrors.advice(e));
            names.forEach(topic -> found.put(topic, DestinationStatus.down(State.UNAVAILABLE, problem)));
        }
    }

    /** False for one that was removed, and for a destination that is only named like a retry topic. */
    private boolean isSubscription(String name, Map<String, DestinationStatus> found) {
        if (config.subscriptionNames().contains(name)) {
            return true;
        }
        if (stateOf(topics.retry(name), found) == State.MISSING) {
            states.remove(name);
            areLossesOutdated = true;
            return false;
        }
        String redelivery = topics.redelivery(name);
        return stateOf(redelivery, found) != State.MISSING || hasExisted(redelivery);
    }

    private boolean hasExisted(String topic) {
        if (observed == null) {
            observed = losses.observedTopics();
        }
        return observed.contains(topic);
    }

    private void checkSubscription(
            String name, Map<String, DestinationStatus> found, Set<String> usable, Map<String, String> problems) {
        boolean isConfigured = config.subscriptionNames().contains(name);
        List<String> causes = new ArrayList<>();
        boolean isUsable = true;
        for (TopicSpec spec : catalog.restorableTopics(name)) {
            String topic = spec.name();
            DestinationStatus status = Objects.requireNonNull(found.get(topic));
            isUsable &= status.state() == State.WRITABLE && topicIds.containsKey(topic);
            if (wrongSettings.containsKey(topic)) {
                causes.add(wrongSettings.get(topic));
            } else if (status.state() == State.MISSING) {
                // An existing subscription may never have had a dead letter topic.
                boolean isOurs = isConfigured || !hasExisted(topic);
                if (!isOurs || !create(spec)) {
                    causes.add(describeMissing(spec, isConfigured ? "" : topics.retry(name)));
                }
            } else if (status.state() != State.WRITABLE) {
                causes.add("%s is %s: %s".formatted(topic, status.state(), status.detail()));
            }
        }
        if (isUsable) {
            // Prometheus sees no increase in a counter that starts at 1.
            metrics.registerChannel(name);
            usable.add(name);
        } else if (!causes.isEmpty()) {
            problems.put(name, String.join("; ", causes));
        }
    }

    private String describeMissing(TopicSpec spec, String retryTopicIfUnconfigured) {
        String failure = creationFailures.get(spec.name());
        return "topic %s is missing%s. Create it: %s%s"
                .formatted(
                        spec.name(),
                        failure == null ? "" : " and the router failed to create it (" + failure + ")",
                        spec.createCommand(config.kafka().bootstrapServers()),
                        retryTopicIfUnconfigured.isEmpty()
                                ? ""
                                : " . If the subscription was removed, delete " + retryTopicIfUnconfigured
                                        + " instead");
    }

    /** Starts creating a topic. Returns false if that is not allowed, or if the last attempt failed. */
    private boolean create(TopicSpec spec) {
        String topic = spec.name();
        if (config.topics().autoCreate() && beingCreated.add(topic)) {
            provisioner.createAsync(spec, CREATE_TIMEOUT).whenComplete((_, error) -> {
                if (error != null) {
                    creationFailures.put(topic, KafkaErrors.describe(error, config.kafka(), "Create"));
                }
                beingCreated.remove(topic);
            });
        }
        return config.topics().autoCreate() && !creationFailures.containsKey(topic);
    }

    private void updateLosses() {
        boolean mayBeReconciled = !openLosses.isEmpty() && ++checks % CHECKS_PER_LOSS_UPDATE == 0;
        if (!areLossesOutdated && !mayBeReconciled) {
            return;
        }
        List<Loss> before = openLosses;
        openLosses = losses.open(states.channels());
        areLossesOutdated = false;
        metrics.topicsLost(openLosses);
        openLosses.stream()
                .filter(loss -> !before.contains(loss))
                .forEach(loss -> LOG.error(
                        "Topic {} was deleted, and its records are lost. Send their rows again with: tailrace reconcile"
                                + " --source {}",
                        loss.topic(),
                        loss.source()));
    }

    private static State stateOf(String topic, Map<String, DestinationStatus> found) {
        DestinationStatus status = found.get(topic);
        return status == null ? State.MISSING : status.state();
    }
}
