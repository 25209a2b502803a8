package io.tailrace.contract.config;

import java.util.ArrayList;
import java.util.Comparator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;

/** Generates the configuration reference page from the key definitions. */
public final class ConfigReference {

    private ConfigReference() {}

    /** Returns the page as Markdown, with a trailing newline. */
    public static String markdown() {
        List<ConfigKey<?>> all = ConfigKeys.ALL;
        StringBuilder page = new StringBuilder("""
                # Configuration

                One YAML file tells Tailrace where your servers are and how to treat your rows. All parts and verbs can
                share it. This page explains the file and then lists every setting; `tailrace config reference` prints it.
                Only four settings are required:

                ```yaml
                namespace: shop
                source: {database: shop, user: tailrace}
                kafka: {bootstrap-servers: "localhost:9092"}
                ```

                A verb reads the file that `--config` or the variable `TAILRACE_CONFIG` names. Without either, it looks for
                `tailrace.yml`, and then for `.tailrace/dev/tailrace.yml`. Routers reload `router.routes` and
                `router.retry` when the file changes. Other changes need a restart.

                ## Checking a file

                `tailrace config check` lists all problems of a file at once, and then exits with 3. An unknown setting is a
                problem, so that a misspelling cannot leave a default in force. So is a name or pattern that matches no valid name, such as
                `sales` instead of `sales.*` under `redact.events`.

                The check also covers certificates, the state directory and handler jars, so run it with the user and
                class path of the process. It warns if Kafka does not answer, or has [a bug that loses
                rows](../run/outages.md). With `--file-only` it checks the file alone, which suits a file for another
                machine.

                A setting can be valid and yet never apply. You would then rely on something that does not happen, so the
                check and each start warn about the following, without failing:

                - a name or pattern that matches no event of its subscription;
                - a command name that resembles a handler's but matches none (other names may be another executor's);
                - a rule without a topic, or a subscription's pattern without a rule, under `router.routes.default: none`;
                - a `max-attempts` of the router above 2, which it never reaches;
                - TLS files under `sslmode: disable`, and an address under `http.enabled: false`;
                - Kafka properties that are unknown, or that Tailrace sets itself.

                ## Where a value comes from

                A value that you set is used as it is. It overrides what a handler declares, and is never adjusted to the Kafka
                cluster or the connection pool. [In Spring](spring.md), a value in this file also overrides an environment variable.
                Where that makes a difference, the tables below give the default as `auto`. This word means the same as
                leaving the setting out. Every setting accepts `auto`, unless its value is free text or a list.

                `tailrace config show` prints every setting, and marks the values that come from a default, a placeholder or
                a handler. A process logs the origins at its start, in a line that begins with `Settings:`, and the
                defaults at level DEBUG. It logs another line if it adjusts a value to the cluster. Both hide secrets, and
                whatever a `${file:…}` has read. Hosts and user names from a variable or a property are shown.

                ## Writing values

                Durations are written as `250ms`, `10s`, `1h30m`, `14d`, `30 minutes` or `PT30M`, as in options and
                annotations. A day has 24 hours. Sizes are written as a number of bytes, `64KiB`, `1MiB` or `2GiB`.

                Placeholders keep passwords out of the file, and let one file serve several environments:

                | you write | Tailrace reads |
                |---|---|
                | `${NAME}` | the environment variable |
                | `${NAME:-default}` | the environment variable, or the default if it is unset or empty |
                | `${file:/path}` | the content of the file, without its final newline |
                | `$${` | a literal `${` |

                - Values are read by the type of their setting, so the password `0123` stays as written.
                - Quote a value that starts with punctuation, has a colon before a space, or has `#` after a space.
                - YAML anchors and merge keys work. Top-level entries that start with `x-` are ignored, so you can define anchors there.
                - Duplicate YAML keys, tags and a second document are errors. The file must be in UTF-8.
                - In a payload that is written as YAML, unquoted JSON numbers, `true`, `false` and `null` keep their
                  type. Every other value is a string, including `no`, `0123` and a placeholder.

                ## Names and patterns

                Where a setting, option or function selects commands or events, it takes a name or a pattern. `billing.*` selects
                every name that starts with `billing.`, and `*` selects all. In YAML, quote a pattern that starts with `*`;
                in a shell, quote each. Command handlers in Java are registered for names, not for patterns.

                Where a name covers its `.vN`, `billing.charge-card` also selects `billing.charge-card.v2`.

                | where | `*` may stand | a name covers its `.vN` | if several match |
                |---|---|---|---|
                | the setting `executor.retry-by-name` | anywhere | yes | the exact name, the name without its version, then the longest pattern |
                | the setting [`executor.webhooks`](../use/external.md#webhooks) | anywhere | no | the exact name, then the longest pattern |
                | the settings `switched-off` | anywhere | no | the exact name, then the longest pattern, gives the reason |
                | `pause`, `resume` and their functions | anywhere | no | a row waits until none is paused |
                | the option `--name` | anywhere | no | |
                | [routes](../use/events.md#routes), subscriptions' `events` | alone, or after the last dot | yes | the most specific route |
                | [`redact`](../use/payloads.md#secrets) | alone, or after the last dot | yes | all apply |

                The longest pattern is the one with the most characters besides `*`. An entry of `retry-by-name` takes the
                settings that it omits from the next wider pattern, and in the end from `executor.retry` and
                `executor.on-dead-letter`.

                In the settings below, a dot stands for one level of nesting, `*` for a name of your choice, and `[]` for an
                element of a list.
                """);
        keysBySection(all).forEach((section, keys) -> {
            page.append("\n## ").append(section).append("\n\n");
            page.append(introduction(section)).append('\n');
            page.append("| setting | value | default | meaning |\n|---|---|---|---|\n");
            keys.forEach(key -> page.append(formatRow(key, all)));
        });
        return page.toString();
    }

