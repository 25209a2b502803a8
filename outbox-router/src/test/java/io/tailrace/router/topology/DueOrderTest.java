package io.tailrace.router.topology;

import static io.tailrace.contract.config.RoutesConfig.Default.CONTEXT;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.record.Kind;
import java.time.Duration;
import java.util.List;
import java.util.Map;
import org.junit.jupiter.api.Test;

/** Tests the dispatch order of overdue commands. Times are seconds after {@link Rig#START}. */
class DueOrderTest {

    private static final String COMMANDS = "shop.commands";
    private static final Duration HOUR = Duration.ofHours(1);

    @Test
    void dispatchesBacklogInDueOrder() {
        try (Rig rig = new Rig(CONTEXT)) {
            rig.pass(HOUR);
            command(rig, "at 180", 1, 180);
            command(rig, "at 60", 2, 60);
            rig.pass(Duration.ofSeconds(1));
            command(rig, "at 120", 3, 120);
            command(rig, "committed at 90", 90, 4);
            command(rig, "at 150", 91, 150);
            rig.pass(Duration.ofSeconds(2));

            assertThat(rig.ids(COMMANDS)).containsExactly("at 60", "committed at 90", "at 120", "at 150", "at 180");
        }
    }

    @Test
    void storedCommandWaitsForBacklogAfterRestart() {
        CopiedStores stores;
        try (Rig rig = new Rig(CONTEXT)) {
            command(rig, "stored", 0, 180);
            stores = rig.copy();
        }
        try (Rig rig = new Rig(stores, new Rig.Instance(List.of(), Rig.MAX_BYTES, true))) {
            rig.clock.advance(HOUR);
            command(rig, "earlier", 10, 60);
            command(rig, "later", 200, 200);

            assertThat(rig.ids(COMMANDS)).containsExactly("earlier", "stored", "later");
        }
    }

    @Test
    void commandsWithoutRunAtKeepCommitOrderAfterBurst() {
        try (Rig rig = new Rig(CONTEXT)) {
            for (int n = 0; n < 300; n++) {
                command(rig, "burst " + n, 0, 10);
            }
            rig.clock.advance(Duration.ofSeconds(20));
            command(rig, "short transaction", 19, 18);
            command(rig, "long transaction", 20, 5);
            rig.pass(HOUR);

            assertThat(rig.ids(COMMANDS)).endsWith("burst 299", "short transaction", "long transaction");
        }
    }

    @Test
    void delayedCommandDoesNotOvertakeEarlierCommitAfterBurst() {
        try (Rig rig = new Rig(CONTEXT)) {
            for (int n = 0; n < 300; n++) {
                command(rig, "burst " + n, 0, 10);
            }
            rig.clock.advance(Duration.ofSeconds(20));
            command(rig, "at once", 17, 17);
            command(rig, "a second later", 17, 18);
            rig.pass(HOUR);

            assertThat(rig.ids(COMMANDS)).endsWith("burst 299", "at once", "a second later");
        }
    }

    @Test
    void backlogDelaysCommandsAtMostOneMinuteAndNeverRetries() {
        try (Rig rig = new Rig(CONTEXT)) {
            rig.pass(HOUR);
            command(rig, "overdue", 0, 1_000);
            rig.answer(Kind.FAILED, "retry", "other", 1, "1:10", Map.of(HeaderName.WAIT, "500"));
            rig.pass(Duration.ofMillis(500));
            assertThat(rig.ids("shop.commands.redelivery")).containsExactly("retry");

            for (int second = 1; second <= 60; second++) {
                command(rig, "backlog", second, second);
                assertThat(rig.ids(COMMANDS)).containsExactly("backlog");
                rig.pass(Duration.ofSeconds(1));
            }
            assertThat(rig.ids(COMMANDS)).containsExactly("overdue");
        }
    }

    @Test
    void commandFromEarlierEpochGetsPlaceInCurrentEpoch() {
        CopiedStores stores;
        try (Rig rig = new Rig(CONTEXT)) {
            command(rig, "old", 0, 60);
            rig.pipe(rig.topics.rawCommands(), headers("new", 0, 0).with(HeaderName.SEQ, "2"), "k", "{}");
            stores = rig.copy();
        }
        try (Rig rig = new Rig(stores, new Rig.Instance(List.of(), Rig.MAX_BYTES, true))) {
            rig.pass(HOUR);
            rig.pass(HOUR);

            assertThat(rig.read(COMMANDS))
                    .extracting(out -> out.text(HeaderName.SEQ))
                    .containsExactly("2:0");
        }
    }

    private static void command(Rig rig, String id, int committed, int runAt) {
        rig.pipe(rig.topics.rawCommands(), headers(id, committed, runAt), "k", "{}");
    }

    private static Headers headers(String id, int committed, int runAt) {
        return Rig.raw(id, "ship-order", "k", Kind.COMMAND).toBuilder()
                .put(HeaderName.CE_TIME, Rig.START.plusSeconds(committed).toString())
                .put(HeaderName.NOT_BEFORE, Rig.START.plusSeconds(runAt).toEpochMilli())
                .build();
    }
}
