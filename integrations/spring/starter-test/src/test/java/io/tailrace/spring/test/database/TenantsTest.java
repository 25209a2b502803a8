package io.tailrace.spring.test.database;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.client.Event;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Retry;
import io.tailrace.spring.TailraceTemplate;
import io.tailrace.spring.TenantHolder;
import io.tailrace.spring.test.TailraceTest;
import io.tailrace.testing.Run;
import io.tailrace.testing.TailraceTesting;
import jakarta.persistence.Entity;
import jakarta.persistence.EntityManagerFactory;
import jakarta.persistence.Id;
import java.sql.Connection;
import java.sql.SQLException;
import java.time.Duration;
import java.time.Instant;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import javax.sql.DataSource;
import org.hibernate.context.spi.CurrentTenantIdentifierResolver;
import org.hibernate.engine.jdbc.connections.spi.AbstractDataSourceBasedMultiTenantConnectionProviderImpl;
import org.junit.jupiter.api.AfterEach;
import org.junit.jupiter.api.Tag;
import org.junit.jupiter.api.Test;
import org.springframework.beans.factory.annotation.Autowired;
import org.springframework.boot.autoconfigure.EnableAutoConfiguration;
import org.springframework.boot.hibernate.autoconfigure.HibernatePropertiesCustomizer;
import org.springframework.context.annotation.Bean;
import org.springframework.context.annotation.Import;
import org.springframework.jdbc.core.JdbcTemplate;
import org.springframework.orm.jpa.SharedEntityManagerCreator;
import org.springframework.test.context.ContextConfiguration;
import org.springframework.test.context.TestPropertySource;
import org.springframework.transaction.annotation.Propagation;
import org.springframework.transaction.annotation.Transactional;
import org.springframework.transaction.support.TransactionTemplate;

/** Drains an application with a schema for each tenant. */
@Tag("servers")
class TenantsTest {
    private static final ThreadLocal<String> TENANT = new ThreadLocal<>();

    @AfterEach
    void leaveTenant() {
        TENANT.remove();
    }

    @Test
    void testTransactionServesOnlyItsTenant() throws Exception {
        TENANT.set("north");
        SpringTests.run(Cases.class, "refusesASecondTenant");
    }

    @Test
    void testWithoutTransactionServesAllAndSeesOnlyItsRows() throws Exception {
        SpringTests.run(Cases.class, "commitsForEachTenant", "commitsForEachTenant");
    }

    @Test
    void aReceivedRecordIsStoredForItsTenantWithAndWithoutATestTransaction() throws Exception {
        TENANT.set("north");
        SpringTests.run(Cases.class, "receives", "receivesAndCommits");
    }

    @TailraceTest
    @TestPropertySource(properties = {"tailrace.inbound.crm.topics=leads", "tailrace.inbound.crm.event-name=crm.won"})
    @ContextConfiguration(classes = Shop.class)
    static class Cases {
        @Autowired
        TailraceTesting testing;

        @Autowired
        TailraceTemplate tailrace;

        @Autowired
        TransactionTemplate transactions;

        @Autowired
        JdbcTemplate jdbc;

        void receives() throws SQLException {
            var event = testing.receive("leads", "7", "{}", Map.of("ce_tenantid", "north"))
                    .named("crm.won")
                    .only();
            assertThat(event.origin().tenantId()).isEqualTo("north");
            testing.published().none();
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        void receivesAndCommits() throws SQLException {
            receives();
        }

        void refusesASecondTenant() throws SQLException {
            place("north", 7);
            assertThat(testing.drain().only().error()).isEmpty();
            place("south", 8);
            assertThatThrownBy(testing::drain)
                    .hasMessageContainingAll("tenant south", "opened for north", "NOT_SUPPORTED");
            assertThat(invoices("north")).contains(7).doesNotContain(8);
        }

        @Transactional(propagation = Propagation.NOT_SUPPORTED)
        void commitsForEachTenant() throws SQLException {
            jdbc.execute("TRUNCATE north.invoice, south.invoice");
            testing.published().none();
            assertThat(testing.clock().instant()).isBefore(Instant.now().plus(Duration.ofDays(1)));
            place("north", 1);
            place("south", 2);
            place("south", -3);

            assertThat(testing.drain())
                    .map(Run::outcome)
                    .containsExactly(Run.Outcome.COMPLETED, Run.Outcome.COMPLETED, Run.Outcome.FAILED);
            assertThat(invoices("north")).containsExactly(1);
            assertThat(invoices("south")).containsExactly(2);
            assertThat(TENANT.get()).isNull();
            testing.advance(Duration.ofDays(2));
            assertThat(testing.drain().only().attempt()).isEqualTo(2);
        }

        private void place(String tenant, int id) {
            TENANT.set(tenant);
            transactions.executeWithoutResult(
                    _ -> tailrace.publish(Event.of("sales.placed").key(tenant).json("{\"id\":" + id + "}")));
            TENANT.remove();
        }

        private List<Integer> invoices(String tenant) {
            return jdbc.query("TABLE " + tenant + ".invoice", (row, _) -> row.getInt(1));
        }
    }

    @TailraceEvent("sales.placed")
    public record Placed(int id) {}

    @Entity(name = "invoice")
    static class Invoice {
        @Id
        int id;
    }

    @EnableAutoConfiguration
    @Import(Billing.class)
    static class Shop {
        @Bean
        TenantHolder tenants() {
            return TenantHolder.of(TENANT);
        }

        @Bean
        HibernatePropertiesCustomizer schemas(DataSource pool) {
            return settings -> {
                settings.put("hibernate.tenant_identifier_resolver", new Resolver());
                settings.put("hibernate.multi_tenant_connection_provider", new Schemas(pool));
            };
        }
    }

    record Billing(EntityManagerFactory factory) {
        @OnEvent(subscription = "billing", retry = @Retry(base = "1h", cap = "1h"))
        public void bill(Placed order) {
            var invoice = new Invoice();
            invoice.id = order.id();
            SharedEntityManagerCreator.createSharedEntityManager(factory).persist(invoice);
        }
    }

    private record Resolver() implements CurrentTenantIdentifierResolver<String> {
        @Override
        public String resolveCurrentTenantIdentifier() {
            return Objects.requireNonNull(TENANT.get(), "no tenant");
        }

        @Override
        public boolean validateExistingCurrentSessions() {
            return false;
        }
    }

    private static final class Schemas extends AbstractDataSourceBasedMultiTenantConnectionProviderImpl<String> {
        private static final long serialVersionUID = 1L;

        private final transient DataSource pool;

        Schemas(DataSource pool) {
            this.pool = pool;
        }

        @Override
        protected DataSource selectAnyDataSource() {
            return pool;
        }

        @Override
        protected DataSource selectDataSource(String tenant) {
            return pool;
        }

        @Override
        public Connection getConnection(String tenant) throws SQLException {
            Connection connection = pool.getConnection();
            connection.setSchema(tenant);
            return connection;
        }
    }
}
