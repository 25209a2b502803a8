package io.tailrace.kafka.topic;

import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaErrors;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Collection;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionStage;
import java.util.concurrent.ConcurrentHashMap;
import java.util.concurrent.locks.LockSupport;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.function.Supplier;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AlterConfigOp;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.TopicDescription;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.config.ConfigResource;
import org.apache.kafka.common.config.TopicConfig;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.AuthenticationException;
import org.apache.kafka.common.errors.AuthorizationException;
import org.apache.kafka.common.errors.InvalidReplicationFactorException;
import org.apache.kafka.common.errors.InvalidTopicException;
import org.apache.kafka.common.errors.TimeoutException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.TopicExistsException;
import org.apache.kafka.common.errors.UnknownTopicOrPartitionException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates missing Kafka topics and verifies the settings of existing ones. Wrong settings could silently lose rows
 * later. Stateless; several processes may call it concurrently for the same topics.
 */
public final class TopicProvisioner {

    private static final Logger LOG = LoggerFactory.getLogger(TopicProvisioner.class);

    /** The maximum wait for a new topic to appear in a broker's metadata. */
    private static final Duration PROPAGATION_TIMEOUT = Duration.ofSeconds(30);

    private static final Duration PROPAGATION_POLL_INTERVAL = Duration.ofMillis(50);

    /** Unverifiable settings that this process has already logged. */
    private static final Set<String> LOGGED_SETTINGS = ConcurrentHashMap.newKeySet();

    private final Admin admin;
    private final String bootstrapServers;
    private final boolean autoCreate;

    /**
     * @param admin closed by the caller
     * @param bootstrapServers used in the commands that error messages suggest
     * @param autoCreate whether to create missing topics instead of refusing to start
     */
    public TopicProvisioner(Admin admin, String bootstrapServers, boolean autoCreate) {
        this.admin = Objects.requireNonNull(admin);
        this.bootstrapServers = Objects.requireNonNull(bootstrapServers);
        this.autoCreate = autoCreate;
    }

    /**
     * Ensures that each topic exists and matches its spec.
     *
     * @throws StartRefused listing each missing or mismatched topic with the command that fixes it
     * @throws KafkaException if the cluster is unreachable; a retry may succeed
     */
    public void ensure(Collection<TopicSpec> specs) {
        ensure(specs, List.of());
    }

    /**
     * Like {@link #ensure(Collection)}, with additional topics that are never created here.
     *
     * @param verifyOnly verified only if they exist
     */
    public void ensure(Collection<TopicSpec> specs, Collection<TopicSpec> verifyOnly) {
        List<TopicSpec> missing = findMissing(specs, verifyOnly, List.of());
        if (!missing.isEmpty()) {
            requireCreatable(missing);
            create(missing, _ -> {});
        }
    }

    /**
     * Verifies the existing topics, and returns those to create. It comes first, so that a refused start leaves no topic
     * with the settings that were refused.
     *
     * @param alwaysCreated whatever {@code topics.auto-create} says
     */
    List<TopicSpec> findMissing(
            Collection<TopicSpec> specs, Collection<TopicSpec> verifyOnly, Collection<TopicSpec> alwaysCreated) {
        List<TopicSpec> all = Stream.of(specs, verifyOnly, alwaysCreated)
                .flatMap(Collection::stream)
                .toList();
        Map<String, TopicSpec.ActualTopic> found = describe(all);
        Predicate<TopicSpec> isMissing = spec -> !found.containsKey(spec.name());
        if (!autoCreate && specs.stream().anyMatch(isMissing)) {
            throw new StartRefused(specs.stream()
                    .filter(isMissing)
                    .map(spec -> "topic %s is missing and topics.auto-create is off. Create it with: %s"
                            .formatted(spec.name(), spec.createCommand(bootstrapServers)))
                    .toList());
        }
        requireMatching(all, found);
        return Stream.concat(specs.stream(), alwaysCreated.stream())
                .filter(isMissing)
                .toList();
    }

