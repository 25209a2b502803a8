package io.tailrace.operations.status;

import io.tailrace.contract.Plural;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.history.History;
import io.tailrace.operations.history.IncidentEntry;
import io.tailrace.operations.inbound.InboundTopic;
import io.tailrace.operations.progress.IdleSubscription;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.status.Concern.Kind;
import io.tailrace.operations.status.Concern.Line;
import io.tailrace.operations.status.StallRule.PartWait;
import io.tailrace.operations.status.StatusCollector.SlotState;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.postgres.SchemaCheck;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.HashSet;
import java.util.LinkedHashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeSet;
import java.util.stream.Stream;

/**
 * The state of an installation, as {@code tailrace status} and the console's home page give it. A read that failed or
 * is still under way is itself a concern, so all is well only if everything was read.
 *
 * @param headline the most important concern, or one of the kind {@code NONE}
 * @param others in descending importance
 * @param inbound the received topics of the sources for which they could be read
 */
public record StatusVerdict(Concern headline, List<Concern> others, FlowReport flow, List<InboundTopic> inbound) {

    private static final int MAX_OF_A_KIND = 5;

    private static final Concern ALL_IS_WELL = Concern.of(
            Kind.NONE, "All is well", "No part is down or more than a minute behind, and no row needs an operator.");

    public static StatusVerdict of(TailraceConfig config, Readings readings, Instant now) {
        Inquiry inquiry = new Inquiry(config, readings, List.of());
        FlowReport flow = inquiry.checkParts();
        List<InboundTopic> inbound = inquiry.checkInbound(readings);
        inquiry.checkRows(readings, flow, now);
        inquiry.checkLosses(readings);
        inquiry.concerns.addAll(RouterConcerns.ofAwaitedSources(config, inquiry.incidents, flow));
        inquiry.concerns.addAll(RouterConcerns.ofWaitingRules(inquiry.incidents));
        readings.tooFewBrokers()
                .ifPresent(
                        found -> inquiry.concerns.add(Concern.of(Kind.TOO_FEW_BROKERS, found.title(), found.remedy())));
        inquiry.checkWaits(now);
        return of(inquiry.conclude(), flow, inbound);
    }

    /**
     * Checks only what {@link #stalls} depends on.
     *
     * @param knownWaits those that the caller knows without the history
     */
    static StatusVerdict ofStalls(
            TailraceConfig config, StallReadings readings, List<PartWait> knownWaits, Instant now) {
        Inquiry inquiry = new Inquiry(config, readings, knownWaits);
        FlowReport flow = inquiry.checkParts();
        config.sources().forEach(source -> inquiry.checkPausesAndSchedules(source, now));
        inquiry.checkWaits(now);
        return of(inquiry.conclude(), flow, List.of());
    }

    private static StatusVerdict of(List<Concern> concerns, FlowReport flow, List<InboundTopic> inbound) {
        List<Concern> all = ranked(concerns);
        return all.isEmpty()
                ? new StatusVerdict(ALL_IS_WELL, all, flow, inbound)
                : new StatusVerdict(all.getFirst(), all.subList(1, all.size()), flow, inbound);
    }

    /**
     * Returns the causes for which due work makes no progress, the most important first. An executor that is down counts
     * only while rows wait for it, because its application may be gone for good.
     */
    public List<Concern> stalls() {
        List<Concern> withoutWork = flow.stages().stream()
                .filter(stage -> stage.place().part().equals(Reporter.EXECUTOR))
                .filter(stage -> stage.throughput().backlog().orElse(0L) == 0)
                .flatMap(stage -> stage.concern().stream())
                .toList();
        // The ranking folds many parts that are down into one concern, whether they have work or not.
        Stream<Concern> down = flow.stages().stream()
                .flatMap(stage -> stage.concern().stream())
                .filter(concern -> concern.kind() == Kind.PART_DOWN);
        return Stream.concat(down, concerns().filter(concern -> concern.kind() != Kind.PART_DOWN))
                .filter(concern -> concern.kind().isStall() && !withoutWork.contains(concern))
                .toList();
    }

    Stream<Concern> concerns() {
        return Stream.concat(Stream.of(headline), others.stream());
    }

    /** Answers "Is it keeping up?". */
    public String keepingUp() {
        if (flow.has(FlowReport.State.NOT_RUNNING)
                || flow.has(FlowReport.State.BEHIND)
                || inbound.stream().anyMatch(InboundConcerns::isLate)) {
            return "No";
        }
        if (flow.has(FlowReport.State.UNKNOWN)) {
            return "Not known";
        }
        if (flow.stages().stream().anyMatch(stage -> stage.throughput().isDelayed())) {
            return "Not quite";
        }
        return switch (headline.kind().level()) {
            case WARNING, CRITICAL -> "Apart from that, yes";
            default -> "Yes";
        };
    }

