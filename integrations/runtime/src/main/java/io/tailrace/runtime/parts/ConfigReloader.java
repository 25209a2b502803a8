package io.tailrace.runtime.parts;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.ContractsConfig;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.Settings;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.config.WebhookConfig;
import io.tailrace.contract.format.RegistrySettings;
import io.tailrace.runtime.config.SettingsLog;
import java.io.IOException;
import java.lang.reflect.RecordComponent;
import java.time.Duration;
import java.util.HashMap;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.function.Consumer;
import java.util.function.Function;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Reloads the routes when the configuration file changes or SIGHUP arrives. Other changes need a restart and are
 * logged.
 *
 * <p>An invalid file is rejected and logged once. It is parsed again from time to time, because it may name a file that
 * could not be read for a moment. A file that changes {@code redact}, also through the secrets of contracts, is rejected
 * too: routers and executors cannot switch at the same moment, and a new route must not take effect
 * without its redaction. Nor must it without its contracts and its encoding.
 *
 * <p>Changes are detected by content, not by modification time, because mounted files are swapped through links and
 * some editors write twice. A partly written file may be valid and misroute events, so content is applied only when two
 * consecutive reads match.
 */
public final class ConfigReloader implements AutoCloseable {

    private static final Logger LOG = LoggerFactory.getLogger(ConfigReloader.class);

    public static final Duration POLL_INTERVAL = Duration.ofSeconds(2);

    /** The delay between the two reads of a requested reload. */
    private static final Duration REREAD_DELAY = Duration.ofMillis(300);

    /** Parsing compiles the contracts, so an invalid file is not parsed at each poll. */
    private static final int POLLS_PER_RETRY = 15;

    private static final Duration CLOSE_TIMEOUT = Duration.ofSeconds(1);

    private final ContentReader file;
    private final Function<String, TailraceConfig> parser;
    private final Consumer<RouterConfig> listener;
    private final Duration closeTimeout;
    private final AtomicBoolean isReloadRequested = new AtomicBoolean();
    private final BackgroundLoop loop;

    // Accessed only by the reload thread.
    private TailraceConfig running;
    private String lastRead = "";
    private String lastProcessed = "";

    /** Zero unless {@link #lastProcessed} could not be parsed. */
    private int pollsUntilRetry;

    /** Reads the current content of the file. */
    public interface ContentReader {
        String read() throws IOException;
    }

    /**
     * Starts polling the file.
     *
     * @param parser parses the content, and throws if it is invalid
     * @param running the configuration at startup
     * @param listener applies new routes, and throws if it cannot use them
     */
    public ConfigReloader(
            ContentReader file,
            Function<String, TailraceConfig> parser,
            TailraceConfig running,
            Consumer<RouterConfig> listener,
            Duration pollInterval) {
        this(file, parser, running, listener, pollInterval, CLOSE_TIMEOUT);
    }

    ConfigReloader(
            ContentReader file,
            Function<String, TailraceConfig> parser,
            TailraceConfig running,
            Consumer<RouterConfig> listener,
            Duration pollInterval,
            Duration closeTimeout) {
        this.file = file;
        this.parser = parser;
        this.running = running;
        this.listener = listener;
        this.closeTimeout = closeTimeout;
        this.loop = BackgroundLoop.every(
                "tailrace-reload",
                pollInterval,
                this::poll,
                bug -> LOG.error("Unexpected error while reading the configuration, keeping the current routes", bug));
        loop.startAfter(pollInterval);
    }

    /** Requests a reload even if the file is unchanged, because its placeholders may have new values. Thread-safe. */
    public void requestReload() {
        isReloadRequested.set(true);
        loop.wake();
    }

    /** Waits briefly for a reload that is under way. */
    @Override
    public void close() {
        loop.stopNow();
        loop.join(closeTimeout);
    }

    private void poll() {
        boolean isRequested = isReloadRequested.getAndSet(false);
        String text;
        try {
            text = file.read();
            if (isRequested) {
                lastRead = text;
                if (!loop.stopSignal().sleep(REREAD_DELAY)) {
                    return;
                }
                text = file.read();
            }
        } catch (IOException e) {
            // The file may be missing briefly while it is replaced.
            if (isRequested) {
                LOG.error("Cannot read the configuration, keeping the current routes: {}", e.toString());
            }
            return;
        }
        boolean isStable = text.equals(lastRead);
        lastRead = text;
        if (!isStable) {
            if (isRequested) {
                requestReload();
            }
            return;
        }
        boolean isRetry = !isRequested && text.equals(lastProcessed);
        if (isRetry && (pollsUntilRetry == 0 || --pollsUntilRetry > 0)) {
            return;
        }
        lastProcessed = text;
        pollsUntilRetry = POLLS_PER_RETRY;
        try {
            TailraceConfig next = parser.apply(text);
            pollsUntilRetry = 0;
            apply(ignoreRotatedSecrets(next), isRequested);
        } catch (RuntimeException refused) {
            // No reload failure may stop the running parts.
            if (!isRetry || pollsUntilRetry == 0) {
                LOG.error("Configuration change rejected, keeping the current routes: {}", refused.getMessage());
            }
        }
    }

