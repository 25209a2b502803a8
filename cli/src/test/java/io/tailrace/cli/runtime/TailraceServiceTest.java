package io.tailrace.cli.runtime;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import ch.qos.logback.classic.Level;
import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.read.ListAppender;
import io.tailrace.cli.options.ConfigOption;
import io.tailrace.contract.StartRefused;
import io.tailrace.runtime.parts.PartType;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.time.Duration;
import java.util.Set;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

/** Tests what a process does before its parts have started. */
@RealParts
class TailraceServiceTest {

    /** A signal can arrive during the start, so the limit is raised before it. The empty database ends the run there. */
    @Test
    void processWaitsLongerThanExecutorStopTimeout(Stack stack, @TempDir Path directory) throws Exception {
        String yaml =
                """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, sslmode: disable}
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 1, replication: 1, min-insync-replicas: 1}
                executor: {stop-timeout: 60s}
                http: {enabled: false}
                """.formatted(stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers());
        ConfigOption file = ConfigOption.of(Files.writeString(directory.resolve("tailrace.yml"), yaml));
        TailraceService service = new TailraceService(file.read(), Set.of(PartType.EXECUTOR), HandlerJars.NONE, file);

        try (GracefulShutdown shutdown = GracefulShutdown.install()) {
            assertThatThrownBy(() -> service.run(shutdown, new PrintWriter(Writer.nullWriter()), () -> {}))
                    .isInstanceOf(StartRefused.class);

            assertThat(shutdown.stopTimeout()).isGreaterThan(Duration.ofSeconds(60));
        }
    }

    @Test
    void logsWhereItsSettingsCameFrom(Stack stack, @TempDir Path directory) throws Exception {
        Path path = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %d, database: %s, user: postgres, password: '%s'}
                kafka: {bootstrap-servers: "%s"}
                topics: {partitions: 1, replication: auto}
                http: {enabled: false}
                """.formatted(
                        stack.namespace(),
                        stack.postgres().port(),
                        stack.database(),
                        stack.postgres().password(),
                        stack.bootstrapServers()));
        ConfigOption file = ConfigOption.of(path);
        TailraceService service = new TailraceService(file.read(), Set.of(PartType.EXECUTOR), HandlerJars.NONE, file);
        Logger log = (Logger) LoggerFactory.getLogger("io.tailrace");
        ListAppender<ILoggingEvent> events = new ListAppender<>();
        events.start();
        log.addAppender(events);
        log.setLevel(Level.DEBUG);

        try (GracefulShutdown shutdown = GracefulShutdown.install()) {
            assertThatThrownBy(() -> service.run(shutdown, new PrintWriter(Writer.nullWriter()), () -> {}))
                    .isInstanceOf(StartRefused.class);
        } finally {
            log.setLevel(null);
            log.detachAppender(events);
        }

        assertThat(events.list.toString())
                .contains(
                        "source.password=*** (file: %s, line 2)".formatted(path),
                        "executor.workers=8 (default)",
                        "topics.replication=1 (fitted: the Kafka cluster)")
                .doesNotContain(stack.postgres().password());
    }
}
