package shop;

import io.tailrace.client.OrderingKey;
import io.tailrace.client.TailraceEvent;
import io.tailrace.spring.TailraceTemplate;
import java.time.Duration;
import java.util.List;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Saves an order, and everything that must follow from it, in one transaction. */
@RestController
class Orders {
    @TailraceEvent("sales.order-placed")
    record OrderPlaced(@OrderingKey long orderId, long cents) {}

    private final OrderRepository orders;
    private final TailraceTemplate tailrace;

    Orders(OrderRepository orders, TailraceTemplate tailrace) {
        this.orders = orders;
        this.tailrace = tailrace;
    }

    @PostMapping("/orders")
    @Transactional
    long place(@RequestParam long cents) {
        var order = new PurchaseOrder();
        order.cents = cents;
        orders.save(order);
        tailrace.publish(new OrderPlaced(order.id, cents));
        tailrace.schedule(new Billing.SendReminder(order.id), Duration.ofHours(1));
        return order.id;
    }

    @GetMapping("/orders")
    List<PurchaseOrder> list() {
        return orders.findAll();
    }
}
