package io.tailrace.system.deployment;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.runtime.parts.PartType;
import io.tailrace.testkit.LimitedBroker;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.nio.file.Path;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.concurrent.Callable;
import java.util.concurrent.ExecutorService;
import java.util.concurrent.Executors;
import java.util.concurrent.Future;
import org.apache.kafka.clients.admin.Admin;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.io.TempDir;

/** Tests two services with the defaults on a broker with the limits of the smallest hosted clusters. */
@RealParts
@Tag("long")
class HostedLimitsTest {

    private static final int COMPACTED_PARTITIONS = 120;
    private static final int LOGINS_A_SECOND = 4;
    private static final int LOGINS_AT_ONCE = 20;

    @Test
    void twoServicesStartAndWork(Stack stack, @TempDir Path directory) throws Exception {
        try (LimitedBroker broker = LimitedBroker.start()
                        .limitCompactedPartitions(COMPACTED_PARTITIONS)
                        .limitLogins(LOGINS_A_SECOND, LOGINS_AT_ONCE);
                Admin admin = broker.admin();
                FootprintService shop = new FootprintService(stack, directory, broker.bootstrapServers());
                FootprintService store =
                        new FootprintService(stack.neighbour(), directory, broker.bootstrapServers())) {
            startTogether(shop, "shop");
            shop.work();
            startTogether(store, "store");
            store.work();
            shop.work();

            assertThat(broker.refusedLogins()).as("the limit was reached").isPositive();
            assertThat(shop.partitions(admin, "compact") + store.partitions(admin, "compact"))
                    .isLessThanOrEqualTo(COMPACTED_PARTITIONS);
        }
    }

    /** Starts two instances of each part at once, as a deployment does. Each process logs in for itself. */
    private static void startTogether(FootprintService service, String name) throws Exception {
        List<Callable<Object>> starts = new ArrayList<>();
        for (int n = 1; n <= 2; n++) {
            String pipeline = name + "-pipeline-" + n;
            String executor = name + "-executor-" + n;
            starts.add(() -> service.start(pipeline, login(pipeline), PartType.ENGINE, PartType.ROUTER));
            starts.add(() -> service.start(executor, login(executor), PartType.EXECUTOR));
        }
        ExecutorService threads = Executors.newCachedThreadPool();
        try {
            for (Future<Object> start : threads.invokeAll(starts)) {
                start.get();
            }
        } finally {
            threads.shutdown();
        }
    }

    private static Map<String, String> login(String process) {
        return LimitedBroker.login(process, LimitedBroker.PASSWORD);
    }
}
