package io.tailrace.router.streams;

import static org.assertj.core.api.Assertions.assertThat;
import static org.junit.jupiter.api.Assumptions.assumeTrue;

import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.router.topology.RouterTestConfigs;
import io.tailrace.testkit.ChildJvm;
import java.nio.file.Path;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.Uuid;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests when local stores are deleted, and the check for RocksDB's native library. */
@Tag("servers")
class RouterStateDirectoryTest {

    @Test
    void deletesStoresOnlyAfterKafkaHasChanged(@TempDir Path directory) {
        RoutesConfig routes = new RoutesConfig(RoutesConfig.Default.NONE, List.of());
        Uuid before = Uuid.randomUuid();
        Uuid after = Uuid.randomUuid();
        List<Integer> deletingStarts = new ArrayList<>();

        List<Uuid> starts = List.of(before, before, after, after);
        for (int i = 0; i < starts.size(); i++) {
            int start = i;
            RouterStateDirectory.prepare(
                            RouterTestConfigs.of("shop", "unused:9092", 1, routes, RetryPolicy.EVENTS, directory))
                    .bindTo(starts.get(start), () -> deletingStarts.add(start));
        }

        assertThat(deletingStarts).containsExactly(2);
    }

    @Test
    void deletesStoresOnlyAfterCrash(@TempDir Path directory) {
        RoutesConfig routes = new RoutesConfig(RoutesConfig.Default.NONE, List.of());
        List<Boolean> stopsCleanly = List.of(true, false, true, true);
        List<Integer> deletingStarts = new ArrayList<>();

        for (int i = 0; i < stopsCleanly.size(); i++) {
            int start = i;
            RouterStateDirectory state = RouterStateDirectory.prepare(
                    RouterTestConfigs.of("shop", "unused:9092", 1, routes, RetryPolicy.EVENTS, directory));
            state.discardAfterCrash(() -> deletingStarts.add(start));
            if (stopsCleanly.get(start)) {
                state.recordCleanStop();
            }
        }

        assertThat(deletingStarts).containsExactly(2);
    }

    /** Runs in a child JVM, because a JVM loads the library only once. */
    @Test
    void refusesStartIfNativeLibraryCannotBeUnpacked(@TempDir Path directory) {
        assumeTrue(System.getenv("ROCKSDB_SHAREDLIB_DIR") == null, "the variable overrides java.io.tmpdir");
        String missing = directory.resolve("missing").toString();
        try (ChildJvm router = ChildJvm.of(Start.class)
                .property("java.io.tmpdir", missing)
                .arguments(directory.resolve("state").toString())
                .start()) {
            assertThat(router.awaitLine("outcome:", Duration.ofSeconds(60)))
                    .contains("refused", "RocksDB", missing, "ROCKSDB_SHAREDLIB_DIR");
        }
    }

    /** Prepares the state directory given as the argument, and prints the outcome. */
    static final class Start {

        private Start() {}

        public static void main(String[] arguments) {
            RoutesConfig routes = new RoutesConfig(RoutesConfig.Default.NONE, List.of());
            try {
                RouterStateDirectory.prepare(RouterTestConfigs.of(
                        "shop", "unused:9092", 1, routes, RetryPolicy.EVENTS, Path.of(arguments[0])));
                System.out.println("outcome: prepared");
            } catch (StartRefused refused) {
                System.out.println("outcome: refused: " + refused.getMessage());
            }
        }
    }
}
