package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.operations.TimeWindow;
import io.tailrace.operations.verify.Verdict;
import io.tailrace.operations.verify.Verifier;
import io.tailrace.operations.verify.VerifyReport;
import io.tailrace.operations.verify.VerifyRequest;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.SQLException;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.List;
import java.util.Set;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests how {@code verify} reads tables that are larger than its bounds. No part runs, so all rows are uncaptured. */
@RealParts
@Tag("ci")
class VerifyBoundsTest {

    private final List<String> stages = new ArrayList<>();

    @Test
    void findsCommandsByTheirIndexAndCountsEachInOneRound(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Instant since = Instant.now().minusSeconds(60);
            stack.execute(
                    "INSERT INTO tailrace.internal_command (command_name) SELECT 'a.b' FROM generate_series(1, 30)");
            Verifier verifier = new Verifier(pipeline.parts.config(), Clock.systemUTC(), stages::add);
            VerifyRequest withoutScan = new VerifyRequest(
                    new TimeWindow(since, Instant.MAX),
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

    @Test
    void countsUncapturedRowsAgainstTheBound(Stack stack) throws SQLException {
        try (VerifiedPipeline pipeline = new VerifiedPipeline(stack, settings -> settings)) {
            Instant since = Instant.now().minusSeconds(60);
            pipeline.app.insertEvents(VerifiedPipeline.SOLD, "order-1", 1, 30);
            Verifier verifier = new Verifier(pipeline.parts.config(), Clock.systemUTC(), line -> {});

            assertThat(verifier.shorten(since, 30)).isEqualTo(since);
            assertThat(verifier.shorten(since, 29)).isAfter(since.plusSeconds(59));
        }
    }
}
