package shop;

import io.tailrace.spring.TenantHolder;
import jakarta.servlet.Filter;
import jakarta.servlet.http.HttpServletRequest;
import org.springframework.boot.SpringApplication;
import org.springframework.boot.autoconfigure.SpringBootApplication;
import org.springframework.context.annotation.Bean;

/** A shop for two tenants. Each order is invoiced, sent to a partner, and followed by a reminder. */
@SpringBootApplication
public class Shop {
    public static void main(String[] arguments) {
        SpringApplication.run(Shop.class, arguments);
    }

    /** Rows get the tenant of the request, and handlers get the tenant of their row. */
    @Bean
    TenantHolder tenantHolder() {
        return TenantHolder.of(Tenants.CURRENT);
    }

    /** A real shop would take the tenant from the login. */
    @Bean
    Filter tenantFromHeader() {
        return (request, response, chain) -> {
            Tenants.CURRENT.set(((HttpServletRequest) request).getHeader("Tenant"));
            try {
                chain.doFilter(request, response);
            } finally {
                Tenants.CURRENT.remove();
            }
        };
    }
}
