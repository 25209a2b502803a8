package io.tailrace.operations.status;

import io.tailrace.contract.Plural;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.record.Reason;
import io.tailrace.kafka.store.LaneKey;
import io.tailrace.operations.ShellText;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterGroups.Group;
import io.tailrace.operations.deadletter.DeadLetterSummary;
import io.tailrace.operations.deadletter.Remedy;
import io.tailrace.operations.deadletter.RootCause;
import io.tailrace.operations.status.Concern.Kind;
import io.tailrace.operations.status.Concern.Line;
import io.tailrace.operations.status.Concern.Target;
import io.tailrace.operations.trace.WaitingKey;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/** Describes the dead letters and the keys that they stop. Each remedy names only the letters that it fits. */
final class DeadLetterConcerns {

    private DeadLetterConcerns() {}

    /** Returns one concern for each remedy. */
    static List<Concern> ofStoppedKeys(List<WaitingKey> keys, String bound, TailraceConfig config) {
        Map<Remedy, List<WaitingKey>> byRemedy = keys.stream()
                .collect(Collectors.groupingBy(
                        key -> Remedy.of(key.channel(), key.head().name(), reasonOf(key)),
                        TreeMap::new,
                        Collectors.toList()));
        return byRemedy.entrySet().stream()
                .map(each -> stopped(each.getKey(), each.getValue(), bound, config))
                .toList();
    }

    /**
     * Offers a command for the dead letters whose causes it lists, by id, because a wider filter would select skipped
     * ones too. Ids share the command only if they stop their keys in the same channels, since it applies each id to each
     * channel.
     */
    private static Concern stopped(Remedy remedy, List<WaitingKey> keys, String bound, TailraceConfig config) {
        Map<String, List<WaitingKey>> byId = keys.stream()
                .collect(Collectors.groupingBy(key -> key.head().id(), LinkedHashMap::new, Collectors.toList()));
        List<WaitingKey> listed = byId.values().stream().flatMap(List::stream).toList();
        WaitingKey first = listed.getFirst();
        Set<String> channels = channelsOf(byId.getOrDefault(first.head().id(), List.of()));
        List<WaitingKey> offered = listed.stream()
                // A corrected payload is for one id.
                .limit(remedy == Remedy.CORRECT_PAYLOAD || remedy == Remedy.REPLAY_OVERFLOW ? 1 : Concern.MAX_DETAILS)
                .filter(key ->
                        channels.equals(channelsOf(byId.getOrDefault(key.head().id(), List.of()))))
                .filter(key -> !remedy.isDiscard() || reasonOf(key).equals(reasonOf(first)))
                .toList();
        List<String> ids =
                offered.stream().map(key -> key.head().id()).distinct().toList();
        Optional<List<String>> overflow =
                remedy == Remedy.REPLAY_OVERFLOW ? overflowOfKey(first, config) : Optional.empty();
        String text = remedy.textOfStop()
                + (overflow.isPresent()
                        ? " The command replays all lane-overflow letters of the key, also any that were skipped."
                        : "")
                + (ids.size() < byId.size() ? " tailrace dlq groups has the causes of all dead letters." : "");
        List<String> words = new ArrayList<>(
                List.of("dlq", remedy.isDiscard() ? "discard" : "replay", "--channel=" + String.join(",", channels)));
        words.addAll(overflow.orElseGet(() -> byIds(remedy, first, ids)));
        return RowConcerns.keys(Kind.KEYS_STOPPED, listed, bound, "stopped", text)
                .run(ShellText.commandLine(words));
    }

    /** Selects by key, because each row beyond the former limit has a letter of its own, and would stop the key again. */
    private static Optional<List<String>> overflowOfKey(WaitingKey stopped, TailraceConfig config) {
        Optional<String> source = config.eachSource().stream()
                .filter(each -> each.ceSource().equals(stopped.source()))
                .map(each -> each.source().name())
                .findAny();
        Optional<String> key = stopped.key().filter(DeadLetterConcerns::isPrintable);
        if (source.isEmpty() || key.isEmpty()) {
            return Optional.empty();
        }
        List<String> words = new ArrayList<>(List.of("--reason=" + Reason.LANE_OVERFLOW, "--key=" + key.get()));
        if (config.sources().size() > 1) {
            words.add("--source=" + source.get());
        }
        return Optional.of(words);
    }

    private static List<String> byIds(Remedy remedy, WaitingKey first, List<String> ids) {
        List<String> words = new ArrayList<>();
        if (remedy.isDiscard()) {
            // Another row can have the same id.
            words.add("--reason=" + reasonOf(first));
        }
        if (ids.stream().anyMatch(id -> id.startsWith("-"))) {
            words.add("--");
        }
        words.addAll(ids);
        return words;
    }

