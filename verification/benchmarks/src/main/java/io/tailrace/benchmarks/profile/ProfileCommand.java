package io.tailrace.benchmarks.profile;

import io.tailrace.benchmarks.contender.DrainEvent;
import io.tailrace.benchmarks.contender.ResourceUsage;
import java.io.IOException;
import java.nio.file.Path;
import java.time.Instant;
import java.util.Comparator;
import java.util.EnumMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.TreeMap;
import java.util.concurrent.Callable;
import jdk.jfr.consumer.RecordedEvent;
import jdk.jfr.consumer.RecordedFrame;
import jdk.jfr.consumer.RecordingFile;
import org.jspecify.annotations.Nullable;
import picocli.CommandLine.Command;
import picocli.CommandLine.Parameters;

/** Prints the CPU time per row by thread and category, from a flight recording ({@code run profile}). */
@Command(
        name = "profile",
        description = "Breaks down the CPU time per row in a flight recording made with capture --jfr.",
        mixinStandardHelpOptions = true)
public final class ProfileCommand implements Callable<Integer> {

    private static final String SAMPLE = "jdk.ExecutionSample";

    @Parameters(paramLabel = "RECORDING")
    private @Nullable Path recording;

    /** Called by picocli. */
    public ProfileCommand() {}

    @Override
    public Integer call() throws IOException {
        List<RecordedEvent> events = RecordingFile.readAllEvents(java.util.Objects.requireNonNull(recording));
        // Take the last event, because the first one marks the warm-up.
        RecordedEvent drain = events.stream()
                .filter(event -> event.getEventType().getName().equals(DrainEvent.NAME))
                .max(Comparator.comparing(RecordedEvent::getStartTime))
                .orElseThrow(() -> new IllegalArgumentException(
                        recording + " contains no benchmark run; record one with capture --jfr"));
        ResourceUsage measured = ResourceUsage.of(drain.getString(DrainEvent.MEASURED));
        System.out.print(table(measured, samples(events, drain.getStartTime(), drain.getEndTime())));
        return 0;
    }

    private static Map<String, Map<ProfileCategory, Integer>> samples(
            List<RecordedEvent> events, Instant from, Instant to) {
        Map<String, Map<ProfileCategory, Integer>> byThread = new TreeMap<>();
        for (RecordedEvent event : events) {
            boolean within = !event.getStartTime().isBefore(from)
                    && !event.getStartTime().isAfter(to);
            if (!within || !event.getEventType().getName().equals(SAMPLE) || event.getStackTrace() == null) {
                continue;
            }
            String thread = event.getThread("sampledThread").getJavaName();
            List<String> frames = event.getStackTrace().getFrames().stream()
                    .map(ProfileCommand::name)
                    .toList();
            byThread.computeIfAbsent(String.valueOf(thread), any -> new EnumMap<>(ProfileCategory.class))
                    .merge(ProfileCategory.of(frames), 1, Integer::sum);
        }
        return byThread;
    }

    private static String name(RecordedFrame frame) {
        return frame.getMethod().getType().getName() + "." + frame.getMethod().getName();
    }

    /** Lists threads by CPU time, and splits each thread's time among categories in proportion to its samples. */
    private static String table(ResourceUsage measured, Map<String, Map<ProfileCategory, Integer>> samples) {
        StringBuilder text = new StringBuilder(line(
                "%.0f rows/s, %.1f µs CPU per row (while recording)",
                measured.rowsPerSecond(), measured.cpuMicrosPerRow()));
        double threads = measured.cpuMicrosPerRowByThread().values().stream()
                .mapToDouble(Double::doubleValue)
                .sum();
        measured.cpuMicrosPerRowByThread().entrySet().stream()
                .sorted(Map.Entry.<String, Double>comparingByValue().reversed())
                .forEach(thread -> {
                    text.append(line("%6.1f µs  %s", thread.getValue(), thread.getKey()));
                    Map<ProfileCategory, Integer> categories = samples.getOrDefault(thread.getKey(), Map.of());
                    int all = categories.values().stream()
                            .mapToInt(Integer::intValue)
                            .sum();
                    categories.entrySet().stream()
                            .sorted(Map.Entry.<ProfileCategory, Integer>comparingByValue()
                                    .reversed())
                            .forEach(category -> text.append(line(
                                    "          %6.2f µs %3.0f %%  %s",
                                    thread.getValue() * category.getValue() / all,
                                    100.0 * category.getValue() / all,
                                    category.getKey().text())));
                });
        text.append(line("%6.1f µs  not attributed to a thread", measured.cpuMicrosPerRow() - threads));
        return text.toString();
    }

    private static String line(String format, Object... values) {
        return String.format(Locale.ROOT, format, values) + System.lineSeparator();
    }
}
