package billing;

import static org.jetbrains.exposed.v1.jdbc.transactions.TransactionsKt.transaction;

import io.micronaut.transaction.TransactionDefinition.Propagation;
import io.micronaut.transaction.TransactionOperations;
import io.micronaut.transaction.annotation.Transactional;
import io.tailrace.executor.handler.RunningCommand;
import io.tailrace.executor.jdbc.JoiningDataSource;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Retry;
import jakarta.inject.Singleton;
import java.sql.Connection;
import java.sql.SQLException;
import java.util.List;
import java.util.concurrent.locks.LockSupport;
import javax.sql.DataSource;
import kotlin.Unit;
import org.jetbrains.exposed.v1.jdbc.Database;
import org.jetbrains.exposed.v1.jdbc.statements.jdbc.JdbcConnectionImpl;
import org.jetbrains.exposed.v1.jdbc.transactions.TransactionManager;

/** Each handler writes an invoice in its own way. The first attempts of the lowest serial numbers fail after that. */
@Singleton
class Billing {
    record Step(int serial) {}

    @Singleton
    static class Ledger {
        private final Invoices invoices;

        Ledger(Invoices invoices) {
            this.invoices = invoices;
        }

        @Transactional
        void write(String handler, Step step) {
            invoices.save(new Invoices.Invoice(null, handler, step.serial()));
        }

        @Transactional(propagation = Propagation.REQUIRES_NEW)
        void writeAndFail(Step step) {
            write("undone", step);
            throw new UnsupportedOperationException();
        }
    }

    private final Invoices invoices;
    private final Ledger ledger;
    private final TransactionOperations<Connection> transactions;
    private final Database exposed;

    Billing(Invoices invoices, Ledger ledger, TransactionOperations<Connection> transactions, DataSource dataSource)
            throws SQLException {
        this.invoices = invoices;
        this.ledger = ledger;
        this.transactions = transactions;
        this.exposed = connect(dataSource.unwrap(JoiningDataSource.class));
    }

    @OnCommand(name = "joined.repository", retry = @Retry(base = "100ms"))
    void repository(Step step) {
        invoices.save(new Invoices.Invoice(null, "repository", step.serial()));
        end(step);
    }

    @OnCommand(name = "joined.service", retry = @Retry(base = "100ms"))
    void service(Step step) {
        transactions.executeWrite(status -> {
            ledger.write("undone", step);
            status.setRollbackOnly();
            return null;
        });
        ledger.write("service", step);
        end(step);
    }

    @OnEvent(subscription = "joined", events = "joined.step", retry = @Retry(base = "100ms"))
    @Transactional
    void transactional(Step step) {
        ledger.write("transactional", step);
        ignoreFailure(() -> ledger.writeAndFail(step));
        end(step);
    }

    @OnCommand(name = "joined.exposed", retry = @Retry(base = "100ms"))
    void exposed(Step step) {
        ignoreFailure(() -> writeWithExposed("undone", step, () -> {
            throw new UnsupportedOperationException();
        }));
        writeWithExposed("exposed", step, () -> {});
        end(step);
    }

    private static void end(Step step) {
        if (step.serial() <= 3 && RunningCommand.current().orElseThrow().attempt() == 1) {
            throw new IllegalStateException("the first attempt fails");
        }
        if (step.serial() == Integer.getInteger("hang-at", 0)) {
            System.out.println("Hanging");
            while (true) {
                LockSupport.park();
            }
        }
    }

    private static void ignoreFailure(Runnable work) {
        try {
            work.run();
        } catch (UnsupportedOperationException expected) {
            // Only the failed transaction's work is undone.
        }
    }

    /** Java has to state the arguments for which Kotlin has defaults. */
    private void writeWithExposed(String handler, Step step, Runnable then) {
        transaction(exposed, null, null, transaction -> {
            transaction.exec(
                    "INSERT INTO joined_invoice (handler, serial) VALUES ('%s', %d)".formatted(handler, step.serial()),
                    List.of(),
                    null);
            then.run();
            return null;
        });
    }

    private static Database connect(DataSource dataSource) {
        return Database.Companion.connect(
                dataSource,
                connection -> Unit.INSTANCE,
                null,
                JdbcConnectionImpl::new,
                database -> new TransactionManager(database, null));
    }
}
