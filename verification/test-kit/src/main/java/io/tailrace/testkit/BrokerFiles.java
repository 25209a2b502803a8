package io.tailrace.testkit;

import static org.junit.jupiter.api.Assumptions.assumeTrue;

import java.io.RandomAccessFile;
import java.nio.file.Files;
import java.nio.file.Path;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;

/** Damages the files of the shared broker, as a faulty disk would. */
public final class BrokerFiles {

    private BrokerFiles() {}

    /**
     * Changes one byte of a partition. A second call restores it.
     *
     * @param topic without the namespace
     */
    public static void flipByte(Stack stack, String topic, int partition, int position) throws Exception {
        Path segment;
        try (Admin admin = stack.admin()) {
            int broker = admin.describeCluster().nodes().get().iterator().next().id();
            var directories =
                    admin.describeLogDirs(List.of(broker)).allDescriptions().get();
            String directory =
                    directories.values().iterator().next().keySet().iterator().next();
            segment = Path.of(directory, stack.namespace() + "." + topic + "-" + partition, "0".repeat(20) + ".log");
            assumeTrue(Files.isDirectory(Path.of(directory)), "the broker's files are in a container");
        }
        try (RandomAccessFile file = new RandomAccessFile(segment.toFile(), "rw")) {
            file.seek(position);
            int before = file.read();
            file.seek(position);
            file.write(before ^ 0x40);
        }
    }
}