    /** Returns the paragraph that stands between a section's heading and its table. */
    private static String introduction(String section) {
        return switch (section) {
            case "namespace" -> """
                The namespace distinguishes this installation from others on the same servers. All processes of an installation must have the
                same namespace.
                """;
            case "source" -> """
                A source is a database that holds Tailrace's tables. These settings say how to
                [connect to it](../run/postgres.md).
                """;
            case "sources[]" -> """
                This list replaces `source` if Tailrace serves [several databases](../run/deployment.md). Each element
                has the same settings.
                """;
            case "kafka" -> """
                These settings say how to [connect to Kafka](../run/kafka.md).
                """;
            case "topics" -> """
                These settings apply to the [topics](topics.md) that Tailrace creates. Each start also checks the existing
                internal topics against them, and prints how to mend a difference.
                """;
            case "outbox" -> """
                An [event](../use/events.md) can be a row of the outbox or only a message in the write-ahead log (WAL).
                """;
            case "engine" -> """
                The engine copies committed rows from the WAL to Kafka. These settings weigh its latency and memory against
                its throughput.
                """;
            case "router" -> """
                The router sends events to their topics, and keeps the rows that must wait. Its `retry` delays apply
                while a destination is down or an event has no route. Changes to [routes](../use/events.md#routes) and to
                `retry` apply without a restart.
                """;
            case "executor" -> """
                The executor runs [handlers](../use/handlers.md). Under `retry-by-name`, `switched-off` and
                [`webhooks`](../use/external.md#webhooks), `*` stands for a command name or a pattern such as `billing.*`.
                """;
            case "subscriptions" -> """
                A [subscription](../use/subscriptions.md) runs handlers for events, with its own retries and dead
                letters. The first `*` is its name, which only `subscriptions rename` changes. With a `webhook`, it posts its events
                to a [service in any language](../use/external.md#webhooks) instead.
                """;
            case "inbound" -> """
                An inbound [receives another service's events](../use/receiving.md) for the subscriptions. The `*` is its
                name, in 1 to 60 characters of a-z, 0-9, `_` and `-`, beginning with a letter.
                """;
            case "schedules" -> """
                A schedule inserts a command again and again. The `*` is its name, in 1 to 100 characters of a-z, 0-9,
                `_` and `-`. A change applies when an executor starts with it.
                """;
            case "limits" -> """
                A limit bounds the runs of some names across all executors of a source. The `*` is its name, in 1 to 64
                characters of a-z, 0-9, `_` and `-`. Every limit that matches a row applies to it.
                """;
            case "contracts" -> """
                A [contract](../use/contracts.md) is the schema of an event. The router checks each event against it, and
                can encode it for a schema registry. The files are read at the start.
                """;
            case "redact" -> """
                These settings name the [secrets](../use/payloads.md#secrets) in your rows. Destinations and handlers still receive
                them, but logs, errors, dead letters and the audit feed do not.
                """;
            case "retention" -> """
                These settings say when [upkeep](../run/tables.md#upkeep) deletes old rows and dead letters. Upkeep runs in an
                executor, so nothing is deleted without one.
                """;
            case "verify" -> """
                Upkeep regularly [verifies](../run/verify.md) that recent rows have arrived, and raises an alert if one
                is missing or doubled.
                """;
            case "http" -> """
                Each process serves its [metrics and health](../run/monitoring.md) over HTTP. The port has neither TLS
                nor a login, so keep it private.
                """;
            case "console" -> """
                The [web console](../run/monitoring.md#console) shows where rows are, and lets operators act on them.
                """;
            default -> throw new IllegalStateException("the section %s has no introduction".formatted(section));
        };
    }

    private static Map<String, List<ConfigKey<?>>> keysBySection(List<ConfigKey<?>> all) {
        Map<String, List<ConfigKey<?>>> sections = new LinkedHashMap<>();
        for (ConfigKey<?> key : all) {
            int dot = key.path().indexOf('.');
            sections.computeIfAbsent(dot < 0 ? key.path() : key.path().substring(0, dot), _ -> new ArrayList<>())
                    .add(key);
        }
        return sections;
    }

    private static String formatRow(ConfigKey<?> key, List<ConfigKey<?>> all) {
        String range = key.type().range().isEmpty() ? "" : "; " + key.type().range();
        return "| `%s` | %s | %s | %s |\n"
                .formatted(key.path(), key.type().displayName() + range, formatDefault(key), meaning(key, all));
    }

    /** Of several keys with one description, the least nested has the text, and the others refer to that key. */
    private static String meaning(ConfigKey<?> key, List<ConfigKey<?>> all) {
        String described = all.stream()
                .filter(other -> other.description().equals(key.description()))
                .map(ConfigKey::path)
                .min(Comparator.comparingLong(
                        path -> path.chars().filter(c -> c == '.').count()))
                .orElseThrow();
        return described.equals(key.path()) ? key.description() : "As for `%s`.".formatted(described);
    }

    private static String formatDefault(ConfigKey<?> key) {
        if (key.rule() != null) {
            return key.neutralValue().isEmpty() ? key.rule() : "`%s`: %s".formatted(key.neutralValue(), key.rule());
        }
        if (key.defaultValue() == null) {
            return key.path().contains("[]") || key.path().contains(".*.") ? "required in each" : "**required**";
        }
        return "`" + key.defaultValue() + "`";
    }
}
