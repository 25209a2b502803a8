package io.tailrace.runtime;

import io.micrometer.core.instrument.MeterRegistry;
import io.micrometer.core.instrument.composite.CompositeMeterRegistry;
import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.TailraceClient;
import io.tailrace.client.trace.Tracing;
import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.ExecutorChecks;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.payload.RoundTrip;
import io.tailrace.kafka.client.KafkaPropertiesValidator;
import io.tailrace.kafka.client.ReloadingCredentials;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.Sessions;
import io.tailrace.runtime.config.ConfigCustomizer;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.config.SettingsLog;
import io.tailrace.runtime.config.TextFile;
import io.tailrace.runtime.parts.ConfigReloader;
import io.tailrace.runtime.parts.PartLibraries;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.runtime.parts.RunningParts;
import io.tailrace.schema.SchemaUpdate;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Clock;
import java.util.ArrayList;
import java.util.EnumSet;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.Properties;
import java.util.Set;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.UnaryOperator;
import org.jspecify.annotations.Nullable;

/**
 * Runs an executor, and optionally the engine and the router, inside an application. Unless it has nothing to handle, it
 * keeps the JVM alive until it is closed. It opens no port, handles no signal and never ends the JVM. Thread-safe.
 *
 * <p>A start throws {@link InvalidConfigException} or {@link StartRefused} if an operator must act. Only {@link Builder#migrate} changes the schema.
 */
public final class Tailrace implements AutoCloseable {

    private final TailraceConfig config;
    private final Handlers handlers;
    private final RunningParts parts;
    private final @Nullable Tracing tracing;
    private final @Nullable ConfigReloader reloader;
    private final AtomicBoolean closed = new AtomicBoolean();
    private final StopSignal stopped = new StopSignal();

    /** Holds this instance's meters, so that they can be removed from the application's registry. */
    private final CompositeMeterRegistry meters = new CompositeMeterRegistry();

    private volatile boolean engineStuck;

    private Tailrace(Builder settings) {
        config = settings.config;
        settings.parts.forEach(part -> PartLibraries.require(part, Tailrace.class.getClassLoader()));
        ReloadingCredentials.allowConfiguredOAuth(config.kafka());
        SettingsLog.warn(config, settings.handlers.names());
        tracing = settings.handlers.tracing().orElse(null);
        handlers = settings.handlers;
        meters.add(settings.registry);
        try {
            TailraceConfig effective = settings.parts.isEmpty()
                    ? config
                    : settings.adjustment.apply(DeclaredSettings.apply(config, settings.handlers));
            SettingsLog.origins(effective);
            List<Part> created = settings.parts.stream()
                    .map(type ->
                            type.create(effective, settings.handlers, meters, settings.clock, () -> engineStuck = true))
                    .toList();
            parts = new RunningParts(created, RunningParts.stopTimeout(effective)).startChecked(effective);
        } catch (RuntimeException e) {
            meters.clear();
            throw e;
        }
        Path file = settings.file;
        reloader = file == null
                ? null
                : new ConfigReloader(
                        () -> TextFile.read(file),
                        text -> ConfigFile.read(file.toString(), text, settings.customizer),
                        config,
                        parts::reload,
                        ConfigReloader.POLL_INTERVAL);
        if (settings.keepAlive
                && settings.parts.stream()
                        .anyMatch(part -> part != PartType.EXECUTOR || executorHasWork(config, settings.handlers))) {
            Thread keepAlive = new Thread(this::awaitClose, "tailrace-keep-alive");
            keepAlive.setDaemon(false);
            keepAlive.start();
        }
    }

    private static boolean executorHasWork(TailraceConfig config, Handlers handlers) {
        return !handlers.names().isEmpty()
                || !handlers.events().subscriptions().isEmpty()
                || !handlers.schedules().isEmpty()
                || !config.schedules().isEmpty()
                || InboundConfig.isConfigured(config)
                || !config.executor().webhooks().isEmpty()
                || !config.subscriptionWebhooks().isEmpty();
    }

