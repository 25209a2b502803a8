package io.tailrace.kafka.topic;

import io.tailrace.contract.Daemons;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.FailureKinds;
import io.tailrace.kafka.client.KafkaErrors;
import java.util.Collection;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.Config;
import org.apache.kafka.clients.admin.ConfigEntry;
import org.apache.kafka.clients.admin.CreateTopicsOptions;
import org.apache.kafka.clients.admin.CreateTopicsResult;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.KafkaFuture;
import org.apache.kafka.common.errors.ApiException;
import org.apache.kafka.common.errors.InvalidConfigurationException;
import org.apache.kafka.common.errors.InvalidRequestException;
import org.apache.kafka.common.errors.PolicyViolationException;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.apache.kafka.common.errors.UnsupportedVersionException;
import org.apache.kafka.common.internals.KafkaFutureImpl;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Creates Kafka topics, omitting settings that the cluster's policy rejects when that is safe.
 *
 * <p>Policy errors are free text, so dry runs find the accepted settings. A setting is omitted only if the cluster's
 * default keeps the delivery guarantees. A cluster that hides its defaults must accept compaction and {@code
 * retention.ms}. Thread-safe.
 */
final class TopicCreator {

    private static final Logger LOG = LoggerFactory.getLogger(TopicCreator.class);

    /** Matched by exact class, because authorization and replication errors are subclasses of one of these. */
    private static final Set<Class<?>> POLICY_ERRORS =
            Set.of(PolicyViolationException.class, InvalidConfigurationException.class, InvalidRequestException.class);

    /** Omitted settings that this process has already logged. */
    private static final Set<String> LOGGED_SETTINGS = ConcurrentHashMap.newKeySet();

    private final Admin admin;
    private final CreateTopicsOptions options;

    TopicCreator(Admin admin, CreateTopicsOptions options) {
        this.admin = admin;
        this.options = options;
    }

    /** Like {@link Admin#createTopics}, but the result reports only success or failure, without metadata. */
    CreateTopicsResult create(Collection<NewTopic> topics) {
        Map<String, KafkaFuture<Void>> firstAttempt =
                admin.createTopics(topics, options).values();
        Map<String, KafkaFuture<CreateTopicsResult.TopicMetadataAndConfig>> results = new HashMap<>();
        for (NewTopic topic : topics) {
            KafkaFutureImpl<CreateTopicsResult.TopicMetadataAndConfig> result = new KafkaFutureImpl<>();
            results.put(topic.name(), result);
            KafkaFuture<Void> future = Objects.requireNonNull(firstAttempt.get(topic.name()));
            var _ = future.whenComplete((_, error) -> {
                if (error == null || !isPolicyError(error)) {
                    finish(topic, future, result);
                } else {
                    // The admin client's thread must not block on its own calls.
                    Daemons.start("tailrace-topic-creation", () -> finish(topic, future, result));
                }
            });
        }
        return new CreateTopicsResult(results) {};
    }

    private void finish(
            NewTopic topic,
            KafkaFuture<Void> future,
            KafkaFutureImpl<CreateTopicsResult.TopicMetadataAndConfig> result) {
        try {
            awaitPolicyError(future).ifPresent(refusal -> createWithAcceptedSettings(topic, refusal));
            result.complete(new CreateTopicsResult.TopicMetadataAndConfig(
                    new ApiException("topic metadata was not requested")));
        } catch (RuntimeException error) {
            result.completeExceptionally(error);
        }
    }

    private void createWithAcceptedSettings(NewTopic topic, KafkaException refusal) {
        Set<String> all = new TreeSet<>(topic.configs().keySet());
        // A policy may also require a setting. Try omitting all settings, then all but one, then only one.
        Set<String> omitted = new TreeSet<>(Stream.of(
                        Stream.of(all),
                        all.stream().map(one -> without(all, one)),
                        all.stream().map(Set::of))
                .flatMap(each -> each)
                .filter(each -> awaitPolicyError(dryRun(topic, each).all()).isEmpty())
                .findFirst()
                .orElseThrow(() -> refusal));
        for (String setting : List.copyOf(omitted)) {
            if (awaitPolicyError(dryRun(topic, without(omitted, setting)).all()).isEmpty()) {
                omitted.remove(setting);
            }
        }
        Config effective = effectiveConfig(topic, omitted);
        for (String setting : omitted) {
            String wanted = Objects.requireNonNull(topic.configs().get(setting));
            ConfigEntry entry = effective.get(setting);
            String value = entry == null ? null : entry.value();
            if (!TopicSpec.mayOmit(setting, wanted, value)) {
                throw new PolicyViolationException(
                        ("the cluster refuses %s=%s (%s), and its own value (%s) could lose or refuse rows. Allow the setting in "
                                        + "the cluster's policy%s")
                                .formatted(
                                        setting,
                                        wanted,
                                        KafkaErrors.rootMessage(
                                                awaitPolicyError(dryRun(topic, without(omitted, setting))
                                                                .all())
                                                        .orElse(refusal)),
                                        value == null ? "unknown" : value,
                                        TopicSpec.alternativeFix(setting, wanted)));
            }
        }
        AdminCalls.await(admin.createTopics(List.of(withoutSettings(topic, omitted)), options)
                .all());
        omitted.stream()
                .filter(LOGGED_SETTINGS::add)
                .forEach(setting -> LOG.warn(
                        "This cluster refuses the topic setting {}; topics are created with the cluster's default",
                        setting));
    }

    private Config effectiveConfig(NewTopic topic, Set<String> omitted) {
        try {
            return AdminCalls.await(dryRun(topic, omitted).config(topic.name()));
        } catch (TopicAuthorizationException _) {
            return new Config(List.of());
        } catch (UnsupportedVersionException _) {
            // A multi-catch would compile to a superclass that the two do not share in older clients.
            return new Config(List.of());
        }
    }

    private CreateTopicsResult dryRun(NewTopic topic, Set<String> omitted) {
        return admin.createTopics(
                List.of(withoutSettings(topic, omitted)),
                new CreateTopicsOptions().validateOnly(true).timeoutMs(options.timeoutMs()));
    }

    private static Optional<KafkaException> awaitPolicyError(KafkaFuture<Void> future) {
        try {
            AdminCalls.await(future);
            return Optional.empty();
        } catch (KafkaException error) {
            if (!isPolicyError(error)) {
                throw error;
            }
            return Optional.of(error);
        }
    }

    static boolean isPolicyError(Throwable error) {
        return FailureKinds.causes(error).anyMatch(cause -> POLICY_ERRORS.contains(cause.getClass()));
    }

    private static NewTopic withoutSettings(NewTopic topic, Set<String> omitted) {
        Map<String, String> settings = new TreeMap<>(topic.configs());
        settings.keySet().removeAll(omitted);
        return new NewTopic(topic.name(), topic.numPartitions(), topic.replicationFactor()).configs(settings);
    }

    private static Set<String> without(Set<String> settings, String one) {
        Set<String> rest = new TreeSet<>(settings);
        rest.remove(one);
        return rest;
    }
}
