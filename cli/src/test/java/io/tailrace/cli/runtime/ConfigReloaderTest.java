package io.tailrace.cli.runtime;

import static org.assertj.core.api.Assertions.assertThat;

import ch.qos.logback.classic.Logger;
import ch.qos.logback.classic.spi.ILoggingEvent;
import ch.qos.logback.core.AppenderBase;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.runtime.parts.ConfigReloader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.nio.file.StandardCopyOption;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.BlockingQueue;
import java.util.concurrent.LinkedBlockingQueue;
import java.util.concurrent.TimeUnit;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;
import org.slf4j.LoggerFactory;

class ConfigReloaderTest {

    private static final Duration SHORT_INTERVAL = Duration.ofMillis(20);
    private static final Duration NEVER = Duration.ofHours(1);

    @TempDir
    Path directory;

    private final BlockingQueue<RouterConfig> applied = new LinkedBlockingQueue<>();
    private final BlockingQueue<String> logged = new LinkedBlockingQueue<>();
    private final Logger log = (Logger) LoggerFactory.getLogger(ConfigReloader.class);
    private final AppenderBase<ILoggingEvent> appender = new AppenderBase<>() {
        @Override
        protected void append(ILoggingEvent event) {
            logged.add(event.getLevel() + " " + event.getFormattedMessage());
        }
    };

    @BeforeEach
    void attachAppender() {
        appender.start();
        log.addAppender(appender);
    }

    @AfterEach
    void detachAppender() {
        log.detachAppender(appender);
    }

    @Test
    void appliesValidChangeAndLogsInvalidChangeOnce() throws Exception {
        Path file = write("sales");
        try (ConfigReloader reloader = reloader(file, SHORT_INTERVAL)) {
            write("sales-2");
            assertThat(next(applied).routes().rules())
                    .extracting(rule -> rule.topic().orElse(""))
                    .containsExactly("sales-2");
            assertThat(next(logged)).startsWith("INFO Routes changed: rules=1");

            write("shop.commands");
            assertThat(next(logged)).startsWith("ERROR").contains("keeping the current routes", "written by Tailrace");
            write("{");
            assertThat(next(logged)).startsWith("ERROR").contains("keeping the current routes");
            assertThat(logged.poll(SHORT_INTERVAL.toMillis() * 15, TimeUnit.MILLISECONDS))
                    .as("logged once despite repeated polls")
                    .isNull();
            Files.delete(file);
            write("refused");
            assertThat(next(applied)).isNotNull();
            assertThat(next(logged)).isEqualTo("ERROR Configuration change rejected, keeping the current routes: no");
            write("sales-3");
            assertThat(next(applied).routes().rules())
                    .extracting(rule -> rule.topic().orElse(""))
                    .containsExactly("sales-3");
            assertThat(next(logged)).startsWith("INFO Routes changed");
            assertThat(logged).as("each logged once").isEmpty();
        }
    }

    @Test
    void appliesAChangeOnceItsSecretFileCanBeRead() throws Exception {
        Path password = Files.writeString(directory.resolve("password"), "secret");
        String login = "user: app, password: '${file:%s}'".formatted(password);
        Path file = Files.writeString(write("sales"), text("sales").replace("user: app", login));
        try (ConfigReloader reloader = reloader(file, SHORT_INTERVAL)) {
            Files.delete(password);
            Files.move(
                    Files.writeString(
                            directory.resolve("next.yml"), text("sales-2").replace("user: app", login)),
                    file,
                    StandardCopyOption.REPLACE_EXISTING);
            assertThat(next(logged)).startsWith("ERROR").contains("cannot be read");

            Files.writeString(password, "secret");

            assertThat(next(applied).routes().rules())
                    .extracting(rule -> rule.topic().orElse(""))
                    .containsExactly("sales-2");
        }
    }

