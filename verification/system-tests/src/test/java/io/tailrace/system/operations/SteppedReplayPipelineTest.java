package io.tailrace.system.operations;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.executor.CommandExecutor;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.operations.deadletter.DeadLetterFilter;
import io.tailrace.operations.replay.job.ReplayJob;
import io.tailrace.operations.replay.job.ReplayJobs;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.EffectHandler;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestApplication;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Clock;
import java.time.Duration;
import java.util.List;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;

/** Tests that a replay in steps halts before the cause is fixed and finishes afterwards, on each kind of channel. */
@RealParts
@Tag("long")
class SteppedReplayPipelineTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);
    private static final List<String> CHANNELS = List.of("events", "commands", BillingHandler.BILLING);

    @Test
    void haltsWithoutFixAndFinishesWithIt(Stack stack) throws Exception {
        TestApplication app = TestApplication.create(stack);
        Handlers handlers = Handlers.builder()
                .add(new EffectHandler())
                .add(new BillingHandler())
                .build();
        try (TestPipeline pipeline = TestPipeline.migrated(
                        stack,
                        settings -> settings.route("shop.*")
                                .with("router.retry.base", "2s")
                                .with("router.retry.max-attempts", "2")
                                .subscription(BillingHandler.BILLING, "shop.order")
                                .with("subscriptions.billing.retry.max-attempts", "1"));
                CommandExecutor executor = pipeline.newExecutor(handlers);
                ReplayJobs jobs = new ReplayJobs(pipeline.config(), pipeline.deadLetters(), Clock.systemUTC())) {
            pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
            executor.start();
            for (int n = 0; n < 15; n++) {
                app.insertEvent("void.thing", n % 2 == 0 ? null : "e" + n, n);
                app.insertCommand("c" + n, "{\"n\":1,\"rejectUnless\":\"fixed\"}");
                stack.execute("INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('shop.order', 's"
                        + n + "', '{\"n\":1,\"unless\":\"fixed\"}')");
            }
            for (String channel : CHANNELS) {
                awaitLetters(pipeline, channel, 15);
                jobs.start(jobs.preview(channel, DeadLetterFilter.ALL).selection(), false, "operator", "");
            }
            assertEnds(jobs, "CAME_BACK 0 succeeded, 1 came back, 0 waiting, 0 unconfirmed, 0 left out, 14 remaining");

            app.switchOn("fixed");
            pipeline.stop(PipelineStage.ROUTER).configure(settings -> settings.route("void.*"));
            jobs.list().forEach(job -> jobs.resume(job.id(), "operator"));
            pipeline.start(PipelineStage.ROUTER);
            assertEnds(jobs, "DONE 14 succeeded, 1 came back, 0 waiting, 0 unconfirmed, 0 left out, 0 remaining");

            CHANNELS.forEach(channel -> awaitLetters(pipeline, channel, 1));
            assertThat(pipeline.run("dlq replay --steps --dry-run")).contains(CHANNELS);
            assertThat(pipeline.run("dlq replay --steps --all")).contains("done");
            CHANNELS.forEach(channel -> awaitLetters(pipeline, channel, 0));
            assertThat(pipeline.run("dlq replays"))
                    .contains(jobs.list().stream().map(ReplayJob::id).toList());
        }
    }

    private static void awaitLetters(TestPipeline pipeline, String channel, int count) {
        await().atMost(TIMEOUT)
                .pollInterval(Duration.ofMillis(500))
                .until(() -> pipeline.deadLetters().rowIds(channel).size() == count);
    }

    private static void assertEnds(ReplayJobs jobs, String expected) throws InterruptedException {
        jobs.awaitIdle(TIMEOUT);
        assertThat(jobs.list())
                .extracting(job -> job.state() + " " + job.progress().summary() + job.detail())
                .containsExactly(expected, expected, expected);
    }
}
