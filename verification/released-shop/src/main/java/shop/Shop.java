package shop;

import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.Result;
import org.slf4j.LoggerFactory;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A shop that ships each purchase once, even if it is killed. */
@SpringBootApplication
public class Shop {
    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    /** The changed entity commits together with the command's completion. */
    @Bean
    CommandHandler ship(Purchases purchases) {
        return CommandHandler.of("shop.ship", Long.class, (id, command) -> {
            purchases.findById(id).orElseThrow().ship();
            LoggerFactory.getLogger(Shop.class).info("Shipping purchase {}", id);
            return Result.success();
        });
    }
}
