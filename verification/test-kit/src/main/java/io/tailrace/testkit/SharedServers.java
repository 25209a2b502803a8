package io.tailrace.testkit;

import io.tailrace.localservers.EmbeddedPostgres;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.util.HashMap;
import java.util.Map;
import org.jspecify.annotations.Nullable;

/** One PostgreSQL and one broker for all tests of this JVM, each started when the first test asks for it. */
final class SharedServers {

    private static final SharedServers INSTANCE = new SharedServers();

    private @Nullable EmbeddedPostgres postgres;
    private @Nullable KafkaServer kafka;
    private final Map<Class<?>, String> templates = new HashMap<>();

    private SharedServers() {}

    static SharedServers instance() {
        return INSTANCE;
    }

    synchronized EmbeddedPostgres postgres() {
        EmbeddedPostgres server = postgres;
        if (server == null) {
            // Tests kill the server but not the machine, so what it has written survives without a flush to the disk.
            // Autovacuum would change a test's pages, plans and row order at a moment that the test cannot choose.
            server = EmbeddedPostgres.builder()
                    .setting("fsync", "off")
                    .setting("autovacuum", "off")
                    .start();
            postgres = server;
        }
        return server;
    }

    synchronized KafkaServer kafka() {
        KafkaServer server = kafka;
        if (server == null) {
            server = KafkaServer.launch();
            kafka = server;
        }
        return server;
    }

    /** Returns the name of the database that holds the template, which the first call fills. */
    synchronized String databaseOf(Stack.Template template) throws SQLException {
        String name = templates.get(template.getClass());
        if (name == null) {
            name = "template_" + templates.size();
            postgres().createDatabase(name);
            try (Connection connection = DriverManager.getConnection(postgres().jdbcUrl(name))) {
                template.fill(connection);
            }
            templates.put(template.getClass(), name);
        }
        return name;
    }

    /** Restarts any server that a failed test left stopped. */
    synchronized void ensureRunning() {
        if (postgres != null) {
            postgres.start();
        }
        if (kafka != null) {
            kafka.start();
        }
    }
}