    private static boolean isPrintable(String key) {
        return SafeText.whole(key).equals(key) && !LaneKey.of("", "", key, "").mayBeDigest();
    }

    private static Set<String> channelsOf(List<WaitingKey> keys) {
        return keys.stream().map(WaitingKey::channel).collect(Collectors.toCollection(TreeSet::new));
    }

    private static String reasonOf(WaitingKey stopped) {
        return stopped.head().progress().detail();
    }

    /** Only recent dead letters rank a channel. They never expire, so the old ones would outrank all that fails now. */
    static List<Concern> ofChannels(Map<String, DeadLetterSummary> byChannel) {
        return byChannel.entrySet().stream()
                .filter(channel -> !channel.getValue().groups().isEmpty())
                .sorted(Comparator.comparingLong(channel -> -channel.getValue().count()))
                .flatMap(channel -> splitSetAside(channel.getKey(), channel.getValue()).stream())
                .toList();
    }

    /** Each name that was set aside gets a concern of its own, because its commands name it. */
    private static List<Concern> splitSetAside(String channel, DeadLetterSummary letters) {
        Map<String, Long> setAside = new LinkedHashMap<>();
        List<Group> others = new ArrayList<>();
        for (Group group : letters.groups()) {
            if (group.latest().isSetAside()) {
                setAside.merge(group.latest().name(), (long) group.count(), Long::sum);
            } else {
                others.add(group);
            }
        }
        List<Concern> concerns = new ArrayList<>();
        if (!others.isEmpty()) {
            concerns.add(ofChannel(channel, new DeadLetterSummary(others, letters.recent(), letters.isComplete())));
        }
        setAside.forEach((name, count) -> concerns.add(
                setAside(channel, name, count, letters.isComplete()).affecting(Math.min(count, letters.recent()))));
        return concerns;
    }

    private static Concern setAside(String channel, String name, long count, boolean isComplete) {
        Line title = Line.of(
                (isComplete ? "" : "At least ") + Plural.of(count, "event") + " of ",
                name,
                (count == 1 ? " is" : " are") + " set aside in " + channel,
                new Target.DeadLetters(channel));
        return Concern.of(Kind.DEAD_LETTERS, title, Remedy.DEPLOY_OR_END.text())
                .run(ShellText.commandLine(List.of(
                        "dlq",
                        "replay",
                        "--channel=" + channel,
                        "--name=" + name,
                        "--reason=" + Reason.HANDLER_MISSING)))
                .orRun(Remedy.endPattern(channel, name));
    }

    private static Concern ofChannel(String channel, DeadLetterSummary letters) {
        String bound = letters.isComplete() ? "" : "At least ";
        Line title = Line.of(
                bound,
                Plural.of(letters.count(), "dead letter") + " in " + channel,
                "",
                new Target.DeadLetters(channel));
        Map<Remedy, Set<String>> reasons = new TreeMap<>();
        for (Group group : letters.groups()) {
            Remedy remedy = Remedy.of(group.latest());
            reasons.computeIfAbsent(remedy, _ -> new TreeSet<>()).add(label(group.latest(), remedy));
        }
        String remedies = reasons.entrySet().stream()
                .map(each -> "For %s: %s"
                        .formatted(
                                String.join(" and ", each.getValue()),
                                each.getKey().text()))
                .collect(Collectors.joining(" "));
        return Concern.of(Kind.DEAD_LETTERS, title, remedies)
                .affecting(letters.recent())
                .listing(letters.groups(), group -> cause(group, bound))
                .run("tailrace dlq groups --channel " + channel);
    }

    /** Names letters by their reason, unless other letters with that reason have another remedy. */
    private static String label(DeadLetter letter, Remedy remedy) {
        if (remedy == Remedy.READ_AGAIN) {
            return letter.name();
        }
        boolean isUndecoded = letter.reason().equals(Reason.MALFORMED.text()) && remedy == Remedy.FIX_CAUSE;
        return isUndecoded
                ? "records that the router could not decode"
                : letter.reason().isEmpty() ? "letters without a reason" : SafeText.of(letter.reason());
    }

    private static Line cause(Group group, String bound) {
        DeadLetter letter = group.latest();
        RootCause root = letter.rootCause();
        // The error of an unreadable record is bounded, and ends with the cause.
        String error = Stream.of(
                        Remedy.of(letter) == Remedy.READ_AGAIN ? letter.errorMessage() : root.message(), root.text())
                .filter(text -> !text.isEmpty())
                .findFirst()
                .orElse(letter.reason());
        return Line.of(
                bound + Amounts.number(group.count()) + " × ",
                letter.name(),
                ": " + SafeText.singleLine(error),
                new Target.Cause(group));
    }
}
