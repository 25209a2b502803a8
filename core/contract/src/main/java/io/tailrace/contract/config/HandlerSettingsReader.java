package io.tailrace.contract.config;

import io.tailrace.contract.config.ConfigSection.Value;
import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.TreeMap;
import java.util.TreeSet;

/** Reads the sections {@code executor.retry-by-name}, {@code subscriptions} and {@code limits}. Single use. */
final class HandlerSettingsReader {
    private final Value<RetryPolicy> commonRetry;
    private final HandlerSettings fixed;
    private final Map<String, Value<RetryPolicy>> retries = new HashMap<>();
    private final Map<String, Value<OnDeadLetter>> onDeadLetter = new HashMap<>();
    private final Map<String, Value<SubscriptionConfig>> subscriptions = new HashMap<>();
    private final Map<String, Value<LimitConfig>> limits = new HashMap<>();
    private final Map<List<String>, Problem> incomplete = new LinkedHashMap<>();

    /** @param fixed entries that were built in code; they replace those of their names */
    HandlerSettingsReader(Value<RetryPolicy> commonRetry, HandlerSettings fixed) {
        this.commonRetry = commonRetry;
        this.fixed = fixed;
    }

    Value<HandlerSettings> read(
            ConfigSection executor, Map<String, ConfigSection> subscriptionSections, ConfigSection limitSections) {
        fixed.retryByName().forEach((name, each) -> retries.put(name, Value.of(each)));
        fixed.onDeadLetterByName().forEach((name, each) -> onDeadLetter.put(name, Value.of(each)));
        fixed.subscriptions().forEach((name, each) -> subscriptions.put(name, Value.of(each)));
        fixed.limits().forEach((name, each) -> limits.put(name, Value.of(each)));
        // The widest patterns are read first, because the narrower entries inherit from them.
        Map<String, ConfigSection> entries = new TreeMap<>(NamePattern.MOST_SPECIFIC_FIRST.reversed());
        ConfigSection byName = executor.section("retry-by-name");
        entries.putAll(byName.sections());
        entries.keySet().forEach(name -> byName.requireMatchable(name, name, RowName::command));
        entries.forEach(this::readRetry);
        subscriptionSections.forEach(this::readSubscription);
        limitSections.sections().forEach(this::readLimit);
        return executor.build(() -> new HandlerSettings(
                ConfigReader.valuesOf(retries),
                ConfigReader.valuesOf(onDeadLetter),
                new TreeMap<>(ConfigReader.valuesOf(subscriptions)),
                new TreeMap<>(ConfigReader.valuesOf(limits)),
                incomplete));
    }

    private void readRetry(String name, ConfigSection section) {
        Value<RetryPolicy> wider = NamePattern.bestWildcard(retries.keySet(), name)
                .map(retries::get)
                .map(Value::orNull)
                .map(policy -> Value.of(fitTo(section, policy)))
                .orElse(commonRetry);
        retries.putIfAbsent(name, ConfigReader.readRetry(section, ConfigKeys.RETRY_BY_NAME, wider));
        if (section.has("on-dead-letter")) {
            onDeadLetter.putIfAbsent(name, section.value(ConfigKeys.ON_DEAD_LETTER_BY_NAME));
        }
    }

    /** Stretches a pattern's delays, so that they never contradict the one delay that a narrower entry sets. */
    private static RetryPolicy fitTo(ConfigSection entry, RetryPolicy wider) {
        Duration base = entry.value(ConfigKeys.RETRY_BY_NAME.base()).orElse(wider.base());
        Duration cap = entry.value(ConfigKeys.RETRY_BY_NAME.cap()).orElse(wider.cap());
        if (base.compareTo(cap) <= 0) {
            return wider;
        }
        Duration own = entry.has("base") ? base : cap;
        return new RetryPolicy(own, own, wider.maxAttempts());
    }

    private void readSubscription(String name, ConfigSection section) {
        boolean hasEvents = section.has("events");
        // Without events, any pattern serves to validate the other keys.
        Value<List<String>> events =
                hasEvents ? section.strings(ConfigKeys.SUBSCRIPTION_EVENTS) : Value.of(List.of("*"));
        Value<RetryPolicy> retry = ConfigReader.readRetry(section.section("retry"), ConfigKeys.SUBSCRIPTION_RETRY);
        Map<String, String> switchedOff = ConfigReader.readSwitchedOff(section, RowName::event);
        Optional<WebhookConfig> webhook = section.has("webhook")
                ? ConfigReader.readWebhook(section.section("webhook")).optional()
                : Optional.empty();
        Value<SubscriptionConfig> subscription = section.build(() -> new SubscriptionConfig(
                name,
                events.get(),
                section.get(ConfigKeys.SUBSCRIPTION_FROM),
                section.get(ConfigKeys.SUBSCRIPTION_WORKERS),
                retry.get(),
                ConfigReader.readOnDeadLetter(section, ConfigKeys.SUBSCRIPTION_ON_DEAD_LETTER)
                        .get(),
                new MissingConfig(
                        section.get(ConfigKeys.SUBSCRIPTION_ON_MISSING_HANDLER),
                        switchedOff,
                        ConfigReader.readMissingHandlerTimeout(section),
                        !section.has(ConfigKeys.SUBSCRIPTION_ON_MISSING_HANDLER.name())
                                && !section.has(ConfigKeys.SUBSCRIPTION_MISSING_HANDLER_TIMEOUT.name())),
                webhook));
        if (hasEvents) {
            subscriptions.putIfAbsent(name, subscription);
        } else if (section.has("webhook")) {
            section.report("events", "is missing; list the events that the webhook gets");
        } else {
            defer(
                    List.of("subscriptions", name),
                    section.path() + ".events",
                    "is missing, and no handler of this process has that subscription; list its events, or correct its name");
        }
    }

    private void readLimit(String name, ConfigSection section) {
        List<String> entry = List.of("limits", name);
        if (!section.has("commands") && !section.has("subscription")) {
            LimitsReader.validateValues(section);
            defer(
                    entry,
                    section.path(),
                    "must say what it limits, as no handler of this process declares it; set commands or subscription");
            return;
        }
        Value<LimitConfig> limit = LimitsReader.read(name, section);
        if (section.has("commands")
                || subscriptions.containsKey(
                        section.value(ConfigKeys.LIMIT_SUBSCRIPTION).orElse(""))) {
            limits.putIfAbsent(name, limit);
        } else {
            defer(
                    entry,
                    section.path() + ".subscription",
                    "must be one of the configured subscriptions %s, or have a handler in this process"
                            .formatted(new TreeSet<>(subscriptions.keySet())));
        }
    }

    private void defer(List<String> entry, String key, String message) {
        incomplete.put(entry, new Problem(key, OptionalInt.empty(), message));
    }
}
