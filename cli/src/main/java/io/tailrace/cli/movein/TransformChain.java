package io.tailrace.cli.movein;

import io.tailrace.engine.debezium.DebeziumOptionNames;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.TreeMap;
import java.util.regex.Pattern;

/** A connector's transforms. EventRouter must be applied to every inserted row, and no other transform to any. */
final class TransformChain {

    private static final String EVENT_ROUTER = "io.debezium.transforms.outbox.EventRouter";

    private static final Pattern ROUTER_OPTIONS = Pattern.compile("""
            table\\.field\\.event\\.(id|key|type|timestamp|payload|schema\\.version) | table\\.fields\\.additional\\.placement
            | table\\.field\\.additional\\.missing | table\\.expand\\.json\\.payload
            | table\\.json\\.payload\\.(null|empty\\.array)\\.behavior
            | route\\.(by\\.field|topic\\.regex|topic\\.replacement|tombstone\\.on\\.empty\\.payload)
            | field\\.name\\.adjustment\\.mode
            """, Pattern.COMMENTS);

    private final ConnectorOptions options;
    private final List<String> aliases;
    private final Map<String, String> router = new TreeMap<>();
    private final List<String> ignored = new ArrayList<>();
    private final int routerIndex;

    TransformChain(ConnectorOptions options) {
        this.options = options;
        this.aliases = options.list("transforms");
        this.routerIndex = aliases.stream()
                .filter(alias -> List.of(EVENT_ROUTER, "EventRouter").contains(type(alias)))
                .findFirst()
                .map(aliases::indexOf)
                .orElse(-1);
        if (routerIndex < 0) {
            options.problem("transforms lacks " + EVENT_ROUTER + ": only an outbox connector can be moved in");
            return;
        }
        readRouter(prefix(aliases.get(routerIndex)));
        for (int i = 0; i < aliases.size(); i++) {
            String alias = aliases.get(i);
            boolean dependsOnTable = i < routerIndex && predicate(alias).isPresent();
            if (i != routerIndex && !dependsOnTable && !isForHeartbeats(alias)) {
                refuse(alias);
            }
        }
    }

    /** The options of EventRouter, without their prefix. */
    Map<String, String> router() {
        return router;
    }

    /** The keys under EventRouter's prefix that it does not read. */
    List<String> ignored() {
        return ignored;
    }

    /** Evaluates the predicates up to EventRouter, which see the table's topic before routing. */
    void checkPredicates(String topic) {
        for (String alias : aliases.subList(0, routerIndex)) {
            if (!appliesTo(alias, topic).equals(Optional.of(false))) {
                refuse(alias);
            }
        }
        String alias = aliases.get(routerIndex);
        Optional<Boolean> applies = appliesTo(alias, topic);
        if (applies.isEmpty()) {
            options.refuse(prefix(alias) + "predicate", "decides which rows are routed");
        } else if (!applies.get()) {
            options.problem("predicates: EventRouter is not applied to " + topic
                    + ": pass the outbox connector's configuration");
        }
    }

    private void readRouter(String prefix) {
        for (String key : options.keys()) {
            String option = key.startsWith(prefix) ? key.substring(prefix.length()) : "type";
            if (ROUTER_OPTIONS.matcher(option).matches()) {
                router.put(option, options.get(key, ""));
            } else if (option.equals("negate")
                    && isTrue(key)
                    && options.raw(prefix + "predicate").isEmpty()) {
                options.problem(
                        "%s needs %spredicate: pass the connector's complete configuration".formatted(key, prefix));
            } else if (option.equals("table.op.invalid.behavior")) {
                if (options.raw(key).equalsIgnoreCase("fatal")) {
                    options.note(key + " stopped the connector at an UPDATE. Tailrace ignores updates");
                }
            } else if (option.equals("table.field.event.payload.id")
                    && options.isFromDebezium1()
                    && options.raw(prefix + "table.field.event.key").isEmpty()) {
                options.problem(
                        "%s is gone from Debezium: name the key's column with --set %stable.field.event.key=<column>"
                                .formatted(key, prefix));
            } else if (option.startsWith("tracing.") || DebeziumOptionNames.isRouterOption(option)) {
                if (!options.raw(key).isEmpty()) {
                    options.refuse(key, option.startsWith("tracing.") ? "adds tracing headers" : "changes the records");
                }
            } else if (!option.matches("type|predicate|negate|plugin\\.version")) {
                ignored.add(key);
            }
        }
    }

    /** Whether a transform is applied to the inserts on a topic; empty if that depends on the row. */
    private Optional<Boolean> appliesTo(String alias, String topic) {
        Optional<String> predicate = predicate(alias);
        if (predicate.isEmpty()) {
            return Optional.of(true);
        }
        boolean negate = isTrue(prefix(alias) + "negate");
        String type = options.get(predicate.get() + "type", "");
        if (type.endsWith("TopicNameMatches")) {
            String key = predicate.get() + "pattern";
            return Optional.of(ConnectorOptions.matches(key, options.get(key, ""), topic) != negate);
        }
        return type.endsWith("RecordIsTombstone") ? Optional.of(negate) : Optional.empty();
    }

    /** After EventRouter, a topic depends on the row. So only a pattern for the connector's own topics is safe. */
    private boolean isForHeartbeats(String alias) {
        return !isTrue(prefix(alias) + "negate")
                && predicate(alias)
                        .filter(predicate -> options.raw(predicate + "type").endsWith("TopicNameMatches"))
                        .filter(predicate -> options.raw(predicate + "pattern").matches("[^|]*debezium.heartbeat[^|]*"))
                        .isPresent();
    }

    private void refuse(String alias) {
        options.problem(
                "transforms.%s (%s) can change or drop rows, and only EventRouter can be reproduced. If consumers do not depend on it, add --set transforms=%s"
                        .formatted(alias, type(alias), aliases.get(routerIndex)));
    }

    /** The prefix of the options of a transform's predicate. */
    private Optional<String> predicate(String alias) {
        return Optional.of(options.get(prefix(alias) + "predicate", ""))
                .filter(name -> !name.isEmpty())
                .map(name -> "predicates." + name + ".");
    }

    private boolean isTrue(String key) {
        return Boolean.parseBoolean(options.get(key, "false"));
    }

    private String type(String alias) {
        return options.raw(prefix(alias) + "type");
    }

    private static String prefix(String alias) {
        return "transforms." + alias + ".";
    }
}
