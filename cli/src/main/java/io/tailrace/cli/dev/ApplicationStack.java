package io.tailrace.cli.dev;

import io.tailrace.cli.options.ConfigOption;
import io.tailrace.cli.output.ExitCodes;
import io.tailrace.cli.runtime.GracefulShutdown;
import io.tailrace.cli.runtime.HandlerJars;
import io.tailrace.cli.runtime.OfflineStartChecks;
import io.tailrace.cli.runtime.RunningConsole;
import io.tailrace.cli.runtime.TailraceService;
import io.tailrace.contract.Deadline;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.StopSignal;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.topic.PipelineTopics;
import io.tailrace.kafka.topic.TopicDefaults;
import io.tailrace.localservers.Directories;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.localservers.EmbeddedStartException;
import io.tailrace.runtime.config.InvalidConfigException;
import io.tailrace.runtime.parts.PartType;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.io.PrintWriter;
import java.io.Writer;
import java.nio.channels.FileChannel;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.nio.file.StandardOpenOption;
import java.sql.SQLException;
import java.time.Duration;
import java.time.ZoneId;
import java.util.EnumSet;
import java.util.Locale;
import java.util.Set;
import java.util.TimeZone;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * The child process in which {@code tailrace-spring-boot-dev} runs PostgreSQL, Kafka, engine, router and console.
 *
 * <p>The argument is the data directory; without one, the data is temporary. The application writes its settings to
 * standard input as one line of JSON. This process prints {@code login}, PostgreSQL's password and the file that keeps it.
 * When all runs, it prints {@code ready}, the ports of PostgreSQL and Kafka, and the console's URL with its token. It stops
 * at the end of its input, which also comes when the application is killed.
 */
public final class ApplicationStack {

    private static final Logger LOG = LoggerFactory.getLogger(ApplicationStack.class);

    /** How long the servers may take to stop, and so how long the next run waits for their directory. */
    private static final Duration STOP_TIMEOUT = Duration.ofSeconds(30);

    private ApplicationStack() {}

    public static void main(String[] arguments) {
        // As for every verb: SQL needs plain digits, and PostgreSQL a time zone that it knows.
        Locale.setDefault(Locale.Category.FORMAT, Locale.ROOT);
        TimeZone.setDefault(TimeZone.getTimeZone(ZoneId.systemDefault()));
        PrintWriter out = new PrintWriter(System.out, true, StandardCharsets.UTF_8);
        int exitCode = ExitCodes.FAILED;
        try (GracefulShutdown shutdown = GracefulShutdown.install()) {
            BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
            String settings = String.valueOf(in.readLine());
            new Thread(() -> stopAtEnd(in, shutdown), "tailrace-application-watch").start();
            boolean temporary = arguments.length == 0;
            Path data = temporary ? Directories.createTemporary("tailrace-pipeline-") : Path.of(arguments[0]);
            try (FileChannel lock = openLockFile(data)) {
                awaitLock(lock, data, shutdown);
                exitCode = run(data, settings, shutdown, out);
            } finally {
                if (temporary) {
                    Directories.delete(data);
                }
            }
        } catch (StartRefused | InvalidConfigException | EmbeddedStartException e) {
            out.println(e.getMessage());
        } catch (IOException | SQLException | InterruptedException | RuntimeException | Error e) {
            LOG.error("The local servers have failed", e);
        }
        GracefulShutdown.exit(exitCode);
    }

    private static int run(Path data, String settings, GracefulShutdown shutdown, PrintWriter out)
            throws IOException, SQLException, InterruptedException {
        Path file = ApplicationConfig.write(data, settings);
        Set<PartType> parts = EnumSet.of(PartType.ENGINE, PartType.ROUTER);
        OfflineStartChecks checks = new OfflineStartChecks(file);
        HandlerJars jars = checks.verify(parts, true);
        TailraceConfig config = checks.config();
        try (LocalServers stack = LocalServers.start(data, config, broker(config), shutdown);
                RunningConsole console = RunningConsole.startForDevelopment(config, data)) {
            stack.requireMigrated();
            new PipelineTopics(config).createMissing();
            out.println("login %s %s"
                    .formatted(stack.postgres().password(), stack.postgres().passwordFile()));
            String ready = "ready %d %d %s"
                    .formatted(stack.postgres().port(), stack.broker().port(), console.url());
            return new TailraceService(config, parts, jars, ConfigOption.of(file))
                    .run(shutdown, out, () -> out.println(ready));
        }
    }

    private static EmbeddedBroker.Builder broker(TailraceConfig config) {
        return EmbeddedBroker.builder()
                // Kafka's default, on which the application's own listeners and producers may rely.
                .setting("auto.create.topics.enable", "true")
                .setting("num.partitions", Integer.toString(TopicDefaults.destinationPartitions(config)));
    }

    private static FileChannel openLockFile(Path data) {
        try {
            DataDirectory.protect(data);
            return FileChannel.open(data.resolve("lock"), StandardOpenOption.CREATE, StandardOpenOption.WRITE);
        } catch (IOException e) {
            throw new StartRefused(
                    "cannot write to %s (%s): set tailrace.dev.data to a writable directory".formatted(data, e));
        }
    }

    private static void awaitLock(FileChannel lock, Path data, GracefulShutdown shutdown)
            throws IOException, InterruptedException {
        if (lock.tryLock() != null) {
            return;
        }
        LOG.warn("Another run uses {}; waiting up to {} s for it to stop", data, STOP_TIMEOUT.toSeconds());
        Deadline deadline = Deadline.after(STOP_TIMEOUT);
        while (lock.tryLock() == null) {
            if (deadline.isExpired() || shutdown.isRequestedWithin(Duration.ofMillis(100))) {
                throw new StartRefused(
                        "another run uses " + data + ": stop it, or give this one its own tailrace.dev.data");
            }
        }
    }

    private static void stopAtEnd(BufferedReader in, GracefulShutdown shutdown) {
        try {
            in.transferTo(Writer.nullWriter());
        } catch (IOException e) {
            LOG.debug("The pipe from the application is broken", e);
        }
        // Exiting at once could leave a PostgreSQL behind that is still starting.
        shutdown.request();
        new StopSignal().sleep(STOP_TIMEOUT);
        GracefulShutdown.exit(ExitCodes.FAILED);
    }
}
