package io.tailrace.executor;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.endpoint.Endpoints;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.SeparateTransactions;
import io.tailrace.executor.inbound.Receiver;
import io.tailrace.executor.jdbc.JoiningDataSource;
import io.tailrace.executor.payload.RoundTrip;
import io.tailrace.executor.schedule.DeclaredSchedules;
import io.tailrace.executor.webhook.AddressGuard;
import io.tailrace.executor.webhook.WebhookHandler;
import java.time.Clock;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;

/** The executor's startup checks that need neither the database nor Kafka. */
public final class ExecutorChecks {

    private ExecutorChecks() {}

    /** Returns independent checks. Each throws {@link StartRefused} on failure. */
    public static List<Runnable> of(TailraceConfig config, Handlers handlers, Clock clock) {
        List<Runnable> checks = new ArrayList<>();
        config.executor()
                .webhooks()
                .forEach((name, webhook) -> checks.add(
                        () -> WebhookHandler.addTo(handlers, Map.of(name, webhook), new Endpoints(), clock)));
        config.subscriptionWebhooks()
                .forEach((name, webhook) -> checks.add(
                        () -> WebhookHandler.ofSubscription(name, webhook, handlers, new Endpoints(), clock)));
        checks.add(() -> requireConfigured(DeclaredSettings.apply(config, handlers), handlers));
        checks.add(() -> Receiver.requireRegistry(config));
        return checks;
    }

    /** Checks what depends on all sources. Call it before the configuration is split by source. */
    public static void requireSources(TailraceConfig config, Handlers handlers) {
        if (config.sources().size() > 1 && handlers.transactions().orElse(null) instanceof JoiningDataSource) {
            throw new StartRefused(
                    "the configuration has several sources, but handlers use one JoiningDataSource: configure its database as the only source");
        }
        DeclaredSchedules.requireSources(config, handlers);
    }

    /** Returns what does not prevent a start, but keeps rows from running. */
    public static List<String> warnings(TailraceConfig config) {
        return AddressGuard.warnings(config);
    }

    /** Refuses handlers that would never be called, could read no payload or would write twice, and settings that no handler has completed. */
    static void requireConfigured(TailraceConfig config, Handlers handlers) {
        List<String> configured = config.subscriptionNames();
        List<String> unknown = handlers.events().subscriptions().stream()
                .filter(name -> !configured.contains(name))
                .sorted()
                .map(name ->
                        "a handler is registered for subscription %s, which is not configured: add subscriptions.%s.events"
                                .formatted(name, name))
                .toList();
        List<String> problems = new ArrayList<>(unknown);
        problems.addAll(RoundTrip.problems(handlers));
        SeparateTransactions.problem(handlers).ifPresent(problems::add);
        config.incomplete().forEach(problem -> problems.add(problem.toString()));
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }
}
