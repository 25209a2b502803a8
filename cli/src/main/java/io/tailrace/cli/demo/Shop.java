package io.tailrace.cli.demo;

import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.TailraceClient;
import io.tailrace.contract.Daemons;
import java.sql.Connection;
import java.sql.PreparedStatement;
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
final class Shop {

    private final ShopDatabase database;
    private final TailraceClient client = TailraceClient.create();

    Shop(ShopDatabase database) {

        this.database = database;
    }

    record Day(int committed, int rolledBack, int savepointsRolledBack) {
        Day plus(Day other) {
            return new Day(
                    committed + other.committed,
                    rolledBack + other.rolledBack,
                    savepointsRolledBack + other.savepointsRolledBack);
        }
    }

    /** Writes all orders and waits for the writer threads to finish. */
    Day open() {
        List<CompletableFuture<Day>> writers = new ArrayList<>();
        for (int writer = 0; writer < Story.WRITERS; writer++) {
            Writer each = new Writer(writer);
            writers.add(CompletableFuture.supplyAsync(
                    each::work, task -> Daemons.start("shop-writer-" + each.number, task)));
        }
        return writers.stream().map(CompletableFuture::join).reduce(new Day(0, 0, 0), Day::plus);
    }

    /** Writes the orders of some customers, on one thread and one connection. */
    private final class Writer {

        private final int number;
        private final Random chance;
        private final Map<String, Integer> numbers = new HashMap<>();
        private int committed;
        private int rolledBack;
        private int savepoints;

        private Writer(int number) {
            this.number = number;
            this.chance = new Random(Story.SEED + number);
        }

        private Day work() {
            try (Connection connection = database.connect()) {
                connection.setAutoCommit(false);
                while (committed < Story.ORDERS / Story.WRITERS) {
                    order(connection);
                }
                return new Day(committed, rolledBack, savepoints);
            } catch (SQLException failed) {
                throw new CompletionException(failed);
            }
        }

        private void order(Connection connection) throws SQLException {
            String customer = "customer-" + (chance.nextInt(Story.CUSTOMERS / Story.WRITERS) * Story.WRITERS + number);
            int n = numbers.merge(customer, 1, Integer::sum);
            insertOrder(connection, customer, n);
            client.outbox().publish(connection, event(Story.ORDER_PLACED, customer, n));
            if (chance.nextInt(Story.SAVEPOINT) == 0) {
                changeOfMind(connection, customer, n);
            }
            int failures = committed % Story.FAILING == Story.FAILING / 2 ? Story.FAILURES : 0;
            client.commands().schedule(connection, command(Story.CHARGE_CARD, customer, n, failures));
            if (committed % Story.LATER == Story.LATER / 2) {
                client.commands().schedule(connection, command(Story.SEND_REMINDER, customer, n, 0), later());
            }
            poison(connection, customer, n);
            if (chance.nextInt(Story.ROLLED_BACK) == 0) {
                connection.rollback();
                rolledBack++;
            } else {
                connection.commit();
                committed++;
            }
        }

        private void insertOrder(Connection connection, String customer, int n) throws SQLException {
            try (PreparedStatement statement =
                    connection.prepareStatement("INSERT INTO shop.orders (id, customer) VALUES (?, ?)")) {
                statement.setString(1, customer + "/" + n);
                statement.setString(2, customer);
                statement.executeUpdate();
            }
        }

        private void changeOfMind(Connection connection, String customer, int n) throws SQLException {
            Savepoint before = connection.setSavepoint();
            client.outbox().publish(connection, event(Story.ORDER_PLACED, customer, n));
            client.commands().schedule(connection, command(Story.CHARGE_CARD, customer, n, 0));
            connection.rollback(before);
            savepoints++;
        }

        /**
         * Writes one poison event and one poison command halfway through. After a rollback, the next order writes the
         * row again.
         */
        private void poison(Connection connection, String customer, int n) throws SQLException {
            if (committed != Story.ORDERS / Story.WRITERS / 2) {
                return;
            }
            if (number == 0) {
                client.outbox().publish(connection, event(Story.POINTS_GRANTED, customer, n));
            }
            if (number == Story.WRITERS - 1) {
                client.commands().schedule(connection, command(Story.BOOK_CARRIER, customer, n, 0));
            }
        }

        private Duration later() {
            long range = Story.LATEST_LATER.minus(Story.SOONEST_LATER).toMillis();
            return Story.SOONEST_LATER.plusMillis((long) (chance.nextDouble() * range));
        }
    }

    private static Event event(String name, String customer, int n) {
        return Event.of(name).key(customer).json(json(n, 0));
    }

    private static Command command(String name, String customer, int n, int failures) {
        return Command.of(name).key(customer).json(json(n, failures));
    }

    private static String json(int n, int failures) {
        return "{\"n\": %d, \"failures\": %d}".formatted(n, failures);
    }
}
