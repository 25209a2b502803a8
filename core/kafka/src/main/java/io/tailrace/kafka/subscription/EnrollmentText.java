package io.tailrace.kafka.subscription;

import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.subscription.Enrollment.Span;
import java.time.Instant;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.stream.Collectors;
import java.util.stream.Stream;
import org.apache.kafka.common.TopicPartition;

/**
 * The stored form of an {@link Enrollment}. A reader ignores lines and trailing words that it does not know.
 *
 * <pre>
 * address billing AUTO confirmed
 * pattern sales.* 2027-01-05T10:00:00Z earliest -
 * change sales.* 2027-01-05T10:00:00Z OPENED earliest shipping,crm
 * catch-up RAW planned sales.*
 * stream Yx0N5yUNQe6kW1rZbQ 0 0 17
 * range shop.raw.events 0 120 0
 * </pre>
 */
final class EnrollmentText {

    private static final String ABSENT = "-";

    private EnrollmentText() {}

    static String format(Enrollment enrollment) {
        List<String> lines = new ArrayList<>();
        lines.add(line(
                "address",
                enrollment.address(),
                enrollment.onDeadLetter().name(),
                flag(enrollment.isConfirmed(), "confirmed")));

        new TreeMap<>(enrollment.spans())
                .forEach((pattern, span) -> lines.add(line(
                        "pattern",
                        pattern,
                        time(span.since()),
                        flag(span.fromEarliest(), "earliest"),
                        time(span.until()))));
        for (PatternChange change : enrollment.history().changes()) {
            lines.add(line(
                    "change",
                    change.pattern(),
                    change.at(),
                    change.kind(),
                    flag(change.fromEarliest(), "earliest"),
                    flag(!change.others().isEmpty(), String.join(",", change.others()))));
        }
        enrollment.catchUp().ifPresent(catchUp -> {
            lines.add(line(
                    "catch-up",
                    catchUp.origin(),
                    flag(catchUp.ranges().isPresent(), "planned"),
                    String.join(" ", catchUp.patterns())));
            lines.add(line(
                    "stream", catchUp.streamId(), line(catchUp.streamStart().toArray())));
            catchUp.ranges()
                    .orElse(List.of())
                    .forEach(range -> lines.add(line(
                            "range",
                            range.partition().topic(),
                            range.partition().partition(),
                            range.end(),
                            range.stage())));
        });
        return String.join("\n", lines);
    }

    static Enrollment parse(String text) {
        Map<String, List<List<String>>> lines = new HashMap<>();
        text.lines()
                .map(line -> List.of(line.strip().split(" ", -1)))
                .forEach(words -> lines.computeIfAbsent(words.get(0), _ -> new ArrayList<>())
                        .add(words.subList(1, words.size())));
        Map<String, Span> spans = new HashMap<>();
        lines.getOrDefault("pattern", List.of())
                .forEach(words ->
                        spans.put(words.get(0), new Span(time(words.get(1)), isSet(words.get(2)), time(words.get(3)))));
        List<String> head = only("address", lines);
        return new Enrollment(
                head.get(0),
                OnDeadLetter.valueOf(head.get(1)),
                spans,
                new Patterns(lines.getOrDefault("change", List.of()).stream()
                        .map(EnrollmentText::change)
                        .toList()),
                isSet(head.get(2)),
                lines.containsKey("catch-up") ? Optional.of(catchUp(lines)) : Optional.empty());
    }

    private static PatternChange change(List<String> words) {
        return new PatternChange(
                words.get(0),
                Instant.parse(words.get(1)),
                PatternChange.Kind.valueOf(words.get(2)),
                isSet(words.get(3)),
                isSet(words.get(4)) ? List.of(words.get(4).split(",", -1)) : List.of());
    }

    private static CatchUp catchUp(Map<String, List<List<String>>> lines) {
        List<String> head = only("catch-up", lines);
        List<String> stream = only("stream", lines);
        List<CatchUp.Range> ranges = lines.getOrDefault("range", List.of()).stream()
                .map(words -> new CatchUp.Range(
                        new TopicPartition(words.get(0), Integer.parseInt(words.get(1))),
                        Long.parseLong(words.get(2)),
                        Integer.parseInt(words.get(3))))
                .toList();
        return new CatchUp(
                CatchUp.Origin.valueOf(head.get(0)),
                head.subList(2, head.size()),
                stream.get(0),
                stream.stream().skip(1).map(Long::valueOf).toList(),
                isSet(head.get(1)) ? Optional.of(ranges) : Optional.empty());
    }

    private static List<String> only(String kind, Map<String, List<List<String>>> lines) {
        return lines.getOrDefault(kind, List.of(List.of())).get(0);
    }

    private static String line(Object... words) {
        return Stream.of(words).map(String::valueOf).collect(Collectors.joining(" "));
    }

    private static String flag(boolean isSet, String word) {
        return isSet ? word : ABSENT;
    }

    private static boolean isSet(String word) {
        return !word.equals(ABSENT);
    }

    private static String time(Optional<Instant> time) {
        return time.map(Instant::toString).orElse(ABSENT);
    }

    private static Optional<Instant> time(String word) {
        return isSet(word) ? Optional.of(Instant.parse(word)) : Optional.empty();
    }
}
