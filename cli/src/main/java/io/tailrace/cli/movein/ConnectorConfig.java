package io.tailrace.cli.movein;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.debezium.DebeziumOptionNames;
import io.tailrace.engine.movein.EventRouterConverter;
import io.tailrace.engine.movein.MovedTable;
import java.io.IOException;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeMap;
import java.util.regex.Pattern;
import org.jspecify.annotations.Nullable;

/**
 * The configuration of a Debezium connector with EventRouter. An option that Debezium reads is refused unless it is
 * known to be reproducible. One that Debezium ignores is named in a note.
 */
public final class ConnectorConfig {

    /** Options that are evaluated elsewhere, or that do not affect the record of an inserted row. */
    private static final Pattern ACCEPTED = Pattern.compile("""
            name | connector\\.class | tasks\\.max.* | transforms(\\..*)? | predicates.* | plugin\\.name | .*\\.plugin\\.version
            | (database|driver|slot|publication|snapshot|incremental|heartbeat|signal|notification|errors|offsets?|lsn|max|poll
              |status|retriable|transaction|exactly|config|custom|xmin|flush|event|replica|unavailable|openlineage|message\\.prefix
              |producer|consumer|admin|schema\\.(history|refresh)|topic\\.(creation|heartbeat|cache)|guardrail|statistics|queue
              |query|streaming|connection|executor|internal|legacy|money|memory|sourceinfo)\\..*
            | topic\\.(prefix|transaction) | (table|schema|column)\\.(in|ex)clude\\.list | column\\.(mask|truncate|propagate)\\..*
            | message\\.key\\.columns | tombstones\\.on\\.delete | skip\\.messages\\.without\\.change | table\\.ignore\\.builtin
            | include\\.(schema\\.changes|unknown\\.datatypes) | provide\\.transaction\\.metadata | extended\\.headers\\.enabled
            | (decimal|hstore|interval|binary)\\.handling\\.mode | time\\.precision\\.mode | (key|value|header)\\.converter.*
            | read\\.only | publish\\.via\\.partition\\.root | field\\.name\\.adjustment\\.mode
            """, Pattern.COMMENTS);

    /** Options that Debezium reads, whether or not it lists them among the connector's. */
    private static final Pattern ALSO_READ = Pattern.compile("""
            converters | post\\.processors | skipped\\.operations | topic\\.(delimiter|naming\\.strategy)
            | schema\\.name\\.adjustment\\.mode | datatype\\.propagate\\.source\\.type | include\\.schema\\.comments
            """, Pattern.COMMENTS);

    /** Options that matter only if records contain their schemas. */
    private static final Pattern IN_SCHEMAS = Pattern.compile(
            "schema\\.name\\.adjustment\\.mode|datatype\\.propagate\\.source\\.type|include\\.schema\\.comments");

    /** The values with which other options have no effect. */
    private static final Map<String, String> NEUTRAL_VALUES = Map.of(
            "skipped.operations", "none|[udt, ]*",
            "schema.name.adjustment.mode", "none",
            "include.schema.comments", "false",
            "topic.naming.strategy", "io\\.debezium\\.schema\\.SchemaTopicNamingStrategy",
            "topic.delimiter", "\\.");

    private final ConnectorOptions options;
    private final TransformChain transforms;
    private final ConverterOptions converters;

    /** Reads the only outbox connector of a file. */
    public ConnectorConfig(Path file, @Nullable Path workerFile) throws IOException {
        this(file, workerFile, null, Map.of());
    }

