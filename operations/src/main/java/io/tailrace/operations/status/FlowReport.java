package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.history.Rates;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.rename.Renames;
import io.tailrace.operations.status.Concern.Kind;
import io.tailrace.operations.status.StatusCollector.SlotState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.OptionalDouble;
import java.util.function.Function;

/**
 * Tells operators whether the engine, the router and each executor run and keep up. It is derived from the replication
 * slots and from Kafka, without contacting the processes.
 *
 * @param stages in the order in which rows pass them: one engine for each source, the router, and the executors
 */
public record FlowReport(List<Stage> stages) {

    /** A part is behind, and a command is late, after this time. */
    public static final Duration MAX_AGE = KafkaProgress.MAX_AGE;

    public enum State {
        RUNNING,
        /** The command executor has never started, and no command is known to wait for it. */
        UNUSED,
        UNKNOWN,
        AT_RISK,
        BEHIND,
        NOT_RUNNING;

        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /**
     * Identifies a stage.
     *
     * @param part as in {@link Reporter}
     * @param id as in {@link KafkaProgress#hasMovedSince}
     * @param source empty for the router
     * @param channel empty unless the part is the executor
     */
    public record Place(String name, String part, String id, Optional<SourceConfig> source, String channel) {}

    /** An engine, the router, or the executors of one channel and source. */
    public record Stage(Place place, State state, Throughput throughput, Optional<Concern> concern) {

        private Stage(Place place, State state, Throughput throughput) {
            this(place, state, throughput, Optional.empty());
        }

        private Stage(Place place, State state, Throughput throughput, Concern concern) {
            this(place, state, throughput, Optional.of(concern));
        }

        public String name() {
            return place.name();
        }

        Stage with(Concern other) {
            return new Stage(place, state, throughput, other);
        }
    }

    /**
     * @param slots by source; empty for a missing slot, and absent if the database could not be read
     * @param kafka empty if Kafka could not be read
     */
    static FlowReport of(
            TailraceConfig config,
            Map<String, Optional<SlotState>> slots,
            Optional<KafkaProgress> kafka,
            Optional<Rates> rates) {
        Evidence evidence = new Evidence(config, slots, kafka, rates);
        List<Stage> stages = new ArrayList<>();
        config.sources().forEach(source -> stages.add(evidence.engine(source)));
        stages.add(evidence.router());
        for (SourceConfig source : config.sources()) {
            KafkaProgress.executorChannels(config).forEach(channel -> stages.add(evidence.executor(source, channel)));
        }
        return new FlowReport(List.copyOf(stages));
    }

    boolean has(State state) {
        return stages.stream().anyMatch(stage -> stage.state() == state);
    }

    static String engineName(TailraceConfig config, SourceConfig source) {
        return "Engine" + suffix(config, source);
    }

    /** Says what to do about a subscription that is not meant to run again. */
    static String ifGone(String subscription) {
        return " If you are renaming it, run tailrace subscriptions rename %s <new name>. ".formatted(subscription)
                + Renames.adviceAfterEarlyStart(subscription);
    }

    /** A single source is never named. */
    static String suffix(TailraceConfig config, SourceConfig source) {
        return config.sources().size() == 1 ? "" : " of " + source.name();
    }

