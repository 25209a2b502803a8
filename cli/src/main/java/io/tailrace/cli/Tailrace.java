package io.tailrace.cli;

import io.tailrace.cli.HelpLayout.Task;
import io.tailrace.cli.demo.DemoVerb;
import io.tailrace.cli.dev.DevVerb;
import io.tailrace.cli.options.WatchOption;
import io.tailrace.cli.output.CliLogging;
import io.tailrace.cli.output.EscapingWriter;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ProgramName;
import io.tailrace.cli.output.StandardOutput;
import io.tailrace.cli.output.TerminalWriter;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.runtime.ClassList;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.cli.verbs.act.CommandsVerbs;
import io.tailrace.cli.verbs.act.EndLeaseVerb;
import io.tailrace.cli.verbs.act.EraseVerb;
import io.tailrace.cli.verbs.act.SchedulesVerbs;
import io.tailrace.cli.verbs.act.SubscriptionsVerbs;
import io.tailrace.cli.verbs.db.DbVerbs;
import io.tailrace.cli.verbs.dlq.DlqVerbs;
import io.tailrace.cli.verbs.inspect.HistoryVerb;
import io.tailrace.cli.verbs.inspect.KeysVerb;
import io.tailrace.cli.verbs.inspect.LogVerb;
import io.tailrace.cli.verbs.inspect.RowsVerb;
import io.tailrace.cli.verbs.inspect.StatusVerb;
import io.tailrace.cli.verbs.inspect.TraceVerb;
import io.tailrace.cli.verbs.recover.EngineVerbs;
import io.tailrace.cli.verbs.recover.ReconcileVerb;
import io.tailrace.cli.verbs.recover.VerifyVerb;
import io.tailrace.cli.verbs.setup.ConfigVerbs;
import io.tailrace.cli.verbs.setup.ConsoleVerb;
import io.tailrace.cli.verbs.setup.ContractsVerbs;
import io.tailrace.cli.verbs.setup.RoutesVerbs;
import io.tailrace.cli.verbs.setup.RunVerb;
import io.tailrace.cli.verbs.setup.TopicsVerbs;
import io.tailrace.runtime.config.LocaleCharset;
import java.nio.file.Path;
import java.time.Clock;
import java.time.Duration;
import java.time.ZoneId;
import java.util.List;
import java.util.Locale;
import java.util.ServiceLoader;
import java.util.Set;
import java.util.TimeZone;
import java.util.UUID;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine;
import picocli.CommandLine.Command;
import picocli.CommandLine.HelpCommand;
import picocli.CommandLine.Model.CommandSpec;
import picocli.CommandLine.Model.OptionSpec;
import picocli.CommandLine.Option;
import picocli.CommandLine.ParseResult;

/** The main class and root command of the {@code tailrace} command line. */
@Command(
        name = "tailrace",
        description = {
            "Delivers events and commands from PostgreSQL to Kafka and to handlers, exactly once and in order.",
            ""
        },
        versionProvider = VersionVerb.class,
        exitCodeListHeading = "%nExit codes:%n",
        exitCodeList = {
            "0:done",
            "1:the operation failed, for all rows or for some",
            "2:invalid command line",
            "3:refused because of the configuration, database or topics; nothing was started"
        },
        footer = {
            "  tailrace status                     see whether all is well",
            "  tailrace trace customer-4711        see why the rows of a key are stuck",
            "  tailrace dlq replay <id>            run a failed row again",
            "  tailrace dev                        run everything on this machine",
            "  tailrace -c tailrace.yml run        run the parts on your own servers",
            "",
            "Data goes to standard output, logs and progress to standard error."
        })
final class Tailrace extends Verb {

    /** These verbs start servers of their own. In a checkout, the jar of the proofs adds {@code prove} as a service. */
    private static final Task TRYING = new Task(
            "Try it on this machine",
            Stream.<Class<?>>concat(
                            Stream.of(DemoVerb.class, DevVerb.class),
                            ServiceLoader.load(Verb.class).stream().map(ServiceLoader.Provider::type))
                    .toList());

