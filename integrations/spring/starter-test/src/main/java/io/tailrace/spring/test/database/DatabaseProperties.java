package io.tailrace.spring.test.database;

import io.tailrace.spring.MigrationGuard;
import io.tailrace.testing.postgres.TestDatabase;
import java.net.URL;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.Supplier;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;
import org.springframework.beans.PropertyAccessorFactory;
import org.springframework.beans.factory.config.ConfigurableListableBeanFactory;
import org.springframework.core.env.EnumerablePropertySource;

/**
 * Replaces the application's PostgreSQL addresses and logins with those of the test's database. Values are computed on
 * use, so no server starts for a test that has a container, or no DataSource. Thread-safe.
 */
final class DatabaseProperties extends EnumerablePropertySource<GivenProperties> {
    static final String NAME = "tailraceTestDatabase";
    static final String URL = "spring.datasource.url";

    private static final String USER = "spring.datasource.username";
    private static final String PASSWORD = "spring.datasource.password";
    private static final String DRIVER = "spring.datasource.driver-class-name";

    private final ConfigurableListableBeanFactory beans;
    private final String configuredUrl;
    private final Map<String, Supplier<String>> values = new LinkedHashMap<>();

    /** The URLs of the embedded databases, by the name of the database that each replaces. */
    private final Map<String, String> embedded = new ConcurrentHashMap<>();

    private volatile boolean beansDefined;

    DatabaseProperties(GivenProperties given, ConfigurableListableBeanFactory beans) {
        super(NAME, given);
        this.beans = beans;
        this.configuredUrl = given.ofApplication(URL).orElse("");
        Map<String, String> urls = given.postgresUrls();
        // Another kind of database stays, and so do the migrations that belong to it.
        if (!configuredUrl.startsWith("jdbc:") || isContainerUrl() || MigrationGuard.isPostgres(configuredUrl)) {
            values.put(URL, () -> ofContainer("jdbcUrl").orElseGet(() -> embeddedFor(configuredUrl, configuredUrl)));
            values.put(USER, () -> ofContainer("username").orElse("postgres"));
            values.put(PASSWORD, () -> ofContainer("password").orElseGet(this::embeddedPassword));
            values.put(DRIVER, () -> "org.postgresql.Driver");
            followPool("spring.datasource.hikari.", "jdbc-url", "username");
            followPool("spring.flyway.", "url", "user");
            followPool("spring.liquibase.", "url", "user");
        }
        urls.forEach((key, url) -> values.putIfAbsent(key, () -> replace(url)));
    }

    private void followPool(String prefix, String urlKey, String userKey) {
        Optional<String> url = source.ofApplication(prefix + urlKey);
        url.ifPresent(own -> values.put(
                prefix + urlKey, () -> hasOwnServer() ? source.effective(URL) : embeddedFor(configuredUrl, own)));
        if (url.isPresent() || source.ofApplication(prefix + userKey).isPresent()) {
            values.put(prefix + userKey, () -> source.effective(USER));
            values.put(prefix + "password", () -> source.effective(PASSWORD));
        }
        if (source.ofApplication(prefix + "driver-class-name").isPresent()) {
            values.put(
                    prefix + "driver-class-name",
                    () -> isContainerUrl()
                            ? "org.testcontainers.jdbc.ContainerDatabaseDriver"
                            : "org.postgresql.Driver");
        }
    }

    /** Until then, conditions learn only which keys are set, because a container's bean may still appear. */
    void beansAreDefined() {
        beansDefined = true;
    }

    @Override
    public String[] getPropertyNames() {
        return values.keySet().toArray(String[]::new);
    }

    @Override
    public @Nullable Object getProperty(String key) {
        Supplier<String> value = values.get(key);
        if (value == null
                || source.isSetByTest(key)
                || (List.of(URL, USER, PASSWORD, DRIVER).contains(key) && hasOwnUrl())) {
            return null;
        }
        return beansDefined || key.equals(DRIVER) ? value.get() : "jdbc:postgresql://undecided.invalid/";
    }

    /** Whether the test may migrate the database at this URL. */
    boolean isTemporary(String url) {
        String address = JdbcUrls.address(url);
        return JdbcUrls.startsContainer(url)
                || Stream.of(embedded.values().stream(), ofContainer("jdbcUrl").stream(), source.urlsOfTest())
                        .flatMap(urls -> urls)
                        .anyMatch(known -> JdbcUrls.address(known).equals(address));
    }

    /** URLs that name the same database, such as a replica's, still share one. */
    private String replace(String url) {
        boolean isMain = JdbcUrls.database(url).equals(JdbcUrls.database(configuredUrl));
        return isMain && hasOwnServer() ? source.effective(URL) : embeddedFor(url, url);
    }

    private String embeddedFor(String replaced, String parametersFrom) {
        // The driver prefers these parameters to a pool's user and TLS settings.
        return embedded.computeIfAbsent(JdbcUrls.database(replaced), _ -> TemporaryLogin.urlOf(TestDatabase.empty()))
                + "&sslmode=disable"
                + JdbcUrls.keptParameters(parametersFrom);
    }

    private String embeddedPassword() {
        embeddedFor(configuredUrl, "");
        return TemporaryLogin.password();
    }

    private boolean hasOwnServer() {
        return hasOwnUrl() || ofContainer("jdbcUrl").isPresent();
    }

    private boolean hasOwnUrl() {
        return isContainerUrl() || source.isSetByTest(URL);
    }

    private boolean isContainerUrl() {
        return JdbcUrls.startsContainer(source.inlined(URL).orElse(configuredUrl));
    }

    /** Reads a property of the connection details that Boot has made for a container. */
    private Optional<String> ofContainer(String property) {
        return Containers.detailsBean(beans, "jdbc", "JdbcConnectionDetails")
                .map(bean -> (String) PropertyAccessorFactory.forBeanPropertyAccess(beans.getBean(bean))
                        .getPropertyValue(property));
    }
}
