package io.tailrace.testkit;

import io.tailrace.localservers.EmbeddedPostgres;
import io.tailrace.localservers.harness.SqlRunner;
import io.tailrace.localservers.harness.Wait;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.TreeSet;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.Future;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.AdminClientConfig;
import org.apache.kafka.clients.admin.NewTopic;
import org.apache.kafka.common.acl.AccessControlEntry;
import org.apache.kafka.common.acl.AccessControlEntryFilter;
import org.apache.kafka.common.acl.AclBinding;
import org.apache.kafka.common.acl.AclBindingFilter;
import org.apache.kafka.common.acl.AclOperation;
import org.apache.kafka.common.acl.AclPermissionType;
import org.apache.kafka.common.resource.PatternType;
import org.apache.kafka.common.resource.ResourcePattern;
import org.apache.kafka.common.resource.ResourcePatternFilter;
import org.apache.kafka.common.resource.ResourceType;
import org.jspecify.annotations.Nullable;

/**
 * Gives one test its own empty database and namespace on the shared servers. The namespace prefixes the test's topics,
 * groups and slots. The database is created on first use; databases and topics are removed after the test.
 *
 * <p>Injected as a test parameter: see {@link RealParts}. Thread-safe.
 */
public final class Stack {

    private static final AtomicInteger COUNT = new AtomicInteger();
    private static final String EMPTY_TEMPLATE = "template1";

    private final String namespace;
    private @Nullable String database;
    private @Nullable Stack neighbour;
    private boolean postgresUsed;
    private boolean kafkaUsed;

    /** The process id keeps namespaces unique if two JVMs share a broker. */
    Stack() {
        this.namespace = "t" + Long.toString(ProcessHandle.current().pid(), 36) + "x" + COUNT.incrementAndGet();
    }

    /** Returns this test's unique prefix of lower-case letters and digits. */
    public String namespace() {
        return namespace;
    }

    /** Returns the database and namespace of a second service on the same servers, which are removed with this one's. */
    public synchronized Stack neighbour() {
        if (neighbour == null) {
            neighbour = new Stack();
        }
        return neighbour;
    }

    /** Returns the shared database server. A test may stop it; it is restarted before the next test. */
    public EmbeddedPostgres postgres() {
        return SharedServers.instance().postgres();
    }

    /** Returns the shared broker. A test may stop it; it is restarted before the next test. */
    public KafkaServer kafka() {
        return SharedServers.instance().kafka();
    }

    /** Fills a database that many tests start from. It runs once per JVM, so it must not depend on the test. */
    public interface Template {
        void fill(Connection connection) throws SQLException;
    }

    /**
     * Creates this test's database as a copy of a template, which is much quicker than filling it. Does nothing if the
     * test has already used its database, so a step that completes any database must follow, such as a migration.
     */
    public synchronized void startFrom(Template template) throws SQLException {
        if (database == null) {
            database = createDatabase(namespace, SharedServers.instance().databaseOf(template));
        }
    }

    /** Name of this test's database. */
    public synchronized String database() {
        if (database == null) {
            database = createDatabase(namespace, EMPTY_TEMPLATE);
        }
        return database;
    }

    /** Creates an additional empty database, which is dropped after the test. */
    public synchronized String anotherDatabase(String suffix) {
        return createDatabase(namespace + "_" + suffix, EMPTY_TEMPLATE);
    }

    private String createDatabase(String name, String template) {
        postgresUsed = true;
        try {
            // The default strategy writes each page to the WAL too.
            new SqlRunner(postgres().jdbcUrl())
                    .execute("CREATE DATABASE \"%s\" TEMPLATE %s STRATEGY FILE_COPY".formatted(name, template));
        } catch (SQLException e) {
            throw new IllegalStateException("Cannot create database " + name, e);
        }
        return name;
    }

    /** JDBC URL of this test's database, as superuser. */
    public String jdbcUrl() {
        return postgres().jdbcUrl(database());
    }

    /** A new connection as superuser; the caller closes it. */
    public Connection connect() throws SQLException {
        return DriverManager.getConnection(jdbcUrl());
    }

    /** Runs statements, each in a transaction of its own. */
    public void execute(String... statements) throws SQLException {
        new SqlRunner(jdbcUrl()).execute(statements);
    }

    /** Returns the value for {@code bootstrap.servers}. */
    public String bootstrapServers() {
        synchronized (this) {
            kafkaUsed = true;
        }
        return kafka().bootstrapServers();
    }

    /** Creates the topic {@code <namespace>.<name>} and returns its full name. */
    public String createTopic(String name, int partitions, Map<String, String> settings) {
        String topic = namespace + "." + name;
        try (Admin admin = admin()) {
            NewTopic newTopic = new NewTopic(topic, partitions, (short) 1).configs(settings);
            await("create topic " + topic, admin.createTopics(List.of(newTopic)).all());
            // The broker learns of the topic a moment after the controller has created it.
            if (!Wait.until(Duration.ofSeconds(30), 1, () -> topicNames(admin).contains(topic))) {
                throw new IllegalStateException("The broker does not list topic " + topic + " 30 s after its creation");
            }
        }
        return topic;
    }

