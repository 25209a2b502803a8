package io.tailrace.proof.deployments;

import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.MatchResult;
import java.util.regex.Pattern;

/**
 * A command that a verb has printed, on a line of its own or within a sentence. Only the verbs that end the wait of a
 * deployment are recognized.
 *
 * @param words the verb, then its parameters, which may be placeholders such as {@code <new name>}
 * @param options the value of each option, which is empty for a flag
 */
record PrintedCommand(List<String> words, Map<String, String> options) {

    private static final String VALUE =
            "(?:'[^'\\n]*'|\"[^\"\\n]*\"|<[^>\\n]*>|\\.\\.\\.|…|[\\w*](?:[\\w.:,*-]*[\\w*])?)";
    private static final String OPTION = " (?:(--(?:all|dry-run|steps|strict))\\b|(--[a-z-]+)(?:[= ](" + VALUE + "))?)";
    private static final Pattern COMMAND =
            Pattern.compile("tailrace (subscriptions rename %1$s %1$s|subscriptions forget %1$s|dlq replay)((?:%2$s)*)"
                    .formatted(VALUE, OPTION));

    static List<PrintedCommand> allIn(String text) {
        return COMMAND.matcher(text).results().map(PrintedCommand::of).toList();
    }

    private static PrintedCommand of(MatchResult command) {
        Map<String, String> options = new LinkedHashMap<>();
        Pattern.compile(OPTION)
                .matcher(command.group(2))
                .results()
                .forEach(option -> options.put(
                        option.group(1) == null ? option.group(2) : option.group(1),
                        option.group(3) == null ? "" : unquoted(option.group(3))));
        List<String> words = Pattern.compile(VALUE)
                .matcher(command.group(1))
                .results()
                .map(word -> unquoted(word.group()))
                .toList();
        return new PrintedCommand(words, options);
    }

    private static String unquoted(String value) {
        return value.replaceAll("^['\"]|['\"]$", "");
    }

    String verb() {
        return words.get(1);
    }

    String parameter(int index) {
        return words.get(2 + index);
    }

    /** Returns an empty text if the command lacks the option. */
    String option(String name) {
        return options.getOrDefault(name, "");
    }

    PrintedCommand withParameter(int index, String value) {
        List<String> filled = new ArrayList<>(words);
        filled.set(2 + index, value);
        return new PrintedCommand(filled, options);
    }

    /** Returns the arguments that take the action: with a reason, and without a dry run. */
    String[] arguments() {
        List<String> arguments = new ArrayList<>(words);
        options.forEach((name, value) -> {
            if (name.equals("--why")) {
                arguments.add("--why=deployment");
            } else if (!name.equals("--dry-run")) {
                arguments.add(value.isEmpty() ? name : name + "=" + value);
            }
        });
        return arguments.toArray(String[]::new);
    }
}
