package io.tailrace.spring;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.DriverProperties;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Properties;
import java.util.Set;
import java.util.function.Supplier;
import javax.sql.DataSource;
import org.jspecify.annotations.Nullable;
import org.springframework.boot.autoconfigure.service.connection.ConnectionDetails;
import org.springframework.boot.context.properties.bind.Bindable;
import org.springframework.boot.context.properties.bind.Binder;

/**
 * Copies the PostgreSQL and Kafka addresses and credentials that Spring Boot knows into Tailrace's configuration.
 *
 * <p>Details from Spring's properties apply if the file has no address. Any other details, such as a service connection,
 * replace the file's address and credentials, so that a test never reaches the servers of a production file.
 */
final class SpringConnections {
    private static final Map<String, String> ADDRESS_KEYS =
            Map.of("PGHOST", "host", "PGPORT", "port", "PGDBNAME", "database");
    private static final Set<String> LOGIN_KEYS =
            Set.of("user", "password", "sslmode", "sslrootcert", "sslcert", "sslkey", "sslpassword");
    private static final String KAFKA_SECURITY = SpringKafkaClient.SECURITY;

    private SpringConnections() {}

    /** Fills the section {@code source}. */
    static void addJdbc(
            Map<String, Object> root,
            ConnectionDetails details,
            String url,
            @Nullable String user,
            @Nullable String password,
            DataSource pool) {
        if (root.get("sources") instanceof List<?> list
                && list.size() == 1
                && !root.containsKey("source")
                && !isFromProperties(details)) {
            root.remove("sources");
            root.put("source", copy(list.getFirst()));
        }
        Map<String, Object> source = copy(root.get("source"));
        if (!isFromProperties(details)) {
            source.keySet()
                    .removeIf(key ->
                            ADDRESS_KEYS.containsValue(key) || LOGIN_KEYS.contains(key) || key.equals("properties"));
        }
        if (hasAddress(root, source)) {
            return;
        }
        var own = new PoolSettings(pool);
        String ownUrl = own.url();
        // The pool's own properties, such as spring.datasource.hikari.username, override the general ones.
        Properties driver = isFromProperties(details) && ownUrl != null
                ? own.parse(ownUrl, either(own.user(), user), either(own.password(), password))
                : null;
        fillSource(root, source, driver == null ? own.parse(url, user, password) : driver, own);
    }

    /** Takes a missing address from a data source that the application has built itself. */
    static void addJdbcOfPool(Map<String, Object> root, Supplier<DataSource> chosen) {
        Map<String, Object> source = copy(root.get("source"));
        if (hasAddress(root, source)) {
            return;
        }
        var own = new PoolSettings(chosen.get());
        String url = own.url();
        if (url != null) {
            fillSource(root, source, own.parse(url, own.user(), own.password()), own);
        }
    }

    private static @Nullable String either(@Nullable String first, @Nullable String second) {
        return first == null ? second : first;
    }

    private static boolean hasAddress(Map<String, Object> root, Map<String, Object> source) {
        return root.containsKey("sources") || ADDRESS_KEYS.values().stream().anyMatch(source::containsKey);
    }

    private static void fillSource(
            Map<String, Object> root, Map<String, Object> source, @Nullable Properties driver, PoolSettings pool) {
        if (driver == null || driver.containsKey("socketFactory")) {
            // The URL may contain a password.
            throw new StartRefused(
                    "the DataSource's URL is not a jdbc:postgresql URL without a socketFactory: set source.host, source.database and source.user under tailrace");
        }
        if (driver.getProperty("ssl", "false").matches("(?i)true|")) {
            driver.putIfAbsent("sslmode", "verify-full");
        }
        if (source.containsKey("user")) {
            driver.remove("password");
        } else if (!source.containsKey("password") && driver.containsKey("user")) {
            source.put("user", pool.follow(driver, "user"));
            source.put("password", pool.follow(driver, "password"));
        }
        putHosts(source, driver);
        Map<String, Object> properties = copy(source.get("properties"));
        for (String name : driver.stringPropertyNames()) {
            String value = escape(driver.getProperty(name));
            if (ADDRESS_KEYS.containsKey(name) || LOGIN_KEYS.contains(name)) {
                source.putIfAbsent(ADDRESS_KEYS.getOrDefault(name, name), value);
            } else if (DriverProperties.validate(name, driver.stringPropertyNames())
                    .isEmpty()) {
                properties.putIfAbsent(name, value);
            }
        }
        if (source.getOrDefault("sslrootcert", "").equals("")) {
            // The driver's default, with which the application itself connects.
            source.putIfAbsent("sslmode", "prefer");
        }
        source.put("properties", properties);
        root.put("source", source);
    }

