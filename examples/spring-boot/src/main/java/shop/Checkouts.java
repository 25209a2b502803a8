package shop;

import io.tailrace.client.OrderingKey;
import io.tailrace.client.TailraceCommand;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.spring.TailraceTemplate;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.UUID;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.web.bind.annotation.GetMapping;
import org.springframework.web.bind.annotation.PostMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/**
 * A saga that reserves an item and charges for it. If the bank is too slow, it releases the item and refunds any money.
 *
 * <p>Expire has no ordering key, because it would wait behind the charge that it limits. VoidCharge has the charge's key, so that
 * it runs only after the charge's last call.
 */
@RestController
class Checkouts {
    @TailraceCommand("checkout.charge")
    record Charge(@OrderingKey UUID checkoutId, long cents) {}

    @TailraceCommand("checkout.settle")
    record Settle(UUID checkoutId, boolean paid) {}

    @TailraceCommand("checkout.expire")
    record Expire(UUID checkoutId) {}

    @TailraceCommand("checkout.void-charge")
    record VoidCharge(@OrderingKey UUID checkoutId, UUID chargeId) {}

    record Checkout(UUID id, String item, String state, UUID chargeId) {}

    private final JdbcClient jdbc;
    private final TailraceTemplate tailrace;
    private final Bank bank;
    private final Duration timeout;

    Checkouts(
            JdbcClient jdbc,
            TailraceTemplate tailrace,
            Bank bank,
            @Value("${shop.checkout-timeout}") Duration timeout) {
        this.jdbc = jdbc;
        this.tailrace = tailrace;
        this.bank = bank;
        this.timeout = timeout;
    }

    @PostMapping("/checkouts")
    @Transactional
    UUID begin(@RequestParam String item, @RequestParam long cents) {
        UUID id = UUID.randomUUID();
        changeStock(item, -1);
        UUID chargeId = tailrace.schedule(new Charge(id, cents));
        tailrace.schedule(new Expire(id), timeout);
        insert(new Checkout(id, item, "reserved", chargeId));
        return id;
    }

    @OnCommand(external = true, timeout = "1m")
    void charge(Charge charge, ExternalContext command) {
        boolean paid = bank.charge(command.id(), charge.cents());
        command.schedule(new Settle(charge.checkoutId(), paid));
    }

    @OnCommand
    void settle(Settle answer) {
        leaveReserved(answer.checkoutId(), answer.paid() ? "paid" : "declined")
                .filter(_ -> !answer.paid())
                .ifPresent(checkout -> changeStock(checkout.item(), 1));
    }

    @OnCommand
    void expire(Expire timer) {
        leaveReserved(timer.checkoutId(), "expired").ifPresent(checkout -> {
            changeStock(checkout.item(), 1);
            tailrace.requestCancel(checkout.chargeId());
            tailrace.schedule(new VoidCharge(checkout.id(), checkout.chargeId()));
        });
    }

    @OnCommand(external = true)
    void voidCharge(VoidCharge refund) {
        bank.voidCharge(refund.chargeId());
    }

    /** The UPDATE locks the row, so only the first of the answer and the timeout finds the checkout reserved. */
    private Optional<Checkout> leaveReserved(UUID id, String state) {
        return jdbc.sql("UPDATE checkout SET state = ? WHERE id = ? AND state = 'reserved' RETURNING *")
                .params(state, id)
                .query(Checkout.class)
                .optional();
    }

    private void insert(Checkout checkout) {
        jdbc.sql("INSERT INTO checkout VALUES (:id, :item, :state, :chargeId)")
                .paramSource(checkout)
                .update();
    }

    private void changeStock(String item, int change) {
        jdbc.sql("UPDATE stock SET available = available + ? WHERE item = ?")
                .params(change, item)
                .update();
    }

    @GetMapping("/checkouts")
    List<Checkout> list() {
        return jdbc.sql("SELECT * FROM checkout").query(Checkout.class).list();
    }
}
