package io.tailrace.operations.status;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.history.History;
import io.tailrace.operations.progress.BacklogFront;
import io.tailrace.operations.progress.KafkaProgress;
import io.tailrace.operations.schedule.ScheduleInfo;
import io.tailrace.operations.status.StatusCollector.SlotState;
import io.tailrace.operations.trace.WaitingKey;
import io.tailrace.operations.verify.VerifyRecords;
import io.tailrace.operations.work.PauseAdmin;
import io.tailrace.operations.work.PendingCommands;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.function.Function;

/** The figures of an installation without a history, which is healthy until a test changes them. */
final class Installation implements Readings {
    String unread = "";
    Optional<String> error = Optional.empty();
    Duration age = Duration.ZERO;
    List<String> channels = List.of(Topics.COMMANDS);
    int members = 1;
    long backlog = 1;
    BacklogFront front = BacklogFront.NONE;
    BacklogBlockers holds = BacklogBlockers.NONE;
    List<String> standing = List.of();
    List<PendingCommands.NameCounts> commands = List.of();
    String walStatus = "reserved";
    boolean isSlotActive = true;
    boolean isScanComplete = true;
    List<WaitingKey> keys = List.of();
    Map<String, DeadLetterSummary> deadLetters = Map.of();
    int verifiedPercent = 100;
    List<PauseAdmin.Pause> pauses = List.of();
    List<ScheduleInfo> schedules = List.of();

    private <T> Reading<T> read(String name, T value) {
        return name.equals(unread) ? new Reading<>(Optional.empty(), error) : Reading.of(value);
    }

    @Override
    public TailraceConfig config() {
        throw new AssertionError("A verdict is given its configuration.");
    }

    @Override
    public <T> Reading<T> fromDatabase(SourceConfig source, List<?> key, Function<OperatorDatabase, T> read) {
        throw new AssertionError("This installation has no value for " + key);
    }

    @Override
    public Reading<KafkaProgress> progress() {
        var group = new KafkaProgress.Group(members, true, backlog, age, 0, front);
        Map<String, KafkaProgress.Group> groups = new HashMap<>(Map.of("shop.router", group));
        channels.forEach(
                channel -> groups.put(StatusVerdictTest.CONFIG.namespace().executorGroup(channel, "shop"), group));
        return read("progress", new KafkaProgress(Map.of("shop", age), groups, Map.of()));
    }

    @Override
    public Reading<BacklogBlockers> holds(SourceConfig source) {
        return read("holds", holds);
    }

    @Override
    public Optional<Boolean> hasMoved(String id) {
        return Optional.of(!standing.contains(id));
    }

    @Override
    public Reading<Optional<History>> history() {
        return read("history", Optional.empty());
    }

    @Override
    public Reading<WaitingKey.Listing> eventKeys() {
        return read("eventKeys", new WaitingKey.Listing(keys, List.of()));
    }

    @Override
    public Reading<DeadLetterSummary> deadLetters(String channel) {
        return read("deadLetters", deadLetters.getOrDefault(channel, DeadLetterSummary.NONE));
    }

    @Override
    public Reading<Optional<SlotState>> slot(SourceConfig source) {
        return read(
                "slot",
                Optional.of(new SlotState(
                        "slot", isSlotActive, walStatus, Optional.empty(), 0, 0, Optional.empty(), Optional.empty())));
    }

    @Override
    public Reading<WaitingKey.Listing> tableKeys(SourceConfig source) {
        return read("tableKeys", new WaitingKey.Listing(List.of(), List.of()));
    }

    @Override
    public Reading<Map<String, List<PauseAdmin.Pause>>> pauses(SourceConfig source) {
        return read("pauses", Map.of(Topics.COMMANDS, pauses));
    }

    @Override
    public Reading<PendingCommands.Scan<PendingCommands.NameCounts>> commands(SourceConfig source) {
        return read("commands", new PendingCommands.Scan<>(commands, isScanComplete, Duration.ZERO));
    }

    @Override
    public Reading<List<ScheduleInfo>> stalledSchedules(SourceConfig source) {
        return read("schedules", schedules);
    }

    @Override
    public Reading<List<PatternWait>> patternWaits(SourceConfig source) {
        return read("patternWaits", List.of());
    }

    @Override
    public Reading<List<String>> movedTables(SourceConfig source) {
        return read("movedTables", List.of());
    }

    @Override
    public Reading<List<String>> topicRisks() {
        return read("topicRisks", List.of());
    }

    @Override
    public Reading<VerifyRecords.State> verification(SourceConfig source) {
        var pass = new VerifyRecords.Pass(verifiedPercent, 0);
        return read(
                "verification",
                new VerifyRecords.State(Optional.empty(), Optional.empty(), Optional.empty(), Optional.of(pass)));
    }
}
