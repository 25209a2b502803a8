package io.tailrace.formats;

import io.tailrace.contract.name.RowName;
import io.tailrace.formats.schema.Format;
import java.util.Collection;
import java.util.List;
import java.util.Locale;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The path of a file in the directory of contracts. A contract is named {@code <event>.v<n><ending>} and stands at the
 * top.
 *
 * @param format the one whose ending the file has, in any case
 */
record FileName(String path, @Nullable Format format) {

    /** An event name and its version, followed by anything. */
    private static final Pattern VERSIONED = Pattern.compile("(.+?\\.v[1-9][0-9]*)[. ].*");

    /** A name with a dot, and something like a version. */
    private static final Pattern LOOSELY_VERSIONED =
            Pattern.compile("([^.]+\\..+?)(?:[._ -][vV]|\\.)0*([0-9]+)[0-9.]*");

    private static final String JSON = ".json";

    static FileName of(String path, List<Format> formats) {
        return new FileName(
                path,
                formats.stream()
                        .filter(format -> hasEnding(path, format.ending()))
                        .findFirst()
                        .orElse(null));
    }

    /** Whether an editor, Git or Kubernetes keeps the file for itself. */
    boolean isHidden() {
        return path.startsWith(".") || path.contains("/.");
    }

    /** Whether schemas of a format can refer to the file. A JSON Schema can refer to any JSON file. */
    boolean serves(Format other) {
        return hasEnding(path, other.ending().endsWith(JSON) ? JSON : other.ending());
    }

    /** Returns the versioned event name if the file is a contract. */
    Optional<RowName> event() {
        return format == null || !isAtTop() ? Optional.empty() : versioned(stem());
    }

    /** Whether a schema has the name of the file, or of the Avro type that such a file usually holds. */
    boolean isMentionedIn(Collection<String> texts) {
        String stem = stem();
        String last = stem.substring(stem.lastIndexOf('.') + 1);
        List<String> mentions = !last.isEmpty() && Character.isUpperCase(last.charAt(0))
                ? List.of(name(), '"' + last + '"', '"' + stem + '"')
                : List.of(name());
        return texts.stream().anyMatch(text -> mentions.stream().anyMatch(text::contains));
    }

    /**
     * Returns why a file that seems meant as a contract is none. Its events would pass unchecked and unredacted.
     *
     * @param covered the versioned event names that have a contract
     */
    Optional<String> nearMiss(Set<String> covered) {
        if (format == null) {
            Matcher name = VERSIONED.matcher(name());
            return (name.matches() && isAtTop() && !hasEnding(path, ".md")
                            ? versioned(name.group(1))
                            : Optional.<RowName>empty())
                    .filter(event -> !covered.contains(event.text()))
                    .map(event -> ("a contract ends in .schema.json, .avsc or .proto; rename it, for example to"
                                    + " %s%s, or move it out of the directory")
                            .formatted(event.text(), meantEnding(name().substring(name.end(1)))));
        }
        if (!isAtTop()) {
            return versioned(stem())
                    .filter(event -> !covered.contains(event.text()))
                    .map(_ -> "a contract must stand at the top of the directory; move it there, or out of it");
        }
        Matcher loose = LOOSELY_VERSIONED.matcher(stem());
        boolean hasVersion = loose.matches();
        String event = hasVersion ? loose.group(1) : stem();
        if (!event.contains(".")) {
            return Optional.empty();
        }
        String version = hasVersion && !loose.group(2).equals("0") ? loose.group(2) : "1";
        String fix = RowName.event(event)
                .match(
                        _ -> "rename it to " + event + ".v" + version + format.ending(),
                        problem -> problem + "; rename it");
        return Optional.of(
                "a contract is named <event>.v<version>%s; %s, or move it to a subdirectory if it only holds shared types"
                        .formatted(format.ending(), fix));
    }

    /** Guesses the format from an ending such as {@code .avro}, {@code .protobuf} or {@code .avsc.txt}. */
    private static String meantEnding(String ending) {
        String text = ending.toLowerCase(Locale.ROOT);
        if (text.contains(".av")) {
            return ".avsc";
        }
        return text.contains(".proto") || text.contains(".pb") ? ".proto" : ".schema.json";
    }

    private boolean isAtTop() {
        return !path.contains("/");
    }

    private String name() {
        return path.substring(path.lastIndexOf('/') + 1);
    }

    private String stem() {
        return name().substring(
                        0,
                        name().length() - (format == null ? 0 : format.ending().length()));
    }

    private static Optional<RowName> versioned(String text) {
        return RowName.event(text).name().filter(name -> name.suffixVersion().isPresent());
    }

    private static boolean hasEnding(String path, String ending) {
        return path.toLowerCase(Locale.ROOT).endsWith(ending);
    }
}
