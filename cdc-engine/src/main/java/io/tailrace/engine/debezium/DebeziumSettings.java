package io.tailrace.engine.debezium;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.EngineConfig;
import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.engine.source.SourceDatabase;
import io.tailrace.engine.source.SynchronousStandbys;
import io.tailrace.postgres.SessionPurpose;
import io.tailrace.postgres.SessionSettings;
import io.tailrace.postgres.Sessions;
import java.time.Duration;
import java.util.Properties;
import java.util.Set;
import java.util.regex.Pattern;

/** Builds the configuration of the embedded Debezium engine. */
public final class DebeziumSettings {

    /** The pattern with which Debezium validates its host name. */
    private static final Pattern HOST = Pattern.compile("[a-zA-Z0-9_.-]+");

    /** Debezium puts the database name into a JDBC URL unescaped, where these characters have a special meaning. */
    private static final Pattern URL_SPECIAL_CHARACTERS = Pattern.compile("[%+?/&]");

    /** Driver properties for which Debezium has options of its own. */
    private static final Set<String> DEBEZIUM_OPTIONS = Set.of("user", "password", "sslmode", "tcpKeepAlive");

    /** Whether the stream reports flushed LSNs; true if absent. */
    static final String CONFIRM_OPTION = "tailrace.confirm";

    /** How many milliseconds a partial batch waits after its first change. */
    static final String LINGER_OPTION = "tailrace.linger.ms";

    private DebeziumSettings() {}

    /**
     * Returns the configuration for one run.
     *
     * @param offsetStore class name of the offset store, which needs a no-argument constructor
     * @param heartbeatQuery see {@link SourceDatabase#heartbeatQuery()}
     * @throws StartRefused if Debezium does not support the host or database name, even if JDBC does
     */
    public static Properties of(
            SourceConfig source,
            EngineConfig engine,
            String slot,
            String publication,
            String offsetStore,
            String heartbeatQuery) {
        Properties settings = new Properties();
        settings.setProperty("name", slot);
        settings.setProperty("topic.prefix", slot);
        settings.setProperty("connector.class", WalConnector.class.getName());
        configureConnection(settings, source, slot);
        configureSlot(settings, slot, publication, source.tables());
        configureProcessing(settings);
        configureOffsets(settings, engine, offsetStore, heartbeatQuery);
        configureQueue(settings, engine);
        return settings;
    }

    /** Changes the configuration so that the stream reports no flushed LSN; see {@link SynchronousStandbys}. */
    public static void confirmNothing(Properties settings) {
        // Debezium's own mode for this warns at each start that nobody advances the slot.
        settings.setProperty(CONFIRM_OPTION, "false");
    }

    /** @throws StartRefused if Debezium does not support the host or database name */
    public static void check(SourceConfig source) {
        if (!HOST.matcher(source.host()).matches()) {
            throw new StartRefused(
                    ("source.host '%s': the engine requires a single host name or IPv4 address. Give the server a name, in DNS"
                                    + " or in /etc/hosts.")
                            .formatted(source.host()));
        }
        if (URL_SPECIAL_CHARACTERS.matcher(source.database()).find()) {
            throw new StartRefused(
                    ("source.database '%s': the engine cannot connect to a database with %%, +, ?, / or & in its name. Rename "
                                    + "it: ALTER DATABASE … RENAME TO …")
                            .formatted(source.database()));
        }
    }

    private static void configureConnection(Properties settings, SourceConfig source, String slot) {
        check(source);
        settings.setProperty("database.hostname", source.host());
        settings.setProperty("database.port", Integer.toString(source.port()));
        settings.setProperty("database.dbname", source.database());
        // Debezium logs its options, and any property of a plug-in may be a secret.
        settings.setProperty("custom.sanitize.pattern", ".*password$|driver[.].*");
        // Doubled semicolons keep Debezium from splitting the text.
        settings.setProperty(
                "database.initial.statements",
                (SynchronousStandbys.nameStatement(slot) + "; " + SessionSettings.sessionSql(SessionPurpose.ENGINE))
                        .replace(";", ";;"));
        Sessions.of(source, SessionPurpose.ENGINE)
                .loginProperties()
                .forEach((name, value) -> settings.setProperty(
                        (DEBEZIUM_OPTIONS.contains(name) ? "database." : "driver.") + name, value));
    }

