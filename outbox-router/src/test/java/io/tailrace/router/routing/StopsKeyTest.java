package io.tailrace.router.routing;

import static io.tailrace.contract.route.OnDeadLetter.AUTO;
import static io.tailrace.contract.route.OnDeadLetter.CONTINUE;
import static io.tailrace.contract.route.OnDeadLetter.HALT_KEY;
import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.header.Received;
import io.tailrace.contract.header.VerbatimHeaders;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.retry.RetryPolicy;
import io.tailrace.contract.route.OnDeadLetter;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.UUID;
import java.util.stream.Stream;
import org.junit.jupiter.api.Test;

/** Tests which of the router's dead letters stop their keys. */
class StopsKeyTest {
    private static final UUID ID = new UUID(1, 1);

    @Test
    void defaultStopsEveryKeyThatAsksForOrder() {
        assertThat(List.of(event("sales.placed", "k"), event("no name", "k"), received("k")))
                .allMatch(each -> stops(each, AUTO));
        assertThat(List.of(event(VerbatimHeaders.EVENT_NAME, "k"), received("sent-3")))
                .noneMatch(each -> stops(each, AUTO, AUTO));
    }

    @Test
    void statedSettingHoldsForTheOtherKeysToo() {
        assertThat(stops(event(VerbatimHeaders.EVENT_NAME, "k"), HALT_KEY)).isTrue();
        assertThat(stops(received("sent-3"), HALT_KEY)).isTrue();
        assertThat(stops(received("sent-3"), AUTO, HALT_KEY)).isTrue();
    }

    @Test
    void routeContinuesOnlyIfEverySubscriptionOfTheEventDoes() {
        Headers placed = event("sales.placed", "k");
        assertThat(stops(placed, CONTINUE)).isFalse();
        assertThat(stops(placed, CONTINUE, CONTINUE)).isFalse();
        assertThat(stops(placed, CONTINUE, CONTINUE, AUTO)).isTrue();
        assertThat(stops(placed, CONTINUE, HALT_KEY)).isTrue();
        assertThat(stops(event("mail.sent", "k"), CONTINUE, HALT_KEY)).isFalse();
    }

    private static boolean stops(Headers event, OnDeadLetter route, OnDeadLetter... subscriptions) {
        RoutingTable table = RoutingTable.compile(
                new RoutesConfig(RoutesConfig.Default.CONTEXT, true, route, List.of()),
                RetryPolicy.EVENTS,
                new Topics(new Namespace("shop")),
                List.of(),
                new ArrayList<>());
        List<SubscriptionConfig> all = Stream.of(subscriptions)
                .map(each -> new SubscriptionConfig("billing", List.of("sales.*")).with(each))
                .toList();
        return new RoutingDecider(
                        () -> table,
                        _ -> DestinationStatus.writable(1 << 20, 1),
                        ContractCheck.NONE,
                        new Subscribers(new Namespace("shop"), all, Map::of))
                .stopsKey(event);
    }

    private static Headers event(String name, String key) {
        return Headers.builder()
                .put(HeaderName.CE_ID, ID.toString())
                .put(HeaderName.CE_TYPE, name)
                .put(HeaderName.CE_PARTITIONKEY, key)
                .build();
    }

    private static Headers received(String key) {
        Received mark = new Received(ID, "other", "sent", 3, 0, "sent", "", Optional.empty(), Optional.empty());
        return event("sales.placed", key).toBuilder()
                .add(Received.HEADER, Bytes.utf8(mark.text()))
                .build();
    }
}
