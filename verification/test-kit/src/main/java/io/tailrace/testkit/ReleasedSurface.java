package io.tailrace.testkit;

import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.Collection;
import java.util.List;
import java.util.TreeSet;
import java.util.regex.Pattern;

/**
 * Checks backward compatibility against the released API, options, keys and metrics listed in {@code
 * docs/reference/released/}.
 *
 * <p>Each line is either {@code <subject>: <feature>} or {@code <subject>: must <requirement>}. A build must keep every
 * released feature and add no requirement to a released subject. New lines are not protected until they are recorded
 * with {@code -Dsurface.record}.
 */
public final class ReleasedSurface {

    private static final Path DIRECTORY = Repository.path("docs/reference/released");
    private static final boolean RECORDING = System.getProperty("surface.record") != null;
    private static final String MUST = ": must ";

    private final Path file;
    private final Pattern subjects;

    private ReleasedSurface(Path file, Pattern subjects) {
        this.file = file;
        this.subjects = subjects;
    }

    /** Selects a whole file, named without its extension. */
    public static ReleasedSurface of(String name) {
        return of(name, ".*");
    }

    /**
     * Selects part of a file that several tests share.
     *
     * @param subjects a regular expression that matches exactly the subjects to check
     */
    public static ReleasedSurface of(String name, String subjects) {
        return new ReleasedSurface(DIRECTORY.resolve(name + ".txt"), Pattern.compile(subjects));
    }

    /**
     * Compares this build's lines with the released ones, and records them under {@code -Dsurface.record}.
     *
     * @throws AssertionError if a feature was removed or a requirement added; nothing is recorded then
     */
    public void assertCompatible(Collection<String> current) throws IOException {
        List<String> released = recorded();
        List<String> selected = released.stream().filter(this::isSelected).toList();
        String problems = problems(selected, current);
        if (!problems.isEmpty()) {
            throw new AssertionError(problems);
        }
        if (RECORDING) {
            TreeSet<String> lines = new TreeSet<>(current);
            released.stream().filter(line -> !isSelected(line)).forEach(lines::add);
            Files.createDirectories(DIRECTORY);
            Files.writeString(file, String.join("\n", lines) + "\n");
        }
    }

    /** Returns the released lines of the selected subjects. */
    public List<String> lines() throws IOException {
        return recorded().stream().filter(this::isSelected).toList();
    }

    private List<String> recorded() throws IOException {
        return RECORDING && !Files.exists(file) ? List.of() : Files.readAllLines(file);
    }

    private String problems(List<String> released, Collection<String> current) {
        List<String> removed = released.stream()
                .filter(line -> !line.contains(MUST) && !current.contains(line))
                .toList();
        List<String> newRequirements = current.stream()
                .filter(line -> line.contains(MUST) && !released.contains(line))
                .filter(line -> released.stream().anyMatch(old -> subject(old).equals(subject(line))))
                .sorted()
                .toList();
        List<String> text = new ArrayList<>();
        if (!removed.isEmpty()) {
            text.add("Removed or changed since the release:");
            removed.forEach(line -> text.add("  " + line));
            text.add("Users rely on these lines of " + file.getFileName()
                    + ". Restore them; a replacement may be added alongside.");
        }
        if (!newRequirements.isEmpty()) {
            text.add("New requirements since the release:");
            newRequirements.forEach(line -> text.add("  " + line));
            text.add("These break existing users. Remove each requirement or provide a default.");
        }
        return String.join("\n", text);
    }

    private boolean isSelected(String line) {
        return subjects.matcher(subject(line)).matches();
    }

    private static String subject(String line) {
        int end = line.indexOf(": ");
        return end < 0 ? line : line.substring(0, end);
    }
}
