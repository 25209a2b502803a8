package io.tailrace.engine;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.retry.ErrorDetails;
import io.tailrace.engine.preflight.PreflightCheck.Problem;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.publish.ExternalProducer;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.kafka.client.KafkaErrors;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Objects;
import java.util.Optional;
import java.util.concurrent.CompletableFuture;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Checks that a standby engine could take over, by running the read-only steps of a start. It does not modify the slot,
 * the transactional id or the topics. This reveals problems early and warms up the JVM. A takeover repeats the checks,
 * because their results may have changed.
 *
 * <p>Polled only by the supervisor. Each check runs on its own thread, because unreachable brokers block it for 90
 * seconds and the lease may become free meanwhile. A check may safely overlap the takeover.
 */
final class StandbyCheck {

    private static final Logger LOG = LoggerFactory.getLogger(StandbyCheck.class);

    private static final Duration RETRY_INTERVAL = Duration.ofSeconds(30);

    private static final int MAX_MESSAGE_BYTES = 400;

    private final TailraceConfig config;
    private final SourceDatabase source;
    private final Optional<ExternalProducer> external;

    private volatile boolean passed;
    private volatile Deadline nextCheck = Deadline.after(Duration.ZERO);
    private @Nullable CompletableFuture<String> running;

    StandbyCheck(TailraceConfig config, SourceDatabase source, Optional<ExternalProducer> external) {
        this.config = Objects.requireNonNull(config);
        this.source = Objects.requireNonNull(source);
        this.external = external;
    }

    /**
     * Starts a check if none has passed yet and the retry interval has elapsed.
     *
     * @return the problem found by a check that finished since the last call, or an empty string if it passed; absent
     *     if no check finished
     */
    Optional<String> poll() {
        CompletableFuture<String> last = running;
        if (last != null && last.isDone()) {
            running = null;
            return Optional.of(last.join());
        }
        if (last == null && !passed && nextCheck.isExpired()) {
            running = CompletableFuture.supplyAsync(
                    this::check, task -> Daemons.start("tailrace-standby-check-" + config.slot(), task));
        }
        return Optional.empty();
    }

    /** Adds to a standby's health whether the check has passed. */
    Health addResult(Health health) {
        return new Health(health.state(), health.detail(), passed && health.state() == Health.State.STANDBY);
    }

    private String check() {
        long startNanos = System.nanoTime();
        try {
            String problems = source.problems().stream().map(Problem::text).collect(Collectors.joining("; "));
            if (problems.isEmpty()) {
                new EngineTopics(config).checkTakeover();
                external.ifPresent(ExternalProducer::verify);
                passed = true;
                LOG.info(
                        "This standby engine is ready to take over if the active one stops: slot={} tookMs={}",
                        config.slot(),
                        Duration.ofNanos(System.nanoTime() - startNanos).toMillis());
                return "";
            }
            return recordFailure(problems);
        } catch (SQLException e) {
            return recordFailure("a call to the database failed: " + e.getMessage());
        } catch (StartRefused | KafkaException e) {
            return recordFailure(e.toString()) + KafkaErrors.advice(e);
        }
    }

    private String recordFailure(String text) {
        nextCheck = Deadline.after(RETRY_INTERVAL);
        return ErrorDetails.truncate(text, MAX_MESSAGE_BYTES);
    }
}