    /**
     * Keeps each kind together, at the place of its largest concern. Folds a long run of one kind into one concern, so
     * that it cannot push the other kinds out of sight.
     */
    private static List<Concern> ranked(List<Concern> concerns) {
        List<Concern> ranked = new ArrayList<>();
        List<Concern> sorted = concerns.stream()
                .sorted(Comparator.comparing((Concern each) -> each.kind().rank())
                        .thenComparing(Concern::rows, Comparator.reverseOrder())
                        .thenComparing(Concern::kind))
                .toList();
        for (Kind kind : sorted.stream().map(Concern::kind).distinct().toList()) {
            List<Concern> alike =
                    sorted.stream().filter(each -> each.kind() == kind).toList();
            alike.stream().limit(MAX_OF_A_KIND).forEach(ranked::add);
            if (alike.size() > MAX_OF_A_KIND) {
                List<Concern> rest = alike.subList(MAX_OF_A_KIND, alike.size());
                ranked.add(Concern.of(kind, Amounts.number(rest.size()) + " more like this", "")
                        .listing(rest, Concern::title));
            }
        }
        return List.copyOf(ranked);
    }

    /** Takes each reading once, and keeps account of those without a value. */
    private static final class Inquiry {
        private static final String KAFKA = "Kafka";

        private final TailraceConfig config;
        private final StallReadings readings;
        private final List<Concern> concerns = new ArrayList<>();
        private final Set<String> unreadableServers = new HashSet<>();
        private final Set<String> errors = new LinkedHashSet<>();
        private final Set<String> awaitedServers = new TreeSet<>();
        private final List<PartWait> waits;
        private final Map<String, Reading<BacklogBlockers>> holds = new HashMap<>();
        private final List<String> leftOut = new ArrayList<>();

        private boolean hasProgress;
        private List<IncidentEntry> incidents = List.of();

        Inquiry(TailraceConfig config, StallReadings readings, List<PartWait> knownWaits) {
            this.waits = new ArrayList<>(knownWaits);
            this.config = config;
            this.readings = readings;
        }

        FlowReport checkParts() {
            Map<String, Optional<SlotState>> slots = new HashMap<>();
            for (SourceConfig source : config.sources()) {
                takeFirst(database(source), readings.slot(source)).ifPresent(slot -> slots.put(source.name(), slot));
                readings.engineRefusals(source)
                        .forEach(refusal -> concerns.add(Concern.of(
                                Kind.ENGINE_REFUSED,
                                FlowReport.engineName(config, source) + " would refuse to start",
                                refusal)));
            }
            Optional<KafkaProgress> progress =
                    takeFirst(KAFKA, readings.progress()).map(read -> RunningRows.leaveOut(config, read, this::holds));
            Optional<History> history =
                    take(KAFKA, "The history", readings.history()).flatMap(recorded -> recorded);
            history.flatMap(History::problem).ifPresent(leftOut::add);
            incidents = history.map(History::incidents).orElse(List.of());
            incidents.stream()
                    .filter(entry -> entry.ongoing() && entry.kind() == Incident.Kind.WAITING)
                    .forEach(entry -> waits.add(new PartWait(entry.reporter().part(), entry.text(), entry.since())));
            hasProgress = progress.isPresent();
            FlowReport figures = FlowReport.of(config, slots, progress, history.map(History::rates));
            FlowReport flow = progress.map(
                            known -> new StallRule(config, readings, this::readHolds, waits).explain(figures, known))
                    .orElse(figures);
            flow.stages().forEach(stage -> stage.concern().ifPresent(concerns::add));
            return flow;
        }

        List<InboundTopic> checkInbound(Readings all) {
            List<InboundTopic> topics = new ArrayList<>();
            for (SourceConfig source : config.sources()) {
                // The read needs both servers.
                if (!InboundConfig.of(config.of(source)).isEmpty() && !unreadableServers.contains(database(source))) {
                    take(KAFKA, "The received topics", all.inbound(source)).ifPresent(topics::addAll);
                }
            }
            topics.forEach(topic ->
                    InboundConcerns.of(topic, config.sources().size() > 1).ifPresent(concerns::add));
            topics.forEach(topic ->
                    InboundConcerns.ofIds(topic, config.sources().size() > 1).ifPresent(concerns::add));
            return List.copyOf(topics);
        }

