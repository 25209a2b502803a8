package io.tailrace.cli.runtime;

import io.tailrace.cli.config.TextFile;
import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Path;
import java.util.function.Function;

/**
 * How running parts hear of a changed file.
 *
 * @param file to look at
 * @param reader of its text, with the sources that were chosen at the start
 */
public record Reloading(Path file, Function<String, TailraceConfig> reader) {

    /** Begins; SIGHUP is heard from now on, whichever parts run: it must not end one that has nothing to read again. */
    public ConfigReload begin(TailraceConfig running, RunningParts parts) {
        ConfigReload reload =
                new ConfigReload(() -> TextFile.read(file), reader, running, parts::reload, ConfigReload.LOOK_EVERY);
        Hangup.listen(reload::ask);
        return reload;
    }
}
