package io.tailrace.benchmarks.growth;

import io.micrometer.core.instrument.Timer;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.benchmarks.contender.TailracePipeline;
import io.tailrace.localservers.harness.Wait;
import io.tailrace.operations.upkeep.Rhythm;
import io.tailrace.operations.upkeep.Upkeep;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;

/** Measures what an {@link Installation} costs: its start, traffic, rest and upkeep, and its verbs and pages. */
final class InstallationLines {

    /** EVENT stands for the id of an old event, COMMAND for that of a finished command, and DEAD for that of a dead one. */
    private static final List<String> VERBS = List.of(
            "status",
            "trace order-7 --since 7d",
            "trace EVENT",
            "rows",
            "keys",
            "history",
            "log",
            "dlq list",
            "dlq list --limit 10",
            "dlq groups",
            "dlq show DEAD",
            "dlq replays",
            "dlq replay DEAD --dry-run",
            "dlq replay --all --dry-run",
            "dlq skip --key bad-1 --dry-run",
            "dlq discard --key bad-1 --dry-run",
            "commands count",
            "commands names",
            "commands list",
            "commands show COMMAND",
            "commands paused",
            "commands requeue DEAD --dry-run",
            "commands cancel --channel commands --name job-0 --dry-run",
            "commands purge --older-than 3d --dry-run",
            "schedules list",
            "schedules show customer-1",
            "subscriptions paused",
            "subscriptions rerun team-0 --since 1h --dry-run",
            "erase --tenant tenant-7 --dry-run",
            "verify",
            "reconcile --dry-run",
            "engine check",
            "db check");

    private static final List<String> PAGES = List.of(
            "",
            "find?q=order-7&since=7d",
            "row?id=EVENT",
            "rows",
            "keys",
            "history",
            "log",
            "dead-letters",
            "letters",
            "replay",
            "replays",
            "skip?channel=commands&key=bad-1",
            "discard?channel=commands&key=bad-1",
            "commands",
            "commands?name=job-0",
            "commands-cancel?name=job-0&all=true",
            "command?id=DEAD",
            "names",
            "schedules",
            "schedule?name=customer-1",
            "schedule-removal?name=customer-1");

    /** They change the installation, so they come last. */
    private static final List<String> ACTIONS =
            List.of("dlq skip --channel events --name *", "dlq replay --channel commands --all");

    private static final Duration NEVER = Duration.ofDays(1);

    /** A job's pauses take a part of its interval, so a short one keeps the line short. */
    private static final Duration INTERVAL = Duration.ofSeconds(15);

    private final GrowthTrial trial;
    private final Installation service;
    private final Operator operator;

    private InstallationLines(GrowthTrial trial, Installation service) throws Exception {
        this.trial = trial;
        this.service = service;
        this.operator = new Operator(trial, service.settings);
    }

    static void measure(GrowthTrial trial, Shape shape) throws Exception {
        try (Installation service = new Installation(trial, shape)) {
            service.writeHistory(shape.events * 2 / 3);
            new InstallationLines(trial, service).measureAll();
        }
    }

    /** Short payloads keep the time for writing the table bearable. */
    static void commandTable(GrowthTrial trial, int commands) throws Exception {
        Shape shape = new Shape(trial, 0).names(300).tenants(5_000);
        shape.payload = "'\"~' || lpad(n::text, 10, '0') || '~\"'";
        try (Installation service = new Installation(trial, shape)) {
            service.writeHistory(commands);
            service.start();
            Operator operator = new Operator(trial, service.settings);
            for (String verb : List.of("status", "commands list")) {
                operator.measureVerb(verb, verb);
            }
        }
    }

    /** All are in one topic, and each stops a key of its own. */
    static void manyDeadLetters(GrowthTrial trial, int letters) throws Exception {
        Installation service = new Installation(trial, new Shape(trial, 0).tenants(5_000));
        try (service;
                Operator operator = new Operator(trial, service.settings)) {
            service.start();
            trial.measure("write the dead letters", () -> service.writeInvalidEvents(letters));
            for (String verb : List.of("status", "dlq groups")) {
                operator.measureVerb(verb, verb);
            }
            operator.measurePage("/", "");
        }
        try (TailracePipeline restarted = trial.pipeline(service.settings)) {
            trial.measureStart("restart until the gauges count all", restarted, "tailrace.dead.letters", letters);
        }
    }

    private void measureAll() throws Exception {
        trial.measure("start", service::start);
        trial.measure("write the dead letters", service::writeDeadLetters);
        measureParts("traffic", () -> service.runTraffic("new-", service.shape.traffic));
        measureParts("20 s at rest", () -> Wait.millis(20_000));
        Duration overdue = Duration.ofMinutes(15);
        measureUpkeep("upkeep: overdue rows", new Rhythm(Duration.ZERO, INTERVAL, overdue, NEVER, NEVER));
        measureUpkeep("upkeep: retention", new Rhythm(NEVER, NEVER, overdue, Duration.ZERO, INTERVAL));
        List<String> ids = List.of(
                firstId("outbox ORDER BY id"),
                firstId("internal_command ORDER BY id"),
                firstId("internal_command WHERE status = 'DEAD' ORDER BY id DESC"));
        for (String verb : VERBS) {
            operator.measureVerb(verb, withIds(verb, ids));
        }
        try (operator) {
            for (String page : PAGES) {
                operator.measurePage("/" + page, withIds(page, ids));
            }
        }
        for (String verb : ACTIONS) {
            operator.measureVerb(verb, verb);
        }
    }

    private void measureParts(String line, GrowthTrial.Step step) throws Exception {
        if (operator.wants(line)) {
            operator.countStatements(line, "postgres", () -> trial.measure(line, step));
        }
    }

    private void measureUpkeep(String line, Rhythm rhythm) throws Exception {
        if (!operator.wants(line)) {
            return;
        }
        SimpleMeterRegistry meters = new SimpleMeterRegistry();
        try (Upkeep upkeep = new Upkeep(operator.config(), rhythm, meters, Clock.systemUTC())) {
            operator.measure(line, () -> {
                upkeep.start();
                return service.awaitPatiently(() -> meters.get("tailrace.upkeep.pass").timers().stream()
                                .mapToLong(Timer::count)
                                .sum()
                        > 0);
            });
        }
        if (rhythm.first().isZero()) {
            long inboxPages = trial.sql.number("SELECT pg_relation_size('tailrace.delivery') / 8192");
            trial.put(line, "scans of the inbox", (double) operator.pagesRead("%delivery%") / Math.max(1, inboxPages));
        }
    }

    private String firstId(String rows) throws SQLException {
        return trial.sql
                .texts("SELECT coalesce((SELECT id FROM tailrace." + rows + " LIMIT 1), gen_random_uuid())")
                .getFirst();
    }

    private static String withIds(String line, List<String> ids) {
        return line.replace("EVENT", ids.get(0)).replace("COMMAND", ids.get(1)).replace("DEAD", ids.get(2));
    }
}
