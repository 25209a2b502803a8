package billing;

import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.method.OnEvent;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;

/** Invoices the shop's orders. The handler would be the same inside the shop: only billing.yml says where they come from. */
@SpringBootApplication
public class Billing {
    /** The services share the contract, and no class. */
    @TailraceEvent("sales.order-placed")
    record OrderPlaced(long orderId, String customer, long cents) {}

    private static final Logger LOG = LoggerFactory.getLogger(Billing.class);

    private final JdbcTemplate database;

    Billing(JdbcTemplate database) {
        this.database = database;
    }

    /** A customer's orders arrive in the order of their commits, and each insert happens once. */
    @OnEvent(subscription = "invoicing")
    void invoice(OrderPlaced order) {
        database.update("INSERT INTO invoice VALUES (?, ?, ?)", order.orderId(), order.customer(), order.cents());
        Long owed = database.queryForObject(
                "SELECT sum(cents) FROM invoice WHERE customer = ?", Long.class, order.customer());
        LOG.info("Invoiced order {}: {} owes {} cents", order.orderId(), order.customer(), owed);
    }
}
