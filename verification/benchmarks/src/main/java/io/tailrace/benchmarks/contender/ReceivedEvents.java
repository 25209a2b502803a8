package io.tailrace.benchmarks.contender;

import io.tailrace.executor.handler.EventContext;
import io.tailrace.executor.handler.EventHandler;
import io.tailrace.executor.handler.Result;
import java.sql.SQLException;
import java.util.Set;

/** The events of another service, which Tailrace and the plain listener receive, and Tailrace's handler for them. */
public final class ReceivedEvents {

    public static final String TOPIC = "shop.events.sales";

    /** The name of the events that get a transaction each. */
    public static final String NAME = "sales.order-placed";

    /** The name of the events that share transactions. */
    public static final String SHARED_NAME = "sales.order-shared";

    static final String SUBSCRIPTION = "billing";

    private ReceivedEvents() {}

    record Handler(boolean sharesTransaction) implements EventHandler {

        @Override
        public String subscription() {
            return SUBSCRIPTION;
        }

        @Override
        public Set<String> events() {
            return Set.of(sharesTransaction ? SHARED_NAME : NAME);
        }

        @Override
        public Result handle(EventContext event) throws SQLException {
            CommandWork.run(
                    event.connection(),
                    event.payload().orElseThrow().array(),
                    event.orderingKey().orElseThrow());
            return Result.success();
        }
    }
}
