package io.tailrace.engine;

import static io.tailrace.engine.EngineFixture.header;
import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.TableNames;
import io.tailrace.schema.Ownership;
import io.tailrace.schema.Schema;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import io.tailrace.testkit.TopicReader;
import java.sql.Connection;
import java.sql.ResultSet;
import java.sql.SQLException;
import java.sql.Statement;
import java.time.Duration;
import java.util.List;
import java.util.concurrent.atomic.AtomicBoolean;
import java.util.concurrent.atomic.AtomicInteger;
import java.util.concurrent.atomic.AtomicReference;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.jspecify.annotations.Nullable;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that updates, deletes and DDL on the captured tables do not lose, duplicate or alter published rows. */
@RealParts
@Tag("long")
class TableChangesTest {

    private static final int CLEANED_ROWS = 20_000;

    @Test
    void ignoresUpdatesDeletesAndTruncatesWithoutWarnings(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (ChildJvm engine = EngineProcess.start(stack)) {
            engine.awaitLine(EngineProcess.READY, EngineFixture.TIMEOUT);
            stack.execute("INSERT INTO tailrace.outbox (event_name) VALUES ('first.one')");
            String topic = stack.namespace() + ".raw.events";
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, topic);
            int linesBefore = engine.output().size();
            stack.execute(
                    // Cleanup must also be silent for rows that are written with triggers disabled.
                    "SET session_replication_role = replica",
                    "INSERT INTO tailrace.internal_command (command_name, run_at) SELECT 'bill', 'infinity' FROM generate_series(1, 50)",
                    "UPDATE tailrace.internal_command SET status = 'CANCELLED'",
                    "UPDATE tailrace.outbox SET payload = '{}'",
                    "DELETE FROM tailrace.internal_command",
                    "BEGIN; INSERT INTO tailrace.outbox (event_name) SELECT 'gone.before' FROM generate_series(1, %d); ROLLBACK"
                            .formatted(CLEANED_ROWS),
                    "INSERT INTO tailrace.outbox (event_name) SELECT 'cleaned.up' FROM generate_series(1, %d)"
                            .formatted(CLEANED_ROWS),
                    "UPDATE tailrace.outbox SET content_type = 'text/plain'",
                    "DELETE FROM tailrace.outbox",
                    "INSERT INTO tailrace.outbox (event_name) VALUES ('also.gone')",
                    "TRUNCATE tailrace.outbox, tailrace.internal_command",
                    "INSERT INTO tailrace.outbox (event_name) VALUES ('last.one')");
            String end = query(stack, "SELECT pg_current_wal_lsn()::text");
            await().atMost(EngineFixture.TIMEOUT)
                    .until(() -> query(
                                    stack,
                                    "SELECT confirmed_flush_lsn >= '%s' FROM pg_replication_slots WHERE database = '%s'"
                                            .formatted(end, stack.database()))
                            .equals("t"));
            assertThat(stack.reader().countAfter(CLEANED_ROWS + 3, Duration.ofSeconds(90), topic))
                    .isEqualTo(CLEANED_ROWS + 3);
            assertThat(stack.reader().read(stack.namespace() + ".raw.commands")).hasSize(50);
            assertThat(engine.output().subList(linesBefore, engine.output().size()))
                    .as("warnings about changes other than inserts")
                    // Debezium warns repeatedly about the missing key; production disables that logger.
                    .filteredOn(
                            line -> (line.contains(" WARN ") || line.contains(" ERROR ")) && !line.contains("i.d.c.p"))
                    .isEmpty();
        }
    }

    /** Debezium takes the optional index for the table's key. */
    @Test
    void capturesWithUniqueIndexOnEventId(Stack stack) throws Exception {
        String insert =
                "INSERT INTO tailrace.outbox (id, event_name) VALUES (md5('%s')::uuid, '%s') ON CONFLICT (id) DO NOTHING";
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            fixture.awaitState(Health.State.READY);
            stack.execute("CREATE UNIQUE INDEX CONCURRENTLY ON tailrace.outbox (id)", insert.formatted(1, "a.first"));
            stack.reader().awaitCount(1, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
        }
        try (EngineFixture fixture = new EngineFixture(stack).started()) {
            stack.execute(insert.formatted(1, "a.duplicate"), insert.formatted(2, "a.second"));
            assertThat(stack.reader().awaitCount(2, EngineFixture.TIMEOUT, fixture.topics.rawEvents()))
                    .extracting(record -> EngineFixture.header(record, "ce_type"))
                    .containsExactlyInAnyOrder("a.first", "a.second");
        }
    }

    @Test
    void capturesWhilePartitionsAreAttachedAndDropped(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture fixture = new EngineFixture(stack).started();
                BackgroundWriter rows = new BackgroundWriter(stack)) {
            fixture.awaitState(Health.State.READY);
            rows.awaitMore(50);
            try (Connection connection = stack.connect()) {
                assertThat(Schema.partitionOutbox(
                                connection,
                                TableNames.DEFAULT,
                                Ownership.of(new Namespace(stack.namespace()), stack.database())))
                        .isTrue();
            }
            rows.awaitMore(50);
            stack.execute(
                    // A partition may have a different physical layout: another column order and a dropped column.
                    "CREATE TABLE tailrace.attached (gone int, occurred_at timestamptz NOT NULL DEFAULT clock_timestamp())",
                    "ALTER TABLE tailrace.attached DROP COLUMN gone, ADD COLUMN payload json, ADD COLUMN headers json,"
                            + " ADD COLUMN payload_binary bytea, ADD COLUMN event_version int, ADD COLUMN id uuid NOT NULL,"
                            + " ADD COLUMN event_name text NOT NULL, ADD COLUMN ordering_key text, ADD COLUMN content_type text,"
                            + " ADD COLUMN tenant_id text, ADD COLUMN user_id text, ADD COLUMN user_roles text,"
                            + " ADD COLUMN correlation_id text, ADD COLUMN causation_id text, ADD COLUMN traceparent text",
                    "ALTER TABLE tailrace.outbox ATTACH PARTITION tailrace.attached FOR VALUES FROM ('2000-01-01') TO ('2001-01-01')",
                    "INSERT INTO tailrace.outbox (event_name, ordering_key, payload, occurred_at) VALUES ('old.row', 'old', '{\"n\" : 1}', '2000-05-05')",
                    // Inserts directly into the partition, as a bulk loader does.
                    "INSERT INTO tailrace.attached (id, event_name, ordering_key, occurred_at) VALUES (gen_random_uuid(), 'old.direct', 'old', '2000-06-06')",
                    "CREATE TABLE tailrace.future PARTITION OF tailrace.outbox FOR VALUES FROM ('2100-01-01') TO (MAXVALUE)",
                    "INSERT INTO tailrace.outbox (event_name, occurred_at) VALUES ('future.row', '2200-01-01')");
            rows.awaitMore(50);
            stack.execute(
                    "ALTER TABLE tailrace.outbox DETACH PARTITION tailrace.attached",
                    "INSERT INTO tailrace.attached (id, event_name, occurred_at) VALUES (gen_random_uuid(), 'no.event', '2000-07-07')",
                    "DROP TABLE tailrace.attached",
                    "DROP TABLE tailrace.future");
            rows.awaitMore(50);
            int written = rows.stop();
            List<ConsumerRecord<byte[], byte[]>> read =
                    stack.reader().awaitCount(written + 3, EngineFixture.TIMEOUT, fixture.topics.rawEvents());
            assertThat(read.stream().filter(record -> header(record, "ce_type").equals("flowing.row")))
                    .extracting(record -> TopicReader.text(record.value()))
                    .doesNotHaveDuplicates()
                    .hasSize(written);
            assertThat(read.stream().filter(record -> !header(record, "ce_type").equals("flowing.row")))
                    .extracting(record -> header(record, "ce_type") + " " + header(record, "ce_partitionkey") + " "
                            + TopicReader.text(record.value()))
                    .containsExactlyInAnyOrder(
                            "old.row old {\"n\" : 1}", "old.direct old null", "future.row null null");
        }
    }

    @Test
    void capturesBacklogAcrossAlterTable(Stack stack) throws Exception {
        EngineFixture.migrate(stack);
        try (EngineFixture first = new EngineFixture(stack).started()) {
            first.awaitState(Health.State.READY);
            insert(stack, "under.way", "0");
            first.awaitRecord(first.topics.rawEvents(), "0190b7a0-0000-7000-8000-000000000000");
            // Alters the table while the engine streams.
            stack.execute("ALTER TABLE tailrace.outbox ADD COLUMN note text NOT NULL DEFAULT 'noted'");
            insert(stack, "under.way", "1");
            first.awaitRecord(first.topics.rawEvents(), "0190b7a0-0000-7000-8000-000000000001");
        }
        insert(stack, "old.row", "2");
        String publication = query(stack, "SELECT publication FROM tailrace.source");
        String published = query(
                stack,
                "SELECT string_agg(attname, ', ') FROM pg_publication_tables, unnest(attnames) attname WHERE tablename = 'outbox'");
        // The type of a published column cannot be changed, so the table is removed and added in one transaction.
        String widen = """
                BEGIN;
                DO $$ BEGIN EXECUTE format('COMMENT ON PUBLICATION %1$s IS %%L',
                    (SELECT string_agg(oid || '/' || xmin, ' ') FROM pg_publication_rel)); END $$;
                ALTER PUBLICATION %1$s DROP TABLE tailrace.outbox;
                ALTER TABLE tailrace.outbox ALTER COLUMN event_version TYPE bigint, ALTER COLUMN user_id TYPE varchar(900);
                ALTER PUBLICATION %1$s ADD TABLE tailrace.outbox (%2$s);
                COMMIT""".formatted(publication, published);
        stack.execute(widen);
        insert(stack, "wide.row", "3");
        stack.execute("ALTER TABLE tailrace.outbox DROP COLUMN note");
        insert(stack, "last.row", "4");
        try (EngineFixture second = new EngineFixture(stack).started()) {
            List<ConsumerRecord<byte[], byte[]>> read =
                    stack.reader().awaitCount(5, EngineFixture.TIMEOUT, second.topics.rawEvents());
            assertThat(read)
                    .extracting(record -> header(record, "ce_type") + " " + header(record, "ce_eventversion") + " "
                            + header(record, "ce_userid") + " " + TopicReader.text(record.value()))
                    .containsExactlyInAnyOrder(
                            "under.way 7 anna {\"n\":  0}",
                            "under.way 7 anna {\"n\":  1}",
                            "old.row 7 anna {\"n\":  2}",
                            "wide.row 7 anna {\"n\":  3}",
                            "last.row 7 anna {\"n\":  4}");
        }
    }

    private static void insert(Stack stack, String name, String n) throws SQLException {
        stack.execute("INSERT INTO tailrace.outbox (id, event_name, event_version, user_id, payload)"
                + " VALUES ('0190b7a0-0000-7000-8000-00000000000%2$s', '%1$s', 7, 'anna', '{\"n\":  %2$s}')"
                        .formatted(name, n));
    }

    private static String query(Stack stack, String sql) throws SQLException {
        try (Connection connection = stack.connect();
                Statement statement = connection.createStatement();
                ResultSet row = statement.executeQuery(sql)) {
            assertThat(row.next()).isTrue();
            return row.getString(1);
        }
    }

    /** Inserts rows in the background, one per transaction, until stopped. */
    private static final class BackgroundWriter implements AutoCloseable {

        private final Stack stack;
        private final AtomicInteger written = new AtomicInteger();
        private final AtomicBoolean stop = new AtomicBoolean();
        private final AtomicReference<@Nullable Throwable> failure = new AtomicReference<>();
        private final Thread writer = new Thread(this::write, "rows");

        BackgroundWriter(Stack stack) {
            this.stack = stack;
            writer.start();
        }

        void awaitMore(int rows) {
            int target = written.get() + rows;
            await().atMost(EngineFixture.TIMEOUT)
                    .failFast("the writer has failed", () -> failure.get() != null)
                    .until(() -> written.get() >= target);
        }

        /** Returns the number of inserted rows. */
        int stop() throws InterruptedException {
            stop.set(true);
            writer.join();
            assertThat(failure.get()).isNull();
            return written.get();
        }

        @Override
        public void close() throws InterruptedException {
            stop();
        }

        private void write() {
            try (Connection connection = stack.connect();
                    Statement statement = connection.createStatement()) {
                while (!stop.get()) {
                    statement.execute(
                            "INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('flowing.row', 'k%d', '%d')"
                                    .formatted(written.get() % 7, written.get()));
                    written.incrementAndGet();
                }
            } catch (SQLException | RuntimeException e) {
                failure.set(e);
            }
        }
    }
}
