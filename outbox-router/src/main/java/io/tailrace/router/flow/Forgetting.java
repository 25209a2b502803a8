package io.tailrace.router.flow;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Kind;
import io.tailrace.router.decode.RawRecord;
import io.tailrace.router.deliver.Outbound;
import io.tailrace.router.deliver.Outgoing;
import io.tailrace.router.lane.Budget;
import java.util.List;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Deletes a task's state of a removed subscription, when {@code subscriptions forget} asks for it through the retry topic of events. One
 * request deletes a limited number of rows; the task sends the request to itself again until none is left.
 */
public final class Forgetting {

    private static final Logger LOG = LoggerFactory.getLogger(Forgetting.class);

    /** Each row is read before it is deleted, and a transaction must stay short. */
    private static final int ROWS_PER_REQUEST = 500;

    private final Surroundings around;
    private final Outbound outbound;
    private final List<String> configured;

    /** @param configured this router's subscriptions, which it refuses to forget */
    public Forgetting(Surroundings around, Outbound outbound, List<String> configured) {
        this.around = around;
        this.outbound = outbound;
        this.configured = configured;
    }

    static boolean isRequest(RawRecord record) {
        Headers headers = record.headers();
        return headers.kind().filter(Kind.CONTROL::equals).isPresent()
                && headers.text(HeaderName.CONTROL).filter("forget"::equals).isPresent()
                && headers.text(HeaderName.SUBSCRIPTION)
                        .filter(Topics::isSubscriptionName)
                        .isPresent();
    }

    Deed plan(RawRecord request) {
        String subscription = request.headers().text(HeaderName.SUBSCRIPTION).orElseThrow();
        return Deed.NONE.then(() -> forget(subscription, request));
    }

    private void forget(String subscription, RawRecord request) {
        if (configured.contains(subscription)) {
            LOG.warn(
                    "Subscription is not forgotten, this router is configured with it; restart the router without it and repeat"
                            + " 'tailrace subscriptions forget': subscription={} partition={}",
                    subscription,
                    request.partition());
        } else if (around.lanes()
                .forget(subscription, around.clock().millis(), new Budget(ROWS_PER_REQUEST, 0, () -> 0))) {
            around.past().finished().forget(subscription);
            around.past().absent().remove(subscription);
            LOG.info("Subscription forgotten: subscription={} partition={}", subscription, request.partition());
        } else {
            // The key leads to this partition.
            outbound.send(new Outgoing(request.topic(), request.key(), null, request.headers()));
        }
    }
}
