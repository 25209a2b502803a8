package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.Installation.awaitUntil;

import io.tailrace.system.setups.DeliveryCounts;
import io.tailrace.testkit.TopicReader;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Compares the tables with what destinations and handlers have received.
 *
 * @param lostRows events in the destinations that the outbox lacks
 * @param lostRowsHandled those of them that the subscription has handled in the surviving database
 */
record Outcome(
        DeliveryCounts destinations,
        DeliveryCounts subscription,
        DeliveryCounts commands,
        int openCommands,
        List<String> lostRows,
        List<String> lostRowsHandled) {

    private static final String NOT_DISCARDED =
            "id NOT IN (SELECT event_id FROM tailrace.delivery WHERE status = 'CANCELLED')";

    /** Waits until all rows have arrived, counts them, and prints the counts. The application must have stopped writing. */
    static Outcome await(String title, Installation installation, String... contexts) throws SQLException {
        try {
            awaitUntil(
                    "all rows have arrived", () -> count(installation, contexts).isComplete());
        } catch (ConditionTimeoutException e) {
            System.out.println("Timed out; pending commands: "
                    + installation.shop.rows("internal_command", "status = 'PENDING' LIMIT 10"));
        }

        Outcome outcome = count(installation, contexts);
        System.out.println(title + "\n  destinations: " + outcome.destinations + "\n  subscription: "
                + outcome.subscription
                + "\n  commands:     " + outcome.commands
                + "\n  open commands: %s; events only in Kafka: %s, of which handled: %s"
                        .formatted(outcome.openCommands, outcome.lostRows.size(), outcome.lostRowsHandled.size()));
        return outcome;
    }

    private boolean isComplete() {
        return destinations.missing() + subscription.missing() + commands.missing() + openCommands == 0;
    }

    private static Outcome count(Installation installation, String... contexts) throws SQLException {
        Shop shop = installation.shop;
        String[] topics = List.of(contexts).stream()
                .map(context -> installation.namespace + ".events." + context)
                .toArray(String[]::new);
        List<String> routed = TopicReader.on(installation.bootstrapServers).read(topics).stream()
                .map(record -> TopicReader.text(record.key()) + "/"
                        + String.valueOf(TopicReader.text(record.value())).replaceAll("\\D", ""))
                .toList();
        List<String> handled = shop.effects(Shop.BILLING);
        Set<String> events = Set.copyOf(shop.rows("outbox", "true"));
        return new Outcome(
                DeliveryCounts.of(
                        events, routed.stream().filter(events::contains).toList()),
                DeliveryCounts.of(
                        Set.copyOf(shop.rows("outbox", "event_name LIKE 'sales.%' AND " + NOT_DISCARDED)),
                        handled.stream().filter(events::contains).toList()),
                DeliveryCounts.of(
                        Set.copyOf(shop.rows("internal_command", "status <> 'CANCELLED'")),
                        shop.effects(Shop.COMMANDS)),
                shop.rows("internal_command", "status IN ('PENDING', 'DEAD')").size(),
                routed.stream().filter(row -> !events.contains(row)).toList(),
                handled.stream().filter(row -> !events.contains(row)).toList());
    }
}
