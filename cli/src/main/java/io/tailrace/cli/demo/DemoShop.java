package io.tailrace.cli.demo;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.Daemons;
import io.tailrace.postgres.Sql;
import java.sql.Connection;
import java.sql.SQLException;
import java.sql.Savepoint;
import java.time.Duration;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Random;
import java.util.concurrent.CompletableFuture;
import java.util.concurrent.CompletionException;

/**
 * The demo's sample application, which writes each order with its events and commands in one transaction. Some
 * transactions are rolled back.
 *
 * <p>One thread writes all orders of a customer, so their sequence numbers follow commit order. Rollbacks leave gaps.
 */
final class DemoShop {

    private final ShopDatabase database;
    private final TailraceClient client = TailraceClient.create();

    DemoShop(ShopDatabase database) {

        this.database = database;
    }

    record TransactionCounts(int committed, int rolledBack, int savepointsRolledBack) {
        TransactionCounts plus(TransactionCounts other) {
            return new TransactionCounts(
                    committed + other.committed,
                    rolledBack + other.rolledBack,
                    savepointsRolledBack + other.savepointsRolledBack);
        }
    }

    /** Writes all orders and waits for the writer threads to finish. */
    TransactionCounts writeOrders() {
        List<CompletableFuture<TransactionCounts>> writers = new ArrayList<>();
        for (int writer = 0; writer < DemoScenario.WRITERS; writer++) {
            OrderWriter each = new OrderWriter(writer);
            writers.add(
                    CompletableFuture.supplyAsync(each::run, task -> Daemons.start("shop-writer-" + each.index, task)));
        }
        return writers.stream()
                .map(CompletableFuture::join)
                .reduce(new TransactionCounts(0, 0, 0), TransactionCounts::plus);
    }

    void bookCarriers() throws SQLException {
        try (Connection connection = database.connect()) {
            connection.setAutoCommit(false);
            for (int parcel = 0; parcel < DemoScenario.FAILED_BOOKINGS; parcel++) {
                client.commands().schedule(connection, command(DemoScenario.BOOK_CARRIER, "parcel-" + parcel, 1, 0));
            }
            connection.commit();
        }
    }

    /** Commits the event and commands of one order after the counted scenario. */
    void writeFurtherOrder(Connection connection, int number) throws SQLException {
        String customer = "customer-" + number % DemoScenario.CUSTOMERS;
        int failures = number % DemoScenario.FAILING_ONE_IN == 0 ? DemoScenario.FAILED_ATTEMPTS : 0;
        connection.setAutoCommit(false);
        client.outbox().publish(connection, event(DemoScenario.ORDER_PLACED, customer, number));
        client.commands().schedule(connection, command(DemoScenario.CHARGE_CARD, customer, number, failures));
        client.commands()
                .schedule(connection, command(DemoScenario.SEND_REMINDER, customer, number, 0), Duration.ofMinutes(1));
        connection.commit();
    }

    /** Writes the orders of some customers, on one thread and one connection. */
    private final class OrderWriter {

        private final int index;
        private final Random random;
        private final Map<String, Integer> sequenceByCustomer = new HashMap<>();
        private int committed;
        private int rolledBack;
        private int savepoints;

        private OrderWriter(int index) {
            this.index = index;
            this.random = new Random(DemoScenario.SEED + index);
        }

        private TransactionCounts run() {
            try (Connection connection = database.connect()) {
                connection.setAutoCommit(false);
                while (committed < DemoScenario.ORDERS / DemoScenario.WRITERS) {
                    writeOrder(connection);
                }
                return new TransactionCounts(committed, rolledBack, savepoints);
            } catch (SQLException e) {
                throw new CompletionException(e);
            }
        }

        private void writeOrder(Connection connection) throws SQLException {
            String customer = "customer-"
                    + (random.nextInt(DemoScenario.CUSTOMERS / DemoScenario.WRITERS) * DemoScenario.WRITERS + index);
            int sequence = sequenceByCustomer.merge(customer, 1, Integer::sum);
            insertOrder(connection, customer, sequence);
            client.outbox().publish(connection, event(DemoScenario.ORDER_PLACED, customer, sequence));
            if (random.nextInt(DemoScenario.SAVEPOINT_ONE_IN) == 0) {
                writeAndRollBackToSavepoint(connection, customer, sequence);
            }
            int failures = committed % DemoScenario.FAILING_ONE_IN == DemoScenario.FAILING_ONE_IN / 2
                    ? DemoScenario.FAILED_ATTEMPTS
                    : 0;
            client.commands().schedule(connection, command(DemoScenario.CHARGE_CARD, customer, sequence, failures));
            if (committed % DemoScenario.DELAYED_ONE_IN == DemoScenario.DELAYED_ONE_IN / 2) {
                client.commands()
                        .schedule(
                                connection, command(DemoScenario.SEND_REMINDER, customer, sequence, 0), randomDelay());
            }
            maybeWritePoisonRow(connection, customer, sequence);
            if (random.nextInt(DemoScenario.ROLLBACK_ONE_IN) == 0) {
                connection.rollback();
                rolledBack++;
            } else {
                connection.commit();
                committed++;
            }
        }

        private void insertOrder(Connection connection, String customer, int sequence) throws SQLException {
            Sql.run(
                    connection,
                    "INSERT INTO shop.orders (id, customer) VALUES (?, ?)",
                    customer + "/" + sequence,
                    customer);
        }

        private void writeAndRollBackToSavepoint(Connection connection, String customer, int sequence)
                throws SQLException {
            Savepoint savepoint = connection.setSavepoint();
            client.outbox().publish(connection, event(DemoScenario.ORDER_PLACED, customer, sequence));
            client.commands().schedule(connection, command(DemoScenario.CHARGE_CARD, customer, sequence, 0));
            connection.rollback(savepoint);
            savepoints++;
        }

        /**
         * Writes one poison event and one poison command halfway through. After a rollback, the next order writes the
         * row again.
         */
        private void maybeWritePoisonRow(Connection connection, String customer, int sequence) throws SQLException {
            if (committed != DemoScenario.ORDERS / DemoScenario.WRITERS / 2) {
                return;
            }
            if (index == 0) {
                client.outbox().publish(connection, event(DemoScenario.POINTS_GRANTED, customer, sequence));
            }
            if (index == DemoScenario.WRITERS - 1) {
                client.commands().schedule(connection, command(DemoScenario.BOOK_CARRIER, customer, sequence, 0));
            }
        }

        private Duration randomDelay() {
            long range = DemoScenario.MAX_DELAY.minus(DemoScenario.MIN_DELAY).toMillis();
            return DemoScenario.MIN_DELAY.plusMillis((long) (random.nextDouble() * range));
        }
    }

    private static Event event(String name, String customer, int sequence) {
        return Event.of(name).key(customer).json(json(sequence, 0));
    }

    private static Command command(String name, String customer, int sequence, int failures) {
        return Command.of(name).key(customer).json(json(sequence, failures));
    }

    private static String json(int sequence, int failures) {
        return "{\"n\": %d, \"failures\": %d}".formatted(sequence, failures);
    }
}
