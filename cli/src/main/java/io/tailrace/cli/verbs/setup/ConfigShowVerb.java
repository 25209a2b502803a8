package io.tailrace.cli.verbs.setup;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.output.ResultPrinter.OutputRow;
import io.tailrace.cli.output.UsageError;
import io.tailrace.cli.runtime.HandlerJars;
import io.tailrace.cli.verbs.Verb;
import io.tailrace.contract.Plural;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.Origin.Kind;
import io.tailrace.contract.config.Setting;
import io.tailrace.contract.config.Settings;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.DeclaredSettings;
import java.util.List;
import java.util.Optional;
import picocli.CommandLine.Command;
import picocli.CommandLine.Mixin;
import picocli.CommandLine.Parameters;

/** The {@code config show} verb, which prints the effective configuration without its secrets. */
@Command(
        name = "show",
        description = {
            "Print the effective configuration, without secrets.",
            "Says where each value that is not in the file comes from. Loads the handler jars, and reads"
                    + " this shell's variables. Connects to no server, so it does not show the values that are"
                    + " adjusted to the Kafka cluster at startup."
        },
        footer = {"  tailrace config show", "  tailrace config show executor.retry"})
final class ConfigShowVerb extends Verb.WithOutput {

    @Mixin
    private final ConfigOption config = new ConfigOption();

    @Parameters(paramLabel = "<text>", arity = "0..1", description = "Only the settings that contain this text.")
    private String wanted = "";

    @Override
    public Integer call() {
        List<Setting> settings = Settings.list(withHandlers(config.read())).stream()
                .filter(setting -> setting.key().contains(wanted))
                .toList();
        if (settings.isEmpty()) {
            throw new UsageError("no setting of %s contains '%s'; omit the text to see all settings"
                    .formatted(config.file(), wanted));
        }
        if (output.isJson()) {
            output.printJson(settings.stream().map(ConfigShowVerb::json).toList());
        } else {
            settings.forEach(this::print);
            output.printSummary("%s of %s.".formatted(Plural.of(settings.size(), "key"), config.file()));
        }
        return ExitCodes.OK;
    }

    /** The handlers are those that {@code tailrace run} would load. */
    private TailraceConfig withHandlers(TailraceConfig read) {
        try {
            return DeclaredSettings.apply(read, HandlerJars.fromClassPath().handlers());
        } catch (StartRefused refused) {
            err().println(
                            "warning: what handlers declare is left out, because they have problems; see tailrace config check");
            return read;
        }
    }

    private void print(Setting setting) {
        String line = output.text(setting.key() + ": " + setting.writable());
        Kind kind = setting.origin().kind();
        if (kind == Kind.FILE) {
            out().println(line);
        } else {
            Optional<String> rule = setting.note().filter(_ -> kind == Kind.DEFAULT);
            output.printWrapped(
                    line + "  # ", kind + rule.map(note -> ": " + note).orElse(""));
        }
    }

    private static OutputRow json(Setting setting) {
        Kind kind = setting.origin().kind();
        // Scripts read the value that applies, so the word to write down stands in the note.
        String word = kind == Kind.DEFAULT && setting.writable().equals("auto") ? "auto: " : "";
        return new OutputRow()
                .with("key", setting.key())
                .with("value", setting.value())
                .with("from", kind.toString())
                .with("note", setting.note().map(note -> word + note));
    }
}
