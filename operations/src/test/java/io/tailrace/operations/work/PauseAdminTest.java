package io.tailrace.operations.work;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.tuple;

import io.tailrace.contract.config.SourceConfig;
import io.tailrace.contract.record.PauseKind;
import io.tailrace.operations.RowState;
import io.tailrace.operations.TableFixture;
import io.tailrace.operations.WorkTable;
import io.tailrace.operations.search.CommandList;
import io.tailrace.postgres.Sql;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.sql.Connection;
import java.time.Clock;
import java.util.Optional;
import org.junit.jupiter.api.Test;

@RealParts
class PauseAdminTest {

    @Test
    void pausesListsAndResumesNames(Stack stack) throws Exception {
        PauseAdmin pauses = new PauseAdmin(TableFixture.on(stack).config.source());
        assertThat(pauses.list()).isEmpty();

        assertThat(pauses.pause("billing.charge", "ops", "the bank moves")).isTrue();
        assertThat(pauses.pause("billing.charge", "other", "too late")).isFalse();
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name, hold) VALUES ('billing.charge', 'billing.charge')",
                "SELECT tailrace.hold_name('commands', 'mail', 'broken', 'executor', 'smtp is unavailable', 1000)");

        assertThat(pauses.list())
                .satisfiesExactly(
                        charge -> {
                            assertThat(charge.name()).isEqualTo("billing.charge");
                            assertThat(charge.kind()).isEqualTo(PauseKind.PAUSED);
                            assertThat(charge.by()).contains("ops");
                            assertThat(charge.note()).contains("the bank moves");
                            assertThat(charge.rows()).isEqualTo(1);
                        },
                        mail -> {
                            assertThat(mail.kind()).isEqualTo(PauseKind.BROKEN);
                            assertThat(mail.note()).contains("smtp is unavailable");
                        });

        // An operator's pause replaces the circuit breaker's, so a probe cannot resume the name.
        assertThat(pauses.pause("mail", "ops", "")).isTrue();
        assertThat(pauses.list().get(1).kind()).isEqualTo(PauseKind.PAUSED);

        assertThat(pauses.resume("mail")).isTrue();
        assertThat(pauses.resume("mail")).isFalse();
        assertThat(pauses.list()).hasSize(1);
    }

    /** A subscription's pauses affect neither other subscriptions nor commands. */
    @Test
    void pausesSubscriptionByEventNameOrWildcard(Stack stack) throws Exception {
        SourceConfig source = TableFixture.on(stack).config.source();
        PauseAdmin billing = PauseAdmin.ofEvents(source, "billing");
        assertThat(billing.pause("sales.order", "ops", "the bank moves")).isTrue();
        assertThat(billing.pause("*", "ops", "")).isTrue();
        assertThat(billing.pause("*", "ops", "")).isFalse();
        assertThat(PauseAdmin.ofEvents(source, "shipping").list()).isEmpty();
        assertThat(new PauseAdmin(source).list()).isEmpty();
        assertThat(new PauseAdmin(source).resume("sales.order")).isFalse();
        stack.execute("INSERT INTO tailrace.delivery (subscription, event_id, hold) VALUES"
                + " ('billing', gen_random_uuid(), 'sales.order'), ('billing', gen_random_uuid(), 'sales.refund'),"
                + " ('billing', gen_random_uuid(), 'limit bank sales.order'),"
                + " ('shipping', gen_random_uuid(), 'sales.order')");

        assertThat(billing.list())
                .extracting(PauseAdmin.Pause::name, PauseAdmin.Pause::rows)
                .containsExactly(tuple("*", 2L), tuple("sales.order", 1L));
        assertThat(billing.resume("sales.order")).isTrue();
        assertThat(billing.resume("*")).isTrue();
        assertThat(billing.list()).isEmpty();
    }

    @Test
    void pauseOfATenantShowsOnlyInItsRows(Stack stack) throws Exception {
        TableFixture table = TableFixture.on(stack);
        SourceConfig source = table.config.source();
        stack.execute("""
                INSERT INTO tailrace.internal_command (command_name, tenant_id)
                SELECT name, tenant FROM unnest('{mail,ship}'::text[]) name, unnest('{north,a@b,south,NULL}'::text[]) tenant""");
        new PauseAdmin(source).pause("mail@north", "ops", "");
        new PauseAdmin(source).pause("*@a@b", "ops", "");

        assertThat(new CommandList(Optional.empty(), Optional.empty(), Optional.empty(), Optional.empty(), 10)
                        .read(table.config, Clock.systemUTC()))
                .filteredOn(row -> row.state() == RowState.PAUSED)
                .extracting(row -> row.name() + " " + row.tenant().orElse(""))
                .containsExactlyInAnyOrder("mail north", "mail a@b", "ship a@b");
    }

    @Test
    void patternsSelectNamesInPausesAndCounts(Stack stack) throws Exception {
        SourceConfig source = TableFixture.on(stack).config.source();
        stack.execute(
                "INSERT INTO tailrace.internal_command (command_name) VALUES ('send_a.v2'), ('send-a'), ('mail')");
        new PauseAdmin(source).pause("send_*", "ops", "");

        try (Connection connection = stack.connect()) {
            assertThat(Sql.list(
                            connection,
                            "SELECT command_name FROM tailrace.internal_command c WHERE %s = 'PAUSED'"
                                    .formatted(StateSql.read(connection, source.tables())
                                            .of(WorkTable.COMMANDS)),
                            row -> row.getString(1)))
                    .containsExactly("send_a.v2");
            assertThat(Sql.list(
                            connection,
                            "SELECT command_name FROM tailrace.internal_command WHERE command_name LIKE ?",
                            row -> row.getString(1),
                            CommandAdmin.likePattern("send*")))
                    .containsExactlyInAnyOrder("send_a.v2", "send-a");
        }
    }
}
