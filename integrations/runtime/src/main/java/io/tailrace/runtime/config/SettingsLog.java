package io.tailrace.runtime.config;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.IneffectiveSettings;
import io.tailrace.contract.config.Origin;
import io.tailrace.contract.config.Setting;
import io.tailrace.contract.config.Settings;
import io.tailrace.contract.config.TailraceConfig;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Logs where the settings of a process came from, and which of them can never apply. Stateless. */
public final class SettingsLog {

    private static final Logger LOG = LoggerFactory.getLogger(SettingsLog.class);

    private SettingsLog() {}

    /** Logs the defaults at level DEBUG, and all other settings at INFO. Secrets are masked. */
    public static void origins(TailraceConfig config) {
        Map<Boolean, List<Setting>> byDefault = Settings.list(config).stream()
                .collect(Collectors.partitioningBy(setting -> setting.origin().kind() == Origin.Kind.DEFAULT));
        LOG.info("Settings: {}", SafeText.singleLine(String.valueOf(byDefault.get(false))));
        LOG.debug("Settings left to their defaults: {}", SafeText.singleLine(String.valueOf(byDefault.get(true))));
    }

    /** @param handled the command names that have a handler in this process */
    public static void warn(TailraceConfig config, Set<String> handled) {
        IneffectiveSettings.find(config, handled).forEach(SettingsLog::warn);
    }

    /** Logs only the warnings that a change has caused. */
    public static void warnOfNew(TailraceConfig before, TailraceConfig after) {
        List<String> known = IneffectiveSettings.find(before, Set.of());
        IneffectiveSettings.find(after, Set.of()).stream()
                .filter(warning -> !known.contains(warning))
                .forEach(SettingsLog::warn);
    }

    private static void warn(String warning) {
        LOG.warn("The setting {}", warning);
    }
}
