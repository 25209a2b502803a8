package io.tailrace.benchmarks.contender;

import com.github.kagkarlsson.scheduler.Scheduler;
import com.github.kagkarlsson.scheduler.SchedulerName;
import com.github.kagkarlsson.scheduler.logging.LogLevel;
import com.github.kagkarlsson.scheduler.serializer.Serializer;
import com.github.kagkarlsson.scheduler.task.ExecutionContext;
import com.github.kagkarlsson.scheduler.task.Task;
import com.github.kagkarlsson.scheduler.task.TaskInstance;
import com.github.kagkarlsson.scheduler.task.VoidExecutionHandler;
import com.github.kagkarlsson.scheduler.task.helper.OneTimeTask;
import com.github.kagkarlsson.scheduler.task.helper.Tasks;
import com.zaxxer.hikari.HikariConfig;
import com.zaxxer.hikari.HikariDataSource;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import java.util.Optional;
import java.util.concurrent.atomic.AtomicLong;

/**
 * Runs commands as one-time tasks of db-scheduler, with the lock-and-fetch polling that its guide recommends for
 * throughput. The handler's effect and the task's completion are separate transactions, because the scheduler does not
 * share one.
 */
final class DbSchedulerPipeline implements ContenderPipeline {

    private static final Duration RETRY_DELAY = Duration.ofSeconds(10);

    private final AtomicLong done = new AtomicLong();
    private final HikariDataSource pool;
    private final Scheduler scheduler;

    DbSchedulerPipeline(String jdbcUrl, PollerSettings settings, Optional<Noise> noise) {
        HikariConfig connections = new HikariConfig();
        connections.setJdbcUrl(jdbcUrl);
        // Extra connections for polling and heartbeats.
        connections.setMaximumPoolSize(settings.threads() + 4);
        this.pool = new HikariDataSource(connections);
        List<Task<?>> tasks = new ArrayList<>();
        tasks.add(task(CommandWork.NAME, (instance, context) -> run(instance, context, noise)));
        noise.ifPresent(noisy -> {
            tasks.add(task(Noise.HANGING, (_, _) -> noisy.hang()));
            tasks.add(task(Noise.WEBHOOK, (instance, _) -> noisy.post(instance.getData())));
        });
        this.scheduler = Scheduler.create(pool, tasks)
                .schedulerName(new SchedulerName.Fixed("bench"))
                .threads(settings.threads())
                .pollingInterval(settings.pollInterval())
                .pollUsingLockAndFetch(1.0, 4.0)
                .serializer(new PassThroughSerializer())
                .failureLogging(LogLevel.DEBUG, false)
                .build();
    }

    @Override
    public void start() {
        scheduler.start();
    }

    @Override
    public long delivered() {
        return done.get();
    }

    @Override
    public void close() {
        try (pool) {
            scheduler.stop();
        }
    }

    private static OneTimeTask<byte[]> task(String name, VoidExecutionHandler<byte[]> body) {
        return Tasks.oneTime(name, byte[].class)
                .onFailure(FlakyRows.retries(RETRY_DELAY))
                .execute(body);
    }

    private void run(TaskInstance<byte[]> instance, ExecutionContext context, Optional<Noise> noise) {
        // The instance is named key/number.
        String key = instance.getId().substring(0, instance.getId().lastIndexOf('/'));
        if (key.startsWith(Noise.FAILING_KEY)) {
            throw new IllegalStateException("the tenant's receiver is unavailable");
        }
        noise.ifPresent(noisy -> noisy.delayIfSlow(key));
        FlakyRows.failIfDue(key, RowNumber.find(instance.getData()), context.getExecution().consecutiveFailures + 1);
        try (Connection connection = pool.getConnection()) {
            CommandWork.run(connection, instance.getData(), key);
        } catch (SQLException e) {
            throw new IllegalStateException(e);
        }
        done.incrementAndGet();
    }

    /** Payloads are bytes already. */
    private static final class PassThroughSerializer implements Serializer {

        @Override
        public byte[] serialize(Object data) {
            return (byte[]) data;
        }

        @Override
        public <T> T deserialize(Class<T> type, byte[] bytes) {
            return type.cast(bytes);
        }
    }
}
