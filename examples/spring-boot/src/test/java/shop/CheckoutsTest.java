package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.mockito.Mockito.any;
import static org.mockito.Mockito.anyLong;
import static org.mockito.Mockito.never;
import static org.mockito.Mockito.verify;
import static org.mockito.Mockito.when;

import io.tailrace.spring.test.TailraceTest;
import io.tailrace.testing.TailraceTesting;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.test.context.bean.override.mockito.MockitoBean;
import org.springframework.web.client.ResourceAccessException;

/** Tests the saga's three ends without waiting. The script check also runs it against the slow bank, and kills it. */
@TailraceTest
class CheckoutsTest {
    @Autowired
    Checkouts checkouts;

    @Autowired
    TailraceTesting tailrace;

    @Autowired
    JdbcClient jdbc;

    @MockitoBean
    Bank bank;

    @Test
    void paidCheckoutOutlastsItsTimeout() throws Exception {
        when(bank.charge(any(), anyLong())).thenReturn(true);

        assertThat(checkOut().state()).isEqualTo("paid");
        assertThat(available()).isEqualTo(999);
        verify(bank, never()).voidCharge(any());
    }

    @Test
    void declinedCardReleasesTheItem() throws Exception {
        assertThat(checkOut().state()).isEqualTo("declined");
        assertThat(available()).isEqualTo(1000);
    }

    @Test
    void chargeWithoutAnAnswerIsVoided() throws Exception {
        when(bank.charge(any(), anyLong())).thenThrow(new ResourceAccessException("Read timed out"));

        Checkouts.Checkout checkout = checkOut();

        assertThat(checkout.state()).isEqualTo("expired");
        assertThat(available()).isEqualTo(1000);
        verify(bank).voidCharge(checkout.chargeId());
    }

    private Checkouts.Checkout checkOut() throws Exception {
        checkouts.begin("teapot", 1200);
        tailrace.drain();
        tailrace.advance(Duration.ofSeconds(30));
        tailrace.drain();
        return checkouts.list().getFirst();
    }

    private int available() {
        return jdbc.sql("SELECT available FROM stock").query(Integer.class).single();
    }
}
