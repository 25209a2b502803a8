package io.tailrace.operations;

import io.tailrace.contract.Daemons;
import io.tailrace.contract.SafeText;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.record.Bytes;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.read.TopicFollower;
import io.tailrace.kafka.read.TopicScanner;
import io.tailrace.kafka.topic.OperationsTopic;
import java.io.IOException;
import java.net.InetAddress;
import java.net.InetSocketAddress;
import java.net.Socket;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.Collections;
import java.util.Iterator;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Locale;
import java.util.Map;
import java.util.Objects;
import java.util.UUID;
import java.util.concurrent.ExecutionException;
import java.util.concurrent.FutureTask;
import java.util.concurrent.TimeUnit;
import java.util.concurrent.TimeoutException;
import org.apache.kafka.clients.admin.Admin;
import org.apache.kafka.clients.consumer.ConsumerRecord;
import org.apache.kafka.common.KafkaException;
import org.apache.kafka.common.utils.Utils;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Writes and reads the audit log of operators' actions, one Kafka record each in the operations topic. The key is
 * {@code log/<uuid>}, and the value has the tab-separated fields of {@link #record}. A target that is too long for one
 * record continues in the records {@code log/<uuid>/<offset>}, which repeat the other fields. Thread-safe.
 */
public final class OperatorLog {

    public static final int MAX_ENTRIES = 10_000;

    private static final Logger LOG = LoggerFactory.getLogger(OperatorLog.class);
    private static final String PREFIX = OperationsKey.LOG.prefix();
    private static final int MAX_FIELD_LENGTH = 2000;

    /** Holds a thousand ids, and fits the smallest {@code topics.max-message-bytes}. */
    private static final int TARGET_LENGTH_PER_RECORD = 40_000;

    /** Limits a reader's memory, to about a million ids. */
    private static final long MAX_TOTAL_TARGET_LENGTH = 40_000_000;

    private static final int CONNECT_TIMEOUT_MS = 1000;
    private static final Duration WRITE_TIMEOUT = Duration.ofSeconds(20);

    private final TailraceConfig config;
    private final String topic;
    private final TopicFollower follower;

    /** By the entry's id, oldest first. */
    private final Map<String, Entry> entries = new LinkedHashMap<>();

    private long totalTargetLength;

    /** An action, with the time when it ended. */
    public record Entry(Instant at, String who, String action, String target, String result, String why) {

        private Entry continuedBy(Entry next) {
            return new Entry(at, who, action, target + next.target, result, why);
        }

        /** Whether the entry is in the window and has the text in some field, in any case. */
        public boolean matches(TimeWindow window, String text) {
            return window.contains(at)
                    && (text.isEmpty()
                            || String.join("\n", who, action, target, result, why)
                                    .toLowerCase(Locale.ROOT)
                                    .contains(text.toLowerCase(Locale.ROOT)));
        }
    }

    public OperatorLog(TailraceConfig config) {
        this.config = config;
        this.topic = config.topicNames().operations();
        this.follower = new TopicFollower(config.kafka(), topic, Clock.systemUTC());
    }

    /**
     * Records an action that has ended. Never throws, because the action stays in effect: if Kafka does not take the
     * entry within 20 seconds, it goes to the process's log as a warning.
     *
     * @param action the verb of the command line, such as {@code commands cancel}
     * @param target the row ids, names or filter; the only field that is never shortened
     * @param why the operator's reason; may be empty
     */
    public void record(String who, String action, String target, String result, String why) {
        String before = field(who) + "\t" + field(action) + "\t";
        String after = "\t" + field(result) + "\t" + field(why);
        String whole = SafeText.singleLine(target);
        String line = before + whole + after;
        String id = UUID.randomUUID().toString();
        Map<String, String> records = new LinkedHashMap<>();
        for (int from = 0; from == 0 || from < whole.length(); from += TARGET_LENGTH_PER_RECORD) {
            String part = whole.substring(from, Math.min(whole.length(), from + TARGET_LENGTH_PER_RECORD));
            records.put(from == 0 ? id : id + "/" + from, before + part + after);
        }
        // The clients' timeouts cover neither name resolution nor logins.
        FutureTask<Boolean> write = new FutureTask<>(() -> write(records), true);
        Daemons.start("tailrace-operator-log", write);
        try {
            write.get(WRITE_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS);
        } catch (ExecutionException e) {
            warn(line, KafkaErrors.describe(Objects.requireNonNullElse(e.getCause(), e), config.kafka()));
        } catch (TimeoutException _) {
            // The writer goes on until the clients time out, if the process lives that long.
            warn(line, "Kafka did not answer in time");
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
            warn(line, "interrupted");
        }
    }

    private static String field(String text) {
        return SafeText.singleLine(text.length() > MAX_FIELD_LENGTH ? text.substring(0, MAX_FIELD_LENGTH) + "…" : text);
    }

    private static void warn(String line, String cause) {
        LOG.warn(
                "This action may be missing from `tailrace log` ({}): {}",
                cause,
                line.strip().replace("\t", ", "));
    }

    private void write(Map<String, String> records) {
        String servers = config.kafka().bootstrapServers();
        // Kafka's clients retry a refused connection until their timeout.
        if (Arrays.stream(servers.split(",")).map(String::strip).noneMatch(OperatorLog::acceptsConnections)) {
            throw new KafkaException("Kafka at " + servers + " does not answer");
        }
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            // A producer could make the broker create the topic, without compaction.
            if (AdminCalls.describeExisting(admin, List.of(topic)).isEmpty()) {
                throw new KafkaException("topic " + topic + " is missing");
            }
        }
        new OperationsTopic(config).write(PREFIX, records);
    }

    private static boolean acceptsConnections(String server) {
        try {
            int port = Objects.requireNonNullElse(Utils.getPort(server), 0);
            return Arrays.stream(InetAddress.getAllByName(Utils.getHost(server)))
                    .anyMatch(address -> connects(new InetSocketAddress(address, port)));
        } catch (IOException _) {
            return false;
        }
    }

    private static boolean connects(InetSocketAddress address) {
        try (Socket socket = new Socket()) {
            socket.connect(address, CONNECT_TIMEOUT_MS);
            return true;
        } catch (IOException _) {
            return false;
        }
    }

    /**
     * Returns up to {@link #MAX_ENTRIES} entries, newest first, and fewer if they name over a million ids. Later calls
     * read only new records.
     *
     * @throws KafkaException if Kafka is unreachable or the topic is missing
     */
    public synchronized List<Entry> latest() {
        follower.catchUp(TopicScanner.READ_TIMEOUT, this::clear, this::add);
        List<Entry> newestFirst = new ArrayList<>(entries.values());
        Collections.reverse(newestFirst);
        return List.copyOf(newestFirst);
    }

    private void clear() {
        entries.clear();
        totalTargetLength = 0;
    }

    private void add(ConsumerRecord<byte[], byte[]> record) {
        if (record.key() == null
                || record.value() == null
                || !Bytes.of(record.key()).utf8().startsWith(PREFIX)) {
            return;
        }
        // Missing fields read as empty, and further ones are ignored.
        String[] fields = (Bytes.of(record.value()).utf8() + "\t".repeat(4)).split("\t", -1);
        Instant at = Instant.ofEpochMilli(record.timestamp());
        String id = Bytes.of(record.key()).utf8().substring(PREFIX.length()).split("/", -1)[0];
        entries.merge(id, new Entry(at, fields[0], fields[1], fields[2], fields[3], fields[4]), Entry::continuedBy);
        totalTargetLength += fields[2].length();
        Iterator<Entry> oldestFirst = entries.values().iterator();
        while (entries.size() > MAX_ENTRIES || totalTargetLength > MAX_TOTAL_TARGET_LENGTH) {
            totalTargetLength -= oldestFirst.next().target().length();
            oldestFirst.remove();
        }
    }
}
