package io.tailrace.executor.handler;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.tailrace.contract.StartRefused;
import io.tailrace.executor.ExecutorChecks;
import io.tailrace.executor.ExecutorTestConfigs;
import io.tailrace.executor.method.OnCommand;
import io.tailrace.executor.method.OnEvent;
import io.tailrace.executor.method.Recurring;
import jakarta.transaction.Transactional.TxType;
import java.lang.annotation.Retention;
import java.lang.annotation.RetentionPolicy;
import java.time.Clock;
import java.util.Set;
import org.junit.jupiter.api.Test;

class SeparateTransactionsTest {

    /** Only its name counts. */
    @Retention(RetentionPolicy.RUNTIME)
    public @interface Transactional {
        boolean readOnly() default false;
    }

    @Transactional
    @Retention(RetentionPolicy.RUNTIME)
    @interface UseCase {}

    interface Mailing {
        @Transactional
        void mail();
    }

    @Transactional(readOnly = true)
    static class Queries implements Mailing {
        @OnCommand(name = "read")
        void read() {}

        @OnCommand(name = "write")
        @UseCase
        void write() {}

        @Override
        @OnCommand(name = "mail")
        public void mail() {}

        @OnCommand(name = "outside")
        @jakarta.transaction.Transactional(TxType.NOT_SUPPORTED)
        void outside() {}
    }

    static class Billing {
        @OnCommand(name = {"bill", "bill-again"})
        @Transactional
        void bill() {}

        @OnCommand(name = "plain")
        void plain() {}

        @Transactional
        void plain(String overload) {}

        @OnCommand(name = "call", external = true)
        @Transactional
        void call() {}
    }

    /** As a framework generates it. */
    static class BillingProxy extends Billing {
        @Override
        void bill() {}
    }

    @Transactional
    static class Service {}

    static class Reports extends Service {
        @OnEvent(subscription = "reports", events = "sales.*")
        void count() {}

        @Recurring(name = "nightly", every = "1d")
        void report() {}
    }

    static class Shipping implements CommandHandler {
        @Override
        public Set<String> names() {
            return Set.of("ship");
        }

        @Override
        @Transactional
        public Result handle(CommandContext command) {
            return Result.success();
        }
    }

    private static final Handlers HANDLERS = Handlers.builder()
            .addMethods(new BillingProxy(), new Reports(), new Queries())
            .add(new Shipping())
            .build();

    @Test
    void namesEachTransactionalMethodOnceAndTheRemedy() {
        assertThat(SeparateTransactions.problem(HANDLERS)
                        .orElseThrow()
                        .replace(getClass().getName() + "$", ""))
                .contains(
                        ": Billing.bill, Queries.mail, Queries.write, Reports.count, Reports.report, Shipping.handle. ",
                        "transactions(…)");
    }

    @Test
    void refusesTheStart() {
        var config = ExecutorTestConfigs.of("shop", 1, "shop", "127.0.0.1:1", ExecutorTestConfigs.executor(1));

        assertThatThrownBy(() ->
                        ExecutorChecks.of(config, HANDLERS, Clock.systemUTC()).forEach(Runnable::run))
                .isInstanceOf(StartRefused.class)
                .hasMessageContaining("these handlers are @Transactional");
    }

    @Test
    void isSilentWithAManagerOrWithoutTheAnnotation() {
        Handlers managed = HANDLERS.toBuilder()
                .transactions(_ -> {
                    throw new AssertionError("no row runs");
                })
                .build();

        assertThat(SeparateTransactions.problem(managed)).isEmpty();
        assertThat(SeparateTransactions.problem(Handlers.none())).isEmpty();
    }
}
