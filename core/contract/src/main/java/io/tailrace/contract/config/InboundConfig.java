package io.tailrace.contract.config;

import io.tailrace.contract.name.RowName;
import io.tailrace.contract.name.Topics;
import java.util.List;
import java.util.Optional;
import java.util.regex.Pattern;

/**
 * One entry under {@code inbound}: topics of another service whose events this one receives.
 *
 * @param topics literal names, at least one
 * @param eventName a {@link RecordTemplate}
 * @param trustRoles whether the sender's user roles are kept
 * @param eventId a template or {@link #BY_POSITION}; empty unless it is stated
 * @param key a template or {@link #NO_KEY}; empty unless it is stated
 * @param source the name of the source that stores the events; empty unless it is stated
 */
public record InboundConfig(
        String name,
        List<String> topics,
        String eventName,
        boolean trustRoles,
        Encoding encoding,
        Optional<String> eventId,
        Optional<String> key,
        Optional<String> source) {

    /** The {@code event-id} with which every record is an event of its own. */
    public static final String BY_POSITION = "position";

    /** The {@code key} with which the events have no order. */
    public static final String NO_KEY = "none";

    /** How the values are written of the records that do not say it themselves. */
    public enum Encoding {
        /** The value is the payload. */
        PLAIN,
        /** The value is framed for a schema registry. */
        REGISTRY
    }

    private static final Pattern NAME = Pattern.compile("[a-z][a-z0-9_-]{0,59}");

    public InboundConfig {
        topics = List.copyOf(topics);
        if (!NAME.matcher(name).matches()) {
            throw new IllegalArgumentException(
                    "has an invalid name; use 1 to 60 of a-z, 0-9, '_' and '-', starting with a letter");
        }
        if (topics.isEmpty() || !topics.stream().allMatch(Topics::isLegal)) {
            throw new IllegalArgumentException(
                    "must list its topics by name, each in 1 to 249 of a-z, A-Z, 0-9, '.', '_' and '-'");
        }
        // A header may hold several segments.
        String sample =
                new RecordTemplate(eventName).fill(_ -> "a.b").orElseThrow().text();
        RowName.event(sample).match(valid -> valid, problem -> {
            throw new IllegalArgumentException("has an event-name that gives no valid name: " + problem);
        });
        if (templateOf(eventId, BY_POSITION)
                .filter(id -> !id.isWellFormed() || !id.canIdentify())
                .isPresent()) {
            throw new IllegalArgumentException(
                    "has an event-id that could give all records one id; write position, or a template"
                            + " with a header or payload field that has no default, such as \"{MessageId}\"");
        }
        if (templateOf(key, NO_KEY).filter(template -> !template.isWellFormed()).isPresent()) {
            throw new IllegalArgumentException(
                    "has an ordering key that is not a template; write none, or a template such as \"{customer}\"");
        }
    }

    /**
     * Returns the entries whose events the sources of this configuration store, sorted by name. For one source, pass its
     * copy from {@link TailraceConfig#of(SourceConfig)}.
     */
    public static List<InboundConfig> of(TailraceConfig config) {
        List<String> sources = config.sources().stream().map(SourceConfig::name).toList();
        return config.inbound().stream()
                .filter(entry -> entry.source().map(sources::contains).orElse(true))
                .toList();
    }

    /** Whether any source receives events, also one that this copy of the configuration leaves out. */
    public static boolean isConfigured(TailraceConfig config) {
        return !config.inbound().isEmpty();
    }

    public Optional<RecordTemplate> idTemplate() {
        return templateOf(eventId, BY_POSITION);
    }

    public Optional<RecordTemplate> keyTemplate() {
        return templateOf(key, NO_KEY);
    }

    private static Optional<RecordTemplate> templateOf(Optional<String> setting, String keyword) {
        return setting.filter(text -> !text.equals(keyword)).map(RecordTemplate::new);
    }
}
