package io.tailrace.spring.dev;

import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.stream.Stream;
import javax.sql.DataSource;
import org.springframework.beans.factory.annotation.AnnotatedBeanDefinition;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;
import org.springframework.boot.context.properties.source.ConfigurationPropertySources;
import org.springframework.core.env.Environment;
import org.springframework.core.type.MethodMetadata;
import org.springframework.util.ClassUtils;

/** Finds the database and Kafka that an application has given to Spring, and the properties that replace them. */
record OwnServers(Environment environment, ConfigurableListableBeanFactory beans) {
    private static final List<String> URLS = List.of(
            "spring.datasource.url", "spring.datasource.hikari.jdbc-url", "spring.flyway.url", "spring.liquibase.url");
    private static final List<String> USERS =
            List.of("spring.datasource.hikari.username", "spring.flyway.user", "spring.liquibase.user");
    private static final List<String> PASSWORDS =
            List.of("spring.datasource.hikari.password", "spring.flyway.password", "spring.liquibase.password");
    private static final List<String> BROKERS = kafkaKeys("bootstrap-servers", "properties.bootstrap.servers");
    private static final List<String> PROTOCOLS = kafkaKeys("security.protocol", "properties.security.protocol");
    private static final List<String> CONNECTION_DETAILS = List.of(
            "org.springframework.boot.jdbc.autoconfigure.JdbcConnectionDetails",
            "org.springframework.boot.kafka.autoconfigure.KafkaConnectionDetails");

    /** Names a property with a server's address. */
    Optional<String> property() {
        return Stream.concat(URLS.stream(), BROKERS.stream())
                .filter(this::isSet)
                .findFirst();
    }

    /** Names a DataSource bean that the application defines. It may or may not follow Boot's properties. */
    Optional<String> dataSource() {
        return ownBeans(DataSource.class).findFirst();
    }

    /** Names a connection that no property can replace, such as one of Docker Compose or Testcontainers. */
    Optional<String> fixedConnection() {
        ClassLoader loader = beans.getBeanClassLoader();
        return CONNECTION_DETAILS.stream()
                .filter(type -> ClassUtils.isPresent(type, loader))
                .flatMap(type -> ownBeans(ClassUtils.resolveClassName(type, loader)))
                .findFirst()
                .or(() -> Optional.of("spring.datasource.jndi-name").filter(this::isSet));
    }

    /** Returns the properties that lead Boot's pool, migration tools and Kafka clients to the local servers. */
    Map<String, Object> replacedBy(ServersProcess.Addresses local) {
        String password = local.login().password();
        Map<String, Object> properties = new HashMap<>();
        properties.put("spring.datasource.url", local.jdbcUrl());
        properties.put("spring.datasource.username", "postgres");
        properties.put("spring.datasource.password", password);
        properties.put("spring.datasource.driver-class-name", "org.postgresql.Driver");
        properties.put("spring.kafka.bootstrap-servers", local.kafka());
        Map.of(
                        URLS,
                        local.jdbcUrl(),
                        USERS,
                        "postgres",
                        PASSWORDS,
                        password,
                        BROKERS,
                        local.kafka(),
                        PROTOCOLS,
                        "PLAINTEXT")
                .forEach((keys, value) -> keys.stream().filter(this::isSet).forEach(key -> properties.put(key, value)));
        for (String tool : List.of("spring.flyway.", "spring.liquibase.")) {
            if (isSet(tool + "url")) {
                properties.put(tool + "user", "postgres");
            }
        }
        return properties;
    }

    /** Resolves no placeholders, because those for production have no value here. */
    private boolean isSet(String key) {
        return new Binder(ConfigurationPropertySources.get(environment))
                .bind(key, Bindable.listOf(String.class))
                .isBound();
    }

    private Stream<String> ownBeans(Class<?> type) {
        return Stream.of(beans.getBeanNamesForType(type, true, false))
                .filter(name -> !isAutoConfigured(name))
                .map(name -> "the bean " + name);
    }

    private boolean isAutoConfigured(String name) {
        if (beans.containsBeanDefinition(name)
                && beans.getBeanDefinition(name) instanceof AnnotatedBeanDefinition bean) {
            MethodMetadata method = bean.getFactoryMethodMetadata();
            return method != null && method.getDeclaringClassName().startsWith("org.springframework.boot.");
        }
        return false;
    }

    private static List<String> kafkaKeys(String... names) {
        return Stream.of("", "admin.", "consumer.", "producer.", "streams.")
                .flatMap(client -> Stream.of(names).map(name -> "spring.kafka." + client + name))
                .toList();
    }
}
