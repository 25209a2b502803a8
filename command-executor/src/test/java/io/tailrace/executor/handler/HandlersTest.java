package io.tailrace.executor.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import java.util.Optional;
import java.util.Set;
import org.junit.jupiter.api.Test;

class HandlersTest {

    private record NamedHandler(Set<String> names) implements CommandHandler {
        @Override
        public Result handle(CommandContext command) {
            return Result.success();
        }
    }

    private record VersionRangeHandler(Set<String> names, Optional<Versions> versions) implements CommandHandler {

        static VersionRangeHandler of(String name, Versions versions) {
            return new VersionRangeHandler(Set.of(name), Optional.of(versions));
        }

        @Override
        public Result handle(CommandContext command) {
            return Result.success();
        }
    }

    private record OrderedInterceptor(int order, String name) implements CommandInterceptor {
        @Override
        public Result around(CommandContext command, Next next) throws Exception {
            return next.proceed();
        }
    }

    @Test
    void findsHandlerOnlyByItsNames() {
        NamedHandler one = new NamedHandler(Set.of("ship", "ship.v2"));
        Handlers handlers = Handlers.of(one, new NamedHandler(Set.of("bill")));
        assertThat(handlers.find("ship.v2")).containsSame(one);
        assertThat(handlers.find("ship.v3")).isEmpty();
        assertThat(handlers.names()).containsExactlyInAnyOrder("ship", "ship.v2", "bill");
    }

    @Test
    void aPatternServesTheValidNamesThatNothingMoreSpecificHas() {
        ExternalHandler all = external("unused.one");
        ExternalHandler shop = external("unused.two");
        ExternalHandler mail = external("shop.mail");
        Handlers java = Handlers.of(VersionRangeHandler.of("shop.ship", Versions.upTo(2)));
        Handlers handlers = java.toBuilder()
                .addWebhook("*", all)
                .addWebhook("shop.*", shop)
                .addWebhook("shop.mail", mail)
                .build();

        assertThat(handlers.find("shop.export")).containsSame(shop);
        assertThat(handlers.find("shop.export.v2")).containsSame(shop);
        assertThat(handlers.find("report")).containsSame(all);
        assertThat(handlers.find("shop.mail")).containsSame(mail);
        assertThat(handlers.find("shop.ship.v2")).isEqualTo(java.find("shop.ship.v2"));
        for (String name : new String[] {"shop.ship.v3", "shop.mail.v2", "shop.*", "shop:mail", "tailrace.a"}) {
            assertThat(handlers.find(name)).as(name).isEmpty();
        }
        assertThat(handlers.names()).containsExactly("*", "shop.*", "shop.mail", "shop.ship");
        assertThat(Handlers.builder().addWebhook("*", all).build().digest())
                .as("an executor with only a pattern does not stand by, and is forwarded to")
                .isNotEqualTo(Handlers.none().digest());
    }

    private static ExternalHandler external(String name) {
        return ExternalHandler.of(name, String.class, (_, _) -> Result.success());
    }

    @Test
    void findsVersionedHandlerUnderEachName() {
        VersionRangeHandler old = new VersionRangeHandler(Set.of("ship", "send.out"), Optional.of(Versions.upTo(2)));
        VersionRangeHandler newer = VersionRangeHandler.of("ship", Versions.between(3, 4));
        NamedHandler other = new NamedHandler(Set.of("ship.v9"));
        Handlers handlers = Handlers.of(old, newer, other);
        for (String name : new String[] {"ship", "ship.v1", "ship.v2", "send.out", "send.out.v2"}) {
            assertThat(handlers.find(name)).as(name).containsSame(old);
        }
        assertThat(handlers.find("ship.v3")).containsSame(newer);
        assertThat(handlers.find("ship.v9")).containsSame(other);
        assertThat(handlers.find("ship.v5")).isEmpty();
        assertThat(handlers.find("send.out.v3")).isEmpty();
        assertThat(handlers.find("no name")).isEmpty();
        assertThat(handlers.names()).containsExactlyInAnyOrder("ship", "send.out", "ship.v9");
    }

