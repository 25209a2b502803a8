package io.tailrace.cli.verbs.dlq;

import io.tailrace.cli.options.MultiSourceOption;
import io.tailrace.cli.options.ServerProbe;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.ValueText;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.deadletter.DeadLetterGroups;
import io.tailrace.operations.replay.DeadLetterAdmin;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.stream.Collectors;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;

/** The {@code dlq groups} verb, which counts dead letters by cause. */
@Command(
        name = "groups",
        description = {
            "Count dead letters by cause.",
            "The dead letters of a group have the same name, reason and root cause, ignoring ids and"
                    + " numbers in the error. Pass a group's error id to --error to select its dead letters.",
            "TENANTS has the three tenants with the most rows in the group. The JSON output lists all tenants."
        },
        footer = {"  tailrace dlq groups --since 2h", "  tailrace dlq groups --tenant north"})
final class DlqGroupsVerb extends Verb.WithOutput {

    private static final Table<DeadLetterGroups.Group> TABLE = new Table<DeadLetterGroups.Group>()
            .whole("rows", DeadLetterGroups.Group::count)
            .name("channel", group -> group.latest().channel())
            .name("name", group -> group.latest().name())
            .whole("error id", group -> group.latest().errorId())
            .whole("last failure", DeadLetterGroups.Group::last)
            .name("tenants", DlqGroupsVerb::largestTenants)
            .optional()
            .whole("reason", group -> group.latest().reason())
            .optional()
            .whole("latest row", group -> group.latest().rowId())
            .optional()
            .note("root cause", group -> group.latest().rootCause().text());

    @Mixin
    private final MultiSourceOption config = new MultiSourceOption();

    @Mixin
    final WatchOption watch = new WatchOption();

    @Mixin
    private final DeadLetterFilterOptions selection = new DeadLetterFilterOptions();

    @Override
    public Integer call() {
        DeadLetterFilter requested = selection.selection().asSearch();
        TailraceConfig loadedConfig = config.readAndDiscover(ServerProbe.KAFKA);
        DeadLetterFilter selected = requested.withSources(config.sourceFilter(loadedConfig));
        DeadLetterAdmin deadLetters = new DeadLetterAdmin(loadedConfig);
        DlqChannels channels = new DlqChannels(selection.channels(loadedConfig), deadLetters, err());
        List<DeadLetterGroups.Group> groups = new ArrayList<>();
        channels.forEach(channel -> groups.addAll(deadLetters.groups(channel, selected)));
        if (!output.isJson()) {
            groups.sort(Comparator.comparingInt(DeadLetterGroups.Group::count).reversed());
        }
        output.printList(groups, DlqGroupsVerb::row, TABLE, channels.ifAllRead("no dead letters"));
        if (groups.size() > 1 && output.isFitted()) {
            int letters =
                    groups.stream().mapToInt(DeadLetterGroups.Group::count).sum();
            output.printSummary("%s dead letters in %s groups."
                    .formatted(ValueText.number(letters), ValueText.number(groups.size())));
        }
        return channels.exitCode();
    }

    /** Returns a text such as "north 20, south 3, east 1, and 2 more". */
    private static String largestTenants(DeadLetterGroups.Group group) {
        int more = group.tenants().size() - group.largestTenants().size();
        return group.largestTenants().stream()
                .map(each -> each.tenant() + " " + each.count())
                .collect(Collectors.joining(", ", "", more == 0 ? "" : ", and " + more + " more"));
    }

    private static OutputRow row(DeadLetterGroups.Group group) {
        return new OutputRow()
                .with("of", group.latest().channel())
                .with("count", group.count())
                .with("name", group.latest().name())
                .with("reason", group.latest().reason())
                .with(
                        "tenants",
                        group.tenants().stream()
                                .map(each -> new OutputRow()
                                        .with("tenant", each.tenant())
                                        .with("count", each.count()))
                                .toList())
                .with("errorClass", group.latest().errorClass())
                .with("errorId", group.latest().errorId())
                .with("id", group.latest().rowId())
                .with("error", group.latest().errorMessage())
                .with("rootCause", group.latest().rootCause().text());
    }
}
