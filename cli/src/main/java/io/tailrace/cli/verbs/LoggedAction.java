package io.tailrace.cli.verbs;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.operations.OperatorLog;
import java.util.LinkedHashMap;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.ParseResult;

/**
 * Collects the results of a verb that changes data, and writes one audit entry to the {@link OperatorLog} when closed.
 * Operator, reason and target come from the verb's arguments. A dry run writes nothing. Not thread-safe.
 */
public final class LoggedAction implements AutoCloseable {

    private static final Set<String> NOT_IN_TARGET = Set.of("--config", "--output", "--full", "--by", "--why");

    private final CommandSpec verb;
    private final TailraceConfig config;
    private final Map<String, Integer> results = new LinkedHashMap<>();
    private boolean isComplete;

    public LoggedAction(CommandSpec verb, TailraceConfig config) {
        this.verb = verb;
        this.config = config;
    }

    /** Adds the result for one row, name or channel. Equal results are counted. */
    public void add(String result) {
        results.merge(result, 1, Integer::sum);
    }

    /** Without this call, the entry says that the verb failed. */
    public void complete() {
        isComplete = true;
    }

    public void complete(String result) {
        add(result);
        complete();
    }

    @Override
    public void close() {
        ParseResult arguments = verb.commandLine().getParseResult();
        if (arguments.matchedOptionValue("--dry-run", false)) {
            return;
        }
        if (!isComplete) {
            add("failed");
        }
        String result = results.entrySet().stream()
                .map(each -> (each.getValue() > 1 ? each.getValue() + " " : "") + each.getKey())
                .collect(Collectors.joining("; "));
        new OperatorLog(config)
                .record(
                        verb.findOption("--by").getValue(),
                        verb.parent().name() + " " + verb.name(),
                        arguments.matchedArgs().stream()
                                .distinct()
                                .flatMap(LoggedAction::words)
                                .collect(Collectors.joining(" ")),
                        result.isEmpty() ? "nothing matched" : result,
                        arguments.matchedOptionValue("--why", ""));
    }

    private static Stream<String> words(ArgSpec argument) {
        Stream<String> values = argument.originalStringValues().stream();
        if (!(argument instanceof OptionSpec option)) {
            return values;
        }
        String name = option.longestName();
        if (NOT_IN_TARGET.contains(name)) {
            return Stream.empty();
        }
        return option.typeInfo().isBoolean() ? Stream.of(name) : values.map(value -> name + " " + value);
    }
}
