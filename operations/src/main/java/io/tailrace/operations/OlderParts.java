package io.tailrace.operations;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Reporter;
import io.tailrace.kafka.history.Report;
import io.tailrace.kafka.history.ReportCodec;
import io.tailrace.kafka.history.Resolution;
import io.tailrace.kafka.read.TopicScanner;
import java.time.Clock;
import java.time.Instant;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;
import java.util.stream.Collectors;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.TopicAuthorizationException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Finds the running parts whose protocol is older than this release's, by their reports in the history. Stateless. */
public final class OlderParts {

    private static final Logger LOG = LoggerFactory.getLogger(OlderParts.class);

    private OlderParts() {}

    /**
     * Refuses while an older router runs, or an older engine or executor of one of the configuration's sources. It only
     * warns if no history is recorded.
     *
     * @throws StartRefused naming each such part, its host and the remedy
     * @throws org.apache.kafka.common.KafkaException if Kafka does not answer
     */
    public static void refuseIfRunning(TailraceConfig config) {
        String older = running(config, Clock.systemUTC().instant()).stream()
                .filter(part -> part.protocol() < Reporter.PROTOCOL)
                .filter(part -> part.part().equals(Reporter.ROUTER)
                        || config.sources().stream()
                                .anyMatch(source -> source.name().equals(part.source())))
                .map(part -> SafeText.of(
                        "the %s on host %s".formatted(part.part(), part.host().isEmpty() ? "(unknown)" : part.host())))
                .distinct()
                .sorted()
                .collect(Collectors.joining(", "));
        if (!older.isEmpty()) {
            throw new StartRefused(("an older release still runs, and would not follow this change: %s. Upgrade or stop"
                            + " each such part, and run this command again. A part that was killed counts as running for"
                            + " up to %d seconds")
                    .formatted(older, Report.SILENCE.toSeconds()));
        }
    }

    private static Set<Reporter> running(TailraceConfig config, Instant now) {
        String topic = config.topicNames().history();
        Set<Reporter> running = new HashSet<>();
        try (TopicScanner scanner = TopicScanner.uncommitted(config.kafka())) {
            List<TopicPartition> details = scanner.partitionsIfAny(topic).stream()
                    .filter(each -> each.partition() == Resolution.DETAIL.partition())
                    .toList();
            if (details.isEmpty() || !config.topics().history()) {
                LOG.warn(
                        "Parts of an older release must not run now. That cannot be checked, because no history is recorded");
            }
            Map<TopicPartition, Long> recent = details.isEmpty()
                    ? Map.of()
                    : scanner.offsetsSince(details, now.minus(Report.SILENCE).toEpochMilli());
            if (!recent.isEmpty()) {
                scanner.read(
                        recent,
                        scanner.endOffsets(details),
                        TopicScanner.READ_TIMEOUT,
                        record -> ReportCodec.decode(record.value()).ifPresent(report -> {
                            if (report.isFinal()) {
                                running.remove(report.reporter());
                            } else {
                                running.add(report.reporter());
                            }
                        }));
            }
        } catch (TopicAuthorizationException _) {
            throw new StartRefused(
                    ("this Kafka user may not read %s, which tells whether a part of an older release still"
                                    + " runs. Grant Read and Describe on that topic, and run this command again")
                            .formatted(topic));
        }
        return running;
    }
}
