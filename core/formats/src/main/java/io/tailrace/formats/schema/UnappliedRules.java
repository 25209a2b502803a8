package io.tailrace.formats.schema;

import java.util.LinkedHashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** Collects the rules of one schema that Tailrace does not apply, as one warning for each rule. Not thread-safe. */
public final class UnappliedRules {

    /** Follows a tag by which a registry selects the fields to encrypt. Only a secret is hidden from operators. */
    public static final String NO_SECRET = ", and the field is not declared as a secret";

    /** The attribute with such tags in Avro and JSON Schema. */
    public static final String TAGS = "confluent:tags";

    private static final Pattern TAGS_ATTRIBUTE = Pattern.compile("\"" + TAGS + "\"\\s*:[\\s\\[]*\"");

    /** Protobuf's options also hold documentation and the precision of decimals, so they count only with tags. */
    private static final Pattern META_OPTION = Pattern.compile("confluent\\.\\w+_meta\\b");

    private static final Pattern TAGS_OF_OPTION = Pattern.compile("\\btags\\s*[=:][\\s\\[]*[\"']");

    private final Map<String, Set<String>> places = new TreeMap<>();

    /** Whether a file of any format has Confluent's tags. */
    static boolean hasTags(String text) {
        return TAGS_ATTRIBUTE.matcher(text).find()
                || (META_OPTION.matcher(text).find()
                        && TAGS_OF_OPTION.matcher(text).find());
    }

    /**
     * @param rule follows the words "does not apply"
     * @param place the full name of a type or field
     */
    public void add(String rule, String place) {
        places.computeIfAbsent(rule, _ -> new LinkedHashSet<>()).add(place);
    }

    public List<String> warnings() {
        return places.entrySet().stream()
                .map(each -> "%s: Tailrace does not apply %s"
                        .formatted(TypeChoice.list(List.copyOf(each.getValue())), each.getKey()))
                .toList();
    }
}
