package io.tailrace.cli.movein;

import com.fasterxml.jackson.core.JacksonException;
import com.fasterxml.jackson.databind.JsonNode;
import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.contract.StartRefused;
import io.tailrace.engine.debezium.EventRouterConverter;
import io.tailrace.engine.debezium.MovedTable;
import io.tailrace.runtime.config.TextFile;
import java.io.IOException;
import java.io.StringReader;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.Set;
import java.util.TreeMap;
import java.util.function.Predicate;
import java.util.regex.Pattern;
import java.util.regex.PatternSyntaxException;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/** The configuration of a Debezium connector with EventRouter. Any option that is not known to be reproducible is refused. */
public final class ConnectorConfig {

    private static final String EVENT_ROUTER = "io.debezium.transforms.outbox.EventRouter";

    /** Options that are evaluated elsewhere, or that do not affect the record of an inserted row. */
    private static final Pattern ACCEPTED = Pattern.compile("""
            name | connector\\.class | tasks\\.max.* | transforms | predicates.* | plugin\\.name | .*\\.plugin\\.version
            | (database|driver|slot|publication|snapshot|incremental|heartbeat|signal|notification|errors|offsets?|lsn|max|poll
              |status|retriable|transaction|exactly|config|custom|xmin|flush|event|replica|unavailable|openlineage|message\\.prefix
              |producer|consumer|admin|schema\\.(history|refresh)|topic\\.(creation|heartbeat|cache))\\..*
            | topic\\.(prefix|transaction) | (table|schema)\\.(in|ex)clude\\.list | message\\.key\\.columns | tombstones\\.on\\.delete
            | include\\.(schema\\.changes|unknown\\.datatypes) | provide\\.transaction\\.metadata | extended\\.headers\\.enabled
            | (decimal|hstore|interval|binary)\\.handling\\.mode | time\\.precision\\.mode | (key|value|header)\\.converter.*
            """, Pattern.COMMENTS);

    private static final Pattern ROUTER_OPTIONS = Pattern.compile("""
            table\\.field\\.event\\.(id|key|type|timestamp|payload|schema\\.version) | table\\.fields\\.additional\\.placement
            | table\\.field\\.additional\\.missing | table\\.expand\\.json\\.payload | table\\.json\\.payload\\.null\\.behavior
            | route\\.(by\\.field|topic\\.regex|topic\\.replacement|tombstone\\.on\\.empty\\.payload)
            """, Pattern.COMMENTS);

    /** The supported converters ignore other options, which may be credentials. */
    private static final String CONVERTER_OPTIONS =
            "(\\.delegate\\.converter\\.type)?(\\.(schemas\\.enable|decimal\\.format|replace\\.null\\.with\\.default|converter\\.encoding))?";

    /** The values with which other options have no effect. */
    private static final Map<String, String> NEUTRAL_VALUES = Map.of(
            "skipped.operations", "none|[udt, ]*",
            "schema.name.adjustment.mode", "none",
            "field.name.adjustment.mode", "none",
            "topic.delimiter", "\\.",
            "table.op.invalid.behavior", "warn|error",
            "negate", "false");

    private static final Pattern PROVIDER_VARIABLE = Pattern.compile("\\$\\{[^}]*:");

    private final Map<String, String> options;
    private final Map<String, String> router = new TreeMap<>();
    private final Map<String, String> converters = new TreeMap<>();
    private final List<String> problems = new ArrayList<>();
    private String topicPattern = ".*";

