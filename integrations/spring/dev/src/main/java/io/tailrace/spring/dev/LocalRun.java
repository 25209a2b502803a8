package io.tailrace.spring.dev;

import io.tailrace.contract.StartRefused;
import io.tailrace.spring.MigrationGuard;
import io.tailrace.spring.TailraceTemplate;
import java.nio.file.Path;
import java.util.HashMap;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.apache.commons.logging.Log;
import org.apache.commons.logging.LogFactory;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.factory.support.DefaultSingletonBeanRegistry;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.context.event.ApplicationPreparedEvent;
import org.springframework.boot.logging.LogLevel;
import org.springframework.boot.logging.LoggingSystem;
import org.springframework.context.ApplicationListener;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.Environment;
import org.springframework.core.env.MapPropertySource;

/**
 * Decides whether an application gets local servers, and connects it to them. That happens when all beans are defined and
 * none is created, so that a DataSource or service connection of the application's own is known.
 */
final class LocalRun implements ApplicationListener<ApplicationPreparedEvent> {
    /** Not below {@code tailrace.}, because it is no setting. */
    static final String PIPELINE_TEST = "io.tailrace.pipeline-test";

    private static final String PROPERTIES = "tailraceLocalServers";

    /** The property sources of the local servers, of {@code @DynamicPropertySource} and of containers. */
    private static final Set<String> OF_THIS_RUN =
            Set.of(PROPERTIES, "Dynamic Test Properties", "testcontainersPropertySource");

    /** The logger of handlers' stack traces. */
    private static final String FAILURES = "tailrace.failures";

    private static final Log LOG = LogFactory.getLog(LocalRun.class);

    /** By data directory. DevTools does not reload this class, so the servers outlive a restart. */
    private static final Map<Path, Started> STARTED = new HashMap<>();

    private record Started(String settings, ServersProcess servers) {}

    @Override
    public void onApplicationEvent(ApplicationPreparedEvent event) {
        ConfigurableApplicationContext context = event.getApplicationContext();
        context.addBeanFactoryPostProcessor(beans -> {
            boolean hasTailrace = beans.getBeanNamesForType(TailraceTemplate.class, true, false).length > 0;
            boolean isPipelineTest = context.getEnvironment().containsProperty(PIPELINE_TEST);
            if (isPipelineTest && hasTailrace) {
                startForTest(context);
            } else if (isPipelineTest) {
                guard(
                        context,
                        "@TailracePipelineTest starts no servers while Tailrace is inactive, so check tailrace.enabled, and mark one of several data sources with @TailraceDataSource");
            } else if (hasTailrace && !Project.isTestOrBuildStep()) {
                startForRun(context, event.getSpringApplication().getMainApplicationClass());
            }
        });
    }

    private static void startForTest(ConfigurableApplicationContext context) {
        requireReplaceable(context, "@TailracePipelineTest");
        LocalSettings settings = new LocalSettings(context, "test");
        ServersProcess servers = ServersProcess.start(null, settings.forChild());
        // What is registered first is destroyed last.
        ((DefaultSingletonBeanRegistry) context.getBeanFactory())
                .registerDisposableBean("tailraceLocalServers", servers::close);
        connect(context, settings, servers.addresses());
    }

    private static void startForRun(ConfigurableApplicationContext context, @Nullable Class<?> mainClass) {
        Environment environment = context.getEnvironment();
        Boolean enabled = environment.getProperty("tailrace.dev.enabled", Boolean.class);
        if (Boolean.FALSE.equals(enabled)) {
            return;
        }
        Optional<Path> project = Project.of(mainClass);
        if (project.isEmpty()) {
            LOG.warn(
                    "Tailrace starts no local servers, because the application does not run from the classes of a Maven"
                            + " or Gradle project. Leave tailrace-spring-boot-dev out of the package; see docs/use/spring.md#local-runs.");
            return;
        }
        Optional<String> own = enabled == null ? ownServer(context) : Optional.empty();
        if (own.isPresent()) {
            LOG.info("Tailrace starts no local servers, because the application has " + own.get()
                    + ". Set tailrace.dev.enabled=true to use a local PostgreSQL and Kafka instead.");
            return;
        }
        requireReplaceable(context, "tailrace.dev.enabled");
        LocalSettings settings = new LocalSettings(context, "dev");
        // A database belongs to one namespace.
        Path data = project.get()
                .resolve(environment.getProperty("tailrace.dev.data", ".tailrace/local"))
                .resolve(settings.namespace())
                .normalize();
        ServersProcess.Addresses local = startOrReuse(data, settings.forChild()).addresses();
        connect(context, settings, local);
        // The address has the login's token, which must not reach the log's files and collectors.
        System.out.println("  Console     " + local.console());
    }

