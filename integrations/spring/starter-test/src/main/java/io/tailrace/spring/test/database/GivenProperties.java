package io.tailrace.spring.test.database;

import io.tailrace.spring.MigrationGuard;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.regex.Pattern;
import java.util.stream.Stream;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.bind.PropertySourcesPlaceholdersResolver;
import org.springframework.boot.context.properties.source.ConfigurationPropertyName;
import org.springframework.boot.context.properties.source.ConfigurationPropertySource;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.CompositePropertySource;
import org.springframework.core.env.ConfigurableEnvironment;
import org.springframework.core.env.EnumerablePropertySource;
import org.springframework.core.env.PropertySource;
import org.springframework.core.env.SystemEnvironmentPropertySource;
import org.springframework.test.context.support.TestPropertySourceUtils;

/** Reads the properties of an application and its test as they are without the starter's replacements. */
record GivenProperties(ConfigurableEnvironment environment) {
    private static final String INLINED = TestPropertySourceUtils.INLINED_PROPERTIES_PROPERTY_SOURCE_NAME;

    /** The sources of annotations, of {@code @DynamicPropertySource}, of containers, and of {@code TestPropertyValues}. */
    private static final Set<String> OF_TEST =
            Set.of(INLINED, "Dynamic Test Properties", "testcontainersPropertySource", "test");

    /** Returns the value in the test's annotation. */
    Optional<String> inlined(String key) {
        PropertySource<?> source = environment.getPropertySources().get(INLINED);
        Object value = source == null ? null : source.getProperty(key);
        return value == null ? Optional.empty() : Optional.of(resolve(value.toString()));
    }

    /** Whether the test sets the key, or a placeholder in its value. Asks for no dynamic value, which may start a container. */
    boolean isSetByTest(String key) {
        List<String> names = sources()
                .filter(GivenProperties::isOfTest)
                .flatMap(GivenProperties::names)
                .toList();
        String value = unresolved(key).orElse("");
        return names.stream().anyMatch(name -> name.equals(key) || isAddress(value, name));
    }

    /** Returns the values that the test gives to keys whose names end in "url". */
    Stream<String> urlsOfTest() {
        return sources()
                .flatMap(GivenProperties::names)
                .filter(name -> name.matches("(?i).*url") && isSetByTest(name))
                .map(this::effective);
    }

    /** A placeholder in the path or the parameters of a URL does not lead away from the configured server. */
    private static boolean isAddress(String value, String placeholder) {
        return value.matches("(?s)(jdbc:postgresql://[^/]*)?\\$\\{" + Pattern.quote(placeholder) + "[:}].*");
    }

    /** Returns the application's value. A placeholder without a value remains. */
    Optional<String> ofApplication(String key) {
        return unresolved(key).map(this::resolve);
    }

    /** Returns the value in effect, or an empty text. */
    String effective(String key) {
        return Binder.get(environment)
                .bind(ConfigurationPropertyName.adapt(key, '.'), Bindable.of(String.class))
                .orElseGet(() -> "");
    }

    /** Returns the application's properties whose value is a PostgreSQL URL. */
    Map<String, String> postgresUrls() {
        Map<String, String> all = new LinkedHashMap<>();
        for (PropertySource<?> source : applicationSources()) {
            names(source).forEach(name -> {
                String value = resolve(String.valueOf(source.getProperty(name)));
                all.putIfAbsent(name, value);
                if (source instanceof SystemEnvironmentPropertySource) {
                    all.putIfAbsent(name.toLowerCase(Locale.ROOT).replace('_', '.'), value);
                }
            });
        }
        all.values().removeIf(value -> !MigrationGuard.isPostgres(value));
        return all;
    }

    private Optional<String> unresolved(String key) {
        var name = ConfigurationPropertyName.adapt(key, '.');
        return applicationSources().stream()
                .flatMap(source -> Stream.ofNullable(ConfigurationPropertySource.from(source)))
                .flatMap(source -> Stream.ofNullable(source.getConfigurationProperty(name)))
                .map(property -> property.getValue().toString())
                .findFirst();
    }

    private String resolve(String value) {
        try {
            return String.valueOf(
                    new PropertySourcesPlaceholdersResolver(applicationSources()).resolvePlaceholders(value));
        } catch (RuntimeException circular) {
            // Spring reports it if the property is used.
            return value;
        }
    }

    private List<PropertySource<?>> applicationSources() {
        return sources().filter(source -> !isOfTest(source)).toList();
    }

    private Stream<PropertySource<?>> sources() {
        return environment.getPropertySources().stream()
                .filter(source -> !(source instanceof DatabaseProperties)
                        && !(source instanceof ListenerProperties)
                        && !ConfigurationPropertySources.isAttachedConfigurationPropertySource(source));
    }

    private static boolean isOfTest(PropertySource<?> source) {
        return OF_TEST.contains(source.getName());
    }

    private static Stream<String> names(PropertySource<?> source) {
        if (source instanceof CompositePropertySource composite) {
            return composite.getPropertySources().stream().flatMap(GivenProperties::names);
        }
        return source instanceof EnumerablePropertySource<?> listed
                ? Stream.of(listed.getPropertyNames())
                : Stream.empty();
    }
}
