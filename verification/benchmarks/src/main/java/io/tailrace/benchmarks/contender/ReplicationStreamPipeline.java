package io.tailrace.benchmarks.contender;

import java.io.IOException;
import java.nio.ByteBuffer;
import java.nio.file.Files;
import java.nio.file.Path;
import java.sql.Connection;
import java.sql.DriverManager;
import java.sql.SQLException;
import java.time.Duration;
import java.util.Map;
import java.util.Optional;
import java.util.Properties;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.locks.LockSupport;
import org.apache.kafka.clients.producer.KafkaProducer;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.postgresql.PGConnection;
import org.postgresql.PGProperty;
import org.postgresql.replication.PGReplicationStream;

/**
 * Reads inserts directly from the driver's replication stream, as the upper bound for capture throughput. It confirms
 * no position to the slot and cannot resume.
 */
abstract class ReplicationStreamPipeline extends ContenderPipeline.Threaded {

    /** First byte of an insert in the protocol of pgoutput. */
    private static final byte INSERT = 'I';

    private static final long IDLE_NANOS = TimeUnit.MICROSECONDS.toNanos(200);

    private final ServerAddresses servers;
    private final BenchmarkDatabase database;

    ReplicationStreamPipeline(ServerAddresses servers, BenchmarkDatabase database) {
        this.servers = servers;
        this.database = database;
    }

    @Override
    public void start() {
        threads.start("limit-reader", this::read);
    }

    /** Handles an insert as the server sent it. The buffer is valid only during the call. */
    abstract void onInsert(ByteBuffer message);

    private void read() throws SQLException {
        try (Connection connection = connect();
                PGReplicationStream stream = stream(connection)) {
            while (threads.isRunning()) {
                ByteBuffer message = stream.readPending();
                if (message == null) {
                    LockSupport.parkNanos(IDLE_NANOS);
                } else if (message.get(message.position()) == INSERT) {
                    onInsert(message);
                }
            }
        }
    }

    private Connection connect() throws SQLException {
        Properties properties = new Properties();
        PGProperty.REPLICATION.set(properties, "database");
        PGProperty.PREFER_QUERY_MODE.set(properties, "simple");
        PGProperty.ASSUME_MIN_SERVER_VERSION.set(properties, "15");
        return DriverManager.getConnection(servers.jdbcUrl(database), properties);
    }

    private PGReplicationStream stream(Connection connection) throws SQLException {
        return connection
                .unwrap(PGConnection.class)
                .getReplicationAPI()
                .replicationStream()
                .logical()
                .withSlotName(database.ownership().slot())
                .withSlotOption("proto_version", 1)
                .withSlotOption("publication_names", database.ownership().publication())
                .withStatusInterval(10, TimeUnit.SECONDS)
                .start();
    }

    private static byte[] bytes(ByteBuffer message) {
        byte[] bytes = new byte[message.remaining()];
        message.get(bytes);
        return bytes;
    }

    /** Only counts the rows. If asked, it writes pairs of row number and arrival time to a file. */
    static final class Reading extends ReplicationStreamPipeline {
        private static final int MAX_ARRIVALS = 2_000_000;

        private final Optional<Path> file;
        private final ByteBuffer arrivals;

        Reading(ServerAddresses servers, BenchmarkDatabase database, Optional<Path> file) {
            super(servers, database);
            this.file = file;
            this.arrivals = ByteBuffer.allocate(file.isPresent() ? MAX_ARRIVALS * 2 * Long.BYTES : 0);
        }

        @Override
        void onInsert(ByteBuffer message) {
            if (arrivals.hasRemaining()) {
                arrivals.putLong(RowNumber.find(bytes(message))).putLong(ResourceUsage.nowMicros());
            }
            done.incrementAndGet();
        }

        @Override
        public void close() throws IOException {
            super.close();
            if (file.isPresent()) {
                Files.write(file.get(), bytes(arrivals.flip()));
            }
        }
    }

    /** Sends each row to Kafka unchanged and without a key. */
    static final class Producing extends ReplicationStreamPipeline {
        private final KafkaProducer<byte[], byte[]> producer;
        private final String topic;

        Producing(ServerAddresses servers, BenchmarkDatabase database) {
            super(servers, database);
            this.producer = servers.producer(Map.of());
            this.topic = database.limitTopic();
        }

        @Override
        void onInsert(ByteBuffer message) {
            var unused = producer.send(new ProducerRecord<>(topic, bytes(message)), (metadata, failure) -> {
                if (failure == null) {
                    done.incrementAndGet();
                } else {
                    threads.fail(failure);
                }
            });
        }

        @Override
        public void close() throws IOException {
            super.close();
            producer.close(Duration.ofSeconds(5));
        }
    }
}
