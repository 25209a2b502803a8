package shop;

import io.tailrace.client.TailraceCommand;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.method.OnCommand;
import org.springframework.core.env.Environment;
import org.springframework.stereotype.Service;
import org.springframework.web.client.RestClient;

/** Tells a partner of each order. All instances of the shop together make at most five calls a second. */
@Service
class Partner {
    @TailraceCommand("partner.notify")
    record NotifyPartner(long orderId) {}

    private final RestClient http;
    private final Environment environment;

    Partner(RestClient.Builder http, Environment environment) {
        this.http = http.build();
        this.environment = environment;
    }

    /** A call can be repeated after a crash, so the partner gets the command's id to recognize it. */
    @OnCommand(external = true, rate = "5/s")
    void tell(NotifyPartner order, ExternalContext command) {
        http.post()
                .uri(environment.getRequiredProperty("shop.partner-url"))
                .header("Idempotency-Key", command.id().toString())
                .body(order)
                .retrieve()
                .toBodilessEntity();
    }
}
