package io.tailrace.cli.demo;

import io.tailrace.cli.demo.DemoSummary.ObservedResults;
import io.tailrace.cli.demo.DemoTopicObserver.ObservedRecord;
import io.tailrace.cli.demo.ShopDatabase.Effect;
import io.tailrace.cli.runtime.ClassList;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.contract.Part;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.replay.Replay.Outcome;
import io.tailrace.operations.schedule.ScheduleAdmin;
import io.tailrace.operations.status.Concern;
import io.tailrace.operations.status.DirectReadings;
import io.tailrace.operations.status.Readings;
import io.tailrace.operations.status.StatusCollector;
import io.tailrace.operations.status.StatusVerdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.function.Consumer;
import java.util.function.Predicate;
import java.util.stream.Stream;

/**
 * Runs the end-to-end demo on embedded servers. A sample shop writes orders, failed commands are retried, and two
 * poison rows stop their keys until they are replayed after a repair. Delivered rows are then compared with committed rows,
 * and verified.
 * Single use.
 */
final class Demo {

    private static final Duration POLL_INTERVAL = Duration.ofMillis(200);
    /** Twenty times what the demo needs on two idle cores, so that a busy machine only makes it slow. */
    private static final Duration TIMEOUT = Duration.ofMinutes(10);

    private static final int MAX_REPORTED_ROWS = 10;

    private final Clock clock;
    private final Consumer<String> progress;
    private final GracefulShutdown shutdown;

    private long startedMs;

    /** @param progress receives one line per step */
    Demo(Clock clock, Consumer<String> progress, GracefulShutdown shutdown) {
        this.clock = clock;
        this.progress = progress;
        this.shutdown = shutdown;
    }

    /** Thrown when a step times out or is cancelled. The message names the step and, after a timeout, adds diagnostics. */
    static final class DemoAbortedException extends Exception {
        private static final long serialVersionUID = 1L;

        DemoAbortedException(String message) {
            super(message);
        }
    }

    /** The rows committed and delivered so far. */
    private record DeliverySnapshot(
            Set<UUID> events, List<ObservedRecord> records, List<Effect> effects, Set<UUID> commands) {}

    /** Runs the scenario and reports its summary. Unless {@code once}, a passed demo continues until shutdown. */
    DemoSummary run(DemoPorts ports, boolean once, Consumer<DemoSummary> report)
            throws IOException, SQLException, InterruptedException, DemoAbortedException {
        startedMs = clock.millis();
        reportProgress("PostgreSQL and Kafka are starting.");
        try (DemoStack stack = DemoStack.start(ports, clock, shutdown)) {
            ShopDatabase database = new ShopDatabase(stack.config().source());
            database.create();
            reportProgress("The engine, the router and the executor are starting.");
            stack.parts().start(stack.config());
            await("all parts to be ready", stack, stack.parts()::areReady);
            DemoSummary summary = runScenario(stack, database);
            report.accept(summary);
            ClassList.finish(summary.passed());
            if (!once && summary.passed()) {
                serveConsole(stack, database);
            }
            return summary;
        }
    }

    /** Gives the console something to show: steady orders, and dead letters whose cause is repaired. */
    private void serveConsole(DemoStack stack, ShopDatabase database) throws SQLException, InterruptedException {
        DemoShop shop = new DemoShop(database);
        database.setSwitch(DemoScenario.CARRIER, false);
        shop.bookCarriers();
        while (database.countPendingCommands() > 0) {
            if (shutdown.isRequestedWithin(POLL_INTERVAL)) {
                return;
            }
        }
        database.setSwitch(DemoScenario.CARRIER, true);
        new ScheduleAdmin(stack.config().source()).resume(DemoSchedule.NAME);
        try (RunningConsole console = RunningConsole.startForDevelopment(stack.repairedConfig());
                Connection connection = database.connect()) {
            progress.accept(
                    "%nThe shop stays open until Ctrl-C. A carrier outage has left %d dead letters for you to replay."
                            .formatted(DemoScenario.FAILED_BOOKINGS));
            progress.accept("PostgreSQL: "
                    + stack.servers()
                            .postgres()
                            .psqlLine(stack.config().source().database()));
            progress.accept("Kafka: " + stack.config().kafka().bootstrapServers());
            progress.accept("Console: " + console.url());
            for (int order = DemoScenario.ORDERS; !shutdown.isRequestedWithin(POLL_INTERVAL); order++) {
                shop.writeFurtherOrder(connection, order);
            }
        }
    }

