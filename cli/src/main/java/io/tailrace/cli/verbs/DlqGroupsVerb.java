package io.tailrace.cli.verbs;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import java.util.List;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code dlq groups} verb, which counts dead letters by cause. */
@Command(
        name = "groups",
        description = {
            "Count dead letters by cause.",
            "A group shares a name, reason and error, apart from ids and numbers. The id and error are those of its latest dead letter."
        },
        footer = "  tailrace dlq groups --since 2h")
final class DlqGroupsVerb extends Verb.WithOutput {

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Mixin
    private final DeadLetterFilterOptions selection = new DeadLetterFilterOptions();

    @Override
    public Integer call() {
        DeadLetterFilter requested = selection.selection();
        TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA);
        DeadLetterFilter selected = requested.withSources(config.sourceFilter(loadedConfig));
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
        List<OutputRow> rows = selection.channels(loadedConfig).stream()
                .flatMap(channel -> deadLetters.groups(channel, selected).stream())
                .map(group -> new OutputRow()
                        .with("of", group.latest().channel())
                        .with("count", group.count())
                        .with("name", group.latest().name())
                        .with("reason", group.latest().reason())
                        .with("errorClass", group.latest().errorClass())
                        .with("errorId", group.latest().errorId())
                        .with("id", group.latest().rowId())
                        .with("error", group.latest().errorMessage()))
                .toList();
        output.printList(rows, "no dead letters");
        return ExitCodes.OK;
    }
}
