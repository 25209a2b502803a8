package io.tailrace.cli.verbs;

import io.tailrace.cli.config.Server;
import io.tailrace.cli.config.SomeSourcesOption;
import io.tailrace.cli.output.Exit;
import io.tailrace.cli.output.Output;
import io.tailrace.cli.output.Output.Row;
import io.tailrace.cli.output.UsageError;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetters;
import io.tailrace.operations.deadletter.DeadLetters.Page;
import io.tailrace.operations.deadletter.Halt;
import io.tailrace.operations.deadletter.Halts;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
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
    private final SomeSourcesOption config = new SomeSourcesOption();

    @Mixin
    private final DeadLetterSelection selection = new DeadLetterSelection();

    @Option(
            names = "--after",
            paramLabel = "<mark>",
            description = "The cursor printed with the previous page; use with --channel and the same --limit.")
    private @Nullable String after;

    @Override
    public Integer call() {
        var asked = selection.selection();
        if (after != null && !selection.isOfOne()) {
            throw new UsageError("--after requires a single channel: select one with --channel");
        }
        TailraceConfig read = config.readReaching(Server.KAFKA);
        List<String> of = selection.of(read);
        var selected = asked.ofSources(config.limitedTo(read));
        DeadLetters deadLetters = new DeadLetters(read);
        Map<DeadLetter, Optional<Halt>> listed = new LinkedHashMap<>();
        List<String> more = new ArrayList<>();
        for (String x : of) {
            Page page = UsageError.ifInvalid(() -> deadLetters.page(
                    x, selected.limitedTo(Integer.MAX_VALUE), Optional.ofNullable(after), selected.limit()));
            List<DeadLetter> letters = page.letters();
            Halts halts = deadLetters.halts(letters);
            letters.forEach(letter -> listed.put(letter, halts.at(letter)));
            tell(output, halts);
            page.next().ifPresent(next -> more.add("--channel %s --after %s".formatted(x, next)));
        }
        boolean withLetterIds = output.isJson()
                || listed.keySet().stream().anyMatch(letter -> !letter.key().equals(letter.rowId()));

        List<Row> rows = new ArrayList<>();
        listed.forEach((letter, halt) -> rows.add(row(letter, halt, output.isJson(), withLetterIds)));
        output.list(rows, "no dead letters");
        more.forEach(next -> output.err().println("there are more: " + next));
        return Exit.DONE;
    }

    /** Without this warning, an empty "halts" cell would suggest that the key is not stopped. */
    static void tell(Output output, Halts halts) {
        if (!halts.isComplete()) {
            output.err()
                    .println(
                            "some waiting rows or tables could not be read: more keys may be stopped than \"halts\" shows");
        }
    }

    static Row row(DeadLetter letter, Optional<Halt> halt, boolean whole, boolean withLetterId) {

        Row row = new Row()
                .with("of", letter.x())
                .with("id", letter.rowId())
                .with("name", letter.name())
                .with("key", letter.orderingKey())
                .with("reason", letter.reason())
                .with("attempts", letter.attempts())
                .with("halts", halt.map(Halt::waiting))
                .with("failed", letter.failedAt().map(Object::toString));
        if (whole) {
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
