package io.tailrace.cli.verbs;

import io.tailrace.cli.config.ConfigOption;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Reason;
import io.tailrace.operations.deadletter.Selection;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options that filter dead letters. Lists are comma-separated; extra spaces and commas are ignored. */
final class DeadLetterSelection {

    @Option(
            names = {"--channel", "--of"},
            paramLabel = "<channel>",
            description = "events, commands or subscription names, comma-separated (default: all).")
    private @Nullable String of;

    @Option(
            names = "--id",
            paramLabel = "<row id>",
            description = "Only these row ids or letter ids; comma-separated or repeated.")
    private List<String> ids = List.of();

    @Option(names = "--reason", paramLabel = "<reason>", description = "Only this reason, such as no-route.")
    private @Nullable String reason;

    @Option(
            names = "--name",
            paramLabel = "<name>",
            description = "Only this event or command name, or a prefix such as sales.*")
    private @Nullable String name;

    @Option(names = "--key", paramLabel = "<key>", description = "Only this ordering key.")
    private @Nullable String key;

    @Option(names = "--limit", paramLabel = "<n>", description = "Only the first <n> dead letters of each channel.")
    private int limit = Integer.MAX_VALUE;

    @Mixin
    private final WindowOptions times = new WindowOptions();

    List<String> of(TailraceConfig config) {
        List<String> all = everyX(config);
        List<String> wanted = of == null ? all : ConfigOption.items(of);
        if (wanted.isEmpty()) {
            throw new UsageError("--channel is empty");
        }
        for (String x : wanted) {
            if (!all.contains(x)) {
                throw new UsageError("--channel takes " + String.join(", ", all) + ", not '" + x + "'");
            }
        }
        return wanted;
    }

    /** Can be called before the configuration is read. */
    boolean mayBeOfCommands() {
        return of == null || ConfigOption.items(of).contains(Topics.COMMANDS);
    }

    boolean isOfOne() {
        return of != null && ConfigOption.items(of).size() == 1;
    }

    static List<String> everyX(TailraceConfig config) {
        return Stream.concat(Stream.of(Topics.EVENTS, Topics.COMMANDS), config.subscriptionNames().stream())
                .toList();
    }

    boolean isEverything() {
        return ids.isEmpty()
                && !times.isGiven()
                && reason == null
                && name == null
                && key == null
                && limit == Integer.MAX_VALUE;
    }

    Selection selection() {
        if (limit < 1) {
            throw new UsageError("--limit must be 1 or more");
        }
        if (of != null) {
            ConfigOption.items(of).stream().filter(x -> !mayBe(x)).findFirst().ifPresent(x -> {
                throw new UsageError("--channel takes events, commands and names of subscriptions, not '" + x + "'");
            });
        }
        Set<String> rows = new HashSet<>(ConfigOption.items(String.join(",", ids)));
        if (!ids.isEmpty() && rows.isEmpty()) {
            // An empty id set means no filter, and would select every dead letter.
            throw new UsageError("--id is empty");
        }
        return new Selection(rows, checkedReason(), given(name, "--name"), Optional.ofNullable(key), limit)
                .failedIn(times.window());
    }

    /** Checks only the syntax, which needs no configuration. */
    private static boolean mayBe(String x) {
        return x.equals(Topics.EVENTS) || x.equals(Topics.COMMANDS) || Topics.isSubscriptionName(x);
    }

    private Optional<String> checkedReason() {
        Optional<String> given = given(reason, "--reason");
        given.filter(word -> Reason.of(word).isEmpty()).ifPresent(word -> {
            throw new UsageError("--reason takes one of " + Arrays.toString(Reason.values()) + ", not '" + word + "'");
        });
        return given;
    }

    private Optional<String> given(@Nullable String value, String option) {
        if (value != null && value.isBlank()) {
            throw new UsageError(option + " is empty");
        }
        return Optional.ofNullable(value).map(String::strip);
    }
}
