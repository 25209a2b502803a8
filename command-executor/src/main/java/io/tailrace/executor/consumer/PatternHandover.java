package io.tailrace.executor.consumer;

import static io.tailrace.contract.config.SubscribedTopics.coversAll;

import io.tailrace.broker.offsets.OffsetMetadata;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Optional;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Decides how far an executor goes back in a partition that executors with other event patterns have read. They have
 * skipped the events of its additional patterns, and the inbox drops the others.
 *
 * <p>The offset metadata has a tag, {@code @<digest>[,<digest>:<offset>:<epoch second>]...}. It names the patterns of
 * the reader, followed by a mark for each earlier reader that took more: where it stopped, and when it was replaced. The
 * tag commits with the offset, so a crash cannot separate them.
 *
 * @param tag for the commits of the new reader
 * @param offset where an earlier reader of its patterns stopped; {@link Long#MAX_VALUE} if there is none
 * @param since when a pattern was added that no reader of this partition has had yet
 * @param hasExpired whether events were skipped too long ago to go back for them
 */
public record PatternHandover(String tag, long offset, Optional<Instant> since, boolean hasExpired) {

    /** What an executor knows about the patterns of its subscription. */
    public interface Patterns {

        /** Identifies this executor's patterns. */
        String digest();

        /** Returns the patterns that a digest stands for; none if it is unknown. */
        List<String> resolve(String digest);

        Optional<Instant> addedAt(String pattern);

        /** The time from which the inbox still has a row for each handled event. */
        Instant oldestDeduplicated();

        Instant now();
    }

    /** Bounds the metadata. The oldest marks are dropped. */
    private static final int MAX_MARKS = 8;

    private static final Pattern TAG = Pattern.compile("[^@]*@([0-9a-f]{8})([^@]*)@[^@]*");
    private static final Pattern MARK = Pattern.compile(",([0-9a-f]{8}):([0-9]{1,18}):([0-9]{1,12})");

    private record Mark(String digest, long offset, Instant at) {
        String text() {
            return "," + digest + ":" + offset + ":" + at.getEpochSecond();
        }
    }

    /** A commit without a tag, such as an operator's reset of the offsets, is taken as it is. */
    static PatternHandover of(Patterns patterns, long committed, String metadata) {
        String ownTag = OffsetMetadata.TOPIC_TAG + patterns.digest();
        Matcher found = TAG.matcher(metadata);
        if (!found.matches() || found.group(1).equals(patterns.digest())) {
            return new PatternHandover(
                    ownTag + (found.matches() ? found.group(2) : ""), Long.MAX_VALUE, Optional.empty(), false);
        }
        List<String> own = patterns.resolve(patterns.digest());
        List<String> previous = patterns.resolve(found.group(1));
        Instant oldest = patterns.oldestDeduplicated();
        List<Mark> marks = parseMarks(found.group(2));
        List<Mark> missed = marks.stream()
                .filter(mark -> shareMoreThan(own, patterns.resolve(mark.digest()), previous))
                .toList();
        long offset = missed.stream()
                .filter(mark -> !mark.at().isBefore(oldest))
                .mapToLong(Mark::offset)
                .min()
                .orElse(Long.MAX_VALUE);
        Optional<Instant> since = own.stream()
                .filter(pattern -> !covers(previous, pattern))
                .filter(pattern -> marks.stream().noneMatch(mark -> covers(patterns.resolve(mark.digest()), pattern)))
                .flatMap(pattern -> patterns.addedAt(pattern).stream())
                .filter(added -> !added.isBefore(oldest))
                .min(Comparator.naturalOrder());
        List<Mark> kept = Stream.concat(marks.stream(), Stream.of(new Mark(found.group(1), committed, patterns.now())))
                .filter(mark -> !isCovered(patterns.resolve(mark.digest()), own))
                .toList();
        String tag = kept.stream()
                .skip(Math.max(0, kept.size() - MAX_MARKS))
                .map(Mark::text)
                .collect(Collectors.joining("", ownTag, ""));
        return new PatternHandover(
                tag, offset, since, missed.stream().anyMatch(mark -> mark.at().isBefore(oldest)));
    }

    boolean goesBack() {
        return offset != Long.MAX_VALUE || since.isPresent();
    }

    private static List<Mark> parseMarks(String text) {
        List<Mark> marks = new ArrayList<>();
        for (Matcher mark = MARK.matcher(text); mark.find(); ) {
            marks.add(new Mark(
                    mark.group(1),
                    Long.parseLong(mark.group(2)),
                    Instant.ofEpochSecond(Long.parseLong(mark.group(3)))));
        }
        return marks;
    }

    /** Whether both take an event that the third does not. Two patterns overlap only if one covers the other. */
    private static boolean shareMoreThan(List<String> one, List<String> other, List<String> third) {
        return Stream.concat(one.stream(), other.stream())
                .anyMatch(pattern -> covers(one, pattern) && covers(other, pattern) && !covers(third, pattern));
    }

    /** Unknown patterns may take anything. */
    private static boolean isCovered(List<String> patterns, List<String> by) {
        return !patterns.isEmpty() && coversAll(by, patterns);
    }

    private static boolean covers(List<String> patterns, String pattern) {
        return coversAll(patterns, List.of(pattern));
    }
}
