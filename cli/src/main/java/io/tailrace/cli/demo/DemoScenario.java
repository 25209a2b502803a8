package io.tailrace.cli.demo;

import java.time.Duration;

/** The event names, command names and workload sizes of the demo. */
final class DemoScenario {

    /** Committed orders. Orders and customers are divided evenly among the writer threads. */
    static final int ORDERS = 1_200;

    static final int CUSTOMERS = 60;
    static final int WRITERS = 4;
    static final long SEED = 20_260_101L;

    static final String ORDER_PLACED = "sales.order-placed";
    static final String CARD_CHARGED = "billing.card-charged";

    /** Has no route until the demo adds one. */
    static final String POINTS_GRANTED = "loyalty.points-granted";

    static final String CHARGE_CARD = "billing.charge-card";
    static final String SEND_REMINDER = "mail.send-reminder";

    /** Rejected until the carrier is switched on. */
    static final String BOOK_CARRIER = "shipping.book-carrier";

    static final String CARRIER = "carrier";

    /** One in this many orders is rolled back. */
    static final int ROLLBACK_ONE_IN = 12;

    /** One in this many orders includes a rollback to a savepoint. */
    static final int SAVEPOINT_ONE_IN = 10;

    /** One in this many commands fails twice before it succeeds. */
    static final int FAILING_ONE_IN = 50;

    /** One in this many orders schedules a delayed command. */
    static final int DELAYED_ONE_IN = 25;

    /** Dead letters that the demo leaves for the console; enough for three replay steps. */
    static final int FAILED_BOOKINGS = 25;

    static final int FAILED_ATTEMPTS = 2;

    static final Duration MIN_DELAY = Duration.ofMillis(1_500);
    static final Duration MAX_DELAY = Duration.ofSeconds(4);

    private DemoScenario() {}
}