        void checkRows(Readings all, FlowReport flow, Instant now) {
            List<WaitingKey.Listing> keys = new ArrayList<>();
            take(KAFKA, "The router's waiting events", all.eventKeys()).ifPresent(keys::add);
            checkDeadLetters(all);
            for (SourceConfig source : config.sources()) {
                take(database(source), "The waiting keys", all.tableKeys(source))
                        .ifPresent(keys::add);
                checkPausesAndSchedules(source, now);
                checkTables(all, source, flow);
                // The holds have been read already if any row is delayed, as one that waits for a lost request soon is.
                Optional.ofNullable(holds.get(source.name()))
                        .flatMap(Reading::value)
                        .ifPresent(held -> concerns.addAll(
                                RowConcerns.ofLostRequests(source, held, FlowReport.suffix(config, source))));
            }
            WaitingKey.Listing merged = WaitingKey.Listing.merge(keys);
            concerns.addAll(RowConcerns.ofKeys(merged, config, now));
            leftOut.addAll(merged.gaps());
        }

        private void checkDeadLetters(Readings all) {
            Map<String, DeadLetterSummary> byChannel = new LinkedHashMap<>();
            for (String channel : config.channels()) {
                take(KAFKA, "The dead letters of " + channel, all.deadLetters(channel))
                        .ifPresent(letters -> byChannel.put(channel, letters));
            }
            concerns.addAll(DeadLetterConcerns.ofChannels(byChannel));
            byChannel.forEach((channel, letters) -> {
                if (!letters.isComplete() && letters.groups().isEmpty()) {
                    leftOut.add(
                            "%1$s has no new dead letter, but may have old ones. See: tailrace dlq groups --channel %1$s"
                                    .formatted(channel));
                }
            });
        }

        void checkPausesAndSchedules(SourceConfig source, Instant now) {
            String suffix = FlowReport.suffix(config, source);
            take(database(source), "The pauses", readings.pauses(source))
                    .ifPresent(pauses -> concerns.addAll(RowConcerns.ofPauses(pauses, suffix)));
            take(database(source), "The schedules", readings.stalledSchedules(source))
                    .orElse(List.of())
                    .forEach(schedule -> concerns.add(ScheduleConcerns.ofStalled(source, schedule, suffix, now)));
        }

        private void checkTables(Readings all, SourceConfig source, FlowReport flow) {
            String suffix = FlowReport.suffix(config, source);
            take(database(source), "The moved tables", all.movedTables(source))
                    .orElse(List.of())
                    .forEach(problem -> concerns.add(
                            Concern.of(Kind.MOVED_TABLE, "A moved table" + suffix + " needs an operator", problem)));
            PatternWait.mostTelling(take(database(source), "The waits of subscriptions", all.patternWaits(source))
                            .orElse(List.of()))
                    .forEach(wait -> concerns.add(Concern.of(
                                    Kind.PART_WAITING,
                                    "Subscription %s%s %s".formatted(wait.subscription(), suffix, wait.cause()),
                                    "It waits so that no event is handled twice.")
                            .listing(wait.waysOut(), Line::of)));
            if (!unreadableServers.contains(KAFKA)) {
                checkIdleSubscriptions(all, source, flow);
            }
            take(database(source), "The pending commands", all.commands(source)).ifPresent(scan -> {
                concerns.addAll(RowConcerns.ofLateCommands(
                        source, scan.items(), () -> hasProgress ? holds(source) : BacklogBlockers.NONE, flow, suffix));
                concerns.addAll(RowConcerns.ofFailingCommands(source, scan.items(), suffix));
                if (!scan.isComplete()) {
                    leftOut.add("The command table%s is too large for a short scan, or has too many names."
                            .formatted(suffix));
                }
            });
        }

        /** The advice for such a subscription includes a verb that cancels its rows, so they are counted beside it. */
        private void checkIdleSubscriptions(Readings all, SourceConfig source, FlowReport flow) {
            Map<String, Concern> down = new HashMap<>();
            flow.stages().stream()
                    .filter(stage -> stage.state() == FlowReport.State.NOT_RUNNING
                            && stage.place().source().equals(Optional.of(source)))
                    .forEach(stage -> stage.concern()
                            .ifPresent(concern -> down.put(stage.place().channel(), concern)));
            List<String> others = config.subscriptionNames().stream()
                    .filter(name -> !down.containsKey(name))
                    .toList();
            for (IdleSubscription idle : take(
                            database(source), "The subscriptions' starts", all.idleSubscriptions(source, others))
                    .orElse(List.of())) {
                String rows = "It has %s and %s%s."
                        .formatted(
                                Plural.of(idle.pending(), "pending event"),
                                Plural.of(idle.dead(), "dead event"),
                                idle.isPartial() ? ", or more, because the inbox is too large to count whole" : "");
                if (down.containsKey(idle.name())) {
                    concerns.replaceAll(each -> each.equals(down.get(idle.name())) ? each.adding(rows) : each);
                } else {
                    concerns.add(Concern.of(
                            Kind.SUBSCRIPTION_ABANDONED,
                            "Subscription %s%s is neither configured nor running"
                                    .formatted(idle.name(), FlowReport.suffix(config, source)),
                            "No executor handles its events. " + rows + FlowReport.ifGone(idle.name())));
                }
            }
        }

