package io.tailrace.system.compatibility;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.name.Topics;
import io.tailrace.operations.deadletter.DeadLetter;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.TopicReader;
import java.io.IOException;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.SQLException;
import java.time.Duration;
import java.util.List;
import java.util.stream.Stream;

/**
 * Creates a contract in each format for a recorded installation, with an event that fits and one that is a dead letter,
 * and checks them in a restored one. The archive holds the files. No topic is encoded. Not thread-safe.
 */
final class RecordedContracts {

    private static final Duration TIMEOUT = Duration.ofMinutes(3);

    /** Each is the key of its events, and the end of their name. */
    private static final List<String> FORMATS = List.of("json", "avro", "proto");

    private static final String JSON_SCHEMA = "sales.json.v1.schema.json";
    private static final String SECRET = "card-4111";

    private final TestPipeline pipeline;
    private final Path files;

    /** @param installation the directory that is archived */
    RecordedContracts(TestPipeline pipeline, Path installation) {
        this.pipeline = pipeline;
        this.files = installation.resolve("contracts");
    }

    PipelineSettings settings(PipelineSettings settings) {
        return settings.with("contracts.directory", files.toString()).route("sales.*");
    }

    void writeFiles() throws IOException {
        Files.createDirectories(files);
        Files.writeString(files.resolve(JSON_SCHEMA), """
                {"type": "object", "properties": {"n": {"type": "integer"}, "card": {"type": "string", "x-secret": true}}}""");
        Files.writeString(files.resolve("sales.avro.v1.avsc"), """
                {"type": "record", "name": "Sale", "fields": [
                    {"name": "n", "type": "int"}, {"name": "card", "type": "string", "x-secret": true}]}""");
        Files.writeString(files.resolve("sales.proto.v1.proto"), """
                syntax = "proto3";
                message Sale { int32 n = 1; string card = 2 [debug_redact = true]; }""");
    }

    /** Needs the engine and the router running. */
    void create() throws SQLException {
        insertInEachFormat("1");
        insertInEachFormat("1.5");
        awaitViolations("json", "avro", "proto");
    }

    /** Lets the JSON Schema accept its recorded dead letter. Must run before the router starts. */
    void allowFractions() throws IOException {
        Path file = files.resolve(JSON_SCHEMA);
        Files.writeString(file, Files.readString(file).replace("integer", "number"));
    }

    void assertViolationsCanBeReadAndReplayed() {
        assertThat(violations())
                .hasSameSizeAs(FORMATS)
                .allSatisfy(letter -> assertThat(pipeline.run("dlq show --payload -o json " + letter.rowId()))
                        .contains("$.n: expected")
                        .doesNotContain(SECRET));
        pipeline.run("dlq replay --channel events --name sales.json");
        awaitDelivered("json", "1", "1.5");
    }

    /** @param areKeysStopped whether the recorded dead letters stopped their keys, which an upgrade must not change */
    void assertNewEventsAreChecked(boolean areKeysStopped) throws SQLException {
        insertInEachFormat("2");
        if (areKeysStopped) {
            for (String key : List.of("avro", "proto")) {
                await("the event behind the dead letter of " + key)
                        .atMost(TIMEOUT)
                        .untilAsserted(() -> assertThat(pipeline.run("keys -o json"))
                                .containsPattern("\"" + key + "\"[^}]*\"behind\" : 1"));
                awaitDelivered(key, "1");
                pipeline.run("dlq skip --channel events --key " + key);
            }
        }
        // The new dead letters stop their keys, so they come last.
        insertInEachFormat("true");
        awaitDelivered("json", "1", "1.5", "2");
        awaitDelivered("avro", "1", "2");
        awaitDelivered("proto", "1", "2");
        awaitViolations("json", "avro", "avro", "proto", "proto");
    }

    private void insertInEachFormat(String n) throws SQLException {
        for (String format : FORMATS) {
            pipeline.stack().execute("""
                    INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
                    VALUES ('sales.%1$s', '%1$s', '%2$s')""".formatted(format, payload(n)));
        }
    }

    private static String payload(String n) {
        return "{\"n\":%s,\"card\":\"%s\"}".formatted(n, SECRET);
    }

    private void awaitDelivered(String format, String... numbers) {
        TopicReader reader = TopicReader.on(pipeline.config().kafka().bootstrapServers());
        await("delivered events of " + format)
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(reader.read(pipeline.destination("sales")))
                        .filteredOn(record -> format.equals(TopicReader.text(record.key())))
                        .extracting(record -> String.valueOf(TopicReader.text(record.value())))
                        .isEqualTo(Stream.of(numbers)
                                .map(RecordedContracts::payload)
                                .toList()));
    }

    private void awaitViolations(String... formats) {
        await("dead letters of violations")
                .atMost(TIMEOUT)
                .untilAsserted(() -> assertThat(violations())
                        .extracting(letter -> letter.orderingKey().orElse(""))
                        .containsExactlyInAnyOrder(formats));
    }

    private List<DeadLetter> violations() {
        return pipeline.deadLetters().list(Topics.EVENTS, DeadLetterFilter.ALL).stream()
                .filter(letter -> letter.reason().equals("contract-violated"))
                .toList();
    }
}
