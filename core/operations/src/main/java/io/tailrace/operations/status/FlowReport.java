package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.status.StatusCollector.SlotState;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.common.TopicPartition;

/**
 * Tells operators whether the engine, the router and each executor are running, behind or stopped, and what to do. It
 * is derived from the replication slots and from Kafka, without contacting the processes.
 *
 * @param stages in the order in which rows pass them
 */
public record FlowReport(List<Stage> stages) {

    /** A part is behind, and a command is late, after this time. */
    public static final Duration MAX_AGE = Duration.ofMinutes(1);

    /** In ascending order of urgency. */
    public enum State {
        RUNNING,
        /** The command executor has never started, and no command is known to wait for it. */
        UNUSED,
        UNKNOWN,
        AT_RISK,
        BEHIND,
        STOPPED;

        public boolean needsOperator() {
            return compareTo(UNKNOWN) > 0;
        }

        public String text() {
            return name().toLowerCase(Locale.ROOT).replace('_', ' ');
        }
    }

    /**
     * An engine, the router, or the executors of one channel and source. Unknown values are empty.
     *
     * @param backlog unfinished records, approximately; empty for an engine
     * @param oldest the age of the oldest unfinished record; for an engine, of the last commit or heartbeat that it read
     * @param offsets the counters for the rate
     * @param cause the problem and its fix, if the state needs an operator
     */
    public record Stage(
            String name,
            State state,
            Optional<Long> backlog,
            Optional<Duration> oldest,
            Map<TopicPartition, Long> offsets,
            String cause) {

        private Stage in(State other) {
            return new Stage(name, other, backlog, oldest, offsets, cause);
        }

        /** Returns offsets per second. This exceeds the rate of rows, because transaction markers take offsets. */
        public double rateSince(Stage earlier, Duration elapsed) {
            long advance = offsets.entrySet().stream()
                    .mapToLong(now ->
                            Math.max(0, now.getValue() - earlier.offsets.getOrDefault(now.getKey(), now.getValue())))
                    .sum();
            return advance * 1000.0 / Math.max(1, elapsed.toMillis());
        }
    }

    /**
     * @param slots by source; empty for a missing slot, and absent if the database could not be read
     * @param kafka empty if Kafka could not be read
     */
    public static FlowReport of(
            TailraceConfig config, Map<String, Optional<SlotState>> slots, Optional<KafkaProgress> kafka) {
        List<Stage> stages = new ArrayList<>();
        config.sources().forEach(source -> stages.add(engine(config, source, slots, kafka)));
        stages.add(router(config, kafka));
        for (SourceConfig source : config.sources()) {
            for (String channel : KafkaProgress.executorChannels(config)) {
                Stage stage = executor(config, source, channel, kafka);
                // An executor stays in its consumer group while it cannot reach the database.
                boolean isUnsure = stage.state() == State.RUNNING && !slots.containsKey(source.name());
                stages.add(isUnsure ? stage.in(State.UNKNOWN) : stage);
            }
        }
        return new FlowReport(List.copyOf(stages));
    }

    /** Returns the stages that need an operator: the most urgent first, and then in the order of the flow. */
    public List<Stage> culprits() {
        return stages.stream()
                .filter(stage -> stage.state().needsOperator())
                .sorted(Comparator.comparing(Stage::state).reversed())
                .toList();
    }

    private record Diagnosis(State state, String cause) {}

    private static Stage engine(
            TailraceConfig config,
            SourceConfig source,
            Map<String, Optional<SlotState>> slots,
            Optional<KafkaProgress> kafka) {
        Optional<Duration> age = kafka.map(progress -> progress.captureAges().get(source.name()));
        Duration limit = MAX_AGE.plus(config.engine().heartbeatInterval());
        boolean isBehind = age.orElse(Duration.ZERO).compareTo(limit) > 0;
        Optional<SlotState> slot = slots.get(source.name());
        Diagnosis found = slot == null ? new Diagnosis(State.UNKNOWN, "") : diagnose(slot, isBehind);
        // An engine can keep its slot active while it cannot write to Kafka.
        State state = found.state() == State.RUNNING && age.isEmpty() ? State.UNKNOWN : found.state();
        String name = "Engine" + suffix(config, source);
        return new Stage(
                name,
                state,
                Optional.empty(),
                age,
                kafka.map(KafkaProgress::rawEnds).orElse(Map.of()),
                state.needsOperator() ? name + " " + found.cause() : "");
    }

    private static Diagnosis diagnose(Optional<SlotState> found, boolean isBehind) {
        if (found.isEmpty()) {
            return new Diagnosis(
                    State.STOPPED, "has no replication slot, so no row is captured. Run tailrace engine check.");
        }
        SlotState slot = found.get();
        if ("lost".equals(slot.walStatus())) {
            return new Diagnosis(State.STOPPED, "has lost its replication slot. Run tailrace engine recover.");
        }
        boolean isAtRisk = "unreserved".equals(slot.walStatus())
                || slot.safeBytes()
                        .filter(safe -> safe < slot.retainedBytes() / 4)
                        .isPresent();
        String wal = " Its slot retains %s MiB of WAL%s."
                .formatted(
                        slot.retainedBytes() >> 20,
                        isAtRisk ? " and will be lost soon: raise max_slot_wal_keep_size" : "");
        if (!slot.active()) {
            return new Diagnosis(
                    State.STOPPED,
                    "is not reading, so new rows wait in PostgreSQL. Start it, or run tailrace engine check." + wal);
        }
        if (isBehind) {
            return new Diagnosis(
                    State.BEHIND, "is behind the database. Check its log, and look for a large transaction." + wal);
        }
        return isAtRisk ? new Diagnosis(State.AT_RISK, "is at risk." + wal) : new Diagnosis(State.RUNNING, "");
    }

    private static Stage router(TailraceConfig config, Optional<KafkaProgress> kafka) {
        Optional<KafkaProgress.Group> group =
                kafka.map(all -> all.groups().get(config.namespace().routerApplicationId()));
        return consumer("Router", group, false, "Check its log and its readiness.");
    }

    private static Stage executor(
            TailraceConfig config, SourceConfig source, String channel, Optional<KafkaProgress> kafka) {
        boolean isCommands = channel.equals(Topics.COMMANDS);
        String name = (isCommands ? "Executor" : "Subscription " + channel) + suffix(config, source);
        String id = config.namespace().executorGroup(channel, source.name());
        return consumer(
                name, kafka.map(all -> all.groups().get(id)), isCommands, "Look for a slow handler, or add workers.");
    }

    private static Stage consumer(String name, Optional<KafkaProgress.Group> found, boolean isOptional, String advice) {
        if (found.isEmpty()) {
            return new Stage(name, State.UNKNOWN, Optional.empty(), Optional.empty(), Map.of(), "");
        }
        KafkaProgress.Group group = found.get();
        State state;
        if (group.members() > 0) {
            state = group.oldest().compareTo(MAX_AGE) > 0 ? State.BEHIND : State.RUNNING;
        } else {
            state = isOptional && group.offsets().isEmpty() && group.backlog() == 0 ? State.UNUSED : State.STOPPED;
        }
        String cause = switch (state) {
            case STOPPED -> name + " is not running, so its rows wait in Kafka. Start it, or check its log.";
            case BEHIND -> name + " is more than a minute behind. " + advice;
            default -> "";
        };
        return new Stage(
                name, state, Optional.of(group.backlog()), Optional.of(group.oldest()), group.offsets(), cause);
    }

    private static String suffix(TailraceConfig config, SourceConfig source) {
        return config.sources().size() == 1 ? "" : " of " + source.name();
    }
}
