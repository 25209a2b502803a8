package io.tailrace.proof.child;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.CommandContext;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.PayloadUnreadable;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.TransactionContext;
import io.tailrace.localservers.harness.ConfigTree;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.io.IOException;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.UUID;
import java.util.stream.Collectors;
import java.util.stream.Stream;

/**
 * Main class of a child JVM that runs an executor with a name for each combination of features. Arguments: {@link
 * ChildSettings#arguments}, whether the executor has {@link SwarmTenants}, and how often the subscriptions were renamed.
 */
public final class SwarmMain {

    public static final String SUBSCRIPTION = "swarm";

    /** The subscription with a webhook. */
    public static final String HOOKED = "swarm-hooked";

    /** The start of the names of the commands and events that go to a webhook. */
    public static final String HOOKED_PREFIX = "swarm.hooked.";

    /** The name of commands whose first request is lost. Their webhook's timeout is an hour, so only {@code end-lease} frees them. */
    public static final String LOST = "swarm-lost.call";

    /** The subscription that starts after the last round. */
    public static final String LATE = "swarm-late";

    /** The name of commands that meet one outage together. No other command's success closes their circuit breaker. */
    public static final String POLLING = "swarm-polling.report";

    /** The name of the failure callback. No pause, limit or erasure of the swarm selects it. */
    public static final String ON_DEAD = "swarm-dead.note";

    /** The inbound that receives {@link #SENDER_TOPIC}. */
    public static final String INBOUND = "swarm";

    /** Stands for the topic of another service. */
    public static final String SENDER_TOPIC = "sender.swarm";

    /** A row's id in {@code proof_swarm_mended} ends its rejections. Only the webhook's effects have an attempt. */
    public static final String CREATE_TABLES = """
            CREATE TABLE proof_swarm_effect (id uuid NOT NULL, n bigint GENERATED ALWAYS AS IDENTITY, attempt integer,
                tenants text[] NOT NULL, managed boolean NOT NULL DEFAULT false);
            CREATE TABLE proof_swarm_snooze (id uuid PRIMARY KEY, down_until bigint NOT NULL, probed text);
            CREATE INDEX ON proof_swarm_effect (id);
            CREATE TABLE proof_swarm_noted_death (id uuid NOT NULL, tenant text);
            CREATE TABLE proof_swarm_lost (id uuid PRIMARY KEY);
            CREATE TABLE proof_swarm_mended (id uuid PRIMARY KEY)""";

    private static final String EFFECT = "INSERT INTO proof_swarm_effect (id, tenants, managed) VALUES (?, ?, ?)";

    /** The first probe that snoozes must close its breaker. One more is excused, because a kill can lose that answer. */
    public static final String STUCK_BREAKERS =
            "SELECT probed FROM proof_swarm_snooze GROUP BY probed HAVING count(probed) > 2";

    /** Notes a row's one snooze, and which opening of a breaker it answers as a probe. A stuck breaker ends all snoozing. */
    private static final String SNOOZE = """
            INSERT INTO proof_swarm_snooze SELECT ?, ?, (SELECT min(name || ' since ' || since) FROM tailrace.pause WHERE probe = ?)
            WHERE NOT EXISTS (%s) ON CONFLICT DO NOTHING""".formatted(STUCK_BREAKERS);

    /** An outage of {@link #POLLING} ends at its first probe, so it opens a breaker at any speed of the machine. */
    private static final String WAS_PROBED =
            "SELECT FROM tailrace.pause WHERE probe = '%s' UNION ALL SELECT FROM proof_swarm_snooze WHERE down_until = %s";

    private static final String LIMITED = "swarm.limited.*";

    /** Outlasts a stall of a busy machine. A lease that its executor loses repeats a request without using an attempt. */
    private static final String LEASE = "10s";

    /** Gives a request about as long as {@link #LEASE}. */
    private static final String WEBHOOK_TIMEOUT = "1500ms";

    /** The period is just long enough for rows to be parked. */
    private static final String RATE = "12/7s";

    /** Kills cost attempts, which must not make a dead letter. */
    private static final Map<String, Object> RETRY = Map.of("base", "300ms", "cap", "1s", "max-attempts", 100);

