package io.tailrace.system.surface;

import io.tailrace.testkit.ReferencePage;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import picocli.CommandLine;
import picocli.CommandLine.Help;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Prints the parts of {@code docs/reference/cli.md} that repeat the command line's help. */
final class CliPage {

    static final List<String> OPTION_COLUMNS = List.of("option", "meaning");

    /** Verbs of every kind take these, so the page describes them before the verbs. */
    private static final Set<String> COMMON_OPTIONS =
            Set.of("--config", "--source", "--output", "--full", "--watch", "--by", "--why");

    private static final String USAGE = "Usage: ";

    private static final Pattern CODE_OR_MARKUP = Pattern.compile("`[^`]*`|[*<|]");

    private final CommandLine root;

    /** For each option's row, the verbs that have it, in the order of the page. */
    private final Map<List<String>, List<CommandLine>> verbsByOption = new HashMap<>();

    CliPage(CommandLine root) {
        this.root = root;
        descendants(root)
                .forEach(verb -> options(verb)
                        .forEach(option -> verbsByOption
                                .computeIfAbsent(row(option), _ -> new ArrayList<>())
                                .add(verb)));
    }

    List<List<String>> exitCodes() {
        return root.getCommandSpec().usageMessage().exitCodeList().entrySet().stream()
                .map(code -> List.of(code.getKey(), code.getValue()))
                .toList();
    }

    List<List<String>> commonOptions() {
        return descendants(root)
                .flatMap(CliPage::options)
                .filter(this::isCommon)
                .map(CliPage::row)
                .distinct()
                .sorted((one, other) -> one.get(0).compareTo(other.get(0)))
                .toList();
    }

    /** Returns a table of contents, followed by a section for each verb. */
    String verbs() {
        List<List<String>> contents = children(root)
                .map(verb -> List.of(
                        link(verb),
                        children(verb).map(CliPage::link).collect(Collectors.joining(", ")),
                        escape(description(verb).split("(?<=\\.)\\s", 2)[0])))
                .toList();
        return "\n" + ReferencePage.table(List.of("verb", "followed by", "purpose"), contents)
                + descendants(root).map(this::section).collect(Collectors.joining());
    }

    private String section(CommandLine verb) {
        CommandSpec spec = verb.getCommandSpec();
        StringBuilder text = new StringBuilder(root.equals(verb.getParent()) ? "\n## " : "\n### ")
                .append(name(verb))
                .append("\n\n")
                .append(paragraphs(description(verb)));
        if (spec.subcommands().isEmpty()) {
            Help help = new Help(spec, Help.defaultColorScheme(Help.Ansi.OFF));
            text.append(block(USAGE + help.synopsis(USAGE.length())))
                    .append(ownOptions(verb))
                    .append(block(String.join("\n", spec.usageMessage().footer())));
        }
        return text.toString();
    }

    /** Describes the verb's arguments and options. The options that an earlier verb describes share a row with a link. */
    private String ownOptions(CommandLine verb) {
        List<List<String>> rows = new ArrayList<>();
        verb.getCommandSpec().positionalParameters().forEach(parameter -> rows.add(row(parameter)));
        Map<CommandLine, List<String>> shared = new LinkedHashMap<>();
        options(verb).filter(option -> !isCommon(option)).forEach(option -> {
            CommandLine first = verbsWith(option).get(0);
            if (first.equals(verb)) {
                rows.add(row(option));
            } else {
                shared.computeIfAbsent(first, _ -> new ArrayList<>()).add("`" + option.longestName() + "`");
            }
        });
        shared.forEach((first, names) ->
                rows.add(List.of(String.join(", ", names), "As for %s.".formatted(link(name(first), first)))));
        return rows.isEmpty() ? "" : "\n" + ReferencePage.table(OPTION_COLUMNS, rows);
    }

    /** A verb that gives such an option a meaning of its own describes the option in its section. */
    private boolean isCommon(OptionSpec option) {
        return COMMON_OPTIONS.contains(option.longestName())
                && verbsWith(option).size() > 1;
    }

    private List<CommandLine> verbsWith(OptionSpec option) {
        return verbsByOption.getOrDefault(row(option), List.of());
    }

    private static Stream<OptionSpec> options(CommandLine verb) {
        return verb.getCommandSpec().options().stream().filter(option -> !option.usageHelp() && !option.versionHelp());
    }

    private static List<String> row(ArgSpec argument) {
        String label = argument.paramLabel();
        if (argument instanceof OptionSpec option) {
            label = String.join(", ", option.names()) + (option.arity().max() == 0 ? "" : " " + label);
        }
        return List.of(
                "`" + label + (argument.isMultiValue() ? "..." : "") + "`",
                escape(String.join(" ", argument.description()).replaceAll("\\s+", " ")));
    }

    /** Joins the lines of a verb's description. One that is too long for a line of the help is a paragraph. */
    private static String description(CommandLine verb) {
        return Stream.of(verb.getCommandSpec().usageMessage().description())
                .map(line -> line.length() > 120 ? "\n" + line + "\n" : line + " ")
                .collect(Collectors.joining())
                .strip();
    }

    private static String paragraphs(String text) {
        return text.lines()
                .filter(line -> !line.isBlank())
                .map(line -> escape(line.strip()).replaceAll("(.{1,120})(?: |$)", "$1\n"))
                .collect(Collectors.joining("\n"));
    }

    /** Keeps the indentation of examples, which tells them from the commands that the manual's tests run. */
    private static String block(String text) {
        return text.isBlank() ? "" : "\n```text\n" + text.replaceAll("^\n+|\\s+$", "") + "\n```\n";
    }

    private static String escape(String text) {
        return CODE_OR_MARKUP
                .matcher(text)
                .replaceAll(
                        found -> Matcher.quoteReplacement((found.group().length() == 1 ? "\\" : "") + found.group()));
    }

    private static String link(CommandLine verb) {
        return link(verb.getCommandName(), verb);
    }

    private static String link(String text, CommandLine verb) {
        return "[`%s`](#%s)".formatted(text, name(verb).replace(' ', '-'));
    }

    /** Returns the verb's name without that of the program, such as {@code dlq list}. */
    private static String name(CommandLine verb) {
        return verb.getCommandSpec().qualifiedName().split(" ", 2)[1];
    }

    private static Stream<CommandLine> descendants(CommandLine verb) {
        return children(verb).flatMap(child -> Stream.concat(Stream.of(child), descendants(child)));
    }

    private static Stream<CommandLine> children(CommandLine verb) {
        return verb.getSubcommands().values().stream()
                .distinct()
                .filter(child -> !child.getCommandName().equals("help"));
    }
}
