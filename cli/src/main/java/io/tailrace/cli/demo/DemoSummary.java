package io.tailrace.cli.demo;

import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.VerifyReport;
import java.util.ArrayList;
import java.util.Collection;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;

/**
 * The counts and failed checks of a demo run.
 *
 * @param counts the counts by their names in JSON
 * @param story the same counts in sentences
 * @param violations a description of each failed check
 */
record DemoSummary(Map<String, Number> counts, String story, List<String> violations) {

    private static final int MAX_EXAMPLES = 5;

    /** Returns whether no row is missing, duplicated or out of order, and all planned failures and replays occurred. */
    boolean passed() {
        return violations.isEmpty();
    }

    static DemoSummary of(
            DemoShop.TransactionCounts transactions,
            ObservedResults results,
            long replayed,
            VerifyReport verified,
            double elapsedSeconds) {
        Map<String, Number> counts = new LinkedHashMap<>();
        counts.put("orders", results.orders());
        counts.put("orderingKeys", results.keys());
        counts.put("transactionsRolledBack", transactions.rolledBack());
        counts.put("savepointsRolledBack", transactions.savepointsRolledBack());
        counts.put("eventsCommitted", results.events().committed());
        counts.put("eventsRouted", results.events().delivered());
        counts.put("eventsMissing", results.events().missing().size());
        counts.put("eventsDuplicated", results.events().duplicated().size());
        counts.put("eventsUnexpected", results.events().unexpected().size());
        counts.put("orderViolations", results.outOfOrder().size());
        counts.put("commandsCommitted", results.commands().committed());
        counts.put("commandEffects", results.commands().delivered());
        counts.put("commandsMissing", results.commands().missing().size());
        counts.put("commandEffectsDuplicated", results.commands().duplicated().size());
        counts.put("commandEffectsUnexpected", results.commands().unexpected().size());
        counts.put("occurrences", results.occurrences().total());
        counts.put("occurrencesMissing", results.occurrences().missing());
        counts.put("occurrencesDuplicated", results.occurrences().duplicated());
        counts.put("mostNewslettersInASecond", results.mostNewsletters());
        counts.put("retried", results.retried());
        counts.put("deadLettered", results.deadLettered());
        counts.put("waitedBehindDeadLetters", results.waited());
        counts.put("replayed", replayed);
        counts.put("verifyDelivered", verified.count(Verdict.DELIVERED));
        counts.put("verifyMissing", verified.count(Verdict.MISSING));
        counts.put("verifyDoubled", verified.count(Verdict.DOUBLED));
        counts.put("elapsedSeconds", Math.round(elapsedSeconds * 10) / 10.0);
        List<String> violations = results.violations(transactions, replayed);
        long committed =
                (long) results.events().committed() + results.commands().committed();
        if (!verified.isClean() || verified.count(Verdict.DELIVERED) != committed) {
            violations.add("verify must find all %d rows delivered once, but found: %s"
                    .formatted(committed, verified.summary()));
        }
        return new DemoSummary(counts, results.story(transactions, replayed), violations);
    }

    /** The results read from the tables and topics after delivery has finished. */
    record ObservedResults(
            long orders,
            long keys,
            DeliveryComparison events,
            DeliveryComparison commands,
            DemoSchedule.Runs occurrences,
            long mostNewsletters,
            List<String> outOfOrder,
            long retried,
            long deadLettered,
            long waited,
            long stillDead) {

        private static final long POISON_ROWS = 2;

        String story(DemoShop.TransactionCounts transactions, long replayed) {
            return String.format(
                    Locale.ROOT,
                    """
                    The shop committed %,d orders. It rolled back %,d transactions and %,d savepoints.
                    %s
                    %s
                    %,d commands failed at first and were retried.
                    %d rows became dead letters, and %d later rows of their keys waited.
                    After the repair, %d rows were replayed, and the waiting rows followed.
                    The sales report ran %d times on its schedule.
                    At most %d newsletters went out in one second, where the limit allows %d.
                    """,
                    orders,
                    transactions.rolledBack(),
                    transactions.savepointsRolledBack(),
                    outcome(events, "events", "reached their topics"),
                    outcome(commands, "commands", "took effect"),
                    retried,
                    deadLettered,
                    waited,
                    replayed,
                    occurrences.total(),
                    mostNewsletters,
                    DemoLimit.PER_SECOND);
        }

        private static String outcome(DeliveryComparison rows, String kind, String success) {
            if (rows.missing().isEmpty()
                    && rows.duplicated().isEmpty()
                    && rows.unexpected().isEmpty()) {
                return String.format(Locale.ROOT, "All %,d committed %s %s once.", rows.committed(), kind, success);
            }
            return String.format(
                    Locale.ROOT,
                    "Of %,d committed %s, %,d went missing and %,d came twice; %,d came without a commit.",
                    rows.committed(),
                    kind,
                    rows.missing().size(),
                    rows.duplicated().size(),
                    rows.unexpected().size());
        }

        private List<String> violations(DemoShop.TransactionCounts transactions, long replayed) {
            List<String> violations = new ArrayList<>();
            expectEmpty(violations, "events committed and not routed", events.missing());
            expectEmpty(violations, "events routed twice", events.duplicated());
            expectEmpty(violations, "events routed that were never committed", events.unexpected());
            expectEmpty(violations, "commands committed without an effect", commands.missing());
            expectEmpty(violations, "commands with two effects", commands.duplicated());
            expectEmpty(violations, "effects of commands that were never committed", commands.unexpected());
            expectEmpty(violations, "out of order", outOfOrder);
            expectCount(violations, "orders in the shop's table", transactions.committed(), orders);
            expectCount(violations, "occurrences of the schedule that did not run", 0, occurrences.missing());
            expectCount(violations, "occurrences of the schedule that ran twice", 0, occurrences.duplicated());
            expectCount(violations, "rows dead-lettered", POISON_ROWS, deadLettered);
            expectCount(violations, "rows replayed", POISON_ROWS, replayed);
            expectCount(violations, "rows still dead", 0, stillDead);
            if (waited <= 0) {
                violations.add("rows that waited behind a dead letter: none seen");
            }
            if (mostNewsletters > DemoLimit.PER_SECOND) {
                violations.add("newsletters in one second: at most %d allowed, %d seen"
                        .formatted(DemoLimit.PER_SECOND, mostNewsletters));
            }
            long failing = (long) DemoScenario.ORDERS / DemoScenario.FAILING_ONE_IN;
            if (retried < failing) {
                violations.add("rows retried: at least %d expected, %d seen".formatted(failing, retried));
            }
            return violations;
        }

        private static void expectEmpty(List<String> violations, String description, Collection<String> found) {
            if (!found.isEmpty()) {
                violations.add("%s: %d, such as %s"
                        .formatted(
                                description,
                                found.size(),
                                found.stream().limit(MAX_EXAMPLES).toList()));
            }
        }

        private static void expectCount(List<String> violations, String description, long expected, long actual) {
            if (expected != actual) {
                violations.add("%s: %d expected, %d seen".formatted(description, expected, actual));
            }
        }
    }
}
