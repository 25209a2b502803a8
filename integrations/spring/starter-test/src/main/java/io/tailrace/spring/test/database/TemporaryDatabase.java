package io.tailrace.spring.test.database;

import io.tailrace.spring.test.OfflineConfiguration;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import org.springframework.beans.factory.support.BeanDefinitionRegistry;
import org.springframework.beans.factory.support.BeanDefinitionRegistryPostProcessor;
import org.springframework.beans.factory.support.RootBeanDefinition;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.boot.test.context.SpringBootContextLoader;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.MapPropertySource;
import org.springframework.core.env.MutablePropertySources;
import org.springframework.test.context.ContextConfigurationAttributes;
import org.springframework.test.context.ContextCustomizer;
import org.springframework.test.context.ContextCustomizerFactory;
import org.springframework.test.context.MergedContextConfiguration;
import org.springframework.util.ClassUtils;

/** Prepares the context of each Spring Boot test. All instances are equal, so that Spring can reuse contexts. */
record TemporaryDatabase() implements ContextCustomizerFactory, ContextCustomizer {
    private static final System.Logger LOG = System.getLogger(TemporaryDatabase.class.getName());

    /** Set by {@code @TailracePipelineTest}, which brings its own servers. */
    private static final String PIPELINE_TEST = "io.tailrace.pipeline-test";

    private static final String PARTS = "tailrace.parts";

    /** The values of {@code tailrace.test.database}. */
    enum Choice {
        TEMPORARY,
        CONFIGURED
    }

    @Override
    public ContextCustomizer createContextCustomizer(Class<?> test, List<ContextConfigurationAttributes> attributes) {
        return this;
    }

    @Override
    public void customizeContext(ConfigurableApplicationContext context, MergedContextConfiguration test) {
        if (test.getContextLoader() instanceof SpringBootContextLoader) {
            // Runs after all other customizers have added their properties, and before any condition reads them.
            context.addBeanFactoryPostProcessor(
                    (BeanDefinitionRegistryPostProcessor) registry -> prepare(context, registry));
        }
    }

    private static void prepare(ConfigurableApplicationContext context, BeanDefinitionRegistry registry) {
        ConfigurableEnvironment environment = context.getEnvironment();
        MutablePropertySources sources = environment.getPropertySources();
        if (environment.containsProperty(PIPELINE_TEST)
                || Binder.get(environment)
                                .bind("tailrace.test.database", Choice.class)
                                .orElse(null)
                        == Choice.CONFIGURED) {
            return;
        }
        var given = new GivenProperties(environment);
        // Test slices would otherwise look for H2.
        Map<String, Object> forced = new HashMap<>(Map.of("spring.test.database.replace", "NONE"));
        Map<String, Object> defaults = new HashMap<>();
        if (given.inlined(DatabaseProperties.URL).map(JdbcUrls::startsContainer).orElse(true)) {
            defaults.put("tailrace.migrate", "true");
        }
        boolean hasRuntime = ClassUtils.isPresent("io.tailrace.runtime.Tailrace", context.getClassLoader());
        if (!hasRuntime) {
            defaults.put("tailrace.namespace", "test");
        }
        if (hasRuntime
                && given.isSetByTest(PARTS)
                && !environment.getProperty(PARTS, "").isBlank()) {
            registry.registerBeanDefinition("tailraceSourceOfPool", new RootBeanDefinition(SourceOfPool.class));
        } else {
            LOG.log(
                    System.Logger.Level.INFO,
                    "Tailrace starts no parts in this test. Handlers run with @TailraceTest and drain(), or with @TailracePipelineTest."
                            + " Kafka listeners start only if the test brings a broker.");
            sources.addFirst(new ListenerProperties(given, context.getBeanFactory()));
            forced.put(PARTS, "");
            forced.put("tailrace.outbox.mode", "table");
            registry.registerBeanDefinition(
                    OfflineConfiguration.class.getName(), new RootBeanDefinition(OfflineConfiguration.class));
        }
        // The child in a hierarchy of contexts inherits its parent's database.
        DatabaseProperties database = sources.get(DatabaseProperties.NAME) instanceof DatabaseProperties inherited
                ? inherited
                : new DatabaseProperties(given, context.getBeanFactory());
        sources.addFirst(database);
        sources.addFirst(new MapPropertySource("tailraceTestSettings", forced));
        sources.addLast(new MapPropertySource("tailraceTestDefaults", defaults));
        ConfigurationPropertySources.attach(environment);
        registry.registerBeanDefinition(
                "tailraceDataSourceGuard",
                new RootBeanDefinition(DataSourceGuard.class, () -> new DataSourceGuard(database)));
    }
}
