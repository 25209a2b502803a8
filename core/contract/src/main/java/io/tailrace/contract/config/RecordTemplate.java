package io.tailrace.contract.config;

import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Collectors;
import org.jspecify.annotations.Nullable;

/**
 * A text with placeholders, from which a received record gets its name, id or key. A placeholder is {@code {field}} or
 * {@code {field:default}}. A field is a header, a path into the payload such as {@code $.order.id}, or one of the
 * constants of this class. Immutable.
 */
public final class RecordTemplate {

    public static final String KEY = "@key";
    public static final String TYPE = "@type";
    public static final String TOPIC = "@topic";
    public static final String PARTITION = "@partition";
    public static final String PAYLOAD_PREFIX = "$.";

    private static final Pattern PLACEHOLDER = Pattern.compile("\\{([^{}]+)}");

    /** The fields that many records have in common. */
    private static final Set<String> COMMON = Set.of(TYPE, TOPIC, PARTITION);

    /** Finds the value of a record's field. */
    public interface Fields {
        @Nullable
        String find(String field);
    }

    /** @param values those of the placeholders, in their order */
    public record Filled(String text, List<String> values) {}

    /** The texts before, between and after the placeholders. */
    private final List<String> literals;

    private final List<String> placeholders;

    public RecordTemplate(String text) {
        this.literals = List.of(PLACEHOLDER.split(text, -1));
        this.placeholders =
                PLACEHOLDER.matcher(text).results().map(match -> match.group(1)).toList();
    }

    /** Returns empty if the record lacks a field that has no default. */
    public Optional<Filled> fill(Fields fields) {
        StringBuilder text = new StringBuilder(literals.get(0));
        List<String> values = new ArrayList<>(placeholders.size());
        for (String placeholder : placeholders) {
            String value = valueOf(placeholder, fields);
            if (value == null) {
                return Optional.empty();
            }
            values.add(value);
            text.append(value).append(literals.get(values.size()));
        }
        return Optional.of(new Filled(text.toString(), values));
    }

    /** Returns the placeholders that {@link #fill} cannot fill, as the template writes them. */
    public String missingIn(Fields fields) {
        return placeholders.stream()
                .filter(each -> valueOf(each, fields) == null)
                .map(each -> "{" + each + "}")
                .collect(Collectors.joining(" and "));
    }

    /** Whether a placeholder stands for this field. */
    public boolean reads(String field) {
        return placeholders.stream().anyMatch(each -> each.equals(field) || each.startsWith(field + ":"));
    }

    /** A header's name and a default may both have colons, so the longest name that the record has is taken. */
    private static @Nullable String valueOf(String placeholder, Fields fields) {
        String value = fields.find(placeholder);
        int colon = placeholder.lastIndexOf(':');
        if (value != null || colon < 0) {
            return value;
        }
        for (int end = colon; value == null && end >= 0; end = placeholder.lastIndexOf(':', end - 1)) {
            value = fields.find(placeholder.substring(0, end));
        }
        return value == null || value.isEmpty() ? placeholder.substring(colon + 1) : value;
    }

    /** Whether the template has a placeholder, and no brace outside its placeholders. */
    boolean isWellFormed() {
        return !placeholders.isEmpty() && literals.stream().noneMatch(text -> text.contains("{") || text.contains("}"));
    }

    /** Whether every result depends on a field that can tell one record from the next. */
    boolean canIdentify() {
        return placeholders.stream().anyMatch(field -> !field.contains(":") && !COMMON.contains(field));
    }
}
