package shop;

import static org.assertj.core.api.Assertions.assertThat;
import static org.awaitility.Awaitility.await;

import io.tailrace.spring.dev.TailracePipelineTest;
import java.time.Duration;
import org.junit.jupiter.api.Test;
import org.junit.jupiter.api.extension.ExtendWith;
import org.springframework.boot.test.context.SpringBootTest;
import org.springframework.boot.test.system.CapturedOutput;
import org.springframework.boot.test.system.OutputCaptureExtension;
import org.springframework.boot.test.web.server.LocalServerPort;
import org.springframework.web.client.RestClient;

/** Sends orders through HTTP, PostgreSQL's WAL and Kafka to the partner. */
@TailracePipelineTest(webEnvironment = SpringBootTest.WebEnvironment.RANDOM_PORT)
@ExtendWith(OutputCaptureExtension.class)
class PipelineTest {
    @Test
    void eachOrderIsInvoicedForItsTenant(@LocalServerPort int port, CapturedOutput log) {
        for (String tenant : Tenants.ALL) {
            var shop = RestClient.builder()
                    .baseUrl("http://127.0.0.1:" + port)
                    .defaultHeader("Tenant", tenant)
                    .build();
            Long id = shop.post().uri("/orders?cents=1200").retrieve().body(Long.class);

            await().atMost(Duration.ofMinutes(3))
                    .until(() -> log.getOut().contains("The partner received order " + id));

            assertThat(shop.get().uri("/orders").retrieve().body(PurchaseOrder[].class))
                    .singleElement()
                    .extracting(order -> order.tenant, order -> order.invoices)
                    .containsExactly(tenant, 1);
        }
    }
}