    private SwarmMain() {}

    /**
     * The payload, which tells the handler what to do.
     *
     * @param fail how many attempts fail
     * @param downUntil the epoch milliseconds until which the row's dependency is unavailable
     * @param snoozes whether the first run that reaches the dependency snoozes
     * @param workMs how long a handler takes
     */
    public record Script(int fail, long downUntil, boolean rejects, boolean snoozes, int workMs) {

        public Script(int fail, long downUntil, boolean rejects) {
            this(fail, downUntil, rejects, false, 0);
        }

        public String toJson() {
            return "{\"fail\": %s, \"downUntil\": %s, \"rejects\": %s, \"snoozes\": %s, \"workMs\": %s}"
                    .formatted(fail, downUntil, rejects, snoozes, workMs);
        }
    }

    /** The name of a command or an event. An event always stops its key, and shares no transaction. */
    public static String name(boolean isLimited, boolean stopsKey, boolean shares) {
        return "swarm.%s.%s.%s"
                .formatted(
                        isLimited ? "limited" : "free", stopsKey ? "stops" : "continues", shares ? "shared" : "alone");
    }

    /** The name of a command or an event for a webhook. Both always stop their key. */
    public static String hookedName(boolean isLimited) {
        return HOOKED_PREFIX + (isLimited ? "limited" : "free");
    }

    /** The name of {@link #SUBSCRIPTION} or {@link #HOOKED} after that many renames. */
    public static String renamed(String subscription, int renames) {
        return renames == 0 ? subscription : subscription + "-" + renames;
    }

    /** The configuration of an operator, who needs no webhook. */
    public static TailraceConfig config(ChildSettings common, int renames) {
        return ChildSettings.read(file(common, renames));
    }

    /** The configuration of an application that has only the subscription {@link #LATE}. */
    public static TailraceConfig lateConfig(ChildSettings common) {
        return ChildSettings.read(common.file()
                .set("subscriptions." + LATE, Map.of("events", List.of("swarm.*"), "from", "earliest", "workers", 2)));
    }

    private static ConfigTree file(ChildSettings common, int renames) {
        String handled = renamed(SUBSCRIPTION, renames);
        String hooked = renamed(HOOKED, renames);
        Map<String, String> continues = Map.of("on-dead-letter", "continue");
        return common.file()
                .set("executor.external-lease", LEASE)
                .set("kafka.properties", ChildSettings.shortSession("reconnect.backoff.max.ms", "500"))
                .set("executor.retry", RETRY)
                .set("inbound." + INBOUND + ".topics", List.of(SENDER_TOPIC))
                .set(
                        "executor.retry-by-name",
                        Map.of("swarm.free.continues.*", continues, "swarm.limited.continues.*", continues))
                .set("subscriptions." + handled, Map.of("events", List.of("swarm.free.*", LIMITED), "retry", RETRY))
                .set("subscriptions." + hooked + ".events", List.of(HOOKED_PREFIX + "*"))
                .set("subscriptions." + hooked + ".retry", RETRY)
                .set(
                        "limits.swarm-hooked",
                        Map.of("subscription", hooked, "events", List.of(hookedName(true)), "rate", RATE))
                .set(
                        "limits.swarm-commands",
                        Map.of("commands", List.of(LIMITED, hookedName(true)), "rate", RATE, "per", "tenant"))
                .set("limits.swarm-events", Map.of("subscription", handled, "events", List.of(LIMITED), "rate", RATE));
    }