        private BacklogBlockers holds(SourceConfig source) {
            return readHolds(source).value().orElse(BacklogBlockers.NONE);
        }

        private Reading<BacklogBlockers> readHolds(SourceConfig source) {
            return holds.computeIfAbsent(source.name(), _ -> readings.holds(source));
        }

        void checkLosses(Readings all) {
            take(KAFKA, "The topics' settings", all.topicRisks())
                    .orElse(List.of())
                    .forEach(risk -> concerns.add(
                            Concern.of(Kind.TOPIC_UNSAFE, "Kafka may remove records that are still needed", risk)));
            for (SourceConfig source : config.sources()) {
                take(KAFKA, "The last verification", all.verification(source))
                        .ifPresent(state -> checkVerification(state, FlowReport.suffix(config, source)));
            }
        }

        private void checkVerification(VerifyRecords.State state, String suffix) {
            state.alarm()
                    .ifPresent(alarm -> concerns.add(Concern.of(
                                    Kind.ROWS_WRONG,
                                    "Rows%s are wrong: %s missing, %s doubled"
                                            .formatted(
                                                    suffix,
                                                    Amounts.number(alarm.missing()),
                                                    Amounts.number(alarm.doubled())),
                                    "Upkeep's verification found these rows. List the rows with their"
                                            + " remedies, fix them, and verify again.")
                            .run("tailrace verify --since " + alarm.since())));
            if (config.verify().every().isZero()) {
                return;
            }
            state.backlog()
                    .ifPresent(backlog -> leftOut.add(
                            "The rows%s since an outage are not verified yet. See: tailrace verify --since %s"
                                    .formatted(suffix, backlog.since())));
            state.lastPass()
                    .filter(pass -> pass.percent() < 100)
                    .ifPresent(pass -> leftOut.add(
                            "Upkeep's last verification%s covered %s %% of its time. To cover more, raise verify.max-records."
                                    .formatted(suffix, pass.percent())));
        }

        /** A part that lacks something stays in its consumer group, so only its own report shows the cause. */
        void checkWaits(Instant now) {
            boolean isRouterExplained = concerns.stream().anyMatch(each -> each.kind() == Kind.DESTINATION_DOWN);
            waits.stream()
                    .filter(wait ->
                            wait.isStuck() || !(isRouterExplained && wait.part().equals(Reporter.ROUTER)))
                    .forEach(wait -> concerns.add(wait.concern(now)));
        }

        List<Concern> conclude() {
            if (unreadableServers.isEmpty()) {
                errors.addAll(readings.otherErrors());
            }
            if (!awaitedServers.isEmpty()) {
                concerns.add(Concern.of(
                        Kind.STILL_READING,
                        "Reading the state…",
                        "Waiting for " + String.join(" and ", awaitedServers) + "."));
            }
            if (!errors.isEmpty()) {
                concerns.add(Concern.of(
                                Kind.UNREADABLE, "Not everything could be read", "A problem there would not show here.")
                        .listing(List.copyOf(errors), Line::of));
            }
            if (!leftOut.isEmpty()) {
                String title = concerns.isEmpty()
                        ? "No problem was found, but not everything was checked"
                        : "Not everything was checked";
                concerns.add(Concern.of(Kind.READ_IN_PART, title, "").listing(leftOut, Line::of));
            }
            return concerns;
        }

        /** If the first read of a server fails, the errors of its other reads would only repeat that. */
        private <T> Optional<T> takeFirst(String server, Reading<T> reading) {
            reading.error().ifPresent(error -> {
                unreadableServers.add(server);
                concerns.add(
                        SchemaCheck.isProblem(error)
                                ? Concern.of(Kind.SERVER_UNREADABLE, server + " needs Tailrace's migration", error)
                                        .run("tailrace db migrate")
                                : Concern.of(Kind.SERVER_UNREADABLE, server + " could not be read", error));
            });
            return take(server, server, reading);
        }

        private <T> Optional<T> take(String server, String subject, Reading<T> reading) {
            if (reading.value().isEmpty() && !unreadableServers.contains(server)) {
                reading.error()
                        .ifPresentOrElse(error -> errors.add(subject + ": " + error), () -> awaitedServers.add(server));
            }
            return reading.value();
        }

        private String database(SourceConfig source) {
            return "PostgreSQL" + FlowReport.suffix(config, source);
        }
    }
}
