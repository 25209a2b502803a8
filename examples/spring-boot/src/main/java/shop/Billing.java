package shop;

import io.tailrace.client.TailraceCommand;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.spring.TailraceTemplate;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Service;

/** Invoices and reminds. Each change to an order commits together with its event or command, so it happens once. */
@Service
class Billing {
    @TailraceCommand("billing.send-reminder")
    record SendReminder(long orderId) {}

    private static final Logger LOG = LoggerFactory.getLogger(Billing.class);

    private final OrderRepository orders;
    private final TailraceTemplate tailrace;

    Billing(OrderRepository orders, TailraceTemplate tailrace) {
        this.orders = orders;
        this.tailrace = tailrace;
    }

    @OnEvent(subscription = "invoicing")
    void invoice(Orders.OrderPlaced placed) {
        var order = orders.findById(placed.orderId()).orElseThrow();
        order.invoices++;
        tailrace.schedule(new Partner.NotifyPartner(order.id));
        LOG.info("Invoiced order {} of {}", order.id, order.tenant);
    }

    @OnCommand
    void remind(SendReminder reminder) {
        orders.findById(reminder.orderId()).orElseThrow().reminders++;
    }
}