    /**
     * Reads the connector's file, and the worker's for its defaults.
     *
     * @param name selects one of several connectors
     * @param overrides replace options of the file. An empty value removes one, or all whose keys begin alike if the key
     *     ends in {@code *}
     * @throws StartRefused with all options that cannot be reproduced
     */
    public ConnectorConfig(Path file, @Nullable Path workerFile, @Nullable String name, Map<String, String> overrides)
            throws IOException {
        ConnectorFile read = new ConnectorFile(file);
        Map<String, String> given = new TreeMap<>(read.connector(name));
        overrides.forEach((key, value) -> {
            if (key.startsWith("debezium.")) {
                given.put(key, value);
            }
        });
        Map<String, String> connector = new TreeMap<>(DebeziumServerOptions.toConnector(given));
        Map<String, String> worker =
                new TreeMap<>(workerFile == null ? read.worker().orElse(Map.of()) : worker(workerFile));
        overrides.forEach((key, value) -> override(key, value, connector, worker));
        this.options = new ConnectorOptions(connector, worker);
        String connectorClass = options.raw(ConnectorFile.CLASS);
        if (!connectorClass.matches("(.*\\.)?Postgres(Connector)?")) {
            throw new StartRefused("connector.class in %s is %s, and only Debezium's PostgresConnector can be moved in"
                    .formatted(file, connectorClass));
        }
        this.transforms = new TransformChain(options);
        this.converters = new ConverterOptions(options);
        DeliveryOptions.checkProducer(options);
        checkOtherOptions();
        checkConfirmations();
        if (logicalName().isEmpty()) {
            options.problem("topic.prefix is missing: pass the connector's complete configuration");
        } else if (options.isFromDebezium1()
                && options.raw("extended.headers.enabled").isEmpty()) {
            options.note("this is a file for Debezium 1, and records will have the context headers of Debezium 3."
                    + " To omit them, add --set extended.headers.enabled=false");
        }
        options.requireNoProblems();
    }

    /** What the operator should know about the options before the move. */
    public List<String> notes() {
        return options.notes();
    }

    DeliveryOptions delivery(TailraceConfig config) {
        return DeliveryOptions.compare(options, config);
    }

    String slot() {
        return options.get("slot.name", "debezium");
    }

    String publication() {
        return options.get("publication.name", "dbz_publication");
    }

    String plugin() {
        return options.keys().contains("plugin.name") ? options.get("plugin.name", "") : "decoderbufs";
    }

    boolean captures(String schema, String table) {
        return options.includes("schema", schema) && options.includes("table", schema + "." + table);
    }

    /** The columns that EventRouter reads. */
    Set<String> columns() {
        Map<String, String> router = transforms.router();
        Set<String> names = new HashSet<>();
        Map.of("id", "id", "key", "aggregateid", "payload", "payload", "timestamp", "", "schema.version", "")
                .forEach((field, byDefault) -> names.add(router.getOrDefault("table.field.event." + field, byDefault)));
        names.add(router.getOrDefault("route.by.field", "aggregatetype"));
        ConnectorOptions.split(router.getOrDefault("table.fields.additional.placement", ""))
                .forEach(field -> names.add(field.split(":", -1)[0]));
        return names;
    }

    /** @throws StartRefused if the records of this table cannot be reproduced */
    MovedTable define(String schema, String table, List<MovedTable.Column> columns) {
        String topic = String.join(".", logicalName(), schema, table).replaceAll("[^\\w.-]", "_");
        transforms.checkPredicates(topic);
        columns.forEach(column -> checkColumn(schema + "." + table + "." + column.name(), column));
        boolean hasContext = Boolean.parseBoolean(options.get("extended.headers.enabled", "true"));
        MovedTable definition = new MovedTable(
                topic, hasContext ? logicalName() : null, transforms.router(), converters.all(), columns);
        try {
            EventRouterConverter.validate(definition);
        } catch (RuntimeException e) {
            options.problem(
                    "the rows of %s.%s cannot be converted: %s".formatted(schema, table, converters.explain(e)));
        }
        options.requireNoProblems();
        return definition;
    }

    private static Map<String, String> worker(Path file) throws IOException {
        return new ConnectorFile(file)
                .worker()
                .orElseThrow(
                        () -> new StartRefused(
                                file
                                        + " does not have exactly one Connect worker: pass its properties, its KafkaConnect resource, or a Compose file with its variables"));
    }

