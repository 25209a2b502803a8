package io.tailrace.system.surface;

import java.lang.reflect.Method;
import java.util.Locale;
import java.util.Set;
import java.util.TreeSet;
import picocli.CommandLine;
import picocli.CommandLine.Model.ArgSpec;
import picocli.CommandLine.Model.CommandSpec;

/** Lists the command line's verbs, options, arguments and exit codes, for the compatibility check. */
final class CliSurface {

    private CliSurface() {}

    static CommandLine root() throws ReflectiveOperationException {
        Class<?> program = Class.forName("io.tailrace.cli.Tailrace");
        Method commandLine = program.getDeclaredMethod("commandLine");
        commandLine.setAccessible(true);
        return (CommandLine) commandLine.invoke(null);
    }

    static Set<String> lines() throws ReflectiveOperationException {
        CommandLine root = root();
        Set<String> lines = new TreeSet<>();
        root.getCommandSpec().usageMessage().exitCodeList().keySet().forEach(code -> lines.add("exit code: " + code));
        add(lines, "tailrace", root);
        return lines;
    }

    private static void add(Set<String> lines, String verb, CommandLine line) {
        CommandSpec spec = line.getCommandSpec();
        lines.add(verb);
        spec.options().forEach(option -> {
            for (String name : option.names()) {
                lines.add(verb + ": " + name + (takesValue(option) ? " <value>" : ""));
            }
            add(lines, verb, option.longestName(), option);
        });
        spec.positionalParameters()
                .forEach(argument ->
                        add(lines, verb, "argument " + argument.index().min(), argument));
        line.getSubcommands().forEach((name, subcommand) -> add(lines, verb + " " + name, subcommand));
    }

    private static void add(Set<String> lines, String verb, String name, ArgSpec argument) {
        lines.add(verb + ": " + name + (takesValue(argument) ? " <value>" : ""));
        if (takesValue(argument) && argument.defaultValue() != null) {
            lines.add(verb + ": " + name + " is by default " + argument.defaultValue());
        }
        if (argument.isMultiValue()) {
            lines.add(verb + ": " + name + " may be given several times");
        }
        if (argument.required()) {
            lines.add(verb + ": must have " + name);
        }
        if (argument.completionCandidates() != null) {
            argument.completionCandidates()
                    .forEach(value -> lines.add(verb + ": " + name + " " + value.toLowerCase(Locale.ROOT)));
        }
    }

    private static boolean takesValue(ArgSpec argument) {
        return argument.arity().max() > 0;
    }
}