    @Test
    void reloadsOnRequestAndLogsSectionsThatNeedRestart() throws Exception {
        Path file = write("sales");
        try (ConfigReloader reloader = reloader(file, NEVER)) {
            reloader.requestReload();
            assertThat(next(logged)).isEqualTo("INFO Configuration read again, nothing has changed");
            Files.writeString(
                    file, text("sales-2") + "executor: {workers: 3}\nhttp: {port: 1}\nretention: {done: 1d}\n");
            reloader.requestReload();
            assertThat(next(applied)).isNotNull();
            assertThat(next(logged)).startsWith("INFO Routes changed");
            assertThat(next(logged)).startsWith("WARN").contains("sections=[executor, retention, http]");
        }
    }

    /** No record holds a subscription that waits for its handlers' events. */
    @Test
    void namesAChangedKeyThatNoRecordHolds() throws Exception {
        Path file = Files.writeString(write("sales"), text("sales") + "subscriptions: {mail: {workers: 2}}\n");
        try (ConfigReloader reloader = reloader(file, NEVER)) {
            Files.writeString(file, text("sales") + "subscriptions: {mail: {workers: 3}}\n");
            reloader.requestReload();
            assertThat(next(logged)).startsWith("WARN").endsWith("restart: keys=[subscriptions.mail.workers]");
        }
    }

    @Test
    void namesAnAddedInbound() throws Exception {
        Path file = write("sales");
        try (ConfigReloader reloader = reloader(file, NEVER)) {
            Files.writeString(file, text("sales") + "inbound: {crm: {topics: leads}}\n");
            reloader.requestReload();
            assertThat(next(logged)).startsWith("WARN").endsWith("restart: sections=[inbound]");
        }
    }

    @Test
    void aRotatedSecretOfAWebhookNeedsNoRestart() throws Exception {
        Path secret = Files.writeString(directory.resolve("secret"), "whsec_" + "A".repeat(32));
        String webhooks = """
                executor: {webhooks: {a: {url: 'https://hooks.invalid', secret: '${file:%1$s}'}}}
                subscriptions: {crm: {events: [a.b], webhook: {url: 'https://hooks.invalid', secret: '${file:%1$s}'}}}
                """.formatted(secret);
        Path file = Files.writeString(write("sales"), text("sales") + webhooks);
        try (ConfigReloader reloader = reloader(file, NEVER)) {
            Files.writeString(secret, "whsec_" + "B".repeat(32));
            reloader.requestReload();
            assertThat(next(logged)).isEqualTo("INFO Configuration read again, nothing has changed");
            Files.writeString(file, text("sales") + webhooks.replace("hooks.invalid", "other.invalid"));
            reloader.requestReload();
            assertThat(next(logged)).startsWith("WARN").endsWith("restart: sections=[executor, subscriptions]");
        }
    }

    /** A route must not take effect without its redaction. */
    @Test
    void rejectsWholeFileIfRedactChanges() throws Exception {
        Path file = write("sales");
        try (ConfigReloader reloader = reloader(file, NEVER)) {
            Files.writeString(file, text("sales-2") + "redact: {events: {sales.*: [card]}}\n");
            reloader.requestReload();
            assertThat(next(logged))
                    .startsWith("ERROR")
                    .contains("keeping the current routes", "redact has changed", "NOT hidden");
            assertThat(applied).isEmpty();
            Files.writeString(file, text("sales-2"));
            reloader.requestReload();
            assertThat(next(applied)).isNotNull();
        }
    }

    @Test
    void contractsChangeOnlyByARestart() throws Exception {
        Path contract = Files.writeString(directory.resolve("sales.paid.v1.schema.json"), "{}");
        String contracts = "contracts: {directory: '%s'}\n".formatted(directory);
        Path file = Files.writeString(write("sales"), text("sales") + contracts);
        try (ConfigReloader reloader = reloader(file, NEVER)) {
            Files.writeString(contract, "{\"type\": \"object\"}");
            reloader.requestReload();
            assertThat(next(logged)).startsWith("WARN").contains("contracts.directory", "restart");

            Files.writeString(contract, "{\"properties\": {\"card\": {\"x-secret\": true}}}");
            Files.writeString(file, text("sales-2") + contracts);
            reloader.requestReload();
            assertThat(next(logged)).startsWith("ERROR").contains("secrets that contracts declare", "NOT hidden");
            assertThat(applied).isEmpty();
        }
    }

