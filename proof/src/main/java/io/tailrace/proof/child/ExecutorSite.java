package io.tailrace.proof.child;

import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * What an executor is told.
 *
 * @param site where everything is
 * @param name of this one
 * @param beside whether handlers write their effects over a connection of their own: the control
 */
public record ExecutorSite(Site site, String name, boolean beside) {

    /** Longest run of a handler. */
    public static final Duration TIMEOUT = Duration.ofSeconds(4);

    /** After that the server ends the transaction of an executor that says nothing: 5 s beyond the handler. */
    public static final Duration LEASE = TIMEOUT.plusSeconds(5);

    /** Beyond what a command is ever told to fail: who uses these up has burned some. */
    public static final int MAX_ATTEMPTS = 4;

    /** All waits of a command together, jitter included: an outage is longer. */
    public static final Duration RETRY_BUDGET = Duration.ofMillis((250 + 500 + 1_000) * 12 / 10);

    private static final Map<String, Object> RETRY = Map.of("base", "250ms", "cap", "1s", "max-attempts", MAX_ATTEMPTS);

    private static final int WORKERS = 6;

    /** The configuration of an executor whose Kafka clients stand still where the parent wants it. */
    public TailraceConfig config() {
        return Site.read(site.file()
                .set("kafka.properties", Site.shortSession("interceptor.classes", Halts.class.getName()))
                .set("executor.workers", WORKERS)
                .set("executor.handler-timeout", TIMEOUT.toMillis() + "ms")
                .set("executor.retry", RETRY));
    }

    /** The configuration of the router. */
    public static TailraceConfig routerConfig(Site site, Path state) {
        return Site.read(
                site.file().set("router.instance-id", "router").set("router.state-directory", state.toString()));
    }

    /** For the command line of a child. */
    public List<String> arguments() {
        return site.arguments(name, beside);
    }

    static ExecutorSite of(String[] arguments) {
        return new ExecutorSite(Site.of(arguments), arguments[3], Boolean.parseBoolean(arguments[4]));
    }
}
