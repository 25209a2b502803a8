package io.tailrace.benchmarks.spring;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.boot.config.DbSchedulerCustomizer;
import com.github.kagkarlsson.scheduler.serializer.Serializer;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import io.tailrace.benchmarks.contender.BenchmarkDatabase;
import io.tailrace.benchmarks.contender.ContenderPipeline;
import io.tailrace.benchmarks.contender.FlakyRows;
import io.tailrace.benchmarks.contender.PollerSettings;
import io.tailrace.benchmarks.contender.ServerAddresses;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import org.springframework.context.annotation.Bean;
import tools.jackson.databind.json.JsonMapper;

/**
 * A Spring Boot service with db-scheduler's starter, and the lock-and-fetch polling that its guide recommends for
 * throughput. The handler's effect and the task's completion are separate transactions, so a crash can repeat an effect.
 */
public final class DbSchedulerService implements ContenderPipeline {

    /** For polling and heartbeats. */
    private static final int EXTRA_CONNECTIONS = 4;

    private final BootApplication application;

    /** @param settings the keys of {@link PollerSettings} */
    public DbSchedulerService(ServerAddresses servers, BenchmarkDatabase database, Map<String, String> settings) {
        PollerSettings poller = PollerSettings.of(settings);
        Map<String, Object> properties = Map.of(
                "tailrace.enabled", "false",
                "spring.datasource.hikari.maximum-pool-size", poller.threads() + EXTRA_CONNECTIONS,
                "db-scheduler.scheduler-name", "bench",
                "db-scheduler.threads", poller.threads(),
                "db-scheduler.polling-interval", poller.pollInterval().toString(),
                "db-scheduler.polling-strategy", "lock-and-fetch",
                "db-scheduler.polling-strategy-lower-limit-fraction-of-threads", "1.0",
                "db-scheduler.polling-strategy-upper-limit-fraction-of-threads", "4.0");
        application = new BootApplication(Reminders.class, servers.jdbcUrl(database), properties);
    }

    @Override
    public void start() {
        application.start();
    }

    /** Only checks that the scheduler runs. The harness counts the effects in their table. */
    @Override
    public long delivered() {
        if (!application.bean(Scheduler.class).getSchedulerState().isStarted()) {
            throw new IllegalStateException("benchmark aborted: db-scheduler has not started");
        }
        return 0;
    }

    @Override
    public void close() {
        application.close();
    }

    /** The task, and JSON in place of Java's serialization. */
    static class Reminders {

        @Bean
        Task<Order> sendReminder(Effects effects) {
            return Tasks.oneTime("send-reminder", Order.class)
                    .onFailure(FlakyRows.retries(Duration.ofMinutes(5)))
                    .execute((instance, context) -> {
                        // The instance is named key/number.
                        String id = instance.getId();
                        effects.write(
                                instance.getData(),
                                id.substring(0, id.lastIndexOf('/')),
                                context.getExecution().consecutiveFailures + 1);
                    });
        }

        @Bean
        DbSchedulerCustomizer jsonPayloads(JsonMapper mapper) {
            return new DbSchedulerCustomizer() {
                @Override
                public Optional<Serializer> serializer() {
                    return Optional.of(new JsonSerializer(mapper));
                }
            };
        }
    }

    /** Uses Boot's mapper, as Tailrace's service does. */
    private record JsonSerializer(JsonMapper mapper) implements Serializer {

        @Override
        public byte[] serialize(Object data) {
            return mapper.writeValueAsBytes(data);
        }

        @Override
        public <T> T deserialize(Class<T> type, byte[] bytes) {
            return mapper.readValue(bytes, type);
        }
    }
}
