package shop;

import io.tailrace.client.TailraceCommand;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.Recurring;
import io.tailrace.spring.TailraceTemplate;
import java.time.Instant;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.stereotype.Service;

/** Counts each tenant's orders every night, once, however many instances run. */
@Service
class Reports {
    @TailraceCommand("reports.count-orders")
    record CountOrders(Instant night) {}

    private static final Logger LOG = LoggerFactory.getLogger(Reports.class);

    private final OrderRepository orders;
    private final TailraceTemplate tailrace;

    Reports(OrderRepository orders, TailraceTemplate tailrace) {
        this.orders = orders;
        this.tailrace = tailrace;
    }

    /** A transaction belongs to one tenant, so each gets a command of its own. */
    @Recurring(name = "nightly-report", cron = "${shop.report-cron}", zone = "Europe/Berlin")
    void nightly(Instant due) {
        for (String tenant : Tenants.ALL) {
            Tenants.CURRENT.set(tenant);
            tailrace.schedule(new CountOrders(due));
        }
    }

    @OnCommand
    void count(CountOrders report) {
        LOG.info("Report of {}: {} has {} orders", report.night(), Tenants.CURRENT.get(), orders.count());
    }
}
