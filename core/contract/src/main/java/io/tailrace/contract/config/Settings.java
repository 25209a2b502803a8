package io.tailrace.contract.config;

import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.IntStream;

/**
 * The text and origin of every key of a configuration, for {@code config show} and the log. The parts read their values
 * from the records of {@link TailraceConfig}. Immutable.
 */
public final class Settings {
    private final Map<String, Setting> byKey;

    /** The names of the sources in file order, because a copy for one source has lost that source's index. */
    private final List<String> sources;

    Settings(Map<String, Setting> byKey, List<String> sources) {
        this.byKey = new TreeMap<>(byKey);
        this.sources = List.copyOf(sources);
    }

    private static Settings of(TailraceConfig config) {
        return config.stated().settings();
    }

    Optional<Origin> originOf(String key) {
        return find(key).map(Setting::origin);
    }

    private Optional<Setting> find(String key) {
        return Optional.ofNullable(byKey.get(key));
    }

    Settings with(Map<String, Setting> changes) {
        Map<String, Setting> all = new TreeMap<>(byKey);
        all.putAll(changes);
        return new Settings(all, sources);
    }

    /** Returns the keys in alphabetical order, without those of the sources that this copy leaves out. */
    public static List<Setting> list(TailraceConfig config) {
        Settings settings = of(config);
        List<String> kept = config.sources().stream().map(SourceConfig::name).toList();
        List<String> leftOut = IntStream.range(0, settings.sources.size())
                .filter(index -> !kept.contains(settings.sources.get(index)))
                .mapToObj(index -> "sources[" + index + "]")
                .toList();
        return settings.byKey.values().stream()
                .filter(each -> leftOut.stream().noneMatch(each.key()::startsWith))
                .toList();
    }

    /** Returns the keys of both that have another value now. It leaves out masked ones, as these may be rotated. */
    public static List<String> changedKeys(TailraceConfig before, TailraceConfig after) {
        return list(after).stream()
                .filter(now -> !now.isMasked()
                        && of(before).find(now.key()).filter(now::differsFrom).isPresent())
                .map(Setting::key)
                .toList();
    }

    /**
     * Returns a copy that names the origin of the numbers which Tailrace has fitted in the configuration.
     *
     * @param place what they were fitted to
     * @param values by key; one that has not changed keeps its origin
     */
    public static TailraceConfig fitted(TailraceConfig config, String place, Map<String, Integer> values) {
        Origin origin = new Origin(Origin.Kind.FITTED, place);
        Map<String, Setting> changes = new TreeMap<>();
        values.forEach((key, value) -> of(config).find(key).ifPresent(old -> {
            Setting fitted = old.with(value, value.toString(), origin);
            changes.put(key, fitted.differsFrom(old) ? fitted : old);
        }));
        return config.stating(config.stated().with(changes));
    }
}
