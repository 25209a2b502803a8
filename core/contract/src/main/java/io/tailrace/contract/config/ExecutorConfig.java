package io.tailrace.contract.config;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.time.Duration;
import java.util.Collections;
import java.util.Map;
import java.util.Objects;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.SortedSet;
import java.util.TreeMap;
import java.util.TreeSet;

/**
 * Settings of the executor, which runs command handlers.
 *
 * @param workers number of concurrent handlers, each with a database connection
 * @param retry default retry policy of commands
 * @param retryByName overrides by command name or {@link NamePattern}
 * @param handlerTimeout time limit of a handler; longer work needs an external handler
 * @param onMissingHandler treatment of commands without a registered handler
 * @param stopTimeout how long shutdown waits for running handlers
 * @param switchedOff command names or patterns disabled in this process, each with a reason; their commands wait
 * @param externalLease how long an external handler's claim lasts without renewal
 * @param webhooks webhooks by command name or {@link NamePattern}, sorted
 * @param onDeadLetter whether dead commands stop their keys
 * @param missingHandlerTimeout how long a name waits for a handler before {@link MissingHandler#DEAD} applies
 * @param externalWorkers number of concurrent runs of each name with an external handler or webhook; empty for {@code workers}
 */
public record ExecutorConfig(
        int workers,
        RetryPolicy retry,
        Map<String, RetryPolicy> retryByName,
        Duration handlerTimeout,
        MissingHandler onMissingHandler,
        Duration stopTimeout,
        Map<String, String> switchedOff,
        Duration externalLease,
        Map<String, WebhookConfig> webhooks,
        DeadLetterPolicy onDeadLetter,
        Duration missingHandlerTimeout,
        OptionalInt externalWorkers) {

    /** The default lease of an external handler. */
    public static final Duration EXTERNAL_LEASE = Duration.ofMinutes(5);

    /** Bounds the threads of one name. */
    static final int MAX_EXTERNAL_WORKERS = 256;

    /** The default wait for a handler. It outlasts restarts and rollouts, and a failed deployment over a holiday. */
    public static final Duration MISSING_HANDLER_TIMEOUT = Duration.ofDays(7);

    /** The treatment of a row that has no registered handler. */
    public enum MissingHandler {
        /** The row becomes a dead letter, once its name has had no handler for the missing-handler timeout. */
        DEAD,
        /** The row waits for an executor that has the handler, without using an attempt. */
        WAIT
    }

    public ExecutorConfig {
        Objects.requireNonNull(retry, "retry");
        Objects.requireNonNull(onMissingHandler, "onMissingHandler");
        Objects.requireNonNull(onDeadLetter, "onDeadLetter");
        retryByName = Map.copyOf(retryByName);
        switchedOff = Map.copyOf(switchedOff);
        webhooks = Collections.unmodifiableMap(new TreeMap<>(webhooks));
        ConfigKeys.WORKERS.validate(workers);
        externalWorkers.ifPresent(ConfigKeys.EXTERNAL_WORKERS::validate);
        ConfigKeys.HANDLER_TIMEOUT.validate(handlerTimeout);
        ConfigKeys.EXECUTOR_STOP_TIMEOUT.validate(stopTimeout);
        ConfigKeys.EXTERNAL_LEASE.validate(externalLease);
        ConfigKeys.MISSING_HANDLER_TIMEOUT.validate(missingHandlerTimeout);
        requireServable(new TreeSet<>(webhooks.keySet()));
    }

    private static void requireServable(SortedSet<String> webhooks) {
        for (String text : webhooks) {
            new NamePattern(text).problem(RowName::command).ifPresent(problem -> {
                throw new IllegalArgumentException("executor.webhooks.%s: %s".formatted(text, problem));
            });
            for (String other : webhooks.headSet(text)) {
                if (new NamePattern(text).tiesWith(new NamePattern(other))) {
                    throw new IllegalArgumentException(
                            "executor.webhooks.%s: a name can also match %s, and neither pattern is more specific; lengthen one of them"
                                    .formatted(text, other));
                }
            }
        }
    }

    /** Returns a copy with the given external lease and webhooks. */
    public ExecutorConfig with(Duration lease, Map<String, WebhookConfig> hooks) {
        return new ExecutorConfig(
                workers,
                retry,
                retryByName,
                handlerTimeout,
                onMissingHandler,
                stopTimeout,
                switchedOff,
                lease,
                hooks,
                onDeadLetter,
                missingHandlerTimeout,
                externalWorkers);
    }

    /** Returns a copy with the given dead letter policy. */
    public ExecutorConfig with(DeadLetterPolicy policy) {
        return new ExecutorConfig(
                workers,
                retry,
                retryByName,
                handlerTimeout,
                onMissingHandler,
                stopTimeout,
                switchedOff,
                externalLease,
                webhooks,
                policy,
                missingHandlerTimeout,
                externalWorkers);
    }

    /** Returns a copy with the given number of workers, which leaves the external workers as they are. */
    public ExecutorConfig withWorkers(int count) {
        OptionalInt external = count == workers
                ? externalWorkers
                : OptionalInt.of(externalWorkers.orElse(Math.min(workers, MAX_EXTERNAL_WORKERS)));
        return new ExecutorConfig(
                count,
                retry,
                retryByName,
                handlerTimeout,
                onMissingHandler,
                stopTimeout,
                switchedOff,
                externalLease,
                webhooks,
                onDeadLetter,
                missingHandlerTimeout,
                external);
    }

    /** Returns a command's retry policy: by exact name, unversioned name, most specific pattern, or the default. */
    public RetryPolicy policyOf(String commandName) {
        return resolveOverride(retryByName, commandName, retry);
    }

    /** Returns a command's treatment of dead letters. Overrides are resolved as in {@link #policyOf}. */
    public OnDeadLetter onDeadLetterOf(String commandName) {
        return resolveOverride(onDeadLetter.byName(), commandName, onDeadLetter.common());
    }

    /** Returns why a name is switched off, by exact name or else by the most specific pattern; empty if it is on. */
    public Optional<String> switchedOffReason(String name) {
        return NamePattern.best(switchedOff.keySet(), name).map(switchedOff::get);
    }

    private static <T> T resolveOverride(Map<String, T> byName, String commandName, T defaultValue) {
        if (byName.isEmpty()) {
            return defaultValue;
        }
        T exact = byName.get(commandName);
        T named = exact != null ? exact : byName.get(withoutVersion(commandName));
        if (named != null) {
            return named;
        }
        String pattern = NamePattern.bestWildcard(byName.keySet(), commandName).orElse(commandName);
        return byName.getOrDefault(pattern, defaultValue);
    }

    private static String withoutVersion(String commandName) {
        return RowName.command(commandName).name().map(RowName::unversioned).orElse(commandName);
    }
}