    @Test
    void rejectsInvalidRegistrationAndNamesCause() {
        assertThatThrownBy(
                        () -> Handlers.of(new NamedHandler(Set.of("ship")), new NamedHandler(Set.of("bill", "ship"))))
                .hasMessageContaining("'ship'")
                .hasMessageContaining(NamedHandler.class.getName());
        assertThatThrownBy(() -> Handlers.of(new NamedHandler(Set.of()))).hasMessageContaining("no command name");
        assertThatThrownBy(() -> Handlers.of(new NamedHandler(Set.of("no name"))))
                .hasMessageContaining("'no name'");
        VersionRangeHandler upToThree = VersionRangeHandler.of("ship", Versions.upTo(3));
        assertThatThrownBy(() -> Handlers.of(upToThree, VersionRangeHandler.of("ship", Versions.between(3, 4))))
                .hasMessageContaining("'ship'");
        assertThatThrownBy(() -> Handlers.of(upToThree, new NamedHandler(Set.of("ship"))))
                .hasMessageContaining("'ship'");
        assertThatThrownBy(() -> Handlers.of(new NamedHandler(Set.of("ship.v3")), upToThree))
                .hasMessageContaining("'ship.v3'");
        assertThatThrownBy(() -> Handlers.of(VersionRangeHandler.of("ship.v2", Versions.upTo(2))))
                .hasMessageContaining("remove the version from the name");
        Upcaster one = Upcaster.of("ship", 1, payload -> payload);
        assertThatThrownBy(() -> Handlers.builder().add(one).add(Upcaster.of("ship", 1, payload -> payload)))
                .hasMessageContaining("both the upcaster in " + HandlersTest.class.getName())
                .hasMessageContaining("version 1 of 'ship'");
    }

    private record PatternHandler(String pattern, Optional<Versions> versions) implements EventHandler {
        @Override
        public String subscription() {
            return "billing";
        }

        @Override
        public Set<String> events() {
            return Set.of(pattern);
        }

        @Override
        public Result handle(EventContext event) {
            return Result.success();
        }
    }

    @Test
    void unmatchedEventVersionFallsBackToNextPattern() {
        PatternHandler old = new PatternHandler("sales.order", Optional.of(Versions.upTo(2)));
        PatternHandler newer = new PatternHandler("sales.order", Optional.of(Versions.between(3, 4)));
        PatternHandler second = new PatternHandler("stock.moved.v2", Optional.empty());
        EventHandlers events =
                Handlers.builder().add(old).add(newer).add(second).build().events();
        assertThat(events.find("billing", "sales.order", 2)).containsSame(old);
        assertThat(events.find("billing", "sales.order.v4", 4)).containsSame(newer);
        assertThat(events.find("billing", "sales.order", 5)).isEmpty();
        assertThat(events.find("shipping", "sales.order", 2)).isEmpty();
        for (String name : new String[] {"sales.order", "sales.order.v4", "stock.moved", "stock.moved.v2"}) {
            assertThat(events.handles("billing", name)).as(name).isTrue();
        }
        for (String name : new String[] {"sales.order.v5", "stock.moved.v3", "sales.refund", "no name"}) {
            assertThat(events.handles("billing", name)).as(name).isFalse();
        }
        PatternHandler all = new PatternHandler("*", Optional.empty());
        Handlers.Builder more = Handlers.builder().add(old).add(all);
        assertThat(more.build().events().find("billing", "sales.order", 5)).containsSame(all);
        assertThatThrownBy(() -> more.add(new PatternHandler("sales.order", Optional.of(Versions.between(2, 3)))))
                .hasMessageContaining("handle 'sales.order' for subscription billing");
        assertThatThrownBy(() -> more.add(new PatternHandler("sales.order.v2", Optional.of(Versions.upTo(2)))))
                .hasMessageContaining("remove the version from the pattern");
        assertThatThrownBy(() -> more.add(Upcaster.ofEvent("order", 1, payload -> payload)))
                .hasMessageContaining("'order'");
    }

    @Test
    void sortsInterceptorsByOrderThenRegistration() {
        OrderedInterceptor first = new OrderedInterceptor(0, "first");
        OrderedInterceptor second = new OrderedInterceptor(0, "second");
        OrderedInterceptor outer = new OrderedInterceptor(-1, "outer");
        assertThat(Handlers.builder().add(first).add(second).add(outer).build().interceptors())
                .containsExactly(outer, first, second);
    }
}
