package io.tailrace.system.disaster;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.topic.PartitionHistory;
import io.tailrace.kafka.topic.PartitionHistory.State;
import io.tailrace.kafka.topic.PartitionHistory.StoredCount;
import io.tailrace.localservers.EmbeddedBroker;
import io.tailrace.system.fixture.BillingHandler;
import io.tailrace.system.fixture.ChildPart;
import io.tailrace.system.fixture.PipelineStage;
import io.tailrace.testkit.ChildJvm;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.io.IOException;
import java.nio.file.Path;
import java.sql.Connection;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.BeforeEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Grows an installation and then moves it as the manual says, in real processes, with inserts going on throughout. */
@RealParts
@Tag("long")
@SuppressWarnings("NullAway.Init") // The test starts the processes.
class GrowAndMoveTest {

    private static final Duration TIMEOUT = Duration.ofMinutes(2);

    private final List<ChildJvm> processes = new ArrayList<>();
    private EmbeddedBroker newBroker;
    private MovingShop shop;
    private Path directory;
    private ChildJvm engine;
    private ChildJvm others;

    @BeforeEach
    void start(Stack stack, @TempDir Path temporary) throws Exception {
        directory = temporary;
        newBroker = EmbeddedBroker.builder().start();
        shop = new MovingShop(
                stack, newBroker.bootstrapServers(), directory, settings -> settings.with("topics.partitions", "3"));
    }

    @AfterEach
    void stop() {
        processes.forEach(ChildJvm::close);
        shop.close();
        newBroker.close();
    }

    @Test
    void keepsEachRowOnceAndInOrderThroughKills(Stack stack) throws Exception {
        shop.pipeline.start(PipelineStage.ROUTER, PipelineStage.ENGINE);
        shop.writeHistory();
        shop.pipeline.stop(PipelineStage.ENGINE).stop(PipelineStage.ROUTER);
        others = run("router", "executor");
        engine = run("engine");
        String group = shop.pipeline.config().namespace().executorGroup(BillingHandler.BILLING, stack.database());
        try (Admin admin = stack.admin()) {
            DisasterInstallation.awaitUntil(
                    "the subscription has begun",
                    () -> !AdminCalls.committedOffsets(admin, group).isEmpty());
        }
        shop.startLoad();
        shop.awaitFlow();
        shop.leaveUnfinishedRows();

        String grow = "topics grow --to 12";
        terminate(engine);
        shop.awaitDrained(grow + " --dry-run");
        terminate(others);
        killAt("moving the dead letters", grow, stack, State.GROWING);
        shop.pipeline.run(grow);
        shop.pipeline.configure(settings -> settings.with("topics.partitions", "12"));
        startParts();

        Procedure page = new Procedure("docs/run/changes.md", "Another Kafka cluster");
        page.step();
        shop.pipeline.run(verb(page.command(), ""));
        String move = shop.useNewCluster();
        try (Connection open = stack.connect()) {
            open.setAutoCommit(false);
            shop.writeEvent(open, "open");
            page.step();
            engine.kill();
            page.step();
            shop.awaitDrained(verb(page.command(), move));
            page.step();
            terminate(others);
            String command = verb(page.command(), move);
            killAt("copying the records that are still unread", command, stack, State.MOVING);
            shop.pipeline.run(command);
            open.commit();
        }
        page.step();
        startParts();
        page.step();
        page.end();

        shop.finish();
        assertThat(PartitionHistory.read(shop.pipeline.config()).stored()).contains(StoredCount.ready(12));
        shop.requireNothingToMend(() -> terminate(engine));
    }

    private static String verb(String command, String move) {
        return command.replaceFirst("^tailrace ", "").replace("topics move --from old.yml", move);
    }

    private void killAt(String step, String verb, Stack stack, State interrupted) {
        try (ChildJvm process = shop.pipeline.cli(verb.split(" ", -1))) {
            process.awaitLine(step, TIMEOUT);
            process.kill();
        }
        TailraceConfig old =
                shop.pipeline.config(settings -> settings.with("kafka.bootstrap-servers", stack.bootstrapServers()));
        assertThat(PartitionHistory.read(old).stored()).map(StoredCount::state).contains(interrupted);
    }

    private void startParts() throws Exception {
        engine = run("engine");
        others = run("router", "executor");
        shop.awaitFlow();
    }

    private ChildJvm run(String... parts) throws IOException {
        Path file = directory.resolve("parts-" + processes.size() + ".yml");
        shop.pipeline.configure(settings -> {
            MovingShop.write(file, settings);
            return settings;
        });
        List<String> arguments = new ArrayList<>(List.of("run", "--config", file.toString()));
        arguments.addAll(List.of(parts));
        ChildJvm process = ChildJvm.of(ChildPart.MAIN_CLASS)
                .property("logback.configurationFile", "logback.xml")
                .heap("384m")
                .classPath(BillingHandler.writeServiceFile(directory.resolve("handlers")))
                .arguments(arguments.toArray(String[]::new))
                .start();
        processes.add(process);
        return process;
    }

    private static void terminate(ChildJvm process) {
        process.terminate();
        process.awaitExit(TIMEOUT);
    }
}
