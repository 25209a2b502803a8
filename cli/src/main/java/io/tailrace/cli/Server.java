package io.tailrace.cli;

import io.tailrace.broker.ClientSettings;
import io.tailrace.broker.Clients;
import io.tailrace.broker.KafkaCheck;
import io.tailrace.broker.KafkaErrors;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.Problem;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.postgres.ConnectFailure;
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

/** What a verb needs to be there. Asked for a sign of life first, because the clients themselves take up to a minute to say no. */
enum Server {
    POSTGRES("PostgreSQL") {
        @Override
        String place(TailraceConfig config) {
            return config.source().host() + ":" + config.source().port();
        }

        @Override
        String keys(TailraceConfig config, boolean several) {
            return several ? "host, port of source " + config.source().name() : "source.host, source.port";
        }

        @Override
        Optional<String> ask(TailraceConfig config) {
            try (Connection connection = SourceConnection.open(config.source())) {
                return Optional.empty();
            } catch (SQLException refused) {
                return Optional.of(
                        refused instanceof ConnectFailure login
                                ? " " + login.reason()
                                : " says: " + refused.getMessage());
            }
        }
    },

    KAFKA("Kafka") {
        @Override
        String place(TailraceConfig config) {
            return config.kafka().bootstrapServers();
        }

        @Override
        String keys(TailraceConfig config, boolean several) {
            return "kafka.bootstrap-servers";
        }

        @Override
        Optional<String> ask(TailraceConfig config) {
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
                    // Or the close waits for the answer that does not come.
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
    };

    private static final String SILENT = " does not answer. Is it running?";

    private static final Duration PATIENCE = Duration.ofSeconds(5);

    private final String title;

    Server(String title) {
        this.title = title;
    }

    private static String silent(KafkaConfig kafka) {
        return KafkaErrors.diagnose(kafka).map(why -> " cannot be used: " + why).orElse(SILENT);
    }

    String title() {
        return title;
    }

    abstract String place(TailraceConfig config);

    /** Where {@link #place} is configured. */
    abstract String keys(TailraceConfig config, boolean several);

    /** What follows the name of a server that cannot be used. */
    abstract Optional<String> ask(TailraceConfig config);

    /**
     * A sentence with its address and the keys to change; empty when it answers.
     *
     * @param config with one source if the database is asked
     * @param several whether the file has more than that one
     */
    Optional<String> problem(TailraceConfig config, boolean several, String file) {
        return ask(config)
                .map(end -> "%s at %s (%s in %s)%s".formatted(title, place(config), keys(config, several), file, end));
    }

    /** The same of each source, where it is a matter of sources. */
    List<String> problems(TailraceConfig config, boolean several, String file) {
        List<TailraceConfig> each = this == POSTGRES ? config.eachSource() : List.of(config);
        return each.stream()
                .flatMap(one -> problem(one, several, file).stream())
                .toList();
    }
}
