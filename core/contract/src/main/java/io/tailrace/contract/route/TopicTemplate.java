package io.tailrace.contract.route;

import io.tailrace.contract.name.NamePattern;
import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import java.util.Optional;
import java.util.OptionalInt;
import java.util.function.Predicate;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * A destination topic name with placeholders that are filled from the event. {@code {context}} is the first name
 * segment, {@code {name}} the unversioned name, and {@code {version}} the version.
 */
public record TopicTemplate(String text) {

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{[^{}]*}");

    public String expand(RowName name, int version) {
        return expand(name.context(), name.unversioned(), Integer.toString(version));
    }

    /**
     * Returns a problem that affects all events, if any. A template that is invalid for only some names leaves those
     * events without a route at run time.
     *
     * @param exactName the rule's event name; empty if the rule has a wildcard
     * @param isReserved tests whether a topic is internal to Tailrace or Kafka
     */
    public Optional<String> validate(Optional<RowName> exactName, Predicate<String> isReserved) {
        String sample = exactName
                .map(name -> expand(name, name.version(OptionalInt.empty()).orElse(1)))
                .orElseGet(() -> expand("context", "context.name", "1"));
        Matcher unknown = PLACEHOLDER.matcher(sample);
        if (unknown.find()) {
            return Optional.of("unknown placeholder %s; use {context}, {name} or {version}".formatted(unknown.group()));
        }
        if (!Topics.isLegal(sample)) {
            return Optional.of("not a legal topic name; use 1 to %d of a-z, A-Z, 0-9, '.', '_' and '-'"
                    .formatted(Topics.MAX_LENGTH));
        }
        return isReserved.test(sample)
                ? Optional.of("%s is written by Tailrace or by Kafka itself; choose another topic"
                        .formatted(sample.equals(text) ? "this topic" : sample))
                : Optional.empty();
    }

    /** Whether some event could lead to this topic. */
    public boolean mayName(String topic) {
        return topic.matches(
                Stream.of(PLACEHOLDER.split(text, -1)).map(Pattern::quote).collect(Collectors.joining(".+")));
    }

    /** Whether some event could lead to a topic that matches the text, in which {@code *} stands for any text. */
    public boolean mayMatch(String pattern) {
        String[] own = PLACEHOLDER.split(text, -1);
        String[] other = pattern.split("\\*", -1);
        if (own.length == 1) {
            return new NamePattern(pattern).matches(text);
        }
        if (other.length == 1) {
            return mayName(pattern);
        }
        String ownEnd = own[own.length - 1];
        String otherEnd = other[other.length - 1];
        return (own[0].startsWith(other[0]) || other[0].startsWith(own[0]))
                && (ownEnd.endsWith(otherEnd) || otherEnd.endsWith(ownEnd));
    }

    private String expand(String context, String name, String version) {
        return text.replace("{context}", context).replace("{name}", name).replace("{version}", version);
    }
}
