package io.tailrace.cli.dev;

import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Loads the parts' slowest libraries ahead of time. Kafka starts on one thread, so another core is idle meanwhile. */
final class LibraryLoading {

    private static final Logger LOG = LoggerFactory.getLogger(LibraryLoading.class);

    /** Each of these loads many others when it is initialized. */
    private static final List<String> CLASSES = List.of(
            "org.apache.kafka.clients.admin.KafkaAdminClient",
            "org.apache.kafka.clients.consumer.internals.ClassicKafkaConsumer",
            "org.apache.kafka.clients.consumer.internals.ConsumerCoordinator",
            "org.apache.kafka.clients.producer.KafkaProducer",
            "org.apache.kafka.streams.KafkaStreams",
            "org.apache.kafka.streams.processor.internals.StreamThread",
            "org.apache.kafka.streams.processor.internals.StreamsPartitionAssignor",
            "org.apache.kafka.streams.processor.internals.TaskManager",
            "org.apache.kafka.streams.state.internals.RocksDBStore",
            "io.debezium.connector.postgresql.PostgresConnectorConfig",
            "io.debezium.connector.postgresql.PostgresValueConverter",
            "io.debezium.connector.postgresql.connection.PostgresConnection",
            "io.debezium.embedded.async.AsyncEmbeddedEngine");

    private LibraryLoading() {}

    /** Returns whether all were loaded. A part that needs one of the others reports the problem. */
    static boolean tryAll() {
        try {
            for (String name : CLASSES) {
                Class.forName(name);
            }
            // Unpacks the native library.
            Class.forName("org.rocksdb.RocksDB").getMethod("loadLibrary").invoke(null);
            return true;
        } catch (ReflectiveOperationException | LinkageError e) {
            LOG.debug("Cannot load a library ahead of time", e);
            return false;
        }
    }
}