    private static void configureSlot(Properties settings, String slot, String publication, TableNames tables) {
        settings.setProperty("plugin.name", "pgoutput");
        settings.setProperty("slot.name", slot);
        settings.setProperty("publication.name", publication);
        // The migration creates slot and publication. Created here, they would start at an arbitrary point in the WAL.
        settings.setProperty("publication.autocreate.mode", "disabled");
        // No strategy prevents a gap, and two lose rows permanently. The preflight check replaces them.
        settings.setProperty("offset.mismatch.strategy", "no_validation");
        settings.setProperty("lsn.flush.mode", "connector");
        // The slot's previous user is terminated before a run starts, so a failure should end the run.
        settings.setProperty("slot.max.retries", "0");
        // Rows that predate the slot are published only by a recovery.
        settings.setProperty("snapshot.mode", "no_data");
        // These are the defaults. Unless they are named, Debezium warns that they were made for another connector
        // class.
        settings.setProperty("snapshot.query.mode", "custom");
        settings.setProperty("snapshot.query.mode.custom.name", "select_all");
        settings.setProperty("snapshot.locking.mode", "custom");
        settings.setProperty("snapshot.locking.mode.custom.name", "none");
        settings.setProperty("schema.include.list", literalPattern(tables.schema()));
        settings.setProperty(
                "table.include.list",
                literalPattern(tables.schema() + "." + tables.outbox()) + ","
                        + literalPattern(tables.schema() + "." + tables.internalCommand()));
    }

    private static void configureProcessing(Properties settings) {
        // If enabled, it moves the offset to COMMIT events, which has made Debezium's own resume lose rows.
        settings.setProperty("provide.transaction.metadata", "false");
        settings.setProperty("record.processing.threads", "1");
    }

    private static void configureOffsets(
            Properties settings, EngineConfig engine, String offsetStore, String heartbeatQuery) {
        settings.setProperty("offset.storage", offsetStore);
        // With the default, the slot would lag behind Kafka by up to a minute. With 0, each commit would wake the
        // server.
        settings.setProperty("offset.flush.interval.ms", "100");
        settings.setProperty(
                "heartbeat.interval.ms",
                Long.toString(engine.heartbeatInterval().toMillis()));
        settings.setProperty("heartbeat.action.query", heartbeatQuery);
        // Debezium's retry drops the current batch. Instead, any failure ends the run, and the next resumes from Kafka.
        settings.setProperty("errors.max.retries", "0");
        settings.setProperty("executor.shutdown.timeout.ms", "2000");
        settings.setProperty("lsn.flush.timeout.ms", "3000");
    }

    private static void configureQueue(Properties settings, EngineConfig engine) {
        // Debezium sleeps this long after five empty reads. The reader has then waited on its socket already.
        settings.setProperty("poll.interval.ms", "1");
        settings.setProperty(
                LINGER_OPTION,
                Long.toString(engine.pollInterval().orElse(Duration.ZERO).toMillis()));
        settings.setProperty("max.batch.size", Integer.toString(engine.maxBatchSize()));
        settings.setProperty("max.queue.size", Integer.toString(engine.maxQueueSize()));
        settings.setProperty("max.queue.size.in.bytes", Long.toString(engine.maxQueueBytes()));
    }

    /**
     * Returns a regular expression that matches the text literally. Commas are escaped, because they would split the
     * list.
     */
    static String literalPattern(String text) {
        StringBuilder pattern = new StringBuilder();
        text.codePoints().forEach(c -> {
            boolean plain = c == '_' || (c < 128 && Character.isLetterOrDigit(c));
            pattern.append(plain ? Character.toString(c) : "\\x{%x}".formatted(c));
        });
        return pattern.toString();
    }
}
