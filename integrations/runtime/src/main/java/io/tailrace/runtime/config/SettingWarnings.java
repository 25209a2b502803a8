package io.tailrace.runtime.config;

import io.tailrace.contract.config.IneffectiveSettings;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Set;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs the settings that can never apply, when a process starts and when it reloads its routes. Stateless. */
public final class SettingWarnings {

    private static final Logger LOG = LoggerFactory.getLogger(SettingWarnings.class);

    private SettingWarnings() {}

    /** @param handled the command names that have a handler in this process */
    public static void log(TailraceConfig config, Set<String> handled) {
        IneffectiveSettings.find(config, handled).forEach(SettingWarnings::log);
    }

    /** Logs only the warnings that a change has caused. */
    public static void logNew(TailraceConfig before, TailraceConfig after) {
        List<String> known = IneffectiveSettings.find(before, Set.of());
        IneffectiveSettings.find(after, Set.of()).stream()
                .filter(warning -> !known.contains(warning))
                .forEach(SettingWarnings::log);
    }

    private static void log(String warning) {
        LOG.warn("The setting {}", warning);
    }
}