    private DemoSummary runScenario(DemoStack stack, ShopDatabase database)
            throws SQLException, InterruptedException, DemoAbortedException {
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(stack.config());
        String servers = stack.config().kafka().bootstrapServers();
        try (DemoTopicObserver observer = new DemoTopicObserver(servers, destinationFilter(stack))) {
            reportProgress("The shop opens, and %d customers place their orders.", DemoScenario.CUSTOMERS);
            DemoLimit.insertCommands(database);
            reportProgress(
                    "%d newsletters are due at once, but the limit %s allows %d a second.",
                    DemoScenario.CUSTOMERS, DemoLimit.NAME, DemoLimit.PER_SECOND);
            DemoShop.TransactionCounts transactions = new DemoShop(database).writeOrders();
            reportProgress(
                    "%,d orders are committed, and %d were rolled back.",
                    transactions.committed(), transactions.rolledBack());
            awaitReports(stack, database);

            await(
                    "the two poison rows to become dead letters",
                    stack,
                    () -> allDeadLetters(deadLetters).size() == 2);
            List<DeadLetter> dead = allDeadLetters(deadLetters);
            dead.forEach(deadLetter -> reportProgress(
                    "%s has become a dead letter (%s), and stops the key %s: %s",
                    deadLetter.name(), deadLetter.reason(), keyOf(deadLetter), deadLetter.errorMessage()));
            long waited =
                    awaitOtherKeys(stack, database, observer, keyOf(dead.get(0)), keyOf(dead.get(1))) - dead.size();
            reportProgress("%d later rows of these keys wait, and all other rows have arrived.", waited);

            reportProgress("An operator adds a route for %s and switches the carrier on.", DemoScenario.POINTS_GRANTED);
            stack.parts().reload(stack.repairedConfig().router());
            database.setSwitch(DemoScenario.CARRIER, true);
            long replayed = replay(deadLetters);
            reportProgress("The operator replays the %d dead letters, and the waiting rows follow.", replayed);
            await("the replayed rows to arrive", stack, () -> {
                DeliverySnapshot snapshot = snapshot(database, observer);
                return snapshot.records().size() >= snapshot.events().size()
                        && snapshot.effects().size() >= snapshot.commands().size()
                        && database.countPendingCommands() == 0
                        && allDeadLetters(deadLetters).isEmpty();
            });
            reportProgress("The demo compares what was committed with what has arrived.");
            ObservedResults results =
                    count(stack, database, waited, allDeadLetters(deadLetters).size());
            reportProgress("It checks each row again, as tailrace verify does.");
            VerifyReport verified = new Verifier(stack.config(), clock, _ -> {})
                    .run(VerifyRequest.since(
                            Instant.ofEpochMilli(startedMs),
                            stack.repairedConfig().router().routes()));
            return DemoSummary.of(transactions, results, replayed, verified, elapsedMs() / 1000.0);
        }
    }

    /** Waits until only rows of the two stopped keys are outstanding, and returns their number. */
    private long awaitOtherKeys(
            DemoStack stack, ShopDatabase database, DemoTopicObserver observer, String eventKey, String commandKey)
            throws SQLException, InterruptedException, DemoAbortedException {
        // The commands come first, because they publish events.
        await(
                "the commands of all other keys to run",
                stack,
                () -> database.countPendingCommandsExcept(commandKey) == 0);
        await(
                "the events of all other keys to arrive",
                stack,
                () -> observer.readToEnd().stream()
                                .filter(record -> !eventKey.equals(record.key()))
                                .count()
                        >= database.countEventsExcept(eventKey));
        DeliverySnapshot now = snapshot(database, observer);
        return (long) now.events().size()
                - now.records().size()
                + now.commands().size()
                - now.effects().size();
    }