    private static final List<Task> TASKS = List.of(
            new Task("Find trouble and mend it", List.of(StatusVerb.class, TraceVerb.class, DlqVerbs.class)),
            new Task("Look further", List.of(RowsVerb.class, KeysVerb.class, HistoryVerb.class, LogVerb.class)),
            new Task(
                    "Act on rows",
                    List.of(
                            CommandsVerbs.class,
                            SchedulesVerbs.class,
                            SubscriptionsVerbs.class,
                            EndLeaseVerb.class,
                            EraseVerb.class)),
            new Task("Check and recover", List.of(VerifyVerb.class, ReconcileVerb.class, EngineVerbs.class)),
            new Task(
                    "Set up and run",
                    List.of(
                            ConfigVerbs.class,
                            DbVerbs.class,
                            TopicsVerbs.class,
                            RoutesVerbs.class,
                            ContractsVerbs.class,
                            RunVerb.class,
                            ConsoleVerb.class)),
            TRYING,
            new Task("About this program", List.of(VersionVerb.class, CompletionVerb.class, HelpCommand.class)));

    private static final List<Class<?>> VERBS =
            TASKS.stream().flatMap(task -> task.verbs().stream()).toList();

    private static final Set<String> ROOT_OPTIONS = Set.of("-h", "--help", "-V", "--version");

    private static final String CONFIG = "--config";

    private static final Duration WATCH_PAUSE = Duration.ofSeconds(2);

    /** Verbs that keep Kafka client logging enabled. */
    private static final Set<String> LONG_RUNNING_VERBS = Set.of("run", "dev", "demo");

    @Option(
            names = {"-c", CONFIG},
            paramLabel = "<file>",
            description = "Configuration file. It may also follow the verb.")
    @Nullable
    Path config;

    public static void main(String[] arguments) {
        // Some locales format numbers with digits and separators that SQL and scripts cannot parse.
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
        // Turns IST into Asia/Kolkata, for the plain JDBC connections to embedded servers.
        TimeZone.setDefault(TimeZone.getTimeZone(ZoneId.systemDefault()));
        StandardOutput out = new StandardOutput();
        int code = commandLine(arguments).setOut(out.writer()).execute(arguments);
        ClassList.finish(code == ExitCodes.OK);
        GracefulShutdown.exit(out.tryFlush() ? code : Math.max(code, ExitCodes.FAILED));
    }

    /** Builds a parser with all verbs. */
    static CommandLine commandLine() {
        return commandLine(new String[0]);
    }

    /** Builds a parser with the verbs that the arguments need, because loading all is slow. No arguments select all. */
    static CommandLine commandLine(String... arguments) {
        CommandLine line = new CommandLine(new Tailrace());
        // Otherwise an unknown verb is passed over, and the error or help is that of a later word, as in "prove
        // engine".
        line.getCommandSpec().parser().stopAtPositional(true);
        boolean isRootOnly = arguments.length == 1 && ROOT_OPTIONS.contains(arguments[0]);
        for (Class<?> verb : verbsFor(verbName(arguments))) {
            line.addSubcommand(isRootOnly ? summary(verb.getAnnotation(Command.class)) : verb);
        }
        line.setCommandName(ProgramName.get());
        HelpLayout.install(line, TASKS);
        return line.registerConverter(UUID.class, Tailrace::parseRowId)
                .setParameterExceptionHandler(new CliErrorHandler())
                .setExecutionExceptionHandler(new CliErrorHandler())
                .setExecutionStrategy(Tailrace::execute)
                .setCaseInsensitiveEnumValuesAllowed(true);
    }

    /** Returns the first argument after a leading {@code --config}, as {@code verb_of} in launch.sh does. */
    private static String verbName(String... arguments) {
        String first = arguments.length == 0 ? "" : arguments[0];
        int index = 0;
        if (first.equals("-c") || first.equals(CONFIG)) {
            index = 2;
        } else if (first.startsWith("-c") || first.startsWith(CONFIG + "=")) {
            index = 1;
        }
        return index < arguments.length ? arguments[index] : "";
    }

