package io.tailrace.cli.verbs.inspect;

import static io.tailrace.cli.CliRunner.tailrace;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.cli.CliRunner.CliResult;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import io.tailrace.runtime.config.ConfigFile;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

@RealParts
class StatusVerbTest {

    @Test
    void unmigratedSchemaIsToBeMigrated(Stack stack, @TempDir Path directory) throws IOException {
        CliResult status = tailrace("status", "--config=" + config(stack, directory));

        assertThat(status.out()).contains("$ tailrace db migrate").doesNotContain("could not be read");
        assertThat(status.exitCode()).isOne();
    }

    @Test
    void unreadableChangelogFailsTheVerb(Stack stack, @TempDir Path directory) throws Exception {
        Path file = config(stack, directory);
        TailraceConfig config = ConfigFile.read(file);
        tailrace("db", "migrate", "--config=" + file);
        try (Admin admin = stack.admin()) {
            new TopicProvisioner(admin, stack.bootstrapServers(), true).ensure(new TopicCatalog(config).all(List.of()));
        }
        CliResult beforeAnyRouter = tailrace("status", "--config=" + file);
        assertThat(beforeAnyRouter.exitCode()).as(beforeAnyRouter.err()).isZero();

        String changelog = stack.createTopic("router-parked-changelog", 1);
        try (var producer = KafkaClients.producer(ClientSettings.producer(config.kafka()))) {
            producer.send(new ProducerRecord<>(changelog, new byte[1], new byte[1]))
                    .get();
        }
        CliResult status = tailrace("status", "--config=" + file);

        assertThat(status.exitCode()).isOne();
        assertThat(status.err()).contains(changelog + "-0@0");
    }

    private static Path config(Stack stack, Path directory) throws IOException {
        return Files.writeString(directory.resolve("tailrace.yml"), """
                namespace: %s
                source: {host: 127.0.0.1, port: %s, database: %s, user: postgres}
                kafka: {bootstrap-servers: '%s'}
                topics: {partitions: 1, replication: 1, min-insync-replicas: 1}
                """.formatted(
                        stack.namespace(), stack.postgres().port(), stack.database(), stack.bootstrapServers()));
    }
}
