package io.tailrace.proof.child;

import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings that a crash test passes to an executor's JVM.
 *
 * @param separateConnection whether handlers write their effects outside the command's transaction, as in the control run
 */
public record ExecutorChildSettings(ChildSettings common, String name, boolean separateConnection) {

    public static final Duration HANDLER_TIMEOUT = Duration.ofSeconds(4);

    /** PostgreSQL ends the transaction of an unresponsive executor after this time. */
    public static final Duration LEASE = HANDLER_TIMEOUT.plusSeconds(5);

    /** Exceeds the planned failures of any command that should succeed. */
    public static final int MAX_ATTEMPTS = 4;

    /** The sum of a command's retry delays, including jitter. Injected outages last longer. */
    public static final Duration RETRY_BUDGET = Duration.ofMillis((250 + 500 + 1_000) * 12 / 10);

    private static final Map<String, Object> RETRY = Map.of("base", "250ms", "cap", "1s", "max-attempts", MAX_ATTEMPTS);

    private static final int WORKERS = 6;

    /** Kills and freezes may cost an event attempts, and must not make a dead letter. */
    private static final Map<String, Object> SUBSCRIPTION = Map.of(
            "events", ScriptedEventHandler.names(".*"),
            "workers", 2,
            "retry", Map.of("base", "250ms", "cap", "1s", "max-attempts", 1_000));

    /** Returns the executor's configuration, with interceptors that block its Kafka clients at kill points. */
    public TailraceConfig config() {
        return ChildSettings.read(common.file()
                .set(
                        "kafka.properties",
                        ChildSettings.shortSession("interceptor.classes", KillPointInterceptor.class.getName()))
                .set("executor.workers", WORKERS)
                .set("executor.handler-timeout", HANDLER_TIMEOUT.toMillis() + "ms")
                .set("executor.external-lease", LEASE.toMillis() + "ms")
                .set("executor.retry", RETRY)
                // Each kill costs a running external handler an attempt, and must not make a dead letter.
                .set(
                        "executor.retry-by-name",
                        Map.of(
                                LimitedHandlers.PREFIX + "*",
                                Map.of("max-attempts", 1_000),
                                LimitedHandlers.ANSWER,
                                Map.of("max-attempts", 1_000),
                                ScriptedHandler.CONTINUING_COMMAND,
                                Map.of("on-dead-letter", "continue")))
                .set("subscriptions." + ScriptedEventHandler.SUBSCRIPTION, SUBSCRIPTION)
                .set("limits", LimitedHandlers.LIMITS));
    }

    public static TailraceConfig routerConfig(ChildSettings common, Path stateDirectory, Path contracts) {
        return ChildSettings.read(common.file()
                .set("contracts.directory", contracts.toString())
                .set("router.instance-id", "router")
                .set("router.state-directory", stateDirectory.toString()));
    }

    public List<String> arguments() {
        return common.arguments(name, separateConnection);
    }

    static ExecutorChildSettings parse(String[] arguments) {
        return new ExecutorChildSettings(
                ChildSettings.parse(arguments), arguments[4], Boolean.parseBoolean(arguments[5]));
    }
}
