package io.tailrace.cli.verbs;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.DeadLetterAdmin.Page;
import io.tailrace.operations.replay.StoppedKey;
import io.tailrace.operations.replay.StoppedKeys;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code dlq list} verb, which lists dead letters, in order within each key. */
@Command(
        name = "list",
        description = {
            "List dead letters, without their payloads.",
            "If a dead letter stops its key, \"halts\" is the number of newer rows that wait until it is replayed, "
                    + "skipped or discarded. --since and --until refer to the last failure."
        },
        footer = {
            "  tailrace dlq list",
            "  tailrace dlq list --channel events --reason no-route --name 'sales.*' -o json"
        })
final class DlqListVerb extends Verb.WithOutput {

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Mixin
    private final DeadLetterFilterOptions selection = new DeadLetterFilterOptions();

    @Option(
            names = "--after",
            paramLabel = "<mark>",
            description = "The cursor printed with the previous page; use with --channel and the same --limit.")
    private @Nullable String after;

    @Override
    public Integer call() {
        var requested = selection.selection();
        if (after != null && !selection.isSingleChannel()) {
            throw new UsageError("--after requires a single channel: select one with --channel");
        }
        TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA);
        List<String> channels = selection.channels(loadedConfig);
        var selected = requested.withSources(config.sourceFilter(loadedConfig));
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
        record Listed(DeadLetter letter, Optional<StoppedKey> stoppedKey) {}
        List<Listed> listed = new ArrayList<>();
        List<String> nextPages = new ArrayList<>();
        for (String channel : channels) {
            Page page = UsageError.ifInvalid(() -> deadLetters.page(
                    channel, selected.withLimit(Integer.MAX_VALUE), Optional.ofNullable(after), selected.limit()));
            List<DeadLetter> letters = page.letters();
            StoppedKeys stoppedKeys = deadLetters.findStoppedKeys(letters);
            letters.forEach(letter -> listed.add(new Listed(letter, stoppedKeys.get(letter))));
            warnIfIncomplete(output, stoppedKeys);
            page.next().ifPresent(next -> nextPages.add("--channel %s --after %s".formatted(channel, next)));
        }
        boolean withLetterIds = output.isJson()
                || listed.stream()
                        .map(Listed::letter)
                        .anyMatch(letter -> !letter.key().equals(letter.rowId()));

        output.printList(
                listed,
                each -> row(each.letter(), each.stoppedKey(), output.isJson(), withLetterIds),
                "no dead letters");
        nextPages.forEach(next -> output.err().println("there are more: " + next));
        return ExitCodes.OK;
    }

    /** Without this warning, an empty "halts" cell would suggest that the key is not stopped. */
    static void warnIfIncomplete(ResultPrinter output, StoppedKeys stoppedKeys) {
        if (!stoppedKeys.isComplete()) {
            output.err()
                    .println(
                            "some waiting rows or tables could not be read: more keys may be stopped than \"halts\" shows");
        }
    }

    static OutputRow row(DeadLetter letter, Optional<StoppedKey> stoppedKey, boolean detailed, boolean withLetterId) {

        OutputRow row = new OutputRow()
                .with("of", letter.channel())
                .with("id", letter.rowId())
                .with("name", letter.name())
                .with("key", letter.orderingKey())
                .with("reason", letter.reason())
                .with("attempts", letter.attempts())
                .with("halts", stoppedKey.map(StoppedKey::blockedRows))
                .with("failed", letter.failedAt().map(Object::toString));
        if (detailed) {
            row.with("firstFailed", letter.firstFailedAt().map(Object::toString))
                    .with("errorClass", letter.errorClass())
                    .with("replays", letter.replayCount())
                    .with("source", letter.source())
                    .with("place", letter.place().map(Object::toString))
                    .with("payloadBytes", letter.payloadBytes());
        }
        if (withLetterId) {
            row.with("letter", letter.letterId());
        }
        return row.with("error", letter.errorMessage());
    }
}
