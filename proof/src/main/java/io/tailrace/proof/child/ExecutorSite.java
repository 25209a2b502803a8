package io.tailrace.proof.child;

import io.tailrace.contract.config.TailraceConfig;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import java.util.Map;

/**
 * The settings that a crash test passes to an executor's JVM.
 *
 * @param beside whether handlers write their effects outside the command's transaction, as in the control run
 */
public record ExecutorSite(Site site, String name, boolean beside) {

    public static final Duration TIMEOUT = Duration.ofSeconds(4);

    /** PostgreSQL ends the transaction of an unresponsive executor after this time. */
    public static final Duration LEASE = TIMEOUT.plusSeconds(5);

    /** Exceeds the planned failures of any command that should succeed. */
    public static final int MAX_ATTEMPTS = 4;

    /** The sum of a command's retry delays, including jitter. Injected outages last longer. */
    public static final Duration RETRY_BUDGET = Duration.ofMillis((250 + 500 + 1_000) * 12 / 10);

    private static final Map<String, Object> RETRY = Map.of("base", "250ms", "cap", "1s", "max-attempts", MAX_ATTEMPTS);

    private static final int WORKERS = 6;

    /** Returns the executor's configuration, with interceptors that block its Kafka clients at kill points. */
    public TailraceConfig config() {
        return Site.read(site.file()
                .set("kafka.properties", Site.shortSession("interceptor.classes", Halts.class.getName()))
                .set("executor.workers", WORKERS)
                .set("executor.handler-timeout", TIMEOUT.toMillis() + "ms")
                .set("executor.retry", RETRY));
    }

    public static TailraceConfig routerConfig(Site site, Path state) {
        return Site.read(
                site.file().set("router.instance-id", "router").set("router.state-directory", state.toString()));
    }

    public List<String> arguments() {
        return site.arguments(name, beside);
    }

    static ExecutorSite of(String[] arguments) {
        return new ExecutorSite(Site.of(arguments), arguments[3], Boolean.parseBoolean(arguments[4]));
    }
}