    /** Names the first property or bean with which the application chooses a database or Kafka. */
    static Optional<String> ownServer(ConfigurableApplicationContext context) {
        OwnServers own = new OwnServers(context.getEnvironment(), context.getBeanFactory());
        return own.property()
                .or(own::fixedConnection)
                .or(own::dataSource)
                .or(() -> new LocalSettings(context, "dev").ownServer());
    }

    private static void requireReplaceable(ConfigurableApplicationContext context, String request) {
        OwnServers own = new OwnServers(context.getEnvironment(), context.getBeanFactory());
        own.fixedConnection().ifPresent(connection -> {
            throw new StartRefused("%s asks for local servers, but %s connects to another server: remove one of the two"
                    .formatted(request, connection));
        });
        guard(
                context,
                "give it the URL ${spring.datasource.url} and the user ${spring.datasource.username} where you use "
                        + request);
    }

    private static void guard(ConfigurableApplicationContext context, String advice) {
        context.getBeanFactory()
                .addBeanPostProcessor(new MigrationGuard(
                        context.getBeanFactory(),
                        url -> isNamedIn(Set.of(PROPERTIES), context, url),
                        url -> toolsMayMigrate(context, url),
                        advice));
    }

    /** Outside a test, a further database is migrated as at any other start. It gets nothing of Tailrace's. */
    static boolean toolsMayMigrate(ConfigurableApplicationContext context, String url) {
        return !context.getEnvironment().containsProperty(PIPELINE_TEST) || isNamedIn(OF_THIS_RUN, context, url);
    }

    /** Whether one of these property sources has a URL of the same server. */
    private static boolean isNamedIn(Set<String> sources, ConfigurableApplicationContext context, String url) {
        return context.getEnvironment().getPropertySources().stream()
                .filter(source -> sources.contains(source.getName()))
                .flatMap(source -> source instanceof EnumerablePropertySource<?> listed
                        ? Stream.of(listed.getPropertyNames()).map(name -> String.valueOf(source.getProperty(name)))
                        : Stream.empty())
                .anyMatch(value -> serverOf(value).equals(serverOf(url)));
    }

    private static String serverOf(String url) {
        return url.replaceFirst("(?s)^jdbc:[^/]*//([^/?]*).*", "//$1");
    }

    private static synchronized ServersProcess startOrReuse(Path data, String settings) {
        Started earlier = STARTED.get(data);
        if (earlier != null) {
            if (earlier.settings().equals(settings) && earlier.servers().isAlive()) {
                return earlier.servers();
            }
            earlier.servers().close();
        }
        ServersProcess servers = ServersProcess.start(data, settings);
        STARTED.put(data, new Started(settings, servers));
        // These handlers run after the contexts are closed.
        SpringApplication.getShutdownHandlers().add(servers::close);
        return servers;
    }

    private static void connect(
            ConfigurableApplicationContext context, LocalSettings settings, ServersProcess.Addresses local) {
        Map<String, Object> properties =
                new OwnServers(context.getEnvironment(), context.getBeanFactory()).replacedBy(local);
        properties.putAll(settings.applyTo(local));
        context.getEnvironment().getPropertySources().addFirst(new MapPropertySource(PROPERTIES, properties));
        if (!context.getEnvironment().containsProperty("logging.level." + FAILURES)) {
            LoggingSystem.get(LocalRun.class.getClassLoader()).setLogLevel(FAILURES, LogLevel.DEBUG);
        }
        LOG.info("""
                Tailrace's local servers run.
                  PostgreSQL  %s?user=postgres
                  Password    in %s
                  Kafka       %s\
                """.formatted(local.database(), local.login().file(), local.kafka()));
    }
}