    /** Runs until the JVM is killed or the executor fails. */
    public static void main(String[] arguments) throws IOException {
        ParentChannel.open();
        Clock clock = Clock.systemUTC();
        ChildSettings common = ChildSettings.parse(arguments);
        int renames = Integer.parseInt(arguments[5]);
        SqlRunner database = new SqlRunner("jdbc:postgresql://127.0.0.1:%s/%s?user=postgres"
                .formatted(common.postgresPort(), ChildSettings.DATABASE));
        Handlers.Builder handlers = Handlers.builder()
                .add(new OfCommands(database, clock, false))
                .add(new OfCommands(database, clock, true))
                .add(CommandHandler.of(ON_DEAD, Death.class, SwarmMain::noteDeath))
                .add(new OfEvents(database, clock, renamed(SUBSCRIPTION, renames)));
        if (Boolean.parseBoolean(arguments[4])) {
            SwarmTenants.addTo(handlers, database.jdbcUrl());
        }
        String url = SwarmReceiver.start(database, clock);
        Map<String, Object> webhook = Map.of("url", url, "allow-private", true, "timeout", WEBHOOK_TIMEOUT);
        Map<String, Object> patient = Map.of("url", url, "allow-private", true, "timeout", "1h");
        TailraceConfig config = ChildSettings.read(file(common, renames)
                .set("subscriptions." + renamed(HOOKED, renames) + ".webhook", webhook)
                .set("executor.webhooks", Map.of(HOOKED_PREFIX + "*", webhook, LOST, patient)));
        CommandExecutor executor = new CommandExecutor(config, handlers.build(), new SimpleMeterRegistry(), clock);
        executor.start();
        ParentChannel.reportHealth(executor, 20, health -> health.state().name());
    }

    /** The payload of {@link #ON_DEAD}. */
    public record Death(UUID id, String name, String reason, int attempts) {}

    private static Result noteDeath(Death death, CommandContext command) throws SQLException {
        SqlRunner.execute(
                command.connection(),
                "INSERT INTO proof_swarm_noted_death VALUES (?, ?)",
                death.id(),
                command.origin().tenantId());
        return Result.success();
    }

    private record OfCommands(SqlRunner database, Clock clock, boolean sharesTransaction) implements CommandHandler {

        @Override
        public Set<String> names() {
            Stream<String> names = Stream.of(false, true)
                    .flatMap(limited -> Stream.of(false, true).map(stops -> name(limited, stops, sharesTransaction)));
            return (sharesTransaction ? names : Stream.concat(names, Stream.of(POLLING))).collect(Collectors.toSet());
        }

        @Override
        public Result handle(CommandContext command) throws SQLException, PayloadUnreadable {
            return run(command, database, clock);
        }
    }

    private record OfEvents(SqlRunner database, Clock clock, String subscription) implements EventHandler {

        @Override
        public Result handle(EventContext event) throws SQLException, PayloadUnreadable {
            return run(event, database, clock);
        }
    }

    /** Writes first, which exposes a missing rollback. */
    private static Result run(TransactionContext row, SqlRunner database, Clock clock)
            throws SQLException, PayloadUnreadable {
        Script script = row.payloadAs(Script.class);
        SqlRunner.execute(
                row.connection(),
                EFFECT,
                row.id(),
                SwarmTenants.seenBeside(row.origin().tenantId()),
                SwarmTenants.isManaged());
        Wait.millis(script.workMs());
        boolean hasRecovered = row.name().equals(POLLING)
                && !SqlRunner.list(row.connection(), WAS_PROBED.formatted(row.id(), script.downUntil()), _ -> true)
                        .isEmpty();
        Result result =
                hasRecovered ? Result.success() : follow(script, row.id(), row.attempt(), row.connection(), clock);
        return snoozeOnce(result, script, row.id(), database, clock);
    }

    /** Turns the first success of a row that snoozes into that snooze. */
    static Result snoozeOnce(Result result, Script script, UUID id, SqlRunner database, Clock clock)
            throws SQLException {
        if (script.snoozes() && result instanceof Result.Success) {
            // A snooze rolls the row's own transaction back.
            try (Connection outside = database.connect()) {
                if (SqlRunner.execute(outside, SNOOZE, id, script.downUntil(), id) == 1) {
                    return Result.snooze(clock.instant().plusMillis(300));
                }
            }
        }
        return result;
    }

    static Result follow(Script script, UUID id, int attempt, Connection connection, Clock clock) throws SQLException {
        if (clock.millis() < script.downUntil()) {
            return Result.unavailable("proof", Duration.ofMillis(500));
        }
        if (attempt <= script.fail()) {
            return Result.failure("as it was told");
        }
        String mended = "SELECT FROM proof_swarm_mended WHERE id = '%s'".formatted(id);
        return script.rejects() && SqlRunner.list(connection, mended, _ -> true).isEmpty()
                ? Result.rejected("not yet")
                : Result.success();
    }
}
