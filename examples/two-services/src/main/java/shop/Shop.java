package shop;

import io.tailrace.client.OrderingKey;
import io.tailrace.client.TailraceEvent;
import io.tailrace.spring.TailraceTemplate;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.annotation.Transactional;

/** Stores orders and publishes them. It knows nothing of the billing service. */
@SpringBootApplication
public class Shop {
    @TailraceEvent("sales.order-placed")
    record OrderPlaced(long orderId, @OrderingKey String customer, long cents) {}

    private final JdbcTemplate database;
    private final TailraceTemplate tailrace;

    Shop(JdbcTemplate database, TailraceTemplate tailrace) {
        this.database = database;
        this.tailrace = tailrace;
    }

    @Transactional
    public void place(String customer, long cents) {
        long id = database.queryForObject(
                "INSERT INTO purchase_order (customer, cents) VALUES (?, ?) RETURNING id", Long.class, customer, cents);
        tailrace.publish(new OrderPlaced(id, customer, cents));
    }
}
