package io.tailrace.executor.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Versions;
import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

/** Tests which name is paused for an event that has no handler. */
class ChannelHandlersTest {

    @Test
    void onlyAnExecutorWithTheMissingVersionResumesItsName() {
        String paused = upTo(1).nameToPause("shop.order", 2);

        assertThat(paused).isEqualTo("shop.order.v2");
        assertThat(upTo(1).hasHandler(paused)).isFalse();
        assertThat(upTo(2).hasHandler(paused)).isTrue();
    }

    @Test
    void otherNamesArePausedAsTheyAre() {
        String longest = "shop." + "a".repeat(195);

        assertThat(upTo(1).nameToPause("shop.order.v2", 2)).isEqualTo("shop.order.v2");
        assertThat(upTo(1).nameToPause("bank.paid", 2)).isEqualTo("bank.paid");
        assertThat(upTo(1).nameToPause(longest, 2)).isEqualTo(longest);
    }

    private static ChannelHandlers upTo(int version) {
        return new ChannelHandlers(
                "billing", Handlers.builder().add(new UpTo(version)).build());
    }

    private record UpTo(int version) implements EventHandler {
        @Override
        public String subscription() {
            return "billing";
        }

        @Override
        public Set<String> events() {
            return Set.of("shop.*");
        }

        @Override
        public Optional<Versions> versions() {
            return Optional.of(Versions.upTo(version));
        }

        @Override
        public Result handle(EventContext event) {
            return Result.success();
        }
    }
}