    private static Set<String> topicNames(Admin admin) {
        return await("list topics", admin.listTopics().names());
    }

    /** Creates the topic {@code <namespace>.<name>} with the broker's defaults. */
    public String createTopic(String name, int partitions) {
        return createTopic(name, partitions, Map.of());
    }

    public TopicReader reader() {
        return TopicReader.on(bootstrapServers());
    }

    /** A new administrative client; the caller closes it. */
    public Admin admin() {
        return Admin.create(Map.of(
                AdminClientConfig.BOOTSTRAP_SERVERS_CONFIG,
                bootstrapServers(),
                AdminClientConfig.METRIC_REPORTER_CLASSES_CONFIG,
                ""));
    }

    /** Denies all writes to a topic, given by its full name, until {@link #allowWrites}. Other operations stay allowed. */
    public void forbidWrites(String topic) {
        ResourcePattern resource = new ResourcePattern(ResourceType.TOPIC, topic, PatternType.LITERAL);
        String allUsers = "User:*";
        // Once a topic has an ACL, other operations must be allowed explicitly.
        List<AclBinding> rules = List.of(
                new AclBinding(
                        resource, new AccessControlEntry(allUsers, "*", AclOperation.ALL, AclPermissionType.ALLOW)),
                new AclBinding(
                        resource, new AccessControlEntry(allUsers, "*", AclOperation.WRITE, AclPermissionType.DENY)));
        try (Admin admin = admin()) {
            await("forbid writes of " + topic, admin.createAcls(rules).all());
        }
    }

    /** Reverts {@link #forbidWrites}. */
    public void allowWrites(String topic) {
        AclBindingFilter all = new AclBindingFilter(
                new ResourcePatternFilter(ResourceType.TOPIC, topic, PatternType.LITERAL),
                AccessControlEntryFilter.ANY);
        try (Admin admin = admin()) {
            await("allow writes of " + topic, admin.deleteAcls(List.of(all)).all());
        }
    }

    /** This test's topics, sorted. */
    public Set<String> topics() {
        try (Admin admin = admin()) {
            return topics(admin);
        }
    }

    private Set<String> topics(Admin admin) {
        return topicNames(admin).stream()
                .filter(topic -> topic.startsWith(namespace + "."))
                .collect(Collectors.toCollection(TreeSet::new));
    }

    void cleanUp() throws SQLException {
        SharedServers.instance().ensureRunning();
        boolean topics;
        boolean databases;
        Stack other;
        synchronized (this) {
            other = neighbour;
            topics = kafkaUsed;
            databases = postgresUsed;
        }
        if (databases) {
            dropDatabases();
        }
        if (topics) {
            deleteTopics();
        }
        if (other != null) {
            other.cleanUp();
        }
    }

    /** Ends sessions, then drops slots, then databases. A leftover slot would retain the WAL of the whole server. */
    private void dropDatabases() throws SQLException {
        String namePattern = "'^" + namespace + "(_|$)'";
        try (Connection connection = DriverManager.getConnection(postgres().jdbcUrl());
                Statement statement = connection.createStatement()) {
            for (String name : names(statement, "SELECT datname FROM pg_database WHERE datname ~ " + namePattern)) {
                statement.execute("ALTER DATABASE \"" + name + "\" ALLOW_CONNECTIONS false");
                statement.execute(
                        "SELECT pg_terminate_backend(pid, 5000) FROM pg_stat_activity WHERE datname = '" + name + "'");
                statement.execute(
                        "SELECT pg_drop_replication_slot(slot_name) FROM pg_replication_slots WHERE database = '" + name
                                + "'");
                for (String prepared :
                        names(statement, "SELECT gid FROM pg_prepared_xacts WHERE database = '" + name + "'")) {
                    throw new IllegalStateException(
                            "The test left the prepared transaction " + prepared + " in " + name);
                }
                statement.execute("DROP DATABASE \"" + name + "\" WITH (FORCE)");
            }
        }
    }

    private static List<String> names(Statement statement, String query) throws SQLException {
        return SqlRunner.list(statement.getConnection(), query, row -> row.getString(1));
    }

    private void deleteTopics() {
        try (Admin admin = admin()) {
            Set<String> testTopics = topics(admin);
            await("delete topics " + testTopics, admin.deleteTopics(testTopics).all());
        }
    }

    private static <T> T await(String action, Future<T> future) {
        try {
            return future.get();
        } catch (ExecutionException e) {
            throw new IllegalStateException("Cannot " + action, e.getCause());
        } catch (InterruptedException e) {
            Thread.currentThread().interrupt();
            throw new IllegalStateException("Interrupted while trying to " + action, e);
        }
    }
}
