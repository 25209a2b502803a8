package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.output.ValueText;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.DeadLetterAdmin.Page;
import io.tailrace.operations.replay.StoppedKey;
import io.tailrace.operations.replay.StoppedKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code dlq list} verb, which lists dead letters, in order within each key. */
@Command(
        name = "list",
        description = {
            "List dead letters, without their payloads.",
            "If a dead letter stops its key, BEHIND is the number of newer rows that wait until the dead"
                    + " letter is replayed, skipped or discarded. --since and --until refer to the last failure."
        },
        footer = {
            "  tailrace dlq list",
            "  tailrace dlq list --channel events --reason no-route --name 'sales.*' -o json"
        })
final class DlqListVerb extends Verb.WithOutput {

    private record Listed(DeadLetter letter, Optional<StoppedKey> stoppedKey) {}

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Mixin
    final WatchOption watch = new WatchOption();

    @Mixin
    private final DeadLetterFilterOptions selection = new DeadLetterFilterOptions();

    @Option(
            names = "--after",
            paramLabel = "<cursor>",
            description = "The cursor printed with the previous page; use with --channel and the same --limit.")
    private @Nullable String after;

    @Override
    public Integer call() {
        var requested = selection.selection().asSearch();
        if (after != null && !selection.isSingleChannel()) {
            throw new UsageError("--after requires a single channel: select one with --channel");
        }
        TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA);
        var selected = requested.withSources(config.sourceFilter(loadedConfig));
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
        DlqChannels channels = new DlqChannels(selection.channels(loadedConfig), deadLetters, err());

        List<Listed> listed = new ArrayList<>();
        List<String> nextPages = new ArrayList<>();
        channels.forEach(channel -> {
            Page page = UsageError.ifInvalid(() -> deadLetters.page(
                    channel, selected.withLimit(Integer.MAX_VALUE), Optional.ofNullable(after), selected.limit()));
            List<DeadLetter> letters = page.letters();
            StoppedKeys stoppedKeys = deadLetters.findStoppedKeys(letters);
            letters.forEach(letter -> listed.add(new Listed(letter, stoppedKeys.get(letter))));
            warnIfIncomplete(output, stoppedKeys);
            page.next().ifPresent(next -> nextPages.add("--channel %s --after %s".formatted(channel, next)));
        });
        Set<String> sharedIds = listed.stream()
                .map(Listed::letter)
                .filter(letter -> !letter.key().equals(letter.rowId()))
                .map(DeadLetter::rowId)
                .collect(Collectors.toSet());
        output.printList(
                listed,
                each -> json(each.letter(), each.stoppedKey()),
                table(sharedIds),
                channels.ifAllRead("no dead letters"));
        if (listed.size() > 1 && nextPages.isEmpty() && output.isFitted()) {
            output.printSummary(
                    ValueText.number(listed.size()) + " dead letters. 'tailrace dlq groups' counts them by cause.");
        }
        nextPages.forEach(next -> output.err().println("there are more: " + next));
        return channels.exitCode();
    }

    /** Without this warning, an empty cell would suggest that the key is not stopped. */
    static void warnIfIncomplete(ResultPrinter output, StoppedKeys stoppedKeys) {
        if (!stoppedKeys.isComplete()) {
            output.err()
                    .println("some waiting rows or tables could not be read: more keys may be stopped than are shown");
        }
    }

    /** @param sharedIds row ids that several dead letters have, which are therefore shown by their letter ids */
    private static Table<Listed> table(Set<String> sharedIds) {
        return new Table<Listed>()
                .whole(
                        "id",
                        each -> sharedIds.contains(each.letter().rowId())
                                ? each.letter().letterId()
                                : each.letter().rowId())
                .name("name", each -> each.letter().name())
                .name("key", each -> each.letter().orderingKey())
                .whole("behind", each -> each.stoppedKey().map(StoppedKey::blockedRows))
                .name("tenant", each -> each.letter().tenant())
                .optional()
                .whole("failed", each -> each.letter().lastFailure())
                .optional()
                .name("channel", each -> each.letter().channel())
                .optional()
                .whole("reason", each -> each.letter().reason())
                .optional()
                .whole("attempts", each -> each.letter().attempts())
                .optional()
                .note("root cause", each -> each.letter().rootCause().text());
    }

    static OutputRow json(DeadLetter letter, Optional<StoppedKey> stoppedKey) {
        return new OutputRow()
                .with("of", letter.channel())
                .with("id", letter.rowId())
                .with("name", letter.name())
                .with("key", letter.orderingKey())
                .with("tenant", letter.tenant())
                .with("reason", letter.reason())
                .with("attempts", letter.attempts())
                .with("halts", stoppedKey.map(StoppedKey::blockedRows))
                .with("failed", letter.failedAt().map(Object::toString))
                .with("firstFailed", letter.firstFailedAt().map(Object::toString))
                .with("errorClass", letter.errorClass())
                .with("replays", letter.replayCount())
                .with("source", letter.source())
                .with("place", letter.place().map(Object::toString))
                .with("payloadBytes", letter.payloadBytes())
                .with("letter", letter.letterId())
                .with("error", letter.errorMessage())
                .with("rootCause", letter.rootCause().text());
    }
}
