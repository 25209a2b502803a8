package shop;

import java.time.Duration;
import java.util.UUID;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;
import org.springframework.beans.factory.annotation.Value;
import org.springframework.jdbc.core.simple.JdbcClient;
import org.springframework.web.bind.annotation.DeleteMapping;
import org.springframework.web.bind.annotation.PathVariable;
import org.springframework.web.bind.annotation.PutMapping;
import org.springframework.web.bind.annotation.RequestParam;
import org.springframework.web.bind.annotation.RestController;

/** Plays the bank. It declines 13 cents. From 100 euros on, it takes the money at once, but answers late. */
@RestController
class BankEndpoint {
    private static final Logger LOG = LoggerFactory.getLogger(BankEndpoint.class);

    private final JdbcClient jdbc;
    private final Duration delay;

    BankEndpoint(JdbcClient jdbc, @Value("${shop.bank-delay}") Duration delay) {
        this.jdbc = jdbc;
        this.delay = delay;
    }

    @PutMapping("/bank/{key}")
    String charge(@PathVariable UUID key, @RequestParam long cents) throws InterruptedException {
        String state = jdbc.sql("""
                        INSERT INTO bank_charge AS c VALUES (?, ?)
                        ON CONFLICT (idempotency_key) DO UPDATE SET state = c.state RETURNING state""")
                .params(key, cents == 13 ? "declined" : "charged")
                .query(String.class)
                .single();
        LOG.info("The bank has {} {} cents for {}", state, cents, key);
        if (cents >= 10_000) {
            Thread.sleep(delay);
        }
        return state;
    }

    @DeleteMapping("/bank/{key}")
    void voidCharge(@PathVariable UUID key) {
        String state = jdbc.sql("""
                        INSERT INTO bank_charge AS c VALUES (?, 'voided') ON CONFLICT (idempotency_key)
                        DO UPDATE SET state = CASE c.state WHEN 'charged' THEN 'refunded' ELSE c.state END RETURNING state""").param(key).query(String.class).single();
        LOG.info("The bank has {} {}", state, key);
    }
}