    private static String keyOf(DeadLetter deadLetter) {
        return deadLetter.orderingKey().orElseThrow();
    }

    /** Pauses the schedule after its first runs, because rows can be counted only when no more are added. */
    private void awaitReports(DemoStack stack, ShopDatabase database)
            throws SQLException, InterruptedException, DemoAbortedException {
        await(
                "the schedule to run",
                stack,
                () -> DemoSchedule.count(database.effects()).total() >= DemoSchedule.MIN_RUNS);
        new ScheduleAdmin(stack.config().source()).pause(DemoSchedule.NAME, "demo", "counting");
        reportProgress(
                "The schedule %s has run every %d s, and is paused for the count.",
                DemoSchedule.NAME, DemoSchedule.INTERVAL_SECONDS);
    }

    private static long replay(DeadLetterAdmin deadLetters) {
        Replay.OperatorRequest order = new Replay.OperatorRequest("demo", "demo", false);
        return deadLetters.replay(Topics.EVENTS, DeadLetterFilter.ALL, order).count(Outcome.REPLAYED)
                + deadLetters
                        .replay(Topics.COMMANDS, DeadLetterFilter.ALL, order)
                        .count(Outcome.REPLAYED);
    }

    private static List<DeadLetter> allDeadLetters(DeadLetterAdmin deadLetters) {
        List<DeadLetter> allDeadLetters = new ArrayList<>(deadLetters.list(Topics.EVENTS, DeadLetterFilter.ALL));
        allDeadLetters.addAll(deadLetters.list(Topics.COMMANDS, DeadLetterFilter.ALL));
        return allDeadLetters;
    }

    /** Reads deliveries before committed rows, so that a concurrent commit appears as pending and never as unexpected. */
    private static DeliverySnapshot snapshot(ShopDatabase database, DemoTopicObserver observer) throws SQLException {
        List<Effect> effects = database.effects();
        List<ObservedRecord> records = observer.readToEnd();
        return new DeliverySnapshot(database.eventIds(), records, effects, database.commandIds());
    }

    /** Reads the topics from the beginning with a new consumer and compares them with the tables. */
    private static ObservedResults count(DemoStack stack, ShopDatabase database, long waited, int stillDead)
            throws SQLException {
        String servers = stack.config().kafka().bootstrapServers();
        Topics topics = stack.config().topicNames();
        List<ObservedRecord> routed = DemoTopicObserver.readAll(servers, destinationFilter(stack));
        Set<String> failureTopics = Set.of(
                topics.retry(Topics.EVENTS),
                topics.retry(Topics.COMMANDS),
                topics.deadLetters(Topics.EVENTS),
                topics.deadLetters(Topics.COMMANDS));
        List<ObservedRecord> retriesAndDeadLetters = DemoTopicObserver.readAll(servers, failureTopics::contains);
        List<Effect> effects = database.effects();
        List<String> outOfOrder = new ArrayList<>(DeliveryComparison.eventsOutOfOrder(routed));
        outOfOrder.addAll(DeliveryComparison.effectsOutOfOrder(effects, DemoScenario.CHARGE_CARD));
        outOfOrder.addAll(DeliveryComparison.overtaken(effects, DemoScenario.BOOK_CARRIER));
        return new ObservedResults(
                database.countOrders(),
                routed.stream().map(ObservedRecord::key).distinct().count(),
                DeliveryComparison.of(
                        database.eventIds(),
                        routed.stream().map(ObservedRecord::id).toList()),
                DeliveryComparison.of(
                        database.commandIds(),
                        effects.stream()
                                .map(effect -> effect.commandId().toString())
                                .toList()),
                DemoSchedule.count(effects),
                DemoLimit.mostStartsInASecond(database),
                outOfOrder,
                countDistinctIds(retriesAndDeadLetters, Demo::isRetry),
                countDistinctIds(
                        retriesAndDeadLetters, record -> record.topic().endsWith(".dlq") && !record.tombstone()),
                waited,
                stillDead);
    }

