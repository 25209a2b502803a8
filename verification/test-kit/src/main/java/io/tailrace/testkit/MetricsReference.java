package io.tailrace.testkit;

import io.micrometer.core.instrument.Meter;
import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.Tag;
import java.io.IOException;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.TreeSet;
import java.util.stream.Stream;

/** Describes a part's metrics under their Prometheus names, for the reference page. */
public final class MetricsReference {

    private MetricsReference() {}

    /** Asserts that the table under the heading lists exactly these metrics. It omits the labels that all of them have. */
    public static void assertListed(String heading, MeterRegistry registry) throws IOException {
        Map<String, Set<String>> labels = new TreeMap<>();
        meters(registry)
                .forEach(id -> labels.computeIfAbsent(prometheus(id), _ -> new TreeSet<>())
                        .addAll(id.getTags().stream().map(Tag::getKey).toList()));
        Set<String> common = new TreeSet<>(labels.values().iterator().next());
        labels.values().forEach(common::retainAll);
        labels.values().forEach(own -> own.removeAll(common));
        ReferencePage page = new ReferencePage("metrics");
        List<List<String>> rows = labels.entrySet().stream()
                .map(metric -> List.of(
                        "`" + metric.getKey() + "`",
                        String.join(", ", metric.getValue()),
                        page.description(metric.getKey())))
                .toList();
        page.assertTable(heading, List.of("metric", "labels", "meaning"), rows);
    }

    /** The meters, without the gauges that the simple registry adds for histogram buckets. */
    public static Stream<Meter.Id> meters(MeterRegistry registry) {
        return registry.getMeters().stream()
                .map(Meter::getId)
                .filter(id -> !id.getName().endsWith(".histogram"));
    }

    private static String prometheus(Meter.Id id) {
        String name = id.getName().replace('.', '_');
        return switch (id.getType()) {
            case COUNTER -> name + "_total";
            case TIMER -> name + "_seconds";
            case GAUGE, DISTRIBUTION_SUMMARY -> id.getBaseUnit() == null ? name : name + "_" + id.getBaseUnit();
            case LONG_TASK_TIMER, OTHER -> name;
        };
    }
}
