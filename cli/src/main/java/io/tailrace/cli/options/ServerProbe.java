package io.tailrace.cli.options;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.KafkaClients;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.broker.KafkaPropertiesValidator;
import io.tailrace.broker.PropertyProblem;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.ConnectFailure;
import io.tailrace.postgres.SessionPurpose;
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
public enum ServerProbe {
    POSTGRES,
    KAFKA;

    private static final Duration TIMEOUT = Duration.ofSeconds(5);

    /** Returns why the server is unusable, as text to append to its address, or empty if it responds. */
    Optional<String> probe(TailraceConfig config) {
        return this == POSTGRES ? probePostgres(config) : probeKafka(config);
    }

    private static Optional<String> probePostgres(TailraceConfig config) {
        try (Connection connection =
                Sessions.of(config.source(), SessionPurpose.SCHEMA).open()) {
            return Optional.empty();
        } catch (SQLException e) {
            return Optional.of(
                    e instanceof ConnectFailure failure ? " " + failure.reason() : " reports: " + e.getMessage());
        }
    }

    private static Optional<String> probeKafka(TailraceConfig config) {
        List<PropertyProblem> problems = KafkaPropertiesValidator.problems(config.kafka());
        if (!problems.isEmpty()) {
            return Optional.of(" cannot be used: "
                    + problems.stream().map(PropertyProblem::toString).collect(Collectors.joining("; ")));
        }
        Map<String, Object> settings = new HashMap<>(ClientSettings.admin(config.kafka()));
        settings.put("default.api.timeout.ms", Long.toString(TIMEOUT.toMillis()));
        settings.put("request.timeout.ms", Long.toString(TIMEOUT.toMillis()));
        try (Admin admin = KafkaClients.admin(settings)) {
            try {
                admin.describeCluster().nodes().get(TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
                return Optional.empty();
            } finally {
                // The default close would wait for the pending request.
                admin.close(Duration.ZERO);
            }
        } catch (ExecutionException e) {
            Throwable cause = e.getCause();
            if (cause == null || cause instanceof org.apache.kafka.common.errors.TimeoutException) {
                return Optional.of(timeoutMessage(config.kafka()));
            }
            return Optional.of(": " + KafkaErrors.describe(cause, config.kafka()));
        } catch (TimeoutException late) {
            return Optional.of(timeoutMessage(config.kafka()));
        } catch (KafkaException unusable) {
            return Optional.of(": " + KafkaErrors.describe(unusable, config.kafka()));
        } catch (InterruptedException interrupted) {
            throw new InterruptException(interrupted);
        }
    }

    private static String timeoutMessage(KafkaConfig kafka) {
        return KafkaErrors.diagnose(kafka)
                .map(cause -> " cannot be used: " + cause)
                .orElse(" does not answer. Is it running?");
    }
}
