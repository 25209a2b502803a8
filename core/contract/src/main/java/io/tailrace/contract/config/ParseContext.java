package io.tailrace.contract.config;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashMap;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.OptionalInt;
import java.util.Set;
import java.util.function.Function;
import org.jspecify.annotations.Nullable;

/** Collects the problems and the settings of all sections of one configuration. Single use. */
final class ParseContext {
    final PlaceholderResolver placeholders;
    final List<ConfigSection> sections = new ArrayList<>();
    final Map<String, Setting> settings = new HashMap<>();

    private final Map<String, Integer> lines;
    private final Function<String, Origin> origins;
    private final List<Problem> problems = new ArrayList<>();

    /** @param origins tells who has stated a key */
    ParseContext(Map<String, Integer> lines, Surroundings surroundings, Function<String, Origin> origins) {
        this.lines = lines;
        this.placeholders = new PlaceholderResolver(surroundings);
        this.origins = origins;
    }

    /**
     * Records a key's value.
     *
     * @param written the value before its placeholders were resolved; null if the key is not stated
     */
    void record(
            String path, ConfigKey<?> key, @Nullable Object written, @Nullable Object value, @Nullable String text) {
        Origin origin = written == null ? Origin.DEFAULT : origins.apply(path);
        if (origin.kind() == Origin.Kind.FILE && String.valueOf(written).contains("${")) {
            origin = new Origin(Origin.Kind.PLACEHOLDER, origin.place());
        }
        Setting setting = new Setting(path, key, value, text, origin);
        // Files are how secrets are mounted, so their content is masked in every key.
        boolean isHidden = written instanceof Secret || PlaceholderResolver.referencesFile(String.valueOf(written));
        settings.put(path, isHidden ? setting.masked() : setting);
    }

    void add(String path, String message) {
        add(path, path, message);
    }

    void add(String path, String displayed, String message) {
        Integer line = lines.get(path);
        problems.add(new Problem(displayed, line == null ? OptionalInt.empty() : OptionalInt.of(line), message));
    }

    /** Returns all problems in line order; those without a line come last. */
    List<Problem> problems() {
        List.copyOf(sections).forEach(ConfigSection::reportUnknown);
        return problems.stream()
                .sorted(Comparator.comparingInt(problem -> problem.line().orElse(Integer.MAX_VALUE)))
                .toList();
    }

    /** Returns the paths of all keys and their enclosing sections. */
    List<String> knownPaths() {
        Set<String> paths = new LinkedHashSet<>();
        for (ConfigKey<?> key : ConfigKeys.ALL) {
            String path = key.path().replace(".*", "");
            paths.add(path);
            for (int dot = path.indexOf('.'); dot >= 0; dot = path.indexOf('.', dot + 1)) {
                String section = path.substring(0, dot);
                paths.add(section.endsWith("[]") ? section.substring(0, section.length() - 2) : section);
            }
        }
        return List.copyOf(paths);
    }
}