    /** All other threads are daemons, so that one that is stuck cannot outlast {@link #close}. */
    private void awaitClose() {
        try {
            stopped.awaitStop();
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Starts an executor from a YAML file. */
    public static Tailrace start(Path file, CommandHandler... handlers) {
        return builder(file).handlers(Handlers.of(handlers)).start();
    }

    /** Reads a YAML file. Its routes are reloaded when it changes. */
    public static Builder builder(Path file) {
        return builder(file, _ -> {});
    }

    /** Reads a YAML file and lets the application add settings, such as its connections. */
    public static Builder builder(Path file, ConfigCustomizer customizer) {
        return new Builder(ConfigFile.read(file.toString(), ConfigFile.readText(file), customizer), file, customizer);
    }

    /** Reads flat keys. Brackets hold list indexes and names with dots, as in {@code router.routes.rules[0].topic}. */
    public static Builder builder(Properties properties) {
        return builder(ConfigFile.read(properties));
    }

    public static Builder builder(TailraceConfig config) {
        return new Builder(config, null, _ -> {});
    }

    /** Returns a client for the tables of the first source. */
    public TailraceClient client() {
        return TailraceClient.builder()
                .json(RoundTrip.writer(handlers))
                .tables(config.sources().getFirst().tables())
                .tracing(tracing)
                .outboxMode(config.outbox().mode())
                .build();
    }

    /** Returns the health by part name, in pipeline order. A failed part stays failed; the application must watch for that. */
    public Map<String, Health> health() {
        Map<String, Health> health = new LinkedHashMap<>();
        parts.all().forEach(part -> health.put(part.name(), part.health()));
        if (engineStuck) {
            health.put("engine", new Health(Health.State.FAILED, "Debezium did not stop; restart the process"));
        }
        return health;
    }

    /** Waits for running handlers, stops all parts and removes their meters. */
    @Override
    public void close() {
        if (closed.compareAndSet(false, true)) {
            if (reloader != null) {
                reloader.close();
            }
            parts.close();
            stopped.stop();
            // Closing would also close the application's registry.
            meters.clear();
        }
    }

    /** Selects what to run. Each {@link #start} creates new parts. Not thread-safe. */
    public static final class Builder {
        private final TailraceConfig config;
        private final @Nullable Path file;
        private final ConfigCustomizer customizer;
        private final Set<PartType> parts = EnumSet.of(PartType.EXECUTOR);
        private Clock clock = Clock.systemUTC();
        private Handlers handlers = Handlers.none();
        private MeterRegistry registry = new SimpleMeterRegistry();
        private boolean keepAlive = true;
        private UnaryOperator<TailraceConfig> adjustment = UnaryOperator.identity();

        private Builder(TailraceConfig config, @Nullable Path file, ConfigCustomizer customizer) {
            this.config = Objects.requireNonNull(config);
            this.file = file;
            this.customizer = customizer;
        }

        public TailraceConfig config() {
            return config;
        }

        /** Replaces the default, which is the executor alone. */
        public Builder parts(PartType... selected) {
            parts.clear();
            parts.addAll(List.of(selected));
            return this;
        }

        public Builder handlers(Handlers selected) {
            handlers = Objects.requireNonNull(selected);
            return this;
        }

        public Builder meterRegistry(MeterRegistry target) {
            registry = Objects.requireNonNull(target);
            return this;
        }

        /** With false, the JVM may exit while the parts run, as a batch program's does when {@code main} returns. */
        public Builder keepAlive(boolean enabled) {
            keepAlive = enabled;
            return this;
        }

        /** Changes the configuration that the parts get, after the handlers' declarations were added to it. */
        public Builder adjust(UnaryOperator<TailraceConfig> change) {
            adjustment = Objects.requireNonNull(change);
            return this;
        }

        /** Returns the reasons for which a start would be refused, as far as they can be found without a server. */
        public List<String> problems() {
            List<String> problems = new ArrayList<>();
            Consumer<Runnable> collect = check -> {
                try {
                    check.run();
                } catch (StartRefused refused) {
                    problems.add(String.valueOf(refused.getMessage()));
                }
            };
            parts.forEach(part -> collect.accept(() -> PartLibraries.require(part, Tailrace.class.getClassLoader())));
            if (!parts.isEmpty()) {
                ReloadingCredentials.allowConfiguredOAuth(config.kafka());
                collect.accept(() -> KafkaPropertiesValidator.requireValid(config.kafka()));
            }
            if (parts.contains(PartType.EXECUTOR)) {
                collect.accept(() -> ExecutorChecks.of(DeclaredSettings.apply(config, handlers), handlers, clock)
                        .forEach(collect));
            }
            return problems.stream().distinct().toList();
        }

        /**
         * Installs or upgrades the schema of each source now, as the configured user.
         *
         * @throws StartRefused if a database cannot be reached or migrated
         */
        public Builder migrate() {
            for (TailraceConfig single : config.eachSource()) {
                try (Connection connection =
                        Sessions.of(single.source(), SessionPurpose.SCHEMA).open()) {
                    SchemaUpdate.of(single).run(connection);
                } catch (SQLException | StartRefused e) {
                    throw new StartRefused("source %s cannot be migrated: %s"
                            .formatted(single.source().name(), e.getMessage()));
                }
            }
            return this;
        }

        Builder clock(Clock testClock) {
            clock = testClock;
            return this;
        }

        /** Starts the parts. If a server is down, this returns after a bounded wait and the parts keep trying. */
        public Tailrace start() {
            return new Tailrace(this);
        }
    }
}
