package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;
import static org.awaitility.Awaitility.await;

import io.tailrace.contract.Health;
import io.tailrace.contract.Part;
import io.tailrace.contract.StartRefused;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineSettings;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.system.fixture.TestPipeline;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.time.Duration;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests starting a second router or engine beside the first, as in a rolling update. */
@RealParts
class SecondInstanceTest {

    private static final Duration TIMEOUT = Duration.ofSeconds(60);

    @TempDir
    Path directory;

    @Test
    void reportsSharedStateDirectoryAndDuplicateInstanceId(Stack stack) {
        PipelineSettings settings = PipelineSettings.of(stack, directory);
        try (Part first = startAndAwaitReady(PipelineStage.ROUTER, settings)) {
            try (Part second = PipelineStage.ROUTER.create(settings.config())) {
                assertThatThrownBy(second::start)
                        .isInstanceOf(StartRefused.class)
                        .hasMessageContainingAll("router.state-directory", directory.toString(), "another router");
            }
            try (Part second =
                    startAndAwaitReady(PipelineStage.ROUTER, PipelineSettings.of(stack, directory.resolve("second")))) {
                await().atMost(TIMEOUT).until(() -> first.health().state() == Health.State.FAILED);
                assertThat(first.health().detail()).contains("router.instance-id");
                await().atMost(TIMEOUT).until(() -> second.health().isReady());
            }
        }
    }

    @Test
    @Tag("long")
    void routersWithoutHostnameGetDistinctIdsAndAreReadyWithoutPartitions(Stack stack) throws Exception {
        try (Part first = startAndAwaitReady(PipelineStage.ROUTER, withoutHostname(stack, "first"));
                Part second = startAndAwaitReady(PipelineStage.ROUTER, withoutHostname(stack, "second"));
                Admin admin = stack.admin()) {
            assertThat(admin.describeConsumerGroups(List.of(stack.namespace() + ".router"))
                            .all()
                            .get()
                            .values())
                    .allSatisfy(group -> assertThat(group.members()).hasSize(2));
            await().atMost(TIMEOUT)
                    .until(() -> first.health().isReady() && second.health().isReady());
        }
    }

    @Test
    @Tag("long")
    void lastOfTwoRoutersWritesTheCheckpoint(Stack stack) throws Exception {
        try (Part first = startAndAwaitReady(PipelineStage.ROUTER, withoutHostname(stack, "first"));
                Part second = startAndAwaitReady(PipelineStage.ROUTER, withoutHostname(stack, "second"))) {
            await().atMost(TIMEOUT)
                    .until(() -> first.health().isReady() && second.health().isReady());
        }
        try (Admin admin = stack.admin()) {
            String group = stack.namespace() + ".router";
            admin.deleteConsumerGroups(List.of(group)).all().get();
        }
        startAndAwaitReady(PipelineStage.ROUTER, withoutHostname(stack, "third"))
                .close();
    }

    @Test
    @Tag("long")
    void standbyEnginePassesTheReadinessProbe(Stack stack) {
        try (TestPipeline pipeline =
                TestPipeline.migrated(stack, settings -> settings).start(PipelineStage.ENGINE)) {
            ChildPart standby = pipeline.startChild(PipelineStage.ENGINE);
            standby.awaitReady();
            assertThat(standby.console()).contains("STANDBY");
            assertThat(pipeline.health(PipelineStage.ENGINE).isReady()).isTrue();
        }
    }

    private PipelineSettings withoutHostname(Stack stack, String machine) {
        return PipelineSettings.of(stack, directory.resolve(machine))
                .with("router.instance-id", "${HOSTNAME:-tailrace-1}")
                .with("router.threads", "1")
                .with("topics.partitions", "1");
    }

    private static Part startAndAwaitReady(PipelineStage stage, PipelineSettings settings) {
        Part part = stage.create(settings.config());
        part.start();
        await().atMost(TIMEOUT).until(() -> part.health().isReady());
        return part;
    }
}