    private void requireMatching(List<TopicSpec> all, Map<String, TopicSpec.ActualTopic> found) {
        logUnreportedSettings(all, found);
        List<String> mismatches = all.stream()
                .flatMap(spec -> Optional.ofNullable(found.get(spec.name())).stream()
                        .flatMap(actual -> spec.compare(actual, bootstrapServers).stream()))
                .map(TopicSpec.Mismatch::message)
                .toList();
        if (!mismatches.isEmpty()) {
            throw new StartRefused(mismatches);
        }
    }

    /**
     * Returns, for each topic, the differences from its spec with the commands that fix them. Omits a topic that the
     * answering broker does not know. Added partitions are accepted, because {@link KeyPartitions} keeps them empty.
     */
    public Map<String, List<String>> mismatches(Collection<TopicSpec> specs) {
        Map<String, TopicSpec.ActualTopic> found = describe(specs);
        Map<String, List<String>> messages = new HashMap<>();
        for (TopicSpec spec : specs) {
            TopicSpec.ActualTopic actual = found.get(spec.name());
            if (actual != null) {
                messages.put(
                        spec.name(),
                        spec.allowingMorePartitions().compare(actual, bootstrapServers).stream()
                                .map(TopicSpec.Mismatch::message)
                                .toList());
            }
        }
        return messages;
    }

    /** Logs each setting only once, because the set of settings that a cluster reports does not change. */
    private static void logUnreportedSettings(List<TopicSpec> specs, Map<String, TopicSpec.ActualTopic> found) {
        specs.stream()
                .filter(spec -> found.containsKey(spec.name()))
                .flatMap(spec -> spec.unreportedSettings(Objects.requireNonNull(found.get(spec.name()))).stream())
                .filter(LOGGED_SETTINGS::add)
                .forEach(setting -> LOG.warn(
                        "This cluster does not report the topic setting {}, so it is not checked. Verify that the cluster's value"
                                + " cannot lose records",
                        setting));
    }

    /** Returns the ids of the existing topics by name. A recreated topic has a new id. */
    public Map<String, String> topicIds(Collection<String> names) {
        Map<String, String> ids = new HashMap<>();
        AdminCalls.describeExisting(admin, names)
                .forEach((name, topic) -> ids.put(name, topic.topicId().toString()));
        return ids;
    }

    /**
     * Gives a topic that was created without short segments those of {@link TopicSpec.Cleanup#COMPACT_SOON}. A length that
     * an operator has set on the topic stays, and so does every topic if {@code topics.auto-create} is off. A refusal is
     * harmless, because readers then only read more old records.
     */
    public void shortenSegments(String name) {
        if (!autoCreate) {
            return;
        }
        ConfigResource topic = new ConfigResource(ConfigResource.Type.TOPIC, name);
        try {
            ConfigEntry length = Objects.requireNonNull(AdminCalls.await(
                                    admin.describeConfigs(List.of(topic)).all())
                            .get(topic))
                    .get(TopicConfig.SEGMENT_MS_CONFIG);
            if (length != null
                    && length.source() != ConfigEntry.ConfigSource.DYNAMIC_TOPIC_CONFIG
                    && Long.parseLong(length.value()) > TopicSpec.SHORT_SEGMENT_MS) {
                AlterConfigOp set = new AlterConfigOp(
                        new ConfigEntry(length.name(), Long.toString(TopicSpec.SHORT_SEGMENT_MS)),
                        AlterConfigOp.OpType.SET);
                AdminCalls.await(admin.incrementalAlterConfigs(Map.of(topic, List.of(set)))
                        .all());
            }
        } catch (KafkaException e) {
            LOG.debug("Topic {} keeps the cluster's segment.ms", name, e);
        }
    }