    private record Evidence(
            TailraceConfig config,
            Map<String, Optional<SlotState>> slots,
            Optional<KafkaProgress> kafka,
            Optional<Rates> rates) {

        Stage engine(SourceConfig source) {
            String name = engineName(config, source);
            Place place = new Place(name, Reporter.ENGINE, source.name(), Optional.of(source), "");
            Optional<SlotState> found = slots.get(source.name());
            if (found == null) {
                return new Stage(place, State.UNKNOWN, Throughput.UNKNOWN);
            }
            if (found.isEmpty()) {
                return engineDown(
                        place,
                        " has no replication slot",
                        "No row is captured. If no engine has ever run, start one with tailrace run engine."
                                + " Otherwise find out why the slot is gone, and do not create it by hand.");
            }
            SlotState slot = found.get();
            if ("lost".equals(slot.walStatus())) {
                return engineDown(
                        place,
                        " has lost its replication slot",
                        "No row is captured until you run tailrace engine recover. Check first what is missing.");
            }
            if (!slot.active()) {
                return engineDown(
                        place,
                        " is not running",
                        "No engine reads the slot %s, so new rows wait in PostgreSQL.%s"
                                        .formatted(slot.name(), walAdvice(slot))
                                + howToStart(Reporter.ENGINE));
            }
            return activeEngine(
                    place, slot, kafka.map(progress -> progress.captureAges().get(source.name())));
        }

        private static Stage engineDown(Place place, String problem, String remedy) {
            Concern concern =
                    Concern.of(Kind.PART_DOWN, place.name() + problem, remedy).run("tailrace engine check");
            return new Stage(place, State.NOT_RUNNING, Throughput.UNKNOWN, concern);
        }

        private Stage activeEngine(Place place, SlotState slot, Optional<Duration> captureAge) {
            String name = place.name();
            // An idle engine's last capture is its last heartbeat.
            Optional<Duration> delay = captureAge
                    .map(age -> age.minus(config.engine().heartbeatInterval()))
                    .map(age -> age.isNegative() ? Duration.ZERO : age);
            Throughput throughput = new Throughput(rate(Rates::captured), Optional.empty(), delay, 0, 0);
            String remedy =
                    "Check the engine's log, and look for a large or long-running transaction." + walAdvice(slot);
            if (delay.orElse(Duration.ZERO).compareTo(MAX_AGE) > 0) {
                String title = name + " is " + Amounts.duration(delay.orElseThrow()) + " behind";
                return new Stage(
                        place,
                        State.BEHIND,
                        throughput,
                        Concern.of(isAtRisk(slot) ? Kind.SLOT_AT_RISK : Kind.PART_BEHIND, title, remedy));
            }
            if (isAtRisk(slot)) {
                return new Stage(
                        place,
                        State.AT_RISK,
                        throughput,
                        Concern.of(Kind.SLOT_AT_RISK, name + " may lose its replication slot", remedy));
            }
            // An engine can keep its slot active while it cannot write to Kafka.
            if (delay.isEmpty()) {
                Concern silent = Concern.of(
                        Kind.UNREADABLE,
                        name + " has no position in Kafka",
                        "The engine may be starting. If this lasts, check the engine's log.");
                return new Stage(place, State.UNKNOWN, Throughput.UNKNOWN, kafka.map(_ -> silent));
            }
            return new Stage(place, State.RUNNING, throughput);
        }

        private static String howToStart(String part) {
            return " Start one with tailrace run %s, or add it to the parts of an application. If one runs, check its log."
                    .formatted(part);
        }

        private static boolean isAtRisk(SlotState slot) {
            return "unreserved".equals(slot.walStatus())
                    || slot.safeBytes()
                            .filter(safe -> safe < slot.retainedBytes() / 4)
                            .isPresent();
        }

        /** Less than a MiB of WAL is not worth a sentence. */
        private static String walAdvice(SlotState slot) {
            return (slot.retainedBytes() >> 20 == 0
                            ? ""
                            : " The slot retains " + Amounts.bytes(slot.retainedBytes()) + " of WAL.")
                    + (isAtRisk(slot) ? " Raise max_slot_wal_keep_size, or the slot will soon be lost." : "");
        }

        Stage router() {
            String id = config.namespace().routerApplicationId();
            return consumer(
                    new Place("Router", Reporter.ROUTER, id, Optional.empty(), ""),
                    group(id),
                    rate(Rates::routed),
                    rate(Rates::captured),
                    howToStart(Reporter.ROUTER),
                    " Check its log and its readiness.");
        }

        Stage executor(SourceConfig source, String channel) {
            boolean isCommands = channel.equals(Topics.COMMANDS);
            String name = (isCommands ? "Executor" : "Subscription " + channel) + suffix(config, source);
            String id = config.namespace().executorGroup(channel, source.name());
            Place place = new Place(name, Reporter.EXECUTOR, id, Optional.of(source), channel);
            Optional<KafkaProgress.Group> group = group(id);
            if (isCommands && group.filter(KafkaProgress.Group::isUnused).isPresent()) {
                return new Stage(place, State.UNUSED, Throughput.UNKNOWN);
            }
            Stage stage = consumer(
                    place,
                    group,
                    rate(all -> all.finished(channel)),
                    isCommands ? rate(Rates::dispatched) : OptionalDouble.empty(),
                    " Start a process that has its handlers, or check that process's log."
                            + (isCommands ? "" : ifGone(channel)),
                    "");
            // An executor stays in its consumer group while it cannot reach the database.
            boolean isUnsure = stage.state() == State.RUNNING && !slots.containsKey(source.name());
            return isUnsure ? new Stage(place, State.UNKNOWN, stage.throughput()) : stage;
        }

        /** @param arrivals as the part before this one has counted them, which is better than the estimate from offsets */
        private static Stage consumer(
                Place place,
                Optional<KafkaProgress.Group> found,
                OptionalDouble rate,
                OptionalDouble arrivals,
                String ifDown,
                String ifBehind) {
            String name = place.name();
            if (found.isEmpty()) {
                return new Stage(place, State.UNKNOWN, Throughput.UNKNOWN);
            }
            KafkaProgress.Group group = found.get();
            boolean isDown = group.members() == 0;
            Throughput throughput = new Throughput(
                    isDown ? OptionalDouble.empty() : rate,
                    Optional.of(group.backlog()),
                    Optional.of(group.oldest()),
                    arrivals.orElse(group.arrivals()),
                    group.running());
            if (isDown) {
                return new Stage(
                        place,
                        State.NOT_RUNNING,
                        throughput,
                        Concern.of(Kind.PART_DOWN, name + " is not running", "Its rows wait in Kafka." + ifDown));
            }
            if (group.oldest().compareTo(MAX_AGE) > 0) {
                String title = name + " is " + Amounts.duration(group.oldest()) + " behind";
                return new Stage(
                        place,
                        State.BEHIND,
                        throughput,
                        Concern.of(Kind.PART_BEHIND, title, throughput.backlogText() + ifBehind));
            }
            return new Stage(place, State.RUNNING, throughput);
        }

        private Optional<KafkaProgress.Group> group(String id) {
            return kafka.map(all -> all.groups().get(id));
        }

        private OptionalDouble rate(Function<Rates, OptionalDouble> selected) {
            return rates.map(selected).orElse(OptionalDouble.empty());
        }
    }
}