    /** Returns whether the record is of a row that failed. A row that only waits behind it has no attempts. */
    private static boolean isRetry(ObservedRecord record) {
        boolean waits = record.header("tailrace-kind").equals("failed")
                || record.header("tailrace-kind").equals("waiting");
        return record.topic().endsWith(".retry")
                && waits
                && !record.header("tailrace-attempt").isEmpty()
                && !record.header("tailrace-attempt").equals("0");
    }

    private static long countDistinctIds(List<ObservedRecord> records, Predicate<ObservedRecord> filter) {
        return records.stream()
                .filter(filter)
                .map(ObservedRecord::id)
                .distinct()
                .count();
    }

    private static Predicate<String> destinationFilter(DemoStack stack) {
        Topics topics = stack.config().topicNames();
        String prefix = topics.defaultDestination("");
        return topic -> topic.startsWith(prefix) && !topics.isReserved(topic, List.of());
    }

    private interface Condition {
        boolean isMet() throws SQLException;
    }

    private void await(String description, DemoStack stack, Condition condition)
            throws SQLException, InterruptedException, DemoAbortedException {
        while (!condition.isMet()) {
            if (elapsedMs() > TIMEOUT.toMillis()) {
                throw new DemoAbortedException(
                        "After %d minutes, the demo was still waiting for %s. The machine may be too busy. This is how far it got:%s"
                                .formatted(TIMEOUT.toMinutes(), description, diagnosis(stack)));
            }
            if (shutdown.isRequestedWithin(POLL_INTERVAL)) {
                throw new DemoAbortedException("The demo was cancelled while waiting for " + description);
            }
        }
    }

    private String diagnosis(DemoStack stack) {
        List<String> lines = new ArrayList<>();
        for (Part part : stack.parts().all()) {
            lines.add(part.name() + ": " + part.health().state() + " "
                    + part.health().detail());
        }
        try {
            ShopDatabase database = new ShopDatabase(stack.config().source());
            try (DemoTopicObserver observer =
                    new DemoTopicObserver(stack.config().kafka().bootstrapServers(), destinationFilter(stack))) {
                DeliveryComparison events = DeliveryComparison.of(
                        database.eventIds(),
                        observer.readToEnd().stream().map(ObservedRecord::id).toList());
                lines.add("%d of %d committed events have reached their topics."
                        .formatted(events.delivered(), events.committed()));
                events.missing().stream()
                        .limit(MAX_REPORTED_ROWS)
                        .forEach(id -> lines.add("Event " + id + " has not arrived."));
            }
            lines.addAll(database.describeUnfinishedCommands(MAX_REPORTED_ROWS));
            TailraceConfig config = stack.config();
            Readings readings = new DirectReadings(
                    config, new StatusCollector(config, clock).collect(), _ -> List.of(), Optional.empty(), clock);
            StatusVerdict verdict = StatusVerdict.of(config, readings, clock.instant());
            Stream.concat(Stream.of(verdict.headline()), verdict.others().stream())
                    .filter(concern -> concern.kind() != Concern.Kind.NONE)
                    .forEach(concern -> lines.add(concern.title().text() + ". " + concern.remedy()));
        } catch (SQLException | RuntimeException e) {
            lines.add("More could not be read: " + e.getMessage());
        }
        return "\n  " + String.join("\n  ", lines);
    }

    @SuppressWarnings("AnnotateFormatMethod") // The annotation is not on the class path.
    private void reportProgress(String line, Object... arguments) {
        progress.accept("%5.1f s  %s".formatted(elapsedMs() / 1000.0, String.format(Locale.ROOT, line, arguments)));
    }

    private long elapsedMs() {
        return clock.millis() - startedMs;
    }
}
