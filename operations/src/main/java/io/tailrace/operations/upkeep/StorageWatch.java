package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.TableNames;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.TopicRisks;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Reports what changes slowly and without an error: the sizes of the tables, and the topics' settings. One thread only. */
final class StorageWatch {

    private static final Logger LOG = LoggerFactory.getLogger(StorageWatch.class);

    private static final String SIZE = """
            SELECT coalesce(sum(pg_total_relation_size(relid)), 0)
            FROM (SELECT relid FROM pg_partition_tree(to_regclass(?)) UNION SELECT to_regclass(?)) tree""";

    private static final Duration KAFKA_TIMEOUT = Duration.ofSeconds(10);

    private final TableNames names;
    private final List<String> tables;
    private final UpkeepMetrics metrics;
    private List<String> risks = List.of();

    StorageWatch(TableNames names, UpkeepMetrics metrics) {
        this.names = names;
        this.tables = List.of(names.outbox(), names.internalCommand(), TableNames.DELIVERY);
        this.metrics = metrics;
        tables.forEach(table -> metrics.recordTableSize(table, Double.NaN));
    }

    void measureTables(Connection session) throws SQLException {
        for (String table : tables) {
            String name = names.qualified(table);
            Sql.first(session, SIZE, row -> row.getDouble(1), name, name)
                    .ifPresent(bytes -> metrics.recordTableSize(table, bytes));
        }
    }

    void checkTopics(TailraceConfig config) {
        TailraceConfig impatient = config.with(ClientSettings.withShortTimeouts(config.kafka(), KAFKA_TIMEOUT));
        try (Admin admin = KafkaClients.admin(impatient.kafka())) {
            TopicRisks check = new TopicRisks(admin, impatient);
            List<String> found = check.all();
            found.stream()
                    .filter(risk -> !risks.contains(risk))
                    .forEach(risk -> LOG.warn("Kafka may remove records that are still needed: {}", risk));
            risks = found;
            metrics.recordUnsafeSettings(found.size());
            check.store(found);
        } catch (KafkaException e) {
            LOG.debug("The check of the topics' settings failed, and is repeated in the next pass", e);
        }
    }
}
