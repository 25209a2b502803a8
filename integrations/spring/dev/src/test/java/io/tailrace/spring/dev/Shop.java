package io.tailrace.spring.dev;

import com.fasterxml.jackson.databind.ObjectMapper;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.spring.TailraceTemplate;
import java.io.BufferedReader;
import java.io.IOException;
import java.io.InputStreamReader;
import java.nio.charset.StandardCharsets;
import java.util.List;
import java.util.concurrent.CopyOnWriteArrayList;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.context.ApplicationContext;
import org.springframework.context.ConfigurableApplicationContext;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Configuration;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.transaction.support.TransactionTemplate;

/** An application without settings. */
@Configuration(proxyBeanMethods = false)
@EnableAutoConfiguration
class Shop {
    final List<Long> invoiced = new CopyOnWriteArrayList<>();

    @TailraceEvent("sales.order-placed")
    record OrderPlaced(long order) {}

    @Bean
    static ObjectMapper mapper() {
        return new ObjectMapper();
    }

    @OnEvent(subscription = "invoicing")
    void invoice(OrderPlaced event) {
        invoiced.add(event.order());
        System.out.println("invoiced " + event.order());
    }

    static void place(ApplicationContext context, long order) {
        context.getBean(TransactionTemplate.class)
                .executeWithoutResult(
                        _ -> context.getBean(TailraceTemplate.class).publish(new OrderPlaced(order)));
    }

    /** Restarts in this JVM with each line of input as its argument, and places the next order. */
    public static void main(String[] arguments) throws IOException {
        BufferedReader in = new BufferedReader(new InputStreamReader(System.in, StandardCharsets.UTF_8));
        for (String line = in.readLine(); line != null; ) {
            try (ConfigurableApplicationContext context = SpringApplication.run(Shop.class, line)) {
                int earlier = context.getBean(JdbcTemplate.class)
                        .queryForList("TABLE tailrace.outbox")
                        .size();
                place(context, earlier + 1L);
                line = in.readLine();
            }
        }
    }
}
