package local;

import billing.Billing;
import org.springframework.boot.SpringApplication;
import org.springframework.jdbc.core.JdbcTemplate;
import shop.Shop;

/** Starts both services in one JVM, and places three orders. In production, each service is an application of its own. */
public class BothServices {
    public static void main(String[] arguments) {
        // The shop names no server, so Tailrace starts PostgreSQL and Kafka for it.
        var shop = SpringApplication.run(Shop.class, "--spring.config.name=shop");

        // The billing service gets a database of its own on that PostgreSQL, and uses the same Kafka.
        var postgres = shop.getBean(JdbcTemplate.class);
        if (postgres.queryForList("SELECT 1 FROM pg_database WHERE datname = 'billing'")
                .isEmpty()) {
            postgres.execute("CREATE DATABASE billing");
        }
        var servers = shop.getEnvironment();
        SpringApplication.run(
                Billing.class,
                "--spring.config.name=billing",
                "--spring.datasource.url="
                        + servers.getProperty("spring.datasource.url").replace("/app", "/billing"),
                "--spring.kafka.bootstrap-servers=" + servers.getProperty("spring.kafka.bootstrap-servers"));

        var orders = shop.getBean(Shop.class);
        orders.place("ada", 1200);
        orders.place("bob", -500); // This one breaks the contract.
        orders.place("ada", 3000);
    }
}
