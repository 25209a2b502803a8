package io.tailrace.cli.verbs.inspect;

import static io.tailrace.cli.CliRunner.tailrace;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.ClientCensus;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import java.util.UUID;
import java.util.concurrent.atomic.AtomicLong;
import java.util.logging.Level;
import java.util.logging.Logger;
import java.util.stream.Collectors;
import java.util.stream.IntStream;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests that {@code status} costs as many clients and statements in a large installation as in a small one. */
@RealParts
class StatusCostTest {

    private static final Logger DRIVER = Logger.getLogger("org.postgresql.core.v3.QueryExecutorImpl");

    private final ClientCensus census = new ClientCensus();

    private record Cost(long clients, long statements, long deadLetters, String out) {}

    @Test
    void costGrowsNeitherWithSubscriptionsNorWithDeadLetters(Stack stack, @TempDir Path directory) throws Exception {
        Cost small = cost(stack, install(stack, directory, 2, 50));
        Path file = install(stack, directory, 12, 3_000);
        Cost large = cost(stack, file);

        assertThat(small.out()).contains("50 dead letters in s1").doesNotContain("At least");
        assertThat(large.out())
                .containsPattern("At least [\\d,]+ dead letters in s1")
                .containsPattern("dead s1 +at least");
        assertThat(List.of(large.clients(), large.statements())).containsExactly(small.clients(), small.statements());
        assertThat(large.deadLetters()).isBetween(10_000L, 20_000L);
        assertThat(tailrace("status", "-o", "json", "--config=" + file).out())
                .containsPattern("\"deadLettersAtLeast\" ?: ?\\[\\s*\"s1\"");
    }

    /** Each subscription has run once, and has that many dead letters. */
    private Path install(Stack stack, Path directory, int subscriptions, int letters) throws Exception {
        List<String> names =
                IntStream.rangeClosed(1, subscriptions).mapToObj(n -> "s" + n).toList();
        Path file = Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %1$s
                source: {host: 127.0.0.1, port: %2$s, database: %1$s, user: postgres}
                kafka: {bootstrap-servers: '%3$s', properties: {%4$s}}
                topics: {partitions: 2, replication: 1, min-insync-replicas: 1}
                subscriptions: {%5$s}
                """.formatted(
                        stack.database(),
                        stack.postgres().port(),
                        stack.bootstrapServers(),
                        census.properties().toString().replaceAll("[{}]", "").replace("=", ": "),
                        names.stream().map(name -> name + ": {events: ['*']}").collect(Collectors.joining(", "))));
        assertThat(tailrace("db", "migrate", "--config=" + file).exitCode()).isZero();
        TailraceConfig config = ConfigFile.read(file);
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true)
                    .ensure(new TopicCatalog(config.topicNames(), config.topics()).all(names));
        }
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            for (String name : names) {
                stack.execute(
                        "INSERT INTO tailrace.subscription_start VALUES ('%s', '*', now(), false) ON CONFLICT DO NOTHING"
                                .formatted(name));
                for (int n = 0; n < letters; n++) {
                    String id = new UUID(0, n).toString();
                    Headers headers = Headers.builder()
                            .put(HeaderName.CE_TYPE, "sales.placed")
                            .put(HeaderName.CE_PARTITIONKEY, id)
                            .put(HeaderName.PLACE, "1:" + n)
                            .put(HeaderName.REASON, "rejected")
                            .build();
                    var _ = producer.send(new ProducerRecord<>(
                            topic(stack, name),
                            null,
                            Bytes.utf8(id).array(),
                            new byte[0],
                            KafkaHeaders.toKafka(headers)));
                }
            }
        }
        return file;
    }

    private static String topic(Stack stack, String subscription) {
        return stack.database() + "." + subscription + ".dlq";
    }

    private Cost cost(Stack stack, Path file) {
        long clients = census.created();
        long letters = lettersRead(stack);
        // The verb's own threads inherit this, and those of other tests do not.
        InheritableThreadLocal<Boolean> isVerb = new InheritableThreadLocal<>();
        isVerb.set(true);
        AtomicLong statements = new AtomicLong();
        DRIVER.setFilter(line -> {
            if (isVerb.get() != null && line.getMessage().contains("FE=> Execute")) {
                statements.incrementAndGet();
            }
            return false;
        });
        DRIVER.setLevel(Level.FINEST);
        try {
            String out = tailrace("status", "--config=" + file).out();
            assertThat(statements).hasPositiveValue();
            return new Cost(census.created() - clients, statements.get(), lettersRead(stack) - letters, out);
        } finally {
            isVerb.remove();
            DRIVER.setLevel(null);
            DRIVER.setFilter(null);
        }
    }

    private long lettersRead(Stack stack) {
        return IntStream.rangeClosed(1, 12)
                .mapToLong(n -> census.recordsRead(topic(stack, "s" + n)))
                .sum();
    }
}