    /** In a list of hosts, each has its port beside it, except that the last takes the key {@code port}. */
    private static void putHosts(Map<String, Object> source, Properties driver) {
        String[] hosts = driver.getProperty("PGHOST", "").split(",", -1);
        String[] ports = driver.getProperty("PGPORT", "").split(",", -1);
        for (int i = 0; i < hosts.length - 1; i++) {
            hosts[i] += ":" + ports[Math.min(i, ports.length - 1)];
        }
        source.put("host", escape(String.join(",", hosts)));
        source.put("port", ports[ports.length - 1]);
    }

    /** Fills the section {@code kafka}. The other clients are the consumer and the producer. */
    static void addKafka(
            Map<String, Object> root,
            ConnectionDetails details,
            SpringKafkaClient admin,
            Supplier<List<SpringKafkaClient>> others,
            Binder binder) {
        Map<String, Object> kafka = copy(root.get("kafka"));
        Map<String, Object> properties = copy(kafka.get("properties"));
        if (!isFromProperties(details)) {
            properties.keySet().removeIf(name -> name.matches(KAFKA_SECURITY));
        } else if (kafka.containsKey("bootstrap-servers")) {
            return;
        }
        SpringKafkaClient client =
                isFromProperties(details) ? admin.completedBy(others.get(), properties.keySet(), binder) : admin;
        client.properties().forEach((name, value) -> properties.putIfAbsent(name, escape(value)));
        kafka.put("bootstrap-servers", String.join(",", client.servers()));
        kafka.put("properties", properties);
        root.put("kafka", kafka);
    }

    /** Takes a missing address from {@code spring.kafka}, which Boot itself reads only with Spring Kafka. */
    static void addKafkaOfProperties(Map<String, Object> root, Binder binder) {
        Map<String, Object> kafka = copy(root.get("kafka"));
        if (kafka.containsKey("bootstrap-servers")) {
            return;
        }
        var servers = binder.bind("spring.kafka.bootstrap-servers", Bindable.listOf(String.class));
        if (!servers.isBound()) {
            return;
        }
        var texts = Bindable.mapOf(String.class, String.class);
        if (binder.bind("spring.kafka.ssl", texts).isBound()) {
            throw new StartRefused(
                    "spring.kafka.ssl is read only with Spring Kafka: add it, or set tailrace.kafka.properties.ssl.* instead");
        }
        Map<String, String> security = new SpringKafkaClient(
                        servers.get(),
                        binder.bind("spring.kafka.security.protocol", String.class)
                                .orElse(null),
                        null,
                        binder.bind("spring.kafka.properties", texts).orElseGet(Map::of))
                .properties();
        Map<String, Object> properties = copy(kafka.get("properties"));
        security.forEach((name, value) -> properties.putIfAbsent(name, escape(value)));
        kafka.put("bootstrap-servers", escape(String.join(",", servers.get())));
        kafka.put("properties", properties);
        root.put("kafka", kafka);
    }

    /** Boot's property adapters are not public. */
    private static boolean isFromProperties(ConnectionDetails details) {
        return details.getClass().getName().matches("org\\.springframework\\.boot\\..*\\.Properties\\w+");
    }

    /** Spring has resolved its placeholders already. */
    private static String escape(String value) {
        return value.replace("${", "$${");
    }

    private static Map<String, Object> copy(@Nullable Object section) {
        Map<String, Object> copy = new LinkedHashMap<>();
        if (section instanceof Map<?, ?> map) {
            map.forEach((key, value) -> copy.put(String.valueOf(key), value));
        } else if (section != null && !section.equals("")) {
            throw new StartRefused(
                    "source, kafka and their properties in tailrace.config must contain keys, not a value or a list");
        }
        return copy;
    }
}
