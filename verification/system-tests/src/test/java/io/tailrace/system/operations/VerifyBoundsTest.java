package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatCode;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StopSignal;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.WorkThrottle;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.apache.kafka.clients.admin.RecordsToDelete;
import org.apache.kafka.common.TopicPartition;
import org.apache.kafka.common.errors.InterruptException;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how {@code verify} reads tables and windows that are larger than its bounds. */
@RealParts
@Tag("long")
class VerifyBoundsTest {

    private final List<String> stages = new ArrayList<>();

    @Test
    void findsCommandsByTheirIndexAndCountsEachInOneSlice(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Instant since = Instant.now().minusSeconds(60);
            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name) SELECT 'a.b' FROM generate_series(1, 30)");
            Verifier verifier = new Verifier(pipeline.parts.config(), Clock.systemUTC(), stages::add);
            VerifyRequest withoutScan = new VerifyRequest(
                    new TimeWindow(since, Instant.now().plusSeconds(1)),
                    pipeline.parts.config().router().routes(),
                    Set.of(),
                    Duration.ZERO,
                    0,
                    Duration.ZERO,
                    2);

            VerifyReport report = verifier.run(withoutScan);

            assertThat(report.count(Verdict.WAITING)).isEqualTo(30);
            assertThat(report.reach().hasAllCommands()).isTrue();
            assertThat(stages)
                    .as("rows that wait for the engine need no wide look")
                    .containsOnlyOnce("taking another look at 30 ids");
        }
    }

    /** All rows are captured after the last was inserted, as after an outage. */
    @Test
    void slicesFindTheSameFaultsWithoutReadingAllForEach(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Instant since = Instant.now().minusSeconds(60);
            pipeline.parts.start(PipelineStage.ENGINE);
            pipeline.parts.stop(PipelineStage.ENGINE);
            String insert = "INSERT INTO tailrace.outbox (id, event_name) SELECT %s, '%s' FROM generate_series(1, %d)";
            stack.execute(insert.formatted("gen_random_uuid()", VerifiedPipeline.SOLD, 5));
            for (int batch = 0; batch < 10; batch++) {
                stack.execute(insert.formatted("tailrace.new_id()", VerifiedPipeline.SOLD, 300));
            }
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            pipeline.awaitClean(Topics.EVENTS, Map.of(Verdict.DELIVERED, 3_005L));
            var records = pipeline.awaitRecords(pipeline.sales, 3_005);
            pipeline.copy(List.of(records.get(20)), pipeline.sales, true);
            AdminCalls.await(pipeline.admin
                    .deleteRecords(Map.of(
                            new TopicPartition(pipeline.sales, 0),
                            RecordsToDelete.beforeOffset(records.get(7).offset())))
                    .all());
            VerifyReport whole = pipeline.report();

            VerifyReport sliced = new Verifier(pipeline.parts.config(), Clock.systemUTC(), stages::add)
                    .run(new VerifyRequest(
                            new TimeWindow(since, Instant.now()),
                            pipeline.parts.config().router().routes(),
                            Set.of(),
                            VerifyRequest.DEFAULT_PATIENCE,
                            VerifyRequest.DEFAULT_SCAN_BYTES,
                            Duration.ZERO,
                            1_200));

            assertThat(VerifiedPipeline.counts(sliced, Topics.EVENTS))
                    .isEqualTo(Map.of(Verdict.DELIVERED, 2_997L, Verdict.MISSING, 7L, Verdict.DOUBLED, 1L));
            assertThat(sliced.findings()).isEqualTo(whole.findings());
            assertThat(stages).contains("taking another look at 8 ids");
            assertThat(stages).filteredOn("comparing"::equals).hasSizeGreaterThan(8);
            assertThat(sliced.recordsRead()).isLessThan(4 * whole.recordsRead());
        }
    }

    @Test
    void pausesAddNoWorkAndEndOnStop(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Instant since = Instant.now().minusSeconds(60);
            String insert = "INSERT INTO tailrace.outbox (event_name) SELECT '%s' FROM generate_series(1, 2500)"
                    .formatted(VerifiedPipeline.SOLD);
            pipeline.parts.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            stack.execute(
                    insert,
                    "INSERT INTO tailrace.internal_command (command_name) VALUES ('a.b')",
                    "UPDATE tailrace.internal_command SET status = 'COMPLETED', completed_at = now()");
            VerifyReport unpaced = pipeline.awaitClean(Topics.EVENTS, Map.of(Verdict.DELIVERED, 2_500L));
            VerifyRequest request = new VerifyRequest(
                    new TimeWindow(since, Instant.now()),
                    pipeline.parts.config().router().routes(),
                    Set.of(),
                    VerifyRequest.DEFAULT_PATIENCE,
                    VerifyRequest.DEFAULT_SCAN_BYTES);
            List<String> pausedIn = new ArrayList<>();
            StopSignal busyMeanwhile = new StopSignal() {
                @Override
                public boolean sleep(Duration time) {
                    String stage = stages.stream()
                            .filter(line -> !line.startsWith(" "))
                            .reduce("", (_, next) -> next);
                    if (stage.equals("reading the topics") && !pausedIn.contains(stage)) {
                        assertThatCode(() -> stack.execute(insert, "DELETE FROM tailrace.internal_command"))
                                .doesNotThrowAnyException();
                        pipeline.awaitRecords(pipeline.sales, 5_000);
                    }
                    return pausedIn.add(stage);
                }
            };

            VerifyReport paced = pacedVerifier(pipeline, busyMeanwhile).run(request);

            assertThat(paced.isClean()).isTrue();
            assertThat(paced.counts())
                    .as("a completed command is not looked up again")
                    .isEqualTo(unpaced.counts());
            assertThat(paced.recordsRead()).isLessThan(unpaced.recordsRead() + 1_000);
            assertThat(pausedIn)
                    .contains("reading the topics", "comparing")
                    .anyMatch(stage -> stage.startsWith("reading the tables"));

            StopSignal stopped = new StopSignal();
            stopped.stop();
            assertThatThrownBy(() -> pacedVerifier(pipeline, stopped).run(request))
                    .isInstanceOf(InterruptException.class);
            assertThat(Thread.interrupted()).isTrue();
        }
    }

    private Verifier pacedVerifier(VerifiedPipeline pipeline, StopSignal stop) {
        return new Verifier(
                pipeline.parts.config(), Clock.systemUTC(), stages::add, new WorkThrottle(Duration.ofDays(1)), stop);
    }

    @Test
    void countsUncapturedRowsAgainstTheBound(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Instant since = Instant.now().minusSeconds(60);
            pipeline.app.insertEvents(VerifiedPipeline.SOLD, "order-1", 1, 30);
            Verifier verifier = new Verifier(pipeline.parts.config(), Clock.systemUTC(), _ -> {});

            assertThat(verifier.shorten(since, 30)).isEqualTo(since);
            assertThat(verifier.shorten(since, 29)).isAfter(since.plusSeconds(59));
        }
    }
}
