package io.tailrace.executor.run;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.record.Origin;
import io.tailrace.executor.claim.EventContent;
import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Handlers;
import io.tailrace.executor.handler.Result;
import io.tailrace.executor.handler.Versions;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.atomic.AtomicReference;
import org.junit.jupiter.api.Test;

/** Tests which events have a handler, and which name is paused for one that has none. */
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

    @Test
    void eventOutsideTheExecutorsPatternsHasNoHandler() {
        AtomicReference<List<String>> patterns = new AtomicReference<>(List.of("shop.order", "shop.paid.v1"));
        ChannelHandlers handlers = new ChannelHandlers("billing", upTo(9).handlers(), null, patterns::get);

        assertThat(handlers.find(event("shop.order", 2))).isPresent();
        assertThat(handlers.find(event("shop.shipped", 1))).isEmpty();
        assertThat(handlers.find(event("shop.paid", 2))).isEmpty();
        assertThat(handlers.nameToPause("shop.paid", 2)).isEqualTo("shop.paid.v2");
        assertThat(handlers.hasHandler("shop.paid.v2")).isFalse();

        patterns.set(List.of("shop.paid.v1"));
        assertThat(handlers.find(event("shop.order", 2))).isEmpty();
        assertThat(handlers.hasHandler("shop.order")).isFalse();
    }

    private static EventContent event(String name, int version) {
        EventContent.RawMetadata raw = new EventContent.RawMetadata(0, 0, 0);
        return new EventContent(name, version, null, false, "application/json", null, Origin.NONE, raw, false);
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
