package io.tailrace.system.compatibility;

import static io.tailrace.system.compatibility.DebeziumWorker.TIMEOUT;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.postgres.Sql;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.nio.charset.StandardCharsets;
import java.nio.file.Path;
import java.sql.Connection;
import java.util.List;
import java.util.Map;
import java.util.TreeMap;
import java.util.stream.Collectors;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.admin.NewPartitions;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Runs Kafka Connect with Debezium's EventRouter beside Tailrace on the same rows, and compares their records. */
@RealParts
@Tag("long")
class MoveInRecordsTest {

    private static final String STANDARD =
            "id uuid PRIMARY KEY DEFAULT gen_random_uuid(), aggregatetype varchar(255), aggregateid text, type text, ";

    /** An array's objects have equal fields. Otherwise Debezium orders them by hash codes that differ between JVMs. */
    private static final String JSON_ROWS = """
            (aggregatetype, aggregateid, type, payload) SELECT '%s', k, nullif(k, '7'), p::json
            FROM unnest(ARRAY['7', 'ü"\\', '', NULL, repeat('k', 600)]) k,
                 unnest(ARRAY['{"b": 1.50,  "a": [{"x": "é"}, {"x": "😀"}], "n": null}', ' [1, "a"] ', '{}', 'null', '"s"', NULL]) p""";

    /** A table, its connector's options, and the end of an INSERT with a placeholder for the route. */
    private record OptionSet(String table, String columns, String options, String rows) {}

    private static final List<OptionSet> SETS = List.of(
            new OptionSet("defaults", STANDARD + "payload jsonb", "", JSON_ROWS),
            new OptionSet("expanded", STANDARD + "payload json", """
                key.converter=org.apache.kafka.connect.storage.StringConverter
                value.converter=org.apache.kafka.connect.json.JsonConverter
                value.converter.schemas.enable=false
                transforms.outbox.table.expand.json.payload=true
                transforms.outbox.table.json.payload.null.behavior=optional_bytes
                transforms.outbox.route.tombstone.on.empty.payload=true
                transforms.outbox.table.fields.additional.placement=type:header:ce_type,type:header:id,absent:header
                transforms.outbox.table.field.additional.missing=ignore
                transforms.outbox.predicate=outbox
                predicates=outbox
                predicates.outbox.type=org.apache.kafka.connect.transforms.predicates.TopicNameMatches
                predicates.outbox.pattern=.*public.expanded
                """, JSON_ROWS),
            new OptionSet(
                    "bytes",
                    STANDARD + "payload bytea",
                    """
                value.converter=io.debezium.converters.BinaryDataConverter
                value.converter.delegate.converter.type=org.apache.kafka.connect.json.JsonConverter
                value.converter.delegate.converter.type.schemas.enable=false
                header.converter=org.apache.kafka.connect.json.JsonConverter
                header.converter.schemas.enable=false
                transforms.outbox.table.fields.additional.placement=payload:header
                extended.headers.enabled=false
                """,
                    "(aggregatetype, aggregateid, payload) SELECT '%s', 'k', unnest(ARRAY['\\x00ff80', '', NULL]::bytea[])"),
            new OptionSet("renamed", """
                n bigserial PRIMARY KEY, "Kind's?" text, k bigint NOT NULL, body text, at timestamp, part int, version int,
                a timestamp(3), b timestamptz, c timestamptz(0), d date, e boolean, f smallint, g char(3), h mood, i uuid,
                j timestamp(0), l timestamptz(3), unused point""", """
                transforms.outbox.table.field.event.id=n
                transforms.outbox.table.field.event.key=k
                transforms.outbox.table.field.event.payload=body
                transforms.outbox.table.field.event.timestamp=at
                transforms.outbox.table.field.event.schema.version=version
                transforms.outbox.route.by.field=Kind's?
                transforms.outbox.route.topic.regex=x-(?<routedByValue>.*)
                transforms.outbox.table.fields.additional.placement=part:partition,a:envelope:alias,b:envelope,c:envelope,\\
                  d:envelope,e:envelope,f:envelope,g:envelope,h:envelope,i:envelope,j:envelope,l:envelope,at:header,b:header
                """, """
                SELECT n, 'x-%s', n / 2, 'text', localtimestamp - interval '1 hour', nullif(n, 2), n, t, t, t, t, n = 1, -n, 'a',
                       'sad', gen_random_uuid(), t, t
                FROM unnest(ARRAY['2024-02-29 23:59:01.12+02', '1969-01-01 00:00:00.123456Z', '2024-01-01Z', NULL]::timestamptz[])
                     WITH ORDINALITY u (t, n)"""));

