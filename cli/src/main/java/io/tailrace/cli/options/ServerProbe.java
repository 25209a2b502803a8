package io.tailrace.cli.options;

import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.ListenerProbe;
import io.tailrace.kafka.client.PropertyProblem;
import io.tailrace.kafka.client.RefusedLogins;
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
import java.util.concurrent.Future;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.errors.InterruptException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * A quick connectivity check of PostgreSQL or Kafka. Verbs run it first, because the regular clients take up to a
 * minute to fail. It gives up early only on evidence, such as a refused connection or the wrong protocol. A server that
 * may just be slow gets more time.
 */
public enum ServerProbe {
    /** Also checks that the schema has been migrated. */
    POSTGRES,
    /** For the verbs that install the schema, or report on it themselves. */
    POSTGRES_LOGIN,
    KAFKA;

    private static final Logger LOG = LoggerFactory.getLogger(ServerProbe.class);

    private static final Duration FIRST_TIMEOUT = Duration.ofSeconds(5);

    /** Returns why the server is unusable, as text to append to its address, or empty if it responds. */
    Optional<String> probe(TailraceConfig config) {
        return this == KAFKA ? probeKafka(config) : probePostgres(config);
    }

    private Optional<String> probePostgres(TailraceConfig config) {
        Sessions sessions = Sessions.of(config.source(), SessionPurpose.SCHEMA);
        try (Connection connection = this == POSTGRES ? sessions.openMigrated() : sessions.open()) {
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
        KafkaConfig kafka = config.kafka();
        Duration patience = ClientSettings.callTimeout(kafka, ClientSettings.PATIENCE);
        Map<String, Object> settings = new HashMap<>(ClientSettings.admin(kafka));
        settings.put("default.api.timeout.ms", Long.toString(patience.toMillis()));
        settings.put("request.timeout.ms", Long.toString(patience.toMillis() / 2));
        try (Admin admin = KafkaClients.admin(settings)) {
            try {
                return awaitAnswer(admin.describeCluster().nodes(), kafka, patience);
            } finally {
                // The default close would wait for the pending request.
                admin.close(Duration.ZERO);
            }
        } catch (InterruptException interrupted) {
            throw interrupted;
        } catch (KafkaException unusable) {
            return Optional.of(": " + KafkaErrors.describe(unusable, kafka));
        }
    }

    private static Optional<String> awaitAnswer(Future<?> call, KafkaConfig kafka, Duration patience) {
        if (isAnswered(call, FIRST_TIMEOUT)) {
            return Optional.empty();
        }
        Optional<ListenerProbe.Diagnosis> diagnosis = ListenerProbe.diagnose(kafka);
        // On a busy machine, the diagnosis can time out while the answer arrives.
        if (isAnswered(call, Duration.ZERO)) {
            return Optional.empty();
        }
        if (diagnosis.isEmpty()) {
            return Optional.of(" does not answer. Is it running?");
        }
        String cause = diagnosis.get().text();
        if (!diagnosis.get().mayBeSlow()) {
            return Optional.of(" cannot be used: " + cause);
        }
        if (RefusedLogins.latest(kafka).isEmpty()) {
            LOG.warn("Kafka accepts connections, but has not answered yet; waiting up to {} s.", patience.toSeconds());
        }
        return isAnswered(call, patience)
                ? Optional.empty()
                : Optional.of(" did not answer within %d s: %s".formatted(patience.toSeconds(), cause));
    }

    /** @throws KafkaException if the call fails for another reason than a timeout */
    private static boolean isAnswered(Future<?> call, Duration timeout) {
        try {
            call.get(timeout.toMillis(), TimeUnit.MILLISECONDS);
            return true;
        } catch (ExecutionException e) {
            if (e.getCause() instanceof org.apache.kafka.common.errors.TimeoutException) {
                return false;
            }
            throw new KafkaException(e.getCause());
        } catch (TimeoutException late) {
            return false;
        } catch (InterruptedException interrupted) {
            throw new InterruptException(interrupted);
        }
    }
}