    /**
     * Reads the connector's file, and the worker's for its defaults.
     *
     * @throws StartRefused with all options that cannot be reproduced
     */
    public ConnectorConfig(Path file, @Nullable Path workerFile) throws IOException {
        this.options = read(file);
        Map<String, String> worker = workerFile == null ? Map.of() : read(workerFile);
        if (!get("connector.class", "").endsWith("PostgresConnector")) {
            throw new StartRefused(
                    "connector.class in %s is not Debezium's PostgresConnector: pass the connector's JSON or properties file"
                            .formatted(file));
        }
        options.keySet().stream()
                .filter(key ->
                        !key.startsWith("transforms.") && !ACCEPTED.matcher(key).matches())
                .forEach(key -> requireNeutral(key, key));
        Stream.concat(options.keySet().stream(), worker.keySet().stream())
                .filter(key -> key.matches(
                        "producer\\.(override\\.)?(partitioner\\.(class|ignore\\.keys)|interceptor\\.classes)"))
                .forEach(this::refuse);
        readTransforms();
        for (String name : List.of("key.converter", "value.converter", "header.converter")) {
            // Kafka Connect takes a converter's options from where its class is named.
            readConverter(name, options.containsKey(name) ? options : worker);
        }
        if (logicalName().isEmpty()) {
            problems.add("topic.prefix is missing: pass the connector's complete configuration");
        }
        if (get("heartbeat.interval.ms", "0").equals("0")
                && options.keySet().stream().anyMatch(key -> key.startsWith("message.prefix."))) {
            problems.add(
                    "heartbeat.interval.ms is not set, so a connector that filters messages never confirms its last row: set it on the connector");
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    String slot() {
        return get("slot.name", "debezium");
    }

    String publication() {
        return get("publication.name", "dbz_publication");
    }

    boolean captures(String schema, String table) {
        return isIncluded("schema", schema) && isIncluded("table", schema + "." + table);
    }

    /** The columns that EventRouter reads. */
    Set<String> columns() {
        Set<String> names = new HashSet<>();
        Map.of("id", "id", "key", "aggregateid", "payload", "payload", "timestamp", "", "schema.version", "")
                .forEach((field, byDefault) -> names.add(router.getOrDefault("table.field.event." + field, byDefault)));
        names.add(router.getOrDefault("route.by.field", "aggregatetype"));
        split(router.getOrDefault("table.fields.additional.placement", ""))
                .forEach(field -> names.add(field.split(":", -1)[0]));
        return names;
    }

    /** @throws StartRefused if the records of this table cannot be reproduced */
    MovedTable define(String schema, String table, List<MovedTable.Column> columns) {
        problems.clear();
        String topic = String.join(".", logicalName(), schema, table).replaceAll("[^\\w.-]", "_");
        if (!matches("predicates", topicPattern, topic)) {
            problems.add("predicates: EventRouter is not applied to " + topic
                    + ": pass the outbox connector's configuration");
        }
        for (MovedTable.Column column : columns) {
            if (column.type().equals("bytea")
                    && !get("binary.handling.mode", "bytes").equals("bytes")) {
                refuse("binary.handling.mode");
            }
            if (column.type().matches("date|timestamp")
                    && !get("time.precision.mode", "adaptive").startsWith("adaptive")) {
                refuse("time.precision.mode");
            }
        }
        boolean hasContext = Boolean.parseBoolean(get("extended.headers.enabled", "true"));
        MovedTable definition = new MovedTable(topic, hasContext ? logicalName() : null, router, converters, columns);
        try {
            EventRouterConverter.validate(definition);
        } catch (RuntimeException e) {
            problems.add("the rows of %s.%s cannot be converted: %s".formatted(schema, table, e.getMessage()));
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        return definition;
    }

    private String logicalName() {
        return get("topic.prefix", get("database.server.name", ""));
    }

    private void readTransforms() {
        List<String> aliases = split(get("transforms", ""));
        Optional<String> outbox = aliases.stream()
                .filter(alias -> get("transforms." + alias + ".type", "").equals(EVENT_ROUTER))
                .findFirst();
        if (outbox.isEmpty()) {
            problems.add("transforms lacks " + EVENT_ROUTER + ": only an outbox connector can be moved in");
            return;
        }
        aliases.stream().filter(alias -> !alias.equals(outbox.get())).forEach(alias -> refuse("transforms." + alias));
        String prefix = "transforms." + outbox.get() + ".";
        options.keySet().stream().filter(key -> key.startsWith(prefix)).forEach(key -> {
            String option = key.substring(prefix.length());
            String value = get(key, "");
            if (ROUTER_OPTIONS.matcher(option).matches()) {
                router.put(option, value);
            } else if (option.equals("predicate")
                    && get("predicates." + value + ".type", "").endsWith(".TopicNameMatches")) {
                topicPattern = get("predicates." + value + ".pattern", "");
            } else if (!option.equals("type")) {
                requireNeutral(key, option);
            }
        });
    }

    private void readConverter(String name, Map<String, String> from) {
        if (!from.containsKey(name) && !name.startsWith("header")) {
            problems.add(name + " is set by the Connect worker: pass its properties file with --worker");
        }
        from.forEach((key, value) -> {
            if (key.matches(name + CONVERTER_OPTIONS)) {
                converters.put(key, value);
                if ((key.equals(name) || key.endsWith(".type")) && !EventRouterConverter.isSupported(value)) {
                    refuse(key + "=" + value);
                }
            }
        });
        // The connector confirms its last row with a logical message or a heartbeat. Both are structs.
        if (!name.startsWith("header")
                && from.getOrDefault(name + ".delegate.converter.type", from.getOrDefault(name, ""))
                        .matches(".*(BinaryData|ByteArray)Converter")) {
            problems.add(
                    name
                            + " would fail on Tailrace's logical messages: use BinaryDataConverter with delegate.converter.type on the connector");
        }
    }

    private void requireNeutral(String key, String option) {
        if (!options.getOrDefault(key, "").matches("(?i)" + NEUTRAL_VALUES.getOrDefault(option, ""))) {
            refuse(key);
        }
    }

    private void refuse(String key) {
        problems.add(key + " cannot be reproduced: remove it if consumers do not depend on it");
    }

    private String get(String key, String byDefault) {
        String value = options.getOrDefault(key, byDefault);
        if (PROVIDER_VARIABLE.matcher(value).find()) {
            throw new StartRefused(key + " uses a configuration provider: write its value into the file");
        }
        return value;
    }

    private boolean isIncluded(String kind, String name) {
        Predicate<String> lists =
                key -> split(get(key, "")).stream().anyMatch(pattern -> matches(key, "(?i)" + pattern, name));
        return get(kind + ".include.list", "").isEmpty()
                ? !lists.test(kind + ".exclude.list")
                : lists.test(kind + ".include.list");
    }

    private static boolean matches(String key, String pattern, String text) {
        try {
            return text.matches(pattern);
        } catch (PatternSyntaxException e) {
            throw new StartRefused(key + " has an invalid regular expression: " + e.getDescription());
        }
    }

    private static List<String> split(String list) {
        return Stream.of(list.split(","))
                .map(String::strip)
                .filter(item -> !item.isEmpty())
                .toList();
    }

    private static Map<String, String> read(Path file) throws IOException {
        String text = TextFile.read(file);
        Map<String, String> read = new TreeMap<>();
        try {
            if (text.stripLeading().startsWith("{")) {
                JsonNode json = new ObjectMapper().readTree(text);
                (json.has("config") ? json.get("config") : json)
                        .properties().stream()
                                .filter(option -> !option.getValue().isNull())
                                .forEach(option -> read.put(
                                        option.getKey(),
                                        option.getValue().asText().strip()));
            } else {
                Properties properties = new Properties();
                properties.load(new StringReader(text));
                properties.forEach((key, value) ->
                        read.put(key.toString(), value.toString().strip()));
            }
        } catch (JacksonException e) {
            // The parser's message could quote a password.
            throw new StartRefused(file + " is not valid JSON"
                    + (e.getLocation() == null
                            ? ""
                            : ": correct line " + e.getLocation().getLineNr()));
        } catch (IllegalArgumentException e) {
            throw new StartRefused(file + " is not a valid properties file: " + e.getMessage());
        }
        return read;
    }
}
