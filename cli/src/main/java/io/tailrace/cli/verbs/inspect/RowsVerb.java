package io.tailrace.cli.verbs.inspect;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.options.NameConverter;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.Table;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.verbs.TimeWindowOptions;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.SafeText;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.search.ListedRow;
import io.tailrace.operations.search.RowList;
import java.time.Instant;
import java.time.ZoneId;
import java.util.Optional;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Option;

/** The {@code rows} verb, which lists events and commands by name, tenant, key and time. */
@Command(
        name = "rows",
        description = {
            "List events and commands, finished or not, newest first.",
            "Covers the last 24 hours unless --since is given. Events written with emit are in no table;"
                    + " use `trace` to find them."
        },
        footer = {
            "  tailrace rows --name 'sales.*' --tenant north --since 02:00",
            "  tailrace rows --status completed --since 7d --limit 1000 -o json"
        })
public final class RowsVerb extends Verb.WithOutput {

    private static final int MAX_LIMIT = 100_000;

    private static final Table<ListedRow> TABLE = new Table<ListedRow>()
            .whole("id", ListedRow::id)
            .whole("written", ListedRow::writtenAt)
            .name("name", ListedRow::name)
            .whole("state", row -> row.state().map(RowState::text).orElse("(event)"))
            .name("key", ListedRow::key)
            .optional()
            .whole("took", ListedRow::duration)
            .optional()
            .name("tenant", ListedRow::tenant)
            .optional();

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Mixin
    private final TimeWindowOptions times = new TimeWindowOptions();

    @Mixin
    private final SearchOptions search = new SearchOptions();

    @Mixin
    final WatchOption watch = new WatchOption();

    @Option(names = "--kind", paramLabel = "<kind>", description = "Only events, or only commands.")
    private @Nullable String kind;

    @Option(
            names = "--name",
            paramLabel = "<name>",
            converter = NameConverter.class,
            description = "Only this name, in which * stands for any text.")
    private @Nullable String name;

    @Option(names = "--tenant", paramLabel = "<tenant>", description = "Only this tenant.")
    private @Nullable String tenant;

    @Option(names = "--key", paramLabel = "<key>", description = "Only this ordering key.")
    private @Nullable String key;

    @Option(
            names = "--status",
            paramLabel = "<status>",
            description = "Only commands that are pending, completed, dead or cancelled.")
    private @Nullable String status;

    @Option(
            names = "--limit",
            paramLabel = "<n>",
            defaultValue = "30",
            description = "At most this many rows (default: 30).")
    private int limit;

    @Option(
            names = "--after",
            paramLabel = "<cursor>",
            description = "Show the next page, using the cursor printed with the previous page.")
    private @Nullable String after;

    @Override
    public Integer call() {
        if (limit < 1 || limit > MAX_LIMIT) {
            throw new UsageError("--limit must be 1 to %s; use --after for more".formatted(MAX_LIMIT));
        }
        RowList.Filter filter = filter();
        TimeWindow window = times.window();
        RowList list = search.run(config.read(), rows -> rows.list(filter, window, limit));
        list.gaps().forEach(gap -> err().println(SafeText.singleLine(gap)));
        if (output.isJson()) {
            output.printJson(new OutputRow()
                    .with("rows", list.rows().stream().map(RowsVerb::toJson).toList())
                    .with("searched", SearchOptions.toJson(list.window()))
                    .with("next", list.next())
                    .with("gaps", list.gaps()));
        } else {
            output.printList(list.rows(), RowsVerb::toJson, TABLE, list.whenEmpty());
            output.printSummary(list.describe(ZoneId.systemDefault())
                    + list.next()
                            .map(cursor -> " For older rows, raise --limit or add --after=" + cursor)
                            .orElse(""));
        }
        return list.gaps().isEmpty() ? ExitCodes.OK : ExitCodes.FAILED;
    }

    private RowList.Filter filter() {
        try {
            return new RowList.Filter(
                    Optional.ofNullable(kind),
                    Optional.ofNullable(name),
                    Optional.ofNullable(tenant),
                    Optional.ofNullable(key),
                    Optional.ofNullable(status),
                    Optional.ofNullable(after));
        } catch (IllegalArgumentException e) {
            throw new UsageError(String.valueOf(e.getMessage()));
        }
    }

    private static OutputRow toJson(ListedRow row) {
        return new OutputRow()
                .with("id", row.id())
                .with("source", row.source())
                .with("kind", row.noun())
                .with("name", row.name())
                .with("key", row.key())
                .with("tenant", row.tenant())
                .with("writtenAt", row.writtenAt().toString())
                .with("status", row.status())
                .with("state", row.state().map(RowState::text))
                .with("attempts", row.attempts())
                .with("finishedAt", row.finishedAt().map(Instant::toString));
    }
}
