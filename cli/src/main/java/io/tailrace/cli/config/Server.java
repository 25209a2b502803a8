package io.tailrace.cli.config;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaCheck;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.postgres.Purpose;
import io.tailrace.postgres.Sessions;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;

/**
 * A quick connectivity check of PostgreSQL or Kafka. Verbs run it first, because the regular clients take up to a
 * minute to fail.
 */
public enum Server {
    POSTGRES,
    KAFKA;

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    /** Returns why the server is unusable, as text to append to its address, or empty if it responds. */
    Optional<String> ask(TailraceConfig config) {
        return this == POSTGRES ? askPostgres(config) : askKafka(config);
    }

    private static Optional<String> askPostgres(TailraceConfig config) {
        try (Connection connection =
                Sessions.of(config.source(), Purpose.SCHEMA).open()) {
            return Optional.empty();
        } catch (SQLException refused) {
            return Optional.of(
                    refused instanceof ConnectFailure login
                            ? " " + login.reason()
                            : " reports: " + refused.getMessage());
        }
    }

    private static Optional<String> askKafka(TailraceConfig config) {
        List<Problem> problems = KafkaCheck.problems(config.kafka());
        if (!problems.isEmpty()) {
            return Optional.of(" cannot be used: "
                    + problems.stream().map(Problem::toString).collect(Collectors.joining("; ")));
        }
        Map<String, Object> settings = new HashMap<>(ClientSettings.admin(config.kafka()));
        settings.put("default.api.timeout.ms", Long.toString(PATIENCE.toMillis()));
        settings.put("request.timeout.ms", Long.toString(PATIENCE.toMillis()));
        try (Admin admin = Clients.admin(settings)) {
            try {
                admin.describeCluster().nodes().get(PATIENCE.toMillis(), TimeUnit.MILLISECONDS);
                return Optional.empty();
            } finally {
                // The default close would wait for the pending request.
                admin.close(Duration.ZERO);
            }
        } catch (ExecutionException failed) {
            Throwable why = failed.getCause();
            if (why == null || why instanceof org.apache.kafka.common.errors.TimeoutException) {
                return Optional.of(silent(config.kafka()));
            }
            return Optional.of(": " + KafkaErrors.describe(why, config.kafka()));
        } catch (TimeoutException late) {
            return Optional.of(silent(config.kafka()));
        } catch (KafkaException unusable) {
            return Optional.of(": " + KafkaErrors.describe(unusable, config.kafka()));
        } catch (InterruptedException interrupted) {
            throw new InterruptException(interrupted);
        }
    }

    private static String silent(KafkaConfig kafka) {
        return KafkaErrors.diagnose(kafka)
                .map(why -> " cannot be used: " + why)
                .orElse(" does not answer. Is it running?");
    }
}
