package io.tailrace.kafka.history;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import io.tailrace.contract.history.Incident;
import io.tailrace.contract.history.Incident.Kind;
import io.tailrace.contract.history.OutcomeCounts;
import io.tailrace.contract.history.Reporter;
import io.tailrace.contract.record.Reason;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Arrays;
import java.util.List;
import java.util.UUID;
import org.apache.kafka.clients.producer.ProducerRecord;
import org.junit.jupiter.api.Test;

/** Tests what a part reports, and when, in simulated time. */
class ReportCutterTest {

    private static final Instant START = Instant.parse("2030-01-01T00:00:00Z");

    private final Activity activity = new Activity();
    private final List<Report> details = new ArrayList<>();
    private final List<Report> summaries = new ArrayList<>();
    private final ReportCutter cutter = new ReportCutter(
            new Reporter(UUID.randomUUID(), Reporter.EXECUTOR, "shop", "host-1"),
            activity,
            START,
            (resolution, report) -> (resolution == Resolution.DETAIL ? details : summaries).add(report));
    private Instant now = START;

    @Test
    void idlePartWritesOneSmallReportAMinute() {
        pass(3600, State.READY, "");

        assertThat(details).hasSize(1 + 60).allMatch(report -> ReportCodec.encode(report).length < 100);
        assertThat(summaries).hasSize(1 + 4);
    }

    @Test
    void firstRowsAreReportedAtOnceAndLaterOnesEveryTenSeconds() {
        pass(22, State.READY, "");
        for (int second = 0; second < 18; second++) {
            activity.completed("commands", "mail.send");
            pass(1, State.READY, "");
        }

        assertThat(details).map(ReportCutterTest::rows).containsExactly(0L, 1L, 7L, 10L);
    }

    @Test
    void namesAndIncidentsAreBoundedWithoutLosingRowsOrTheStop() {
        for (int i = 0; i < 3_000; i++) {
            activity.completed("commands", "name.n" + i);
            activity.failed("commands", "name.n" + i, "Timeout");
            pass(i % 500 == 0 ? 10 : 0, State.READY, "");
        }

        Report summary = stop();
        assertThat(summary.tallies()).hasSizeLessThanOrEqualTo(Report.MAX_NAMES + 1);
        assertThat(rows(summary)).isEqualTo(3_000);
        assertThat(summary.incidents())
                .hasSize(Report.MAX_INCIDENTS + 1)
                .anyMatch(each -> each.cause().kind() == Kind.STOPPED);
    }

    @Test
    void outageWithChangingTextIsOneIncidentAndDoesNotHideTheNext() {
        pass(9, State.WAITING, "the application is not ready");
        pass(1, State.READY, "");
        pass(5, State.WAITING, "no heartbeat for 15 s");
        pass(5, State.STARTING, "");
        pass(90, State.WAITING, "no heartbeat for 25 s");
        pass(10, State.WAITING, "a handler hangs: rowId=0198 name=mail.send");

        assertThat(stop().incidents())
                .filteredOn(each -> each.cause().kind() == Kind.WAITING)
                .containsExactly(
                        waited("no heartbeat for 15 s", 11, 110), waited("a handler hangs: name=mail.send", 111, 120));
    }

    @Test
    void standbyThatBecomesReadyHasTakenOver() {
        List.of(State.STANDBY, State.STARTING, State.READY).forEach(state -> pass(3, state, ""));

        assertThat(stop().incidents()).map(each -> each.cause().kind()).containsExactly(Kind.TOOK_OVER, Kind.STOPPED);
    }

    @Test
    void failureIsNewOnlyAfterAQuietHour() {
        for (int quietSeconds : List.of(3_000, 4_000, 60)) {
            activity.failed("commands", "mail.send", "Timeout");
            pass(quietSeconds, State.READY, "");
        }

        assertThat(details)
                .flatMap(Report::incidents)
                .filteredOn(each -> each.cause().kind() == Kind.FAILING)
                .map(Incident::since)
                .containsExactly(START.plusSeconds(1), START.plusSeconds(1), START.plusSeconds(7_001));
    }

    @Test
    void storedReportIsReadBackAndATruncatedOneIsSkipped() {
        activity.delivered("events", "sales.placed", Duration.ofMillis(7));
        activity.handlerReturned("billing", "sales.placed", Duration.ofMillis(3));
        activity.deadLetter("billing", "sales.placed", Reason.REJECTED);
        Report report = stop();
        byte[] stored = ReportCodec.encode(report);

        assertThat(ReportCodec.decode(stored)).contains(report);
        assertThat(ReportCodec.decode(Arrays.copyOf(stored, stored.length - 1)))
                .as("as release 0.8 writes it")
                .map(older -> older.reporter().protocol())
                .contains(Reporter.UNANNOUNCED);
        for (int length = 0; length < stored.length - 1; length++) {
            assertThat(ReportCodec.decode(Arrays.copyOf(stored, length))).isEmpty();
        }
    }

    @Test
    void fullBufferKeepsSummariesAndTheNewestDetails() {
        ReportBuffer buffer = new ReportBuffer(4_000);
        for (long time = 0; time < 10; time++) {
            buffer.add(new ProducerRecord<>(
                    "history",
                    (time == 0 ? Resolution.SUMMARY : Resolution.DETAIL).partition(),
                    time,
                    null,
                    new byte[1_000]));
        }

        List<Long> kept = new ArrayList<>();
        for (var next = buffer.next(); next.isPresent(); next = buffer.next()) {
            kept.add(next.get().timestamp());
            buffer.remove(next.get());
        }
        assertThat(kept).containsExactly(0L, 8L, 9L);
    }

    private void pass(int seconds, State state, String detail) {
        for (int i = 0; i < seconds; i++) {
            now = now.plusSeconds(1);
            cutter.sample(new Health(state, detail), now);
        }
    }

    private Report stop() {
        cutter.stop(now);
        return summaries.get(summaries.size() - 1);
    }

    private static Incident waited(String detail, int fromSecond, int toSecond) {
        return new Incident(
                Incident.Cause.ofPart(Kind.WAITING, detail),
                START.plusSeconds(fromSecond),
                START.plusSeconds(toSecond));
    }

    private static long rows(Report report) {
        return report.tallies().values().stream().mapToLong(OutcomeCounts::rows).sum();
    }
}
