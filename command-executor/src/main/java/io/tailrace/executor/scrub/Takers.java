package io.tailrace.executor.scrub;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.TableNames;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.executor.scrub.ScrubRequest.Delivery;
import io.tailrace.kafka.subscription.CatchUp;
import io.tailrace.kafka.subscription.Enrollment;
import io.tailrace.kafka.subscription.KnownSubscriptions;
import io.tailrace.postgres.SubscriptionStartTable;
import io.tailrace.postgres.SubscriptionStartTable.Start;
import io.tailrace.schema.PatternTable;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.Collections;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;

/**
 * Knows which subscriptions owe a delivered event, as of one moment. Read it after the events' requests and before their
 * inbox rows: a catch-up that has ended by then has left an inbox row for each of its events.
 *
 * @param unenrolled the patterns of the subscriptions that the routers do not address: those that have not started, that
 *     an earlier release runs, or that Kafka has lost
 * @param fromLatest the subscriptions that are known to skip received history. Their settings of today decide that, and
 *     not their enrollments, which keep how they began.
 */
record Takers(Map<String, Enrollment> enrolled, Map<String, Set<String>> unenrolled, Set<String> fromLatest) {

    static final Takers NONE = new Takers(Map.of(), Map.of(), Set.of());

    /** Reads Kafka before the database, so that no transaction is open while a broker is slow. */
    static Takers read(TailraceConfig config, Connection connection) throws SQLException {
        KnownSubscriptions known = KnownSubscriptions.read(config);
        TableNames tables = config.source().tables();
        SubscriptionStartTable starts = new SubscriptionStartTable(connection, tables);
        if (starts.isReadable()) {
            known = known.withTables(new PatternTable(tables).readAll(connection), Start.patternsOf(starts.read()));
        }
        Set<String> fromLatest = new HashSet<>();
        for (String name : known.names()) {
            List<SubscriptionConfig> settings = known.settings(name);
            if (!settings.isEmpty()
                    && settings.stream().allMatch(each -> each.from() == SubscriptionConfig.From.LATEST)) {
                fromLatest.add(name);
            }
        }
        return new Takers(known.enrolled(), known.unenrolled(), fromLatest);
    }

    /** Returns the names of the subscriptions that have, or will get, an inbox row for the event. */
    Set<String> owing(String name, Delivery event) {
        List<String> patterns = RowName.event(name)
                .name()
                .map(valid -> RoutePattern.matching(valid, event.version()))
                .orElse(List.of());
        Set<String> owing = new TreeSet<>(addressed(event));
        enrolled.forEach((subscription, enrollment) -> enrollment
                .catchUp()
                .filter(catchUp -> catchUp.origin() != CatchUp.Origin.NONE)
                .filter(catchUp -> !Collections.disjoint(catchUp.patterns(), patterns))
                .ifPresent(_ -> owing.add(subscription)));
        unenrolled.forEach((subscription, own) -> {
            if (!Collections.disjoint(own, patterns)) {
                owing.add(subscription);
            }
        });
        return owing;
    }

    /**
     * Returns the names of the subscriptions to which the router has sent the event. A rename keeps the address. After
     * Kafka has lost an enrollment, only the name remains.
     */
    List<String> addressed(Delivery event) {
        return enrolled.entrySet().stream()
                .filter(each -> event.addresses().contains(each.getValue().address())
                        || event.addresses().contains(each.getKey()))
                .map(Map.Entry::getKey)
                .filter(name -> !event.isHistory() || !fromLatest.contains(name))
                .toList();
    }
}
