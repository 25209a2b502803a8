package io.tailrace.spring;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.ConfigReader;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.executor.DeclaredSettings;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import java.util.List;
import java.util.Map;
import java.util.Set;
import org.junit.jupiter.api.Test;

class PoolShareTest {
    private static final TailraceConfig CONFIG = ConfigReader.readOrThrow(Map.of(
            "namespace", "shop",
            "source", Map.of("database", "shop", "user", "shop"),
            "kafka", Map.of("bootstrap-servers", "kafka.invalid:9092")));

    @Test
    void anyNumberOfSubscriptionsLeavesTwoOfTenConnections() {
        assertThat(share(10, subscribed(1)).workers()).isEqualTo(Map.of("commands", 4, "s0", 4));
        assertThat(share(10, subscribed(3)).workers().values()).containsOnly(2);
        for (int count = 0; count < 12; count++) {
            PoolShare share = share(10, subscribed(count));
            assertThat(share.connections()).isEqualTo(8);
            assertThat(share.isContended()).isEqualTo(count >= 8);
            assertThat(share.workers().values()).allMatch(workers -> workers > 0);
        }
    }

    @Test
    void keepsNumbersThatFitOrWereChosen() {
        assertThat(share(13, subscribed(1)).workers()).isEqualTo(Map.of("commands", 8, "s0", 4));
        var declared = subscribed(1).declare(List.of("subscriptions", "s0", "workers"), "6");
        assertThat(share(10, declared).workers()).isEqualTo(Map.of("commands", 2, "s0", 6));
    }

    private static Handlers.Builder subscribed(int count) {
        Handlers.Builder handlers = Handlers.builder();
        for (int i = 0; i < count; i++) {
            handlers.add(new Subscriber("s" + i));
        }
        return handlers;
    }

    private record Subscriber(String subscription) implements EventHandler {
        @Override
        public Set<String> events() {
            return Set.of("sales.*");
        }

        @Override
        public Result handle(EventContext event) {
            return Result.success();
        }
    }

    private static PoolShare share(int size, Handlers.Builder builder) {
        Handlers handlers = builder.build();
        return PoolShare.of(size, DeclaredSettings.apply(CONFIG, handlers), handlers, _ -> false);
    }
}
