package io.tailrace.benchmarks.growth;

import io.tailrace.benchmarks.contender.Contender.OutboxKind;
import io.tailrace.benchmarks.contender.ResourceUsage;
import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.benchmarks.harness.RowSql;
import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.name.Topics;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.DeadLetterAdmin;
import io.tailrace.operations.replay.Replay.OperatorRequest;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.ArrayList;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.TimeUnit;

/** The workloads of the growth benchmark, each with a small and a large size. */
enum GrowthItem {
    BACKLOG("events", 30_000, 300_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            writeEvents(trial, size);
            try (TailracePipeline pipeline = trial.pipeline(Map.of())) {
                trial.measureStart("start and route", pipeline, ROUTED, size);
            }
        }
    },

    DEAD_LETTERS("dead letters", 10_000, 100_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            writeEvents(trial, size);
            try (TailracePipeline pipeline = trial.pipeline(withoutRoutes("continue"))) {
                trial.measureStart("start and give up", pipeline, "tailrace.router.dead.letters", size);
            }
            trial.measureVerb("dlq list", size);
            trial.measureVerb("dlq list -o json", size);
            trial.measureVerb("dlq groups", 2);
            trial.measureVerb("dlq replay --dry-run", size);
            DeadLetterAdmin admin = new DeadLetterAdmin(trial.config());
            DeadLetterFilter filter = new DeadLetterFilter(
                    Set.of(), Optional.of("no-route"), Optional.of("*order*"), Optional.empty(), Integer.MAX_VALUE);
            GrowthTrial.Step page = () -> admin.page(Topics.EVENTS, filter, Optional.empty(), 50);
            trial.measure("index: first call", page);
            trial.measure("index: filtered page", page);
            trial.measure("index: groups", () -> admin.catalog(Topics.EVENTS).groups(DeadLetterFilter.ALL));
            admin.replay(Topics.EVENTS, filter.withLimit(1), new OperatorRequest("growth", "benchmark", false));
            trial.measure("index: page after a change", page);
        }
    },

    BLOCKED("stopped keys of two events", 10_000, 100_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            trial.sql.execute(insert(EVENTS, "n / 2", RowSql.PAYLOAD, 2 * size));
            try (TailracePipeline pipeline = trial.pipeline(withoutRoutes("halt-key"))) {
                trial.measureStart("start and block", pipeline, "tailrace.router.waiting.rows", 2 * size);
            }
            trial.measureVerb("dlq list", size);
        }
    },

    WAITING("scheduled commands", 100_000, 1_000_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            scheduleForTomorrow(trial, size);
            try (TailracePipeline pipeline = trial.pipeline(Map.of())) {
                trial.measureStart("start and store", pipeline, SCHEDULED, size);
            }
            trial.measureVerb("commands count", 1);
            try (TailracePipeline pipeline = trial.pipeline(Map.of()).withExecutor()) {
                trial.sql.execute(insert(COMMANDS, "n", RowSql.PAYLOAD, PROBES));
                trial.measure("restart without local state", () -> {
                    pipeline.start();
                    trial.await(pipeline, SCHEDULED, size);
                    trial.await(pipeline, PROCESSED, PROBES);
                });
                long first = ResourceUsage.nowMicros() + TimeUnit.SECONDS.toMicros(1);
                trial.sql.execute("TRUNCATE effect", RowSql.schedule(numbers(PROBES), first, PROBE_INTERVAL_MICROS));
                trial.await(pipeline, PROCESSED, 2 * PROBES);
                for (int percentile : List.of(50, 99)) {
                    String lateness =
                            "SELECT percentile_disc(0.%s) WITHIN GROUP (ORDER BY began_micros - %s - number * %s) FROM effect"
                                    .formatted(percentile, first, PROBE_INTERVAL_MICROS);
                    trial.put("lateness p" + percentile, trial.sql.number(lateness) / 1e3);
                }
            }
        }
    },

    PAYLOADS("kB in each row", 1, 900) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            // At the large size, the rows of each kind exceed the heap.
            int rows = 600 / trial.process.divisor();
            String payload =
                    "rpad('{\"number\":\"~' || lpad(n::text, 10, '0') || '~', 32, 'x') || repeat(md5(n::text), %s) || '\"}'"
                            .formatted(size * 1000 / 32 - 1);
            try (TailracePipeline pipeline = trial.pipeline(Map.of()).withExecutor()) {
                pipeline.start();
                trial.sql.execute(insert(COMMANDS, "n", RowSql.PAYLOAD, PROBES));
                trial.await(pipeline, PROCESSED, PROBES);
                trial.measure("write and route " + rows, () -> {
                    trial.sql.execute(insert(EVENTS, "n", payload, rows));
                    trial.await(pipeline, ROUTED, PROBES + rows);
                });
                trial.measure("write and execute " + rows, () -> {
                    trial.sql.execute(insert(COMMANDS, "n", payload, rows));
                    trial.await(pipeline, PROCESSED, PROBES + rows);
                });
            }
        }
    },

    CLIENT("rows in one transaction", 1_000, 10_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            TailraceClient client = TailraceClient.create();
            List<String> payloads = trial.sql.texts("SELECT " + RowSql.PAYLOAD + " FROM " + numbers(size));
            List<Event> events = new ArrayList<>();
            List<Command> commands = new ArrayList<>();
            for (int n = 0; n < size; n++) {
                events.add(Event.of("sales.order-placed").key("order-" + n).json(payloads.get(n)));
                commands.add(Command.of("send-reminder").key("order-" + n).json(payloads.get(n)));
            }
            try (Connection connection = trial.sql.connect()) {
                connection.setAutoCommit(false);
                Map<String, GrowthTrial.Step> ways = new LinkedHashMap<>();
                ways.put("events: single calls", () -> {
                    for (Event event : events) {
                        client.outbox().publish(connection, event);
                    }
                });
                ways.put("events: publishAll", () -> client.outbox().publishAll(connection, events));
                ways.put(
                        "events: INSERT ... SELECT",
                        () -> SqlRunner.execute(connection, insert(EVENTS, "n", RowSql.PAYLOAD, size)));
                ways.put("commands: single calls", () -> {
                    for (Command command : commands) {
                        client.commands().schedule(connection, command);
                    }
                });
                ways.put("commands: scheduleAll", () -> client.commands().scheduleAll(connection, commands));
                ways.put(
                        "commands: INSERT ... SELECT",
                        () -> SqlRunner.execute(connection, insert(COMMANDS, "n", RowSql.PAYLOAD, size)));
                for (var way : ways.entrySet()) {
                    trial.measure(way.getKey(), () -> {
                        way.getValue().run();
                        connection.commit();
                    });
                }
            }
        }
    },

    OLD_SNAPSHOT("minutes of age", 18, 180) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            SlowCases.oldSnapshot(trial, size);
        }
    },

    LIMITED_TENANTS("tenants", 2_000, 20_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            SlowCases.limitedTenants(trial, size);
        }
    },

    SCHEDULES("schedules at one time", 200, 2_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            SlowCases.schedules(trial, size);
        }
    },

    QUOTA("events of 20 kB", 500, 5_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            SlowCases.quota(trial, size);
        }
    },

    DUE_BURST("commands due at one time", 20_000, 200_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            BusyCases.dueBurst(trial, size);
        }
    },

    REPLAY("stopped keys with ten commands behind each", 5_000, 50_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            BusyCases.replay(trial, size, 10);
        }
    },

    LONG_KEY("commands behind one dead letter", 20_000, 200_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            BusyCases.replay(trial, 1, size);
        }
    },

    SET_ASIDE("events without a handler", 5_000, 50_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            HandlerCases.setAside(trial, size);
        }
    },

    ANSWERS("external calls that each publish an event", 5_000, 50_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            HandlerCases.answers(trial, size);
        }
    },

    SLOW_CALLS("external calls of 500 ms on 256 workers", 2_500, 25_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            HandlerCases.slowCalls(trial, size);
        }
    },

    ONE_KEY("idle subscriptions", 0, 20) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            BusyCases.oneKey(trial, size);
        }
    },

    INSTALLATION("per cent of the large installation", 10, 100) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.measure(trial, new Shape(trial, size));
        }
    },

    COMMAND_TABLE("finished commands", 2_000_000, 20_000_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.commandTable(trial, size);
        }
    },

    MANY_DEAD_LETTERS("dead letters", 50_000, 500_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.manyDeadLetters(trial, size);
        }
    },

    NAMES("names of each kind", 500, 5_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.measure(trial, Shape.small(trial).names(size));
        }
    },

    TENANTS("tenants", 5_000, 50_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.measure(trial, Shape.small(trial).tenants(size));
        }
    },

    IDLE_SCHEDULES("schedules", 2_000, 20_000) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.measure(trial, Shape.small(trial).schedules(size));
        }
    },

    PARTITIONS("partitions", 3, 30) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.measure(trial, Shape.small(trial).partitions(size));
        }
    },

    LARGE_ROWS("kB in each row", 20, 200) {
        @Override
        void measure(GrowthTrial trial, int size) throws Exception {
            InstallationLines.measure(trial, Shape.small(trial).kilobytes(size));
        }
    };

    private static final String ASYNCHRONOUS = "SET synchronous_commit = off";
    static final String EVENTS = "outbox (event_name, ordering_key, payload) SELECT 'sales.order-placed'";
    static final String COMMANDS = "internal_command (command_name, ordering_key, payload) SELECT 'send-reminder'";
    static final String ROUTED = "tailrace.router.routed";
    static final String SCHEDULED = "tailrace.router.scheduled.commands";
    static final String PROCESSED = "tailrace.executor.processed";

    /** Commands that show that all partitions are served, or how late. */
    private static final int PROBES = 500;

    private static final int PROBE_INTERVAL_MICROS = 5_000;

    final String unit;
    final int small;
    final int large;

    GrowthItem(String unit, int small, int large) {
        this.unit = unit;
        this.small = small;
        this.large = large;
    }

    abstract void measure(GrowthTrial trial, int size) throws Exception;

    /** Whether {@code --scale-down} divides the sizes. The other items divide their rows themselves. */
    boolean countsRows() {
        return !Set.of(PAYLOADS, ONE_KEY, INSTALLATION, PARTITIONS, LARGE_ROWS).contains(this);
    }

    /** The name in the report and on the command line. */
    @Override
    public String toString() {
        return name().toLowerCase(Locale.ROOT).replace('_', '-');
    }

    static void writeEvents(GrowthTrial trial, int size) throws SQLException {
        trial.sql.execute(ASYNCHRONOUS, RowSql.fill(OutboxKind.TAILRACE, 0, size, 100));
    }

    static void scheduleForTomorrow(GrowthTrial trial, int size) throws SQLException {
        long tomorrow = ResourceUsage.nowMicros() + TimeUnit.DAYS.toMicros(1);
        trial.sql.execute(
                ASYNCHRONOUS,
                RowSql.inTransactions(
                        0, size, 100, RowSql.schedule("generate_series(number, number + 99) n", tomorrow, 1000)),
                "ANALYZE");
    }

    /** Settings under which every event becomes a dead letter at its first attempt. */
    static Map<String, String> withoutRoutes(String onDeadLetter) {
        return Map.of(
                "router.routes.default",
                "none",
                "router.retry.max-attempts",
                "1",
                "router.routes.on-dead-letter",
                onDeadLetter);
    }

    static String insert(String into, String key, String payload, int rows) {
        return "INSERT INTO tailrace.%s, 'order-' || %s, (%s)::json FROM %s"
                .formatted(into, key, payload, numbers(rows));
    }

    private static String numbers(int count) {
        return "generate_series(0, " + (count - 1) + ") n";
    }
}