    private static void override(String key, String value, Map<String, String> connector, Map<String, String> worker) {
        if (value.isEmpty()) {
            String pattern =
                    key.endsWith("*") ? Pattern.quote(key.substring(0, key.length() - 1)) + ".*" : Pattern.quote(key);
            connector.keySet().removeIf(each -> each.matches(pattern));
            worker.keySet().removeIf(each -> each.matches(pattern));
        } else if (key.matches("\\w+\\.converter.*")
                && !connector.containsKey(key.replaceFirst("converter.*", "converter"))) {
            // As the worker's, so that options which the connector sets without the class stay without effect.
            worker.put(key, value);
        } else if (key.startsWith("producer.") && !key.startsWith("producer.override.")) {
            worker.put(key, value);
        } else if (!key.startsWith("debezium.")) {
            connector.put(key, value);
        }
    }

    private String logicalName() {
        return options.get(options.isFromDebezium1() ? "database.server.name" : "topic.prefix", "");
    }

    private void checkOtherOptions() {
        List<String> ignored = new ArrayList<>(transforms.ignored());
        for (String key : options.keys()) {
            if (ACCEPTED.matcher(key).matches()) {
                continue;
            }
            if (!ALSO_READ.matcher(key).matches() && !DebeziumOptionNames.isConnectorOption(key)) {
                ignored.add(key);
            } else if (!options.get(key, "").matches("(?i)|" + NEUTRAL_VALUES.getOrDefault(key, ""))
                    && (converters.embedSchemas() || !IN_SCHEMAS.matcher(key).matches())) {
                options.refuse(key, key.equals("skipped.operations") ? "skips inserts" : "changes the records");
            }
        }
        if (!ignored.isEmpty()) {
            options.note("Debezium 3 ignores these options, and so does Tailrace: " + String.join(", ", ignored));
        }
        if (options.raw("slot.stream.params").matches("(?i).*origin\\s*=\\s*none.*")) {
            options.refuse("slot.stream.params", "skips rows that were replicated into this database");
        }
    }

    /** The move waits until the connector confirms a position in its slot. */
    private void checkConfirmations() {
        if (options.keys().stream().anyMatch(key -> key.startsWith("message.prefix."))
                && options.get("heartbeat.interval.ms", "0").equals("0")) {
            options.problem(
                    "heartbeat.interval.ms is not set, so a connector that filters messages never confirms its last row: set it on the connector");
        }
        Map.of("flush.lsn.source", "false", "lsn.flush.mode", "manual", "snapshot.mode", "initial_only")
                .forEach((key, value) -> {
                    if (options.raw(key).equalsIgnoreCase(value)) {
                        options.problem(
                                "with %s=%s the connector never confirms its last row: remove the option from the connector"
                                        .formatted(key, value));
                    }
                });
    }

    private void checkColumn(String qualified, MovedTable.Column column) {
        String effect = "changes the published column " + column.name();
        if (column.type().equals("bytea")
                && !options.get("binary.handling.mode", "bytes").equals("bytes")) {
            options.refuse("binary.handling.mode", effect);
        }
        if (column.type().matches("date|timestamp")
                && !options.get("time.precision.mode", "adaptive").startsWith("adaptive")) {
            options.refuse("time.precision.mode", effect);
        }
        if (!column.name().matches("[A-Za-z][A-Za-z0-9]*")
                && !options.get("field.name.adjustment.mode", "none")
                        .matches(column.name().matches("[A-Za-z_]\\w*") ? "none|avro" : "none")) {
            options.refuse("field.name.adjustment.mode", effect);
        }
        if (!options.includes("column", qualified)) {
            options.refuse(
                    options.raw("column.include.list").isEmpty() ? "column.exclude.list" : "column.include.list",
                    "leaves out the published column " + column.name());
        }
        String changing = converters.embedSchemas() ? "(mask|truncate|propagate)" : "(mask|truncate)";
        options.keys().stream()
                .filter(key -> key.matches("column\\." + changing + "\\..*") && options.lists(key, qualified))
                .forEach(key -> options.refuse(key, effect));
    }
}