    private static List<Class<?>> verbsFor(String name) {
        for (Class<?> verb : VERBS) {
            if (verb != HelpCommand.class
                    && verb.getAnnotation(Command.class).name().equals(name)) {
                return List.of(verb);
            }
        }
        return VERBS;
    }

    /** Returns as much of a verb as the root command's help shows. */
    private static CommandSpec summary(Command verb) {
        CommandSpec summary = CommandSpec.create().name(verb.name());
        summary.usageMessage().header(verb.header()).description(verb.description());
        return summary;
    }

    private static UUID parseRowId(String text) {
        try {
            return UUID.fromString(text);
        } catch (IllegalArgumentException _) {
            throw new CommandLine.TypeConversionException("'" + text + "' is not a row id (a UUID)");
        }
    }

    private static int execute(ParseResult parsed) {
        if (parsed.originalArgs().stream().anyMatch(LocaleCharset::isLossy)) {
            throw new UsageError("an argument " + LocaleCharset.ADVICE);
        }
        CommandLine root = parsed.commandSpec().commandLine();
        ParseResult verb = innermost(parsed);
        if (verb.isUsageHelpRequested() || verb.commandSpec().helpCommand()) {
            TerminalWriter.sizeOf(root.getOut()).ifPresent(size -> HelpLayout.narrowTo(size.columns(), root));
        }
        // Help does not need the logging system, which is slow to start.
        Integer helpExitCode = CommandLine.executeHelpRequest(parsed);
        if (helpExitCode != null) {
            return helpExitCode;
        }
        boolean isLongRunning = parsed.hasSubcommand()
                && LONG_RUNNING_VERBS.contains(parsed.subcommand().commandSpec().name());
        if (!isLongRunning) {
            CliLogging.silenceKafkaClients();
        }
        return verb.matchedOptionValue(WatchOption.NAME, false)
                ? watch(root, parsed.originalArgs().toArray(String[]::new))
                : runOnce(parsed);
    }

    /** Each round parses the arguments again, so that the verb is new and an age such as {@code --since 5m} moves on. */
    private static int watch(CommandLine root, String... arguments) {
        return new Watch(root.getOut(), root.getErr(), Clock.system(ZoneId.systemDefault()), WATCH_PAUSE)
                .repeat((out, err) -> {
                    int code = commandLine(arguments)
                            .setOut(out)
                            .setErr(err)
                            .setExecutionStrategy(Tailrace::runOnce)
                            .execute(arguments);
                    ClassList.finish(code == ExitCodes.OK);
                    return code;
                });
    }

    private static int runOnce(ParseResult parsed) {
        if (parsed.hasMatchedOption(CONFIG) && parsed.hasSubcommand()) {
            passConfigToVerb(parsed);
        }
        // Without a verb, only the help is printed, which has colours.
        if (parsed.hasSubcommand()) {
            CommandLine root = parsed.commandSpec().commandLine();
            root.setOut(EscapingWriter.around(root.getOut())).setErr(EscapingWriter.around(root.getErr()));
        }
        return new CommandLine.RunLast().execute(parsed);
    }

    /** The verb's own option wins, and {@code version} ignores the file, so that a shell alias can always name one. */
    private static void passConfigToVerb(ParseResult parsed) {
        ParseResult verb = innermost(parsed);
        OptionSpec option = verb.commandSpec().findOption(CONFIG);
        CommandSpec first = parsed.subcommand().commandSpec();
        if (option == null && TRYING.verbs().contains(first.userObject().getClass())) {
            throw new CommandLine.ParameterException(
                    first.commandLine(), first.name() + " starts its own servers, and takes no --config; omit it");
        }
        if (option != null && !verb.hasMatchedOption(CONFIG)) {
            option.setValue(parsed.matchedOption(CONFIG).getValue());
        }
    }

    private static ParseResult innermost(ParseResult parsed) {
        return parsed.hasSubcommand() ? innermost(parsed.subcommand()) : parsed;
    }

    @Override
    public Integer call() {
        CommandLine root = commandLine("--help");
        TerminalWriter.sizeOf(out()).ifPresent(size -> HelpLayout.narrowTo(size.columns(), root));
        root.usage(err());
        return ExitCodes.USAGE;
    }
}