    /** Kafka's clients read rotated secrets themselves, so those need no restart. */
    private TailraceConfig ignoreRotatedSecrets(TailraceConfig next) {
        KafkaConfig kafka = running.kafka();
        return next.kafka().bootstrapServers().equals(kafka.bootstrapServers())
                        && next.kafka().properties().equals(kafka.currentProperties())
                ? next.with(kafka)
                : next;
    }

    private void apply(TailraceConfig next, boolean isRequested) {
        if (!next.redact().equals(running.redact())) {
            throw new StartRefused(
                    "the configuration section redact has changed, or the secrets that contracts declare, which requires a restart: until then the added secret fields are NOT hidden anywhere. "
                            + "Restart routers and executors, or revert that change to reload only the routes");
        }
        RouterConfig before = running.router();
        RouterConfig router = withReloadableSettings(before, next);
        boolean routesChanged = !router.equals(before);
        boolean contractsChanged = !fingerprintsOf(next).equals(fingerprintsOf(running));
        if (routesChanged && (contractsChanged || !encodingOf(next).equals(encodingOf(running)))) {
            throw new StartRefused(
                    "the contracts or contracts.registry have changed too, which requires a restart: the new routes would send events without that check or encoding. "
                            + "Restart executors and routers, or revert that change to reload only the routes");
        }
        if (routesChanged) {
            listener.accept(router);
            SettingsLog.warnOfNew(running, running.with(router));
            running = running.with(router);
            LOG.info(
                    "Routes changed: rules={} default={}; only a router applies them",
                    router.routes().rules().size(),
                    router.routes().byDefault().name().toLowerCase(Locale.ROOT));
        }
        Map<String, Object> old = sectionsOf(running);
        List<String> restartSections = sectionsOf(next).entrySet().stream()
                .filter(section -> !section.getValue().equals(old.get(section.getKey())))
                .map(Map.Entry::getKey)
                .toList();
        // These are the keys of contracts, and of entries that have no record until handlers complete them.
        List<String> restartKeys = Settings.changedKeys(running, next).stream()
                .filter(key -> !key.startsWith("router.routes.") && !key.startsWith("router.retry."))
                .toList();
        if (contractsChanged) {
            LOG.warn("The files in contracts.directory have changed, which requires a restart");
        }
        if (!restartSections.isEmpty()) {
            LOG.warn("Configuration changes require a restart: sections={}", restartSections);
        } else if (!restartKeys.isEmpty()) {
            LOG.warn("Configuration changes require a restart: keys={}", restartKeys);
        } else if (isRequested && !routesChanged && !contractsChanged) {
            LOG.info("Configuration read again, nothing has changed");
        }
    }

    /**
     * Applies the settings that can change at runtime. Every part that reads one of them must also accept it through
     * {@link Part#reload}.
     */
    static RouterConfig withReloadableSettings(RouterConfig before, TailraceConfig next) {
        return before.with(next.router().routes(), next.router().retry());
    }

    private static List<String> fingerprintsOf(TailraceConfig config) {
        return config.contracts().contracts().all().stream()
                .map(contract -> contract.file() + " " + contract.recordName() + " " + contract.fingerprint())
                .toList();
    }

    /** Leaves out the registry's credentials, which may rotate. */
    private static List<Object> encodingOf(TailraceConfig config) {
        ContractsConfig contracts = config.contracts();
        return List.of(
                contracts.encodedTopics(),
                contracts.subjects(),
                contracts.registry().map(RegistrySettings::url));
    }

    /** Returns the sections by name, with rotated secret files reread, because those need no restart. */
    private static Map<String, Object> sectionsOf(TailraceConfig config) {
        Map<String, WebhookConfig> webhooks = new HashMap<>(config.executor().webhooks());
        webhooks.replaceAll((_, webhook) -> webhook.current());
        TailraceConfig current = config.of(
                        config.sources().stream().map(SourceConfig::current).toList())
                .with(config.executor().with(config.executor().externalLease(), webhooks))
                .subscribing(config.subscriptions().stream()
                        .map(each -> each.webhook()
                                .map(webhook -> each.with(webhook.current()))
                                .orElse(each))
                        .toList());
        Map<String, Object> sections = new LinkedHashMap<>();
        for (RecordComponent section : TailraceConfig.class.getRecordComponents()) {
            try {
                sections.put(section.getName(), section.getAccessor().invoke(current));
            } catch (ReflectiveOperationException e) {
                throw new IllegalStateException(section + " cannot be read", e);
            }
        }
        // Contracts are compared by their fingerprints, because each read loads them anew.
        sections.remove("contracts");
        return sections;
    }
}
