package io.tailrace.migrations;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.SchemaUpdate;
import io.tailrace.schema.Scope;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Stream;

/** Reads Tailrace's settings from Flyway's placeholders or Liquibase's parameters. An empty value counts as unset. */
final class ToolSettings {
    static final String PREFIX = "tailrace_";

    private static final List<String> NAMES = List.of(
            "namespace",
            "source",
            "schema",
            "outbox",
            "internal_command",
            "only",
            "grant_insert_to",
            "grant_to",
            "grant_executor_to");

    private final Map<String, String> values = new TreeMap<>();

    ToolSettings(Map<String, String> all) {
        all.forEach((name, value) -> {
            if (name.startsWith(PREFIX) && !value.isEmpty()) {
                values.put(name.substring(PREFIX.length()), value);
            }
        });
    }

    /** @param noun what the tool calls a setting */
    SchemaUpdate toUpdate(String noun) {
        validate(noun);
        // The inbox belongs to no namespace.
        SchemaUpdate update = SchemaUpdate.of(values.getOrDefault("namespace", "inbox"))
                .scope(isOnly("inbox") ? Scope.INBOX : Scope.ALL)
                .tables(new TableNames(
                        values.getOrDefault("schema", TableNames.DEFAULT.schema()),
                        values.getOrDefault("outbox", TableNames.DEFAULT.outbox()),
                        values.getOrDefault("internal_command", TableNames.DEFAULT.internalCommand())));
        if (isOnly("tables")) {
            update.withoutSlot();
        }
        String source = values.get("source");
        if (source != null) {
            update.source(source);
        }
        roles("grant_insert_to").forEach(update::grantInsertTo);
        roles("grant_to").forEach(update::grantTo);
        roles("grant_executor_to").forEach(update::grantExecutorTo);
        return update;
    }

    private void validate(String noun) {
        List<String> problems = new ArrayList<>();
        values.keySet().stream()
                .filter(name -> !NAMES.contains(name))
                .forEach(name -> problems.add("the %s %s is unknown; Tailrace reads %s"
                        .formatted(noun, PREFIX + name, PREFIX + String.join(", " + PREFIX, NAMES))));
        if (values.containsKey("only") && !isOnly("inbox") && !isOnly("tables")) {
            problems.add("the %s tailrace_only must be inbox, tables, or unset".formatted(noun));
        }
        if (!values.containsKey("namespace") && !isOnly("inbox")) {
            problems.add("the %s tailrace_namespace is missing; set it to the namespace of Tailrace's configuration"
                    .formatted(noun));
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    private boolean isOnly(String part) {
        return part.equals(values.get("only"));
    }

    private Stream<String> roles(String name) {
        return Stream.of(values.getOrDefault(name, "").split(",", -1))
                .map(String::strip)
                .filter(role -> !role.isEmpty());
    }

    /** Changes with the settings and with the schema of the release. */
    String fingerprint() {
        return SchemaUpdate.fingerprint() + values;
    }
}
