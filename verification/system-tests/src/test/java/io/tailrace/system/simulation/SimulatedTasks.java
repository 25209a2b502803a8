package io.tailrace.system.simulation;

import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.topic.KeyPartitions;
import io.tailrace.router.state.StateSplit;
import io.tailrace.router.topology.SimulatedContracts;
import io.tailrace.router.topology.SimulatedRouter;
import io.tailrace.router.topology.SimulatedRouter.RouterCrashedException;
import io.tailrace.router.topology.SimulatedRouter.TopicRecord;
import io.tailrace.system.simulation.GuaranteeViolation.Guarantee;
import java.time.Duration;
import java.util.ArrayDeque;
import java.util.ArrayList;
import java.util.Deque;
import java.util.List;
import java.util.Objects;
import java.util.function.Consumer;
import java.util.function.Supplier;
import java.util.stream.Collectors;

/** The router's tasks and the partitions that they read. There is one task until the namespace grows. */
final class SimulatedTasks {

    private static final int MAX_CONSECUTIVE_CRASHES = 8;

    private static final Topics TOPICS = SimulatedRouter.topics();

    private static final List<String> RAW_TOPICS = List.of(TOPICS.rawEvents(), TOPICS.rawCommands());

    private static final List<String> INPUT_TOPICS = List.of(
            TOPICS.rawEvents(),
            TOPICS.rawCommands(),
            TOPICS.retry(Topics.EVENTS),
            TOPICS.retry(Topics.COMMANDS),
            TOPICS.retry(SimulatedRouter.SUBSCRIPTION));

    /** The unread records of a partition, and the offset of the first one. */
    private static final class Input {
        private final SimulatedRouter task;
        private final String topic;
        private final Deque<TopicRecord> records = new ArrayDeque<>();
        private long offset;

        Input(SimulatedRouter task, String topic) {
            this.task = task;
            this.topic = topic;
        }
    }

    private final List<SimulatedRouter> tasks = new ArrayList<>();

    /** By partition, and then in the order of {@link #INPUT_TOPICS}. */
    private final List<Input> inputs = new ArrayList<>();

    private final Consumer<TopicRecord> output;
    private int crashes;

    SimulatedTasks(SimulatedRouter first, Consumer<TopicRecord> output) {
        this.output = output;
        add(first);
    }

    private void add(SimulatedRouter task) {
        tasks.add(task);
        INPUT_TOPICS.forEach(topic -> inputs.add(new Input(task, topic)));
    }

    static boolean reads(String topic) {
        return INPUT_TOPICS.contains(topic);
    }

    int count() {
        return tasks.size();
    }

    void forEach(Consumer<SimulatedRouter> action) {
        tasks.forEach(action);
    }

    SimulatedContracts contracts() {
        return tasks.get(0).contracts();
    }

    void append(TopicRecord record) {
        int partition =
                KeyPartitions.partitionFor(Objects.requireNonNull(record.key()).array(), count());
        inputs.get(partition * INPUT_TOPICS.size() + INPUT_TOPICS.indexOf(record.topic()))
                .records
                .addLast(record);
    }

    boolean isCaughtUp() {
        return inputs.stream().allMatch(input -> input.records.isEmpty());
    }

    /** Feeds the tasks from their partitions in round-robin order and returns the number of records read. */
    int route(int records) {
        return route(records, INPUT_TOPICS);
    }

    private int route(int records, List<String> topics) {
        int read = 0;
        boolean isEmpty = false;
        while (!isEmpty && read < records) {
            isEmpty = true;
            for (Input input : inputs) {
                if (read < records && !input.records.isEmpty() && topics.contains(input.topic)) {
                    isEmpty = false;
                    read++;
                    if (tryTask(() -> input.task.process(input.records.getFirst(), input.offset))) {
                        input.records.removeFirst();
                        input.offset++;
                    }
                }
            }
        }
        return read;
    }

    /** Fires the due timers once. Most added tasks never get a key, and starting them would only cost time. */
    void tick(Duration elapsed) {
        for (SimulatedRouter task : tasks) {
            if (count() == 1 || !task.isAsleep()) {
                tryTask(() -> task.tick(elapsed));
            }
        }
    }

    private boolean tryTask(Supplier<List<TopicRecord>> work) {
        try {
            work.get().forEach(output);
            crashes = 0;
            return true;
        } catch (RouterCrashedException e) {
            if (++crashes > MAX_CONSECUTIVE_CRASHES * count()) {
                throw new GuaranteeViolation(
                        Guarantee.ROUTER_MAKES_PROGRESS, "the router crashes repeatedly: " + rootCause(e));
            }
            return false;
        }
    }

    private static Throwable rootCause(Throwable error) {
        Throwable cause = error.getCause();
        return cause == null ? error : rootCause(cause);
    }

    void restart() {
        tasks.forEach(task -> task.restart(task.maxMessageBytes()));
    }

    /** Splits each task, and writes the unread replies again by the new count. */
    void grow(int to, int firstMoves) {
        route(SimulatedPipeline.UNLIMITED, RAW_TOPICS);
        restart();
        int from = count();
        while (count() < to) {
            add(tasks.get(0).newTask(count()));
        }
        for (int moves : List.of(firstMoves, SimulatedPipeline.UNLIMITED)) {
            for (int parent = 0; parent < from; parent++) {
                tasks.get(parent).split(new StateSplit(parent, from, to), tasks, moves);
            }
        }
        List<TopicRecord> unread = new ArrayList<>();
        for (Input input : inputs) {
            unread.addAll(input.records);
            input.offset += input.records.size();
            input.records.clear();
        }
        unread.forEach(this::append);
    }

    /** The new cluster has the state and the unread replies, and empty raw topics. */
    void move() {
        route(SimulatedPipeline.UNLIMITED, RAW_TOPICS);
        restart();
        tasks.forEach(SimulatedRouter::dropStaleDirectory);
        inputs.forEach(input -> input.offset = 0);
    }

    /** Returns the entry counts of the stores for waiting rows, or an empty string if all are empty. */
    String describeWaitingRows() {
        return tasks.stream()
                .map(SimulatedRouter::describeWaitingRows)
                .filter(counts -> !counts.isEmpty())
                .collect(Collectors.joining(", "));
    }
}
