package io.tailrace.system;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.io.File;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.regex.Matcher;
import java.util.regex.Pattern;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.condition.EnabledIfSystemProperty;
import org.junit.jupiter.api.io.TempDir;

/**
 * Tests upgrading and downgrading each part between a release and this build. {@code system-tests/with-release.sh}
 * builds the release and runs this test.
 */
@RealParts
@EnabledIfSystemProperty(named = RollingUpgradeTest.RELEASE, matches = ".+")
class RollingUpgradeTest {

    /** System property with the directory of the release's jars. */
    static final String RELEASE = "tailrace.release";

    private static final Duration START = Duration.ofSeconds(90);
    private static final int KEYS = 4;

    @TempDir
    Path directory;

    @Test
    void eachPartCanBeUpgradedAndDowngraded(Stack stack) throws Exception {
        App app = App.on(stack);
        Path today = BillingHandler.provided(directory.resolve("handlers"));
        Path release = Path.of(released() + File.pathSeparator + today);
        Path config = Files.writeString(
                directory.resolve("release.yml"),
                settings(Settings.of(stack, directory)).yaml());
        try (ChildJvm migration = ChildJvm.of(Child.MAIN)
                .classPath(release)
                .arguments("db", "migrate", "--config", config.toString())
                .start()) {
            assertThat(migration.awaitExit(START))
                    .as(() -> String.join("\n", migration.output()))
                    .isZero();
        }
        try (Pipeline pipeline = Pipeline.on(stack, RollingUpgradeTest::settings)) {
            Round rounds = new Round(app, pipeline);
            rounds.with(Stage.ROUTER, release);
            rounds.with(Stage.EXECUTOR, release);
            rounds.with(Stage.ENGINE, release);
            rounds.with(Stage.ROUTER, today);
            rounds.with(Stage.ROUTER, release);
            rounds.with(Stage.EXECUTOR, today);
            rounds.with(Stage.ENGINE, today);
            rounds.with(Stage.EXECUTOR, release);
            rounds.with(Stage.ENGINE, release);
            rounds.with(Stage.ROUTER, today);
            rounds.with(Stage.EXECUTOR, today);
            rounds.with(Stage.ENGINE, today);
            RecordedInstallationTest.awaitAllDone(app);
            RecordedInstallationTest.assertOnceAndInOrder(app, stack.bootstrapServers(), pipeline.destination("shop"));
        }
    }

    private static Settings settings(Settings settings) {
        return settings.route("shop.*")
                .subscription(BillingHandler.BILLING, "shop.order")
                .session(Duration.ofSeconds(2));
    }

    /** Replaces a running part with another version and commits rows while it starts. Some of the rows need a retry. */
    private static final class Round {
        private final App app;
        private final Pipeline pipeline;
        private int n;

        Round(App app, Pipeline pipeline) {
            this.app = app;
            this.pipeline = pipeline;
        }

        void with(Stage stage, Path classes) throws SQLException {
            Child child = pipeline.startChild(stage, classes);
            n++;
            for (int key = 0; key < KEYS; key++) {
                app.event("shop.order", "event-" + key, n);
                app.command("command-" + key, "{\"n\":" + n + ",\"fail\":" + key % 2 + "}");
            }
            child.awaitReady();
        }
    }

    @Test
    void devOpensDataDirectoryOfRelease() throws Exception {
        try (ChildJvm dev = dev(released())) {
            insert(1);
            dev.terminate();
            dev.awaitExit(START);
        }
        try (ChildJvm dev = dev(directory)) {
            insert(2);
            Matcher kafka = Pattern.compile("bootstrap-servers: (\\S+)").matcher(config());
            assertThat(kafka.find()).isTrue();
            assertThat(TopicReader.on(kafka.group(1)).awaitCount(2, START, "dev.events.shop"))
                    .extracting(record -> TopicReader.text(record.value()))
                    .containsExactly("1", "2");
            dev.terminate();
            dev.awaitExit(START);
        }
    }

    private ChildJvm dev(Path classes) {
        ChildJvm dev = ChildJvm.of(Child.MAIN)
                .classPath(classes)
                .property("logback.configurationFile", "logback.xml")
                .heap("768m")
                .arguments("dev", "--data", directory.resolve("dev").toString())
                .start();
        dev.awaitLine("Ctrl-C stops it.", START);
        return dev;
    }

    private void insert(int n) throws Exception {
        Matcher port = Pattern.compile("port: (\\d+)").matcher(config());
        assertThat(port.find()).isTrue();
        try (Connection connection = DriverManager.getConnection(
                        "jdbc:postgresql://127.0.0.1:" + port.group(1) + "/app?user=postgres");
                Statement statement = connection.createStatement()) {
            statement.execute(
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('shop.order', 'k', '" + n
                            + "')");
        }
    }

    private String config() throws Exception {
        return Files.readString(directory.resolve("dev/tailrace.yml"));
    }

    private static Path released() {
        return Path.of(System.getProperty(RELEASE, ""), "*");
    }
}
