package shop;

import static org.assertj.core.api.Assertions.assertThat;

import io.tailrace.spring.test.TailraceTest;
import io.tailrace.testing.TailraceTesting;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;

@TailraceTest
class ShopTest {
    @Test
    void shipsEachPurchaseOnce(@Autowired PurchaseController shop, @Autowired TailraceTesting tailrace)
            throws Exception {
        shop.buy(2);
        assertThat(shop.notShippedOnce()).isEqualTo(2);

        assertThat(tailrace.drain()).hasSize(2);
        assertThat(shop.notShippedOnce()).isZero();
    }
}
