package io.tailrace.operations.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.history.Incident.Kind;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.history.Activity;
import io.tailrace.kafka.history.HistoryTopic;
import io.tailrace.kafka.history.Report;
import io.tailrace.kafka.history.ReportCutter;
import io.tailrace.kafka.history.Resolution;
import io.tailrace.operations.DeadLetterFixture;
import io.tailrace.operations.TimeWindow;
import io.tailrace.testkit.MutableClock;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.time.temporal.ChronoUnit;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerConfig;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Reads, from a real broker, what parts have recorded in simulated time. */
@RealParts
class HistoryReaderTest {

    private static final String NAME = "mail.send";

    private final Instant now =
            Clock.systemUTC().instant().truncatedTo(ChronoUnit.HOURS).minus(Duration.ofMinutes(8));
    private final List<Sent> reports = new ArrayList<>();

    private record Sent(Resolution resolution, Report report, Instant at) {
        ProducerRecord<byte[], byte[]> in(HistoryTopic topic) {
            ProducerRecord<byte[], byte[]> plain = topic.record(resolution, report);
            return new ProducerRecord<>(plain.topic(), plain.partition(), at.toEpochMilli(), null, plain.value());
        }
    }

    @Test
    void killedAndRunningPartsCountOnceAtEveryResolution(Stack stack) {
        run(170, 120, new Activity());
        run(100, 80, new Activity()).stop(ago(80));
        run(40, 0, new Activity());
        // As after acknowledgements that were lost.
        reports.addAll(List.copyOf(reports));
        HistoryReader reader = publish(stack);

        for (int hours : List.of(3, 24, 168)) {
            History history = reader.last(Duration.ofHours(hours));
            assertThat(history.total().rows()).as("rows of %d h", hours).isEqualTo((50 + 20 + 40) * 60);
            assertThat(history.incidents())
                    .map(IncidentEntry::kind)
                    .containsExactly(Kind.STARTED, Kind.STOPPED, Kind.STARTED, Kind.SILENT, Kind.STARTED);
            assertThat(history.incidents().get(3).since()).isEqualTo(ago(120));
        }
        History past = reader.read(new TimeWindow(ago(160), ago(150)));
        assertThat(past.total().rows()).isEqualTo(600);
        assertThat(past.incidents()).isEmpty();
    }

    @Test
    void reportsThatWereSentHoursLateCountForTheirOwnTime(Stack stack) {
        run(400, 60, new Activity());
        run(400, 60, new Activity());
        reports.replaceAll(each -> new Sent(each.resolution(), each.report(), ago(60)));
        HistoryReader reader = publish(stack);

        for (int minutes : List.of(60, 195)) {
            History history = reader.read(new TimeWindow(ago(367), ago(367 - minutes)));
            assertThat(history.total().rows()).isEqualTo(2L * minutes * 60);
            assertThat(history.incidents()).isEmpty();
        }
    }

    @Test
    void whatWasNotRecordedIsNotZero(Stack stack) {
        assertThat(reader(stack).last(Duration.ofHours(1)).problem().orElseThrow())
                .contains(".operations-history is missing");
        run(10, 0, new Activity());
        HistoryReader reader = publish(stack);

        History history = reader.last(Duration.ofHours(1));
        assertThat(history.gaps(history.recordedBy(Reporter.COUNTING_PARTS)))
                .containsExactly(new TimeWindow(ago(60), ago(10)));
        assertThat(history.rates().finished("commands")).hasValue(1);
        assertThat(history.rates().finished("billing")).hasValue(0);
        assertThat(history.rates().captured()).isEmpty();
        assertThat(history.problem().orElseThrow()).startsWith("No engine or router has run yet");
        assertThat(reader.read(history.window(), Optional.of("other.name")).total())
                .isEqualTo(OutcomeCounts.ZERO);
    }

    @Test
    void pauseFromBeforeTheWindowIsListedOnceForAllExecutors(Stack stack) {
        for (int start : List.of(90, 30)) {
            Activity activity = new Activity();
            activity.watchPauses("commands", () -> Map.of("crm.sync", PauseKind.BROKEN));
            run(start, 0, activity);
        }

        assertThat(publish(stack).last(Duration.ofMinutes(20)).incidents())
                .map(each -> each.text() + ": " + each.length())
                .containsExactly("crm.sync was paused by its circuit breaker: 89 min, ongoing");
    }

    /** Simulates an executor that completes one row a second, between two times in minutes ago. */
    private ReportCutter run(int from, int to, Activity activity) {
        ReportCutter cutter = new ReportCutter(
                new Reporter(UUID.randomUUID(), Reporter.EXECUTOR, "shop", "host-1"),
                activity,
                ago(from),
                (resolution, report) -> reports.add(new Sent(resolution, report, report.to())));
        for (Instant time = ago(from).plusSeconds(1); !time.isAfter(ago(to)); time = time.plusSeconds(1)) {
            activity.completed("commands", NAME);
            cutter.sample(Health.ready(), time);
        }
        return cutter;
    }

    private HistoryReader publish(Stack stack) {
        stack.createTopic("operations-history", 2);
        HistoryTopic topic = new HistoryTopic(config(stack));
        reports.sort(Comparator.comparing(Sent::at));
        Map<String, Object> settings = ClientSettings.producer(topic.config().kafka());
        // A new topic may refuse the first request, which a second must not overtake.
        settings.put(ProducerConfig.MAX_IN_FLIGHT_REQUESTS_PER_CONNECTION, 1);
        try (var producer = KafkaClients.producer(settings)) {
            reports.stream().map(each -> producer.send(each.in(topic))).toList().forEach(AdminCalls::await);
        }
        return reader(stack);
    }

    private HistoryReader reader(Stack stack) {
        return new HistoryReader(config(stack), MutableClock.at(now));
    }

    private static TailraceConfig config(Stack stack) {
        return DeadLetterFixture.config(stack.namespace(), stack.bootstrapServers(), "127.0.0.1", 1, "shop");
    }

    private Instant ago(int minutes) {
        return now.minus(Duration.ofMinutes(minutes));
    }
}
