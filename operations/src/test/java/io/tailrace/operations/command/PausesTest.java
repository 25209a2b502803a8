package io.tailrace.operations.command;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.record.HoldKind;
import io.tailrace.operations.Tables;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import org.junit.jupiter.api.Test;

@RealParts
class PausesTest {

    @Test
    void pausesListsAndResumesNames(Stack stack) throws Exception {
        Pauses pauses = new Pauses(Tables.on(stack).config.source());
        assertThat(pauses.list()).isEmpty();

        assertThat(pauses.pause("billing.charge", "ops", "the bank moves")).isTrue();
        assertThat(pauses.pause("billing.charge", "other", "too late")).isFalse();
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, hold) VALUES ('billing.charge', 'billing.charge')",
                "SELECT tailrace.hold_name('mail', 'broken', 'executor', 'smtp is unavailable', 1000)");

        assertThat(pauses.list())
                .satisfiesExactly(
                        charge -> {
                            assertThat(charge.name()).isEqualTo("billing.charge");
                            assertThat(charge.kind()).isEqualTo(HoldKind.PAUSED);
                            assertThat(charge.by()).contains("ops");
                            assertThat(charge.note()).contains("the bank moves");
                            assertThat(charge.rows()).isEqualTo(1);
                        },
                        mail -> {
                            assertThat(mail.kind()).isEqualTo(HoldKind.BROKEN);
                            assertThat(mail.note()).contains("smtp is unavailable");
                        });

        // An operator's pause replaces the circuit breaker's, so a probe cannot resume the name.
        assertThat(pauses.pause("mail", "ops", "")).isTrue();
        assertThat(pauses.list().get(1).kind()).isEqualTo(HoldKind.PAUSED);

        assertThat(pauses.resume("mail")).isTrue();
        assertThat(pauses.resume("mail")).isFalse();
        assertThat(pauses.list()).hasSize(1);
    }

    /** A subscription's pauses affect neither other subscriptions nor commands. */
    @Test
    void pausesSubscriptionByEventNameOrWildcard(Stack stack) throws Exception {
        SourceConfig source = Tables.on(stack).config.source();
        Pauses billing = Pauses.ofEvents(source, "billing");
        assertThat(billing.pause("sales.order", "ops", "the bank moves")).isTrue();
        assertThat(billing.pause("*", "ops", "")).isTrue();
        assertThat(billing.pause("*", "ops", "")).isFalse();
        assertThat(Pauses.ofEvents(source, "shipping").list()).isEmpty();
        assertThat(new Pauses(source).list()).isEmpty();
        assertThat(new Pauses(source).resume("sales.order")).isFalse();
        stack.execute("INSERT INTO tailrace.delivery (subscription, event_id, hold) VALUES"
                + " ('billing', gen_random_uuid(), 'sales.order'), ('billing', gen_random_uuid(), 'sales.refund'),"
                + " ('shipping', gen_random_uuid(), 'sales.order')");

        assertThat(billing.list())
                .extracting(Pauses.Pause::name, Pauses.Pause::rows)
                .containsExactly(tuple("*", 2L), tuple("sales.order", 1L));
        assertThat(billing.resume("sales.order")).isTrue();
        assertThat(billing.resume("*")).isTrue();
        assertThat(billing.list()).isEmpty();
    }
}
