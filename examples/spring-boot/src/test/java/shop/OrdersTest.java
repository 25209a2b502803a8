package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.any;
import static org.mockito.Mockito.eq;
import static org.mockito.Mockito.verify;

import io.tailrace.spring.test.TailraceTest;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.test.context.transaction.BeforeTransaction;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;

/** Tests the handlers on an embedded PostgreSQL, without Kafka and without waiting. */
@TailraceTest
class OrdersTest {
    @Autowired
    Orders orders;

    @Autowired
    TailraceTesting tailrace;

    @MockitoBean
    Partner partner;

    @BeforeTransaction
    void chooseTenant() {
        Tenants.CURRENT.set("north");
    }

    @Test
    void invoicesAtOnceAndRemindsAfterAnHour() throws Exception {
        long id = orders.place(1200);
        assertThat(tailrace.published(Orders.OrderPlaced.class)).containsExactly(new Orders.OrderPlaced(id, 1200));

        tailrace.drain();
        assertThat(orders.list().getFirst().invoices).isOne();
        assertThat(orders.list().getFirst().reminders).isZero();
        verify(partner).tell(eq(new Partner.NotifyPartner(id)), any());

        tailrace.advance(Duration.ofHours(1));
        tailrace.drain();
        assertThat(orders.list().getFirst().reminders).isOne();
    }

    /** Without the test's transaction, each handler gets one for its own tenant. */
    @Test
    @Transactional(propagation = Propagation.NOT_SUPPORTED)
    void reportsForEachTenant() throws Exception {
        tailrace.runSchedule("nightly-report");

        assertThat(tailrace.scheduled("reports.count-orders"))
                .extracting(command -> command.origin().tenantId())
                .containsExactly("north", "south");
        assertThat(tailrace.drain()).hasSize(2).allMatch(run -> run.outcome() == Run.Outcome.COMPLETED);
    }
}
