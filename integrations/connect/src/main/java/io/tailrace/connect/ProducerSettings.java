package io.tailrace.connect;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.KafkaConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.common.errors.TransactionalIdAuthorizationException;
import org.apache.kafka.common.errors.TransactionalIdNotFoundException;

/** The settings of the producer that Kafka Connect has created for a task, and the checks that it suits the engine. */
record ProducerSettings(
        String transactionalId,
        String compression,
        long maxRequestBytes,
        long bufferBytes,
        long batchBytes,
        long transactionTimeoutMs) {

    /** Readers of the positions topic wait only a little longer for an open transaction. */
    static final long MAX_TRANSACTION_TIMEOUT_MS = 60_000;

    /** Empty if the producer is not transactional. */
    static Optional<ProducerSettings> of(Map<String, ?> properties) {
        return Optional.ofNullable(properties.get(ProducerConfig.TRANSACTIONAL_ID_CONFIG))
                .map(id -> new ProducerSettings(
                        id.toString(),
                        value(properties, ProducerConfig.COMPRESSION_TYPE_CONFIG),
                        Long.parseLong(value(properties, ProducerConfig.MAX_REQUEST_SIZE_CONFIG)),
                        Long.parseLong(value(properties, ProducerConfig.BUFFER_MEMORY_CONFIG)),
                        Long.parseLong(value(properties, ProducerConfig.BATCH_SIZE_CONFIG)),
                        Long.parseLong(value(properties, ProducerConfig.TRANSACTION_TIMEOUT_CONFIG))));
    }

    private static String value(Map<String, ?> properties, String key) {
        Object given = properties.get(key);
        return String.valueOf(
                        given != null
                                ? given
                                : ProducerConfig.configDef().defaultValues().get(key))
                .strip();
    }

    /** @throws StartRefused if a row that the engine accepts could fail the task at every start */
    void requireSuitable(int maxMessageBytes) {
        List<String> problems = new ArrayList<>();
        String reason = ", because topics.max-message-bytes is " + maxMessageBytes;
        if (maxRequestBytes < maxMessageBytes) {
            problems.add("Set producer.override.max.request.size to at least " + maxMessageBytes + reason);
        }
        if (bufferBytes < maxMessageBytes) {
            problems.add("Set producer.override.buffer.memory to at least " + maxMessageBytes + reason);
        }
        if (batchBytes > maxMessageBytes / 2) {
            problems.add("Set producer.override.batch.size to at most " + maxMessageBytes / 2 + reason);
        }
        if (transactionTimeoutMs > MAX_TRANSACTION_TIMEOUT_MS) {
            problems.add("Set producer.override.transaction.timeout.ms to at most " + MAX_TRANSACTION_TIMEOUT_MS
                    + ", because other engines wait for this task's open transaction when they start");
        }
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
    }

    /** @throws StartRefused if the producer writes to another cluster, where the router would never see the rows */
    void requireInCluster(KafkaConfig kafka) {
        try (Admin admin = KafkaClients.admin(kafka)) {
            AdminCalls.await(
                    admin.describeTransactions(List.of(transactionalId)).all());
        } catch (TransactionalIdNotFoundException e) {
            throw refusal(
                    ("The cluster %s does not know this task's transactional id %s. Set tailrace.kafka.bootstrap-servers to"
                                    + " the worker's cluster. If it is that cluster, the id has expired: restart the task")
                            .formatted(kafka.bootstrapServers(), transactionalId),
                    e);
        } catch (TransactionalIdAuthorizationException e) {
            throw refusal(
                    "The principal of tailrace.kafka.properties needs permission to use this task's transactional id. "
                            + KafkaErrors.grantAdvice(
                                    kafka.bootstrapServers(), "Write", "--transactional-id " + transactionalId),
                    e);
        }
    }

    private static StartRefused refusal(String problem, Exception cause) {
        StartRefused refused = new StartRefused(problem);
        refused.initCause(cause);
        return refused;
    }
}
