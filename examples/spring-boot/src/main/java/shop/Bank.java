package shop;

import java.util.UUID;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Service;
import org.springframework.web.client.RestClient;

/** Calls the bank. Both calls may be repeated, because the bank acts once for each idempotency key. */
@Service
class Bank {
    private final RestClient http;
    private final Environment environment;

    Bank(RestClient.Builder http, Environment environment) {
        this.http = http.build();
        this.environment = environment;
    }

    /** Returns whether the card was charged. */
    boolean charge(UUID idempotencyKey, long cents) {
        return "charged"
                .equals(http.put()
                        .uri(url() + "/{key}?cents={cents}", idempotencyKey, cents)
                        .retrieve()
                        .body(String.class));
    }

    /** Refunds the key's charge if there is one, and makes the bank refuse the key from now on. */
    void voidCharge(UUID idempotencyKey) {
        http.delete().uri(url() + "/{key}", idempotencyKey).retrieve().toBodilessEntity();
    }

    private String url() {
        return environment.getRequiredProperty("shop.bank-url");
    }
}