    /** Creates a topic asynchronously. The result also completes normally if the topic already exists. */
    @SuppressWarnings("FutureReturnValueIgnored") // The callback passes every outcome to the result.
    public CompletionStage<Void> createAsync(TopicSpec spec, Duration timeout) {
        CompletableFuture<Void> result = new CompletableFuture<>();
        CreateTopicsOptions options = new CreateTopicsOptions()
                .timeoutMs((int) timeout.toMillis())
                // Fail at once if the cluster throttles topic creation.
                .retryOnQuotaViolation(false);
        KafkaFuture<Void> created;
        try {
            created = new TopicCreator(admin, options)
                    .create(List.of(spec.toNewTopic()))
                    .all();
        } catch (KafkaException noClient) {
            // The router's client for creations is created at its first call.
            return CompletableFuture.failedFuture(noClient);
        }
        var _ = created.whenComplete((_, error) -> {
            if (error == null) {
                logCreated(spec);
                result.complete(null);
            } else if (FailureKinds.hasCause(error, TopicExistsException.class)) {
                result.complete(null);
            } else {
                result.completeExceptionally(error);
            }
        });
        return result;
    }

    private static void logCreated(TopicSpec spec) {
        LOG.info(
                "Topic created: topic={} partitions={} replication={}",
                spec.name(),
                spec.partitions(),
                spec.replication());
    }

    /** Kafka creates each topic of a request on its own, so a dry run must find those that it would refuse. */
    void requireCreatable(List<TopicSpec> missing) {
        Map<String, KafkaFuture<Void>> results = new TopicCreator(
                        admin, new CreateTopicsOptions().validateOnly(true).retryOnQuotaViolation(false))
                .create(missing.stream().map(TopicSpec::toNewTopic).toList())
                .values();
        Set<String> refused = new LinkedHashSet<>();
        for (TopicSpec spec : missing) {
            try {
                AdminCalls.await(Objects.requireNonNull(results.get(spec.name())));
            } catch (TimeoutException outage) {
                throw outage;
            } catch (ApiException error) {
                // A multi-catch would compile to a superclass that these do not share in older clients.
                if (error instanceof AuthorizationException
                        || error instanceof InvalidReplicationFactorException
                        || error instanceof InvalidTopicException
                        || TopicCreator.isPolicyError(error)) {
                    refused.add(creationRefusal(spec, error));
                } else {
                    LOG.debug("The creation of topic {} must deal with an objection", spec.name(), error);
                }
            }
        }
        if (!refused.isEmpty()) {
            throw new StartRefused(List.copyOf(refused));
        }
    }

    private String creationRefusal(TopicSpec spec, KafkaException error) {
        return error instanceof InvalidReplicationFactorException
                ? ("topics.replication is %d, and topics cannot be created with it: %s Start more"
                                + " brokers, or lower topics.replication")
                        .formatted(spec.replication(), error.getMessage())
                : "topic %s cannot be created: %s%s"
                        .formatted(spec.name(), error.getMessage(), grantAdvice(error, "Create", spec.name()));
    }

    /** @param onCreated gets the name of each topic that this call has created, also if it then throws */
    void create(List<TopicSpec> missing, Consumer<String> onCreated) {
        if (missing.isEmpty()) {
            return;
        }
        Map<String, KafkaFuture<Void>> results = new TopicCreator(admin, new CreateTopicsOptions())
                .create(missing.stream().map(TopicSpec::toNewTopic).toList())
                .values();
        List<String> refused = new ArrayList<>();
        for (TopicSpec spec : missing) {
            try {
                AdminCalls.await(Objects.requireNonNull(results.get(spec.name())));
                logCreated(spec);
                onCreated.accept(spec.name());
            } catch (TopicExistsException e) {
                // The topic is verified afterwards like any other.
                LOG.debug("Topic {} was created concurrently by another part", spec.name(), e);
            } catch (KafkaException error) {
                // A refused login may pass, and says nothing about the topic.
                if (!FailureKinds.needsOperator(error) || error instanceof AuthenticationException) {
                    throw error;
                }
                refused.add(creationRefusal(spec, error));
            }
        }
        if (!refused.isEmpty()) {
            throw new StartRefused(refused);
        }
        requireMatching(missing, awaitMetadata(missing));
    }