    @Test
    void recordsAreEqualByteForByte(Stack stack, @TempDir Path directory) throws Exception {
        DebeziumWorker debezium = new DebeziumWorker(stack, directory);
        stack.execute("CREATE TYPE mood AS ENUM ('sad', 'glad')");
        for (OptionSet set : SETS) {
            debezium.add(set.table, set.columns, set.options);
            stack.createTopic(set.table, 5);
        }
        try (TestPipeline pipeline = TestPipeline.migrated(stack, settings -> settings.secret("events", "*", "b"));
                ChildJvm worker = debezium.start();
                Connection connection = stack.connect()) {
            debezium.awaitCaughtUp(worker);
            // Without an engine the database is idle, and the connectors have no heartbeats.
            SETS.forEach(set -> pipeline.run(debezium.moveIn(set.table)));
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            Sql.run(connection, "SET TimeZone = 'America/St_Johns'; SET bytea_output = escape");
            for (OptionSet set : SETS) {
                // Both publish from here on.
                stack.execute("ALTER PUBLICATION " + set.table + " SET (publish = 'insert')");
                int rows = Sql.run(connection, "INSERT INTO " + set.table + " " + set.rows.formatted(set.table));
                Map<String, Long> copies =
                        stack.reader().awaitCount(2 * rows, TIMEOUT, stack.namespace() + "." + set.table).stream()
                                .collect(Collectors.groupingBy(
                                        MoveInRecordsTest::describe, TreeMap::new, Collectors.counting()));
                copies.values().removeIf(count -> count == 2);
                assertThat(copies)
                        .as("records of %s without an equal one", set.table)
                        .isEmpty();
            }
            worker.kill();
            assertBadRowsBecomeDeadLetters(stack, pipeline);
        }
    }

    private static void assertBadRowsBecomeDeadLetters(Stack stack, TestPipeline pipeline) throws Exception {
        stack.execute("""
                INSERT INTO defaults (aggregatetype) VALUES (NULL), ('not legal'), ('events.dlq');
                INSERT INTO bytes (aggregatetype, payload) VALUES ('bytes', repeat('x', 1100000)::bytea);
                INSERT INTO renamed (n, "Kind's?", k, version, part) VALUES (10, 'x-renamed', 1, 1, 5), (11, 'x-renamed', 1, 1, -1);
                SELECT tailrace.emit(event_name, payload_binary => payload_binary) FROM tailrace.outbox LIMIT 1;
                INSERT INTO tailrace.outbox (event_name, headers) VALUES ('tailrace.debezium', '{"tailrace-verbatim-topic": "t"}');
                INSERT INTO tailrace.outbox (event_name, payload) SELECT event_name, convert_from(payload_binary, 'UTF8')::json
                    FROM tailrace.outbox LIMIT 1""");
        assertThat(stack.reader().awaitCount(9, TIMEOUT, pipeline.topics().deadLetters("events")))
                .map(letter -> String.valueOf(TopicReader.header(letter, "tailrace-reason")))
                .containsExactlyInAnyOrder(
                        "malformed",
                        "no-route",
                        "no-route",
                        "too-large",
                        "rejected",
                        "malformed",
                        "name-invalid",
                        "malformed",
                        "malformed");

        String topic = stack.namespace() + ".renamed";
        try (Admin admin = stack.admin()) {
            admin.createPartitions(Map.of(topic, NewPartitions.increaseTo(6)))
                    .all()
                    .get();
        }
        await().atMost(TIMEOUT).untilAsserted(() -> {
            pipeline.run("dlq replay --channel events --reason rejected");
            assertThat(stack.reader().read(topic))
                    .filteredOn(record -> record.partition() == 5)
                    .singleElement()
                    .satisfies(record -> assertThat(describe(record))
                            .contains("id=[10]", "value=[{\"schema\"")
                            .doesNotContain("tailrace-"));
        });
    }

    /** Leaves out what differs between two runs of Debezium: run id, processing time, and the partition of a null key. */
    private static String describe(ConsumerRecord<byte[], byte[]> record) {
        StringBuilder text = new StringBuilder();
        record.headers()
                .forEach(header -> text.append(header.key())
                        .append('=')
                        .append(header.key().endsWith(".runId") ? "" : exact(header.value())));
        return "%s key=%s value=%s partition=%s time=%s"
                .formatted(
                        text,
                        exact(record.key()),
                        exact(record.value()),
                        record.key() == null ? "" : record.partition(),
                        record.topic().endsWith("renamed") ? record.timestamp() : "");
    }

    private static String exact(byte @Nullable [] bytes) {
        return bytes == null ? "null" : "[" + new String(bytes, StandardCharsets.ISO_8859_1) + "]";
    }
}
