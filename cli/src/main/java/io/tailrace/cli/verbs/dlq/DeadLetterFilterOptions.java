package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.TenantOption;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Reason;
import io.tailrace.operations.TypedText;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.ErrorPattern;
import java.util.Arrays;
import java.util.HashSet;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The command-line options that filter dead letters. Lists are comma-separated; extra spaces and commas are ignored. */
final class DeadLetterFilterOptions {

    @Option(
            names = {"--channel", "--of"},
            paramLabel = "<channel>",
            description =
                    "Only these channels: events, commands or subscription names, comma-separated (default: all).")
    private @Nullable String channels;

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
            description = "Only this event or command name, or a pattern such as send-*")
    private @Nullable String name;

    @Option(names = "--key", paramLabel = "<key>", description = "Only this ordering key.")
    private @Nullable String key;

    @Mixin
    private final TenantOption tenant = new TenantOption();

    @Option(
            names = "--error",
            paramLabel = "<error id>",
            description = "Only this error id, which `dlq groups` prints.")
    private @Nullable String error;

    @Option(
            names = "--text",
            paramLabel = "<text>",
            description = "Only dead letters with this text in the id, name, key, reason or first line of the"
                    + " outermost error. Ignores case.")
    private @Nullable String text;

    @Option(names = "--limit", paramLabel = "<n>", description = "Only the first <n> dead letters of each channel.")
    private int limit = Integer.MAX_VALUE;

    @Mixin
    private final TimeWindowOptions windowOptions = new TimeWindowOptions();

    List<String> channels(TailraceConfig config) {
        List<String> all = config.channels();
        List<String> selected = channels == null ? all : ConfigOption.splitList(channels);
        if (selected.isEmpty()) {
            throw new UsageError("--channel is empty; give events, commands or the name of a subscription");
        }
        for (String channel : selected) {
            if (!all.contains(channel)) {
                throw new UsageError("--channel takes " + String.join(", ", all) + ", not '" + channel + "'");
            }
        }
        return selected;
    }

    /** Can be called before the configuration is read. */
    boolean mayIncludeCommands() {
        return channels == null || ConfigOption.splitList(channels).contains(Topics.COMMANDS);
    }

    boolean namesChannels() {
        return channels != null;
    }

    boolean isSingleChannel() {
        return channels != null && ConfigOption.splitList(channels).size() == 1;
    }

    boolean isUnfiltered() {
        return ids.isEmpty()
                && !windowOptions.isGiven()
                && reason == null
                && name == null
                && key == null
                && tenant.value().isEmpty()
                && error == null
                && text == null
                && limit == Integer.MAX_VALUE;
    }

    DeadLetterFilter selection() {
        return selection(List.of());
    }

    /** @param moreIds selected in addition to those of {@code --id} */
    DeadLetterFilter selection(List<String> moreIds) {
        if (limit < 1) {
            throw new UsageError("--limit must be 1 or more");
        }
        if (channels != null) {
            ConfigOption.splitList(channels).stream()
                    .filter(channel -> !isValidChannelName(channel))
                    .findFirst()
                    .ifPresent(channel -> {
                        throw new UsageError(
                                "--channel takes events, commands and names of subscriptions, not '" + channel + "'");
                    });
        }
        Set<String> rows = new HashSet<>(ConfigOption.splitList(String.join(",", ids)));
        if (!ids.isEmpty() && rows.isEmpty()) {
            // An empty id set means no filter, and would select every dead letter.
            throw new UsageError("--id is empty; give an id that 'tailrace dlq list' prints");
        }
        rows.addAll(moreIds);
        if (error != null && !ErrorPattern.isId(error)) {
            throw new UsageError(
                    "--error takes an error id that 'tailrace dlq groups' prints; --text searches messages");
        }
        return new DeadLetterFilter(rows, checkedReason(), nonBlank(name, "--name"), Optional.ofNullable(key), limit)
                .withTenant(tenant.value())
                .withError(Optional.ofNullable(error))
                .withText(nonBlank(text, "--text"))
                .failedIn(windowOptions.window());
    }

    /** Checks only the syntax, which needs no configuration. */
    private static boolean isValidChannelName(String channel) {
        return channel.equals(Topics.EVENTS) || channel.equals(Topics.COMMANDS) || Topics.isSubscriptionName(channel);
    }

    private Optional<String> checkedReason() {
        Optional<String> nonBlank = nonBlank(reason, "--reason");
        nonBlank.filter(text -> Reason.of(text).isEmpty()).ifPresent(text -> {
            throw new UsageError("--reason takes one of " + Arrays.toString(Reason.values()) + ", not '" + text + "'");
        });
        return nonBlank;
    }

    private Optional<String> nonBlank(@Nullable String value, String option) {
        if (value != null && TypedText.trim(value).isEmpty()) {
            throw new UsageError(option + " is empty; give a value or omit the option");
        }
        return Optional.ofNullable(value).map(TypedText::trim);
    }
}
