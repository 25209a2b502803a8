package io.tailrace.system.disaster;

import static io.tailrace.system.disaster.DisasterInstallation.awaitUntil;

import io.tailrace.testkit.TopicReader;
import io.tailrace.testkit.guarantees.CommitHistory;
import io.tailrace.testkit.guarantees.CommitHistory.Findings;
import java.sql.SQLException;
import java.util.List;
import java.util.Set;
import java.util.stream.Stream;
import org.awaitility.core.ConditionTimeoutException;

/**
 * Selects the rows that must have arrived after a disaster, and has {@link CommitHistory} compare them with what
 * destinations and handlers have received.
 *
 * @param lostRows events in the destinations that the outbox lacks
 * @param lostRowsHandled those of them that the subscription has handled in the surviving database
 */
record Outcome(
        Findings destinations,
        Findings subscription,
        Findings commands,
        int openCommands,
        List<String> lostRows,
        List<String> lostRowsHandled) {

    private static final String NOT_DISCARDED =
            "id NOT IN (SELECT event_id FROM tailrace.delivery WHERE status = 'CANCELLED')";

    /** Waits until all rows have arrived, counts them, and prints the counts. The application must have stopped writing. */
    static Outcome await(String title, DisasterInstallation installation, String... contexts) throws SQLException {
        try {
            awaitUntil(
                    "all rows have arrived", () -> count(installation, contexts).isComplete());
        } catch (ConditionTimeoutException _) {
            System.out.println("Timed out; pending commands: "
                    + installation.workload.rows("internal_command", "status = 'PENDING' LIMIT 10"));
        }

        Outcome outcome = count(installation, contexts);
        System.out.println(title + "\n  destinations: " + outcome.destinations.counts() + "\n  subscription: "
                + outcome.subscription.counts()
                + "\n  commands:     " + outcome.commands.counts()
                + "\n  open commands: %s; events only in Kafka: %s, of which handled: %s"
                        .formatted(outcome.openCommands, outcome.lostRows.size(), outcome.lostRowsHandled.size()));
        return outcome;
    }

    private boolean isComplete() {
        return openCommands == 0
                && Stream.of(destinations, subscription, commands)
                        .allMatch(found -> found.missing().isEmpty());
    }

    private static Outcome count(DisasterInstallation installation, String... contexts) throws SQLException {
        DisasterWorkload workload = installation.workload;
        String[] topics = List.of(contexts).stream()
                .map(context -> installation.namespace + ".events." + context)
                .toArray(String[]::new);
        List<String> routed = TopicReader.on(installation.bootstrapServers).read(topics).stream()
                .map(record -> TopicReader.text(record.key()) + "/"
                        + String.valueOf(TopicReader.text(record.value())).replaceAll("\\D", ""))
                .toList();
        List<String> handled = workload.effects(DisasterWorkload.BILLING);
        Set<String> events = Set.copyOf(workload.rows("outbox", "true"));
        Set<String> subscribed = Set.copyOf(workload.rows("outbox", "event_name LIKE 'sales.%' AND " + NOT_DISCARDED));
        Set<String> commands = Set.copyOf(workload.rows("internal_command", "status <> 'CANCELLED'"));
        return new Outcome(
                CommitHistory.ofNumbered(events)
                        .compare(routed.stream().filter(events::contains).toList()),
                CommitHistory.ofNumbered(subscribed)
                        .compare(handled.stream().filter(events::contains).toList()),
                CommitHistory.ofNumbered(commands).compare(workload.effects(DisasterWorkload.COMMANDS)),
                workload.rows("internal_command", "status IN ('PENDING', 'DEAD')")
                        .size(),
                routed.stream().filter(row -> !events.contains(row)).toList(),
                handled.stream().filter(row -> !events.contains(row)).toList());
    }
}
