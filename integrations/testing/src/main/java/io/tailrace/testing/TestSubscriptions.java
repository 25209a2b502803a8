package io.tailrace.testing;

import io.tailrace.contract.config.DeadLetterPolicy;
import io.tailrace.contract.config.ExecutorConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.executor.handler.EventHandlers;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.TreeMap;

/** Selects the events of the outbox that each subscription would handle now. */
final class TestSubscriptions {

    private final EventHandlers handlers;
    private final Map<String, SubscriptionConfig> byName = new TreeMap<>();

    TestSubscriptions(EventHandlers handlers, List<SubscriptionConfig> configured) {
        this.handlers = handlers;
        handlers.subscriptions()
                .forEach(name -> byName.put(name, new SubscriptionConfig(name, handlers.patterns(name))));
        configured.forEach(subscription -> byName.replace(subscription.name(), subscription));
    }

    /** Returns the settings of a subscription's runs, or the executor's for commands. */
    ExecutorConfig settingsOf(String channel, ExecutorConfig executor) {
        SubscriptionConfig subscription = byName.get(channel);
        return subscription == null
                ? executor
                : new ExecutorConfig(
                        1,
                        subscription.retry(),
                        Map.of(),
                        executor.handlerTimeout(),
                        executor.onMissingHandler(),
                        executor.stopTimeout(),
                        Map.of(),
                        ExecutorConfig.EXTERNAL_LEASE,
                        Map.of(),
                        DeadLetterPolicy.of(subscription.onDeadLetter()),
                        subscription.missing().timeout(),
                        OptionalInt.empty());
    }

    List<Rows.Due> findDue(Connection connection, Rows rows, Instant now) throws SQLException {
        List<Rows.Due> due = new ArrayList<>();
        for (SubscriptionConfig subscription : byName.values()) {
            // An event that never ran has no inbox row, so the claim does not know that it blocks its key.
            Set<String> blocked = new HashSet<>();
            for (Rows.OpenEvent event : rows.findOpenEvents(connection, subscription.name())) {
                Rows.Due row = event.row();
                OptionalInt version = versionTaken(subscription, event);
                if (version.isEmpty() || blocked.contains(row.key())) {
                    continue;
                }
                boolean hasHandler = handlers.find(subscription.name(), row.name(), version.getAsInt())
                        .isPresent();
                if (hasHandler && !event.paused() && !row.at().isAfter(now)) {
                    due.add(row);
                } else if (row.key() != null) {
                    blocked.add(row.key());
                }
            }
        }
        return due;
    }

    private static OptionalInt versionTaken(SubscriptionConfig subscription, Rows.OpenEvent event) {
        return RowName.event(event.row().name())
                .name()
                .map(name -> name.version(event.version()).stream()
                        .filter(version -> subscription.takes(name, version))
                        .findAny())
                .orElse(OptionalInt.empty());
    }
}
