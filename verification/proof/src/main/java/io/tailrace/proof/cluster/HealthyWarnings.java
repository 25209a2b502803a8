package io.tailrace.proof.cluster;

import io.tailrace.proof.delivery.ViolationExamples;
import java.io.IOException;
import java.nio.charset.StandardCharsets;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.regex.Matcher;
import java.util.regex.Pattern;

/**
 * Collects the warnings and errors that the parts log while nothing is broken: at their start, under load, and while
 * one of them is stopped or restarted as planned. Not thread-safe.
 */
final class HealthyWarnings {

    /** A log line: time, level, logger and message. */
    private static final Pattern WARNING = Pattern.compile("^[-0-9:.,TZ+ ]+ ((?:WARN|ERROR) +\\S+) .*");

    private static final int MAX_EXAMPLE_LENGTH = 300;

    private final Cluster cluster;
    private final Map<String, Integer> linesRead = new HashMap<>();

    /** The first line of each level and logger. */
    private final Map<String, String> examples = new LinkedHashMap<>();

    private long count;

    HealthyWarnings(Cluster cluster) {
        this.cluster = cluster;
    }

    /** Reads the lines that were logged since the last call, and counts their warnings if the cluster was healthy. */
    void read(boolean wasHealthy) throws IOException {
        for (PartProcess part : cluster.parts) {
            for (String line : newLines(part.name)) {
                Matcher warning = WARNING.matcher(line);
                if (wasHealthy && warning.matches()) {
                    count++;
                    examples.putIfAbsent(
                            warning.group(1),
                            part.name + ": " + line.substring(0, Math.min(line.length(), MAX_EXAMPLE_LENGTH)));
                }
            }
        }
    }

    long count() {
        return count;
    }

    List<String> examples() {
        return ViolationExamples.first(new ArrayList<>(examples.values()));
    }

    private List<String> newLines(String name) throws IOException {
        Path file = cluster.logFile(name);
        String text = Files.exists(file) ? new String(Files.readAllBytes(file), StandardCharsets.UTF_8) : "";
        // The last line may still be incomplete.
        List<String> lines =
                text.substring(0, text.lastIndexOf('\n') + 1).lines().toList();
        int before = linesRead.getOrDefault(name, 0);
        linesRead.put(name, lines.size());
        return lines.subList(before, lines.size());
    }
}
