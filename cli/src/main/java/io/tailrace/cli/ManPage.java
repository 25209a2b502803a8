package io.tailrace.cli;

import java.util.List;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;

/** Formats the help of all verbs as the man page {@code tailrace(1)}. */
final class ManPage {

    private final StringBuilder roff = new StringBuilder("""
            .TH TAILRACE 1
            .nh
            .ad l
            .SH NAME
            tailrace \\- transactional outbox and job queue for PostgreSQL and Kafka
            .SH SYNOPSIS
            .B tailrace
            .IR verb " [" options ]
            .SH DESCRIPTION
            """);

    private ManPage() {}

    /** Takes the root command, followed by the verbs. */
    static String of(List<CommandSpec> commands) {
        ManPage page = new ManPage();
        page.describe(commands.getFirst());
        page.roff.append(".SH VERBS\n");
        for (CommandSpec verb : commands.subList(1, commands.size())) {
            page.roff.append(".SS ").append(escape(verb.qualifiedName()));
            page.describe(verb);
        }
        page.roff.append(".SH EXIT STATUS\n");
        commands.getFirst().usageMessage().exitCodeList().forEach(page::item);
        page.roff.append(".SH ENVIRONMENT\n");
        page.item("TAILRACE_CONFIG", "The default configuration file.");
        page.item("TAILRACE_CLASSPATH", "Jars with handlers or login plug-ins, to add to the class path.");
        page.item("TAILRACE_JAVA_OPTS", "JVM options, such as -Xmx2g.");
        page.item("JAVA_HOME", "The Java installation to use.");
        return page.roff.toString();
    }

    private void describe(CommandSpec verb) {
        roff.append(escape(String.join(" ", verb.usageMessage().description())));
        verb.positionalParameters().forEach(parameter -> item(parameter.paramLabel(), parameter.description()));
        for (OptionSpec option : verb.options()) {
            if (verb.parent() == null || !(option.usageHelp() || option.versionHelp())) {
                String value = option.arity().max() == 0 ? "" : " " + option.paramLabel();
                item(String.join(", ", option.names()) + value, option.description());
            }
        }
        roff.append(".PP\n.nf\n");
        for (String line : verb.usageMessage().footer()) {
            roff.append(escape(line));
        }
        roff.append(".fi\n");
    }

    private void item(String term, String... description) {
        roff.append(".TP\n.B ").append(escape(term)).append(escape(String.join(" ", description)));
    }

    /** Returns a line that roff prints literally, so that examples can be copied. */
    private static String escape(String text) {
        return "\\&"
                + text.replace("%n", " ")
                        .replace("%%", "%")
                        .replace("\\", "\\e")
                        .replace("-", "\\-")
                        .replace("'", "\\(aq")
                        .replace("`", "\\(ga")
                + "\n";
    }
}