    @Test
    void aRouteDoesNotTakeEffectWithoutItsEncodingOrContract() throws Exception {
        Files.writeString(directory.resolve("sales.paid.v1.schema.json"), "{}");
        String contracts =
                "contracts: {directory: '%s', registry: {url: 'http://127.0.0.1:1', subjects: record, topics: [old]}}\n"
                        .formatted(directory);
        Path file = Files.writeString(write("sales"), text("sales") + contracts);
        try (ConfigReloader reloader = reloader(file, NEVER)) {
            for (String changed : List.of(
                    contracts.replace("[old]", "[old, sales-2]"),
                    contracts.replace("subjects: record", "subjects: topic"),
                    contracts.replace(":1'", ":2'"))) {
                Files.writeString(file, text("sales-2") + changed);
                reloader.requestReload();
                assertThat(next(logged)).startsWith("ERROR").contains("without that check or encoding");
            }
            Path added = Files.writeString(directory.resolve("sales.paid.v2.schema.json"), "{}");
            Files.writeString(file, text("sales-2") + contracts);
            reloader.requestReload();
            assertThat(next(logged)).startsWith("ERROR").contains("without that check or encoding");
            assertThat(applied).isEmpty();

            Files.delete(added);
            reloader.requestReload();
            assertThat(next(applied)).isNotNull();
        }
    }

    @Test
    void requestedReloadReportsThatNothingHasChanged() throws Exception {
        try (ConfigReloader reloader = reloader(write("sales"), NEVER)) {
            reloader.requestReload();
            assertThat(next(logged)).isEqualTo("INFO Configuration read again, nothing has changed");
        }
    }

    /** A partly written file may be valid and still contain the wrong routes. */
    @Test
    void waitsUntilFileContentIsStable() throws Exception {
        Path file = write("sales");
        for (boolean isRequested : List.of(true, false)) {
            BlockingQueue<String> unfinished = new LinkedBlockingQueue<>(List.of(text("s"), text("sal")));
            ConfigReloader.ContentReader growing = () -> {
                String part = unfinished.poll();
                return part == null ? text("sales-2") : part;
            };
            try (ConfigReloader reloader = reloader(file, growing, isRequested ? NEVER : SHORT_INTERVAL)) {
                if (isRequested) {
                    reloader.requestReload();
                }
                assertThat(next(applied).routes().rules())
                        .extracting(rule -> rule.topic().orElse(""))
                        .containsExactly("sales-2");
            }
        }
    }

    private ConfigReloader reloader(Path file, Duration pollInterval) {
        return reloader(file, () -> Files.readString(file), pollInterval);
    }

    private ConfigReloader reloader(Path file, ConfigReloader.ContentReader content, Duration pollInterval) {
        TailraceConfig running = ConfigFile.read(file);
        return new ConfigReloader(
                content,
                text -> ConfigFile.read("tailrace.yml", text),
                running,
                changed -> {
                    applied.add(changed);
                    if (changed.routes()
                            .rules()
                            .get(0)
                            .topic()
                            .filter("refused"::equals)
                            .isPresent()) {
                        throw new StartRefused("no");
                    }
                },
                pollInterval);
    }

    /** Replaces the file in one step. */
    private Path write(String topic) throws IOException {
        Path next = Files.writeString(directory.resolve("next.yml"), text(topic));
        return Files.move(next, directory.resolve("tailrace.yml"), StandardCopyOption.REPLACE_EXISTING);
    }

    private static String text(String topic) {
        return """
                namespace: shop
                source: {database: shop, user: app}
                kafka: {bootstrap-servers: "127.0.0.1:1"}
                router: {routes: {rules: [{pattern: sales.*, topic: "%s"}]}}
                """.formatted(topic);
    }

    private static <T> T next(BlockingQueue<T> queue) throws InterruptedException {
        T next = queue.poll(60, TimeUnit.SECONDS);
        assertThat(next).as("within a minute").isNotNull();
        return next;
    }
}