    /**
     * Like {@link #topicIds}, for topics that were just ensured. Waits for them, because each call may reach another
     * broker, whose metadata lag.
     */
    public Map<String, String> awaitTopicIds(List<String> names) {
        return awaitAll(names, () -> topicIds(names));
    }

    private Map<String, TopicSpec.ActualTopic> awaitMetadata(List<TopicSpec> specs) {
        return awaitAll(specs.stream().map(TopicSpec::name).toList(), () -> describe(specs));
    }

    private static <T> Map<String, T> awaitAll(List<String> names, Supplier<Map<String, T>> lookUp) {
        Deadline deadline = Deadline.after(PROPAGATION_TIMEOUT);
        while (true) {
            Map<String, T> found = lookUp.get();
            if (found.keySet().containsAll(names)) {
                return found;
            }
            if (deadline.isExpired()) {
                throw new TimeoutException("topics are still unknown " + PROPAGATION_TIMEOUT.toSeconds()
                        + " s after they were created: "
                        + names.stream()
                                .filter(name -> !found.containsKey(name))
                                .collect(Collectors.joining(", ")));
            }
            LockSupport.parkNanos(PROPAGATION_POLL_INTERVAL.toNanos());
        }
    }

    Map<String, TopicSpec.ActualTopic> describe(Collection<TopicSpec> specs) {
        List<String> names = specs.stream().map(TopicSpec::name).toList();
        Map<String, KafkaFuture<TopicDescription>> described =
                admin.describeTopics(names).topicNameValues();
        Map<String, KafkaFuture<Config>> configured = new HashMap<>();
        admin.describeConfigs(names.stream()
                        .map(name -> new ConfigResource(ConfigResource.Type.TOPIC, name))
                        .toList())
                .values()
                .forEach((resource, future) -> configured.put(resource.name(), future));
        Map<String, TopicSpec.ActualTopic> found = new HashMap<>();
        for (String name : names) {
            try {
                TopicDescription description = AdminCalls.await(Objects.requireNonNull(described.get(name)));
                Config config = AdminCalls.await(Objects.requireNonNull(configured.get(name)));
                found.put(name, toActualTopic(description, config));
            } catch (UnknownTopicOrPartitionException missing) {
                LOG.debug("Topic {} is missing", name, missing);
            } catch (TopicAuthorizationException e) {
                // Not a StartRefused: a running part waits until the ACL is restored.
                throw new KafkaErrors.ExplainedTopicAuthorizationException(
                        "topic %s cannot be described: %s%s%s"
                                .formatted(
                                        name,
                                        e.getMessage(),
                                        grantAdvice(e, "Describe", name),
                                        grantAdvice(e, "DescribeConfigs", name)),
                        e.unauthorizedTopics());
            }
        }
        return found;
    }

    /** Returns the command that grants the missing ACL; empty unless the error is an authorization error. */
    private String grantAdvice(KafkaException error, String operation, String topic) {
        return error instanceof AuthorizationException
                ? ". " + KafkaErrors.grantAdvice(bootstrapServers, operation, "--topic " + topic)
                : "";
    }

    private static TopicSpec.ActualTopic toActualTopic(TopicDescription description, Config config) {
        Map<String, String> settings = new HashMap<>();
        for (ConfigEntry entry : config.entries()) {
            if (entry.value() != null) {
                settings.put(entry.name(), entry.value());
            }
        }
        int replication = description.partitions().stream()
                .mapToInt(partition -> partition.replicas().size())
                .min()
                .orElse(0);
        return new TopicSpec.ActualTopic(description.partitions().size(), replication, settings);
    }
}
