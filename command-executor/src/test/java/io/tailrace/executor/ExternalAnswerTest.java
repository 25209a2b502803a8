package io.tailrace.executor;

import static org.assertj.core.api.Assertions.assertThat;
import static org.assertj.core.api.Assertions.assertThatThrownBy;

import io.micrometer.core.instrument.simple.SimpleMeterRegistry;
import io.tailrace.client.Command;
import io.tailrace.client.Event;
import io.tailrace.client.OnDuplicate;
import io.tailrace.client.OrderingKey;
import io.tailrace.client.TailraceCommand;
import io.tailrace.client.TailraceEvent;
import io.tailrace.executor.handler.CommandHandler;
import io.tailrace.executor.handler.ExternalContext;
import io.tailrace.executor.handler.ExternalHandler;
import io.tailrace.executor.handler.Result;
import io.tailrace.testkit.RealParts;
import io.tailrace.testkit.Stack;
import java.time.Duration;
import java.util.List;
import java.util.Optional;
import java.util.Set;
import java.util.UUID;
import java.util.concurrent.CopyOnWriteArrayList;
import java.util.concurrent.CountDownLatch;
import org.junit.jupiter.api.Test;

/** Tests that the rows of an external handler's answer exist once if its command has completed, and otherwise not at all. */
@RealParts
class ExternalAnswerTest {

    private static final String EVENTS = "SELECT count(*) FROM tailrace.outbox";
    private static final String COMMANDS = "SELECT count(*) FROM tailrace.internal_command";

    @TailraceEvent("bank.charged")
    record Charged(@OrderingKey String order, long cents) {}

    @TailraceCommand("mail-receipt")
    record MailReceipt(String order) {}

    private interface Body {
        Result run(ExternalContext command) throws Exception;
    }

    private final List<ExternalContext> calls = new CopyOnWriteArrayList<>();

    @Test
    void answerCommitsWithTheSuccessAndInheritsTheOrigin(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(answering("charge", command -> {
                command.schedule(new MailReceipt("o-1"), Duration.ofHours(1));
                // The running command has this key too.
                command.schedule(Command.of("charge").dedup("o-1", OnDuplicate.REJECT), Duration.ofHours(1));
                assertThatThrownBy(
                                () -> command.publish(Event.of("bank.charged").json("{cents")))
                        .hasMessageContaining("not valid JSON");
                assertThatThrownBy(() -> command.schedule(new Charged("o-1", 1)))
                        .hasMessageContaining("not a command");
                assertThat(shop.count(EVENTS)).isZero();
                return Result.success();
            }));
            UUID id = UUID.randomUUID();
            stack.execute("""
                    INSERT INTO tailrace.internal_command (id, command_name, dedup_key, tenant_id, user_id, traceparent)
                    VALUES ('%s', 'charge', 'o-1', 'north', 'u7', '00-0af7651916cd43dd8448eb211c80319c-b7ad6b7169203331-01')""".formatted(id));
            shop.sendDue(id, "charge", null, 0);

            assertThat(shop.awaitStatus(id, "COMPLETED")).containsEntry("attempts", "0");
            String withCompletion = """
                    AS a WHERE a.causation_id = '%1$s' AND a.tenant_id = 'north' AND a.user_id = 'u7'
                       AND a.traceparent LIKE '00-0af7651916cd43dd8448eb211c80319c-%%'
                       AND a.xmin::text = (SELECT xmin::text FROM tailrace.internal_command WHERE id = '%1$s')""".formatted(id);
            assertThat(shop.count(
                            EVENTS + " " + withCompletion + " AND ordering_key = 'o-1' AND payload->>'cents' = '990'"))
                    .isOne();
            assertThat(shop.count(COMMANDS + " " + withCompletion + " AND run_at > now() + '50 minutes'"))
                    .isEqualTo(2);
            assertThatThrownBy(() -> calls.getFirst().publish(new Charged("o-1", 1)))
                    .hasMessageContaining("already returned");
        }
    }

    @Test
    void anyOtherOutcomeDropsTheAnswer(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            SimpleMeterRegistry meters = new SimpleMeterRegistry();
            shop.executor(
                    shop.config,
                    meters,
                    answering("throws", _ -> {
                        throw new IllegalStateException("the bank hung up");
                    }),
                    answering("rejects", _ -> Result.rejected("no")),
                    answering("postpones", _ -> Result.unavailable("bank", Duration.ofHours(1))),
                    answering("hangs", _ -> {
                        new CountDownLatch(1).await();
                        return Result.success();
                    }),
                    answering("loses-lease", command -> {
                        stack.execute("UPDATE tailrace.internal_command SET claim_token = '%s' WHERE id = '%s'"
                                .formatted(new UUID(1, 1), command.id()));
                        return Result.success();
                    }));

            for (String name : List.of("throws", "rejects", "postpones", "hangs")) {
                shop.repliesTo(shop.sendDue(name, name), 1);
            }
            shop.sendDue("loses-lease", null);
            shop.awaitMeter(meters, "tailrace.executor.backoffs", "why", "fenced", 1);

            assertThat(calls).hasSize(5);
            assertThat(shop.count(EVENTS)).isZero();
        }
    }

    @Test
    void refusedAnswerMakesADeadLetterDespiteACancellation(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            stack.execute(
                    "ALTER TABLE tailrace.outbox ADD CONSTRAINT no_refunds CHECK (event_name <> 'bank.refunded')",
                    "SELECT tailrace.schedule_command('sync', 'taken', 'reject', run_at => 'infinity')");
            shop.executor(
                    answering("violates", command -> {
                        command.publish(Event.of("bank.refunded").json("{\"card\": 4711}"));
                        stack.execute("SELECT tailrace.request_cancel('%s')".formatted(command.id()));
                        return Result.success();
                    }),
                    answering("duplicates", command -> {
                        command.schedule(Command.of("sync").dedupAcrossTenants("taken", OnDuplicate.REJECT));
                        return Result.success();
                    }));

            for (String name : List.of("violates", "duplicates")) {
                UUID id = shop.sendDue(name, name);
                assertThat(shop.awaitStatus(id, "DEAD")).containsEntry("reason", "answer-refused");
                assertThat(shop.row(id).get("last_error"))
                        .contains("the call succeeded", name.equals("violates") ? "no_refunds" : "duplicate")
                        .doesNotContain("4711");
                assertThat(shop.repliesTo(id, 1).getFirst()).containsEntry("tailrace-reason", "answer-refused");
            }
            assertThat(calls).hasSize(2);
            assertThat(shop.count(EVENTS)).isZero();
        }
    }

    @Test
    void answerWaitsForADuplicateThatIsRunning(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            CountDownLatch done = new CountDownLatch(1);
            shop.executor(
                    answering("sync", _ -> {
                        done.await();
                        return Result.success();
                    }),
                    answering("charge", command -> {
                        command.schedule(Command.of("sync").dedupAcrossTenants("all", OnDuplicate.IGNORE));
                        return Result.success();
                    }));
            UUID twin = shop.insert("sync", null);
            stack.execute("UPDATE tailrace.internal_command SET dedup_key = 'all'");
            shop.sendDue(twin, "sync", null, 0);
            shop.awaitUntil(() -> calls.size() == 1);
            UUID id = shop.sendDue("charge", null);
            shop.awaitUntil(() -> shop.row(id).get("last_error") != null);

            done.countDown();

            shop.awaitStatus(id, "COMPLETED");
            assertThat(calls).hasSize(2);
            assertThat(shop.count(COMMANDS + " WHERE command_name = 'sync' AND status = 'PENDING'"))
                    .isOne();
        }
    }

    @Test
    void answerWaitsForAGrantAndHoldsUpFurtherCalls(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            // The fixture's executor is a superuser, so the role that lacks the privilege is that of a trigger.
            String role = stack.database() + "_audit";
            stack.execute("""
                    CREATE ROLE %1$s; CREATE TABLE public.audit (id uuid);
                    CREATE FUNCTION public.audit() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER
                        AS 'BEGIN INSERT INTO public.audit VALUES (NEW.id); RETURN NEW; END';
                    ALTER FUNCTION public.audit OWNER TO %1$s;
                    CREATE TRIGGER audit AFTER INSERT ON tailrace.outbox FOR EACH ROW EXECUTE FUNCTION public.audit()""".formatted(role));
            shop.executor(answering("charge", _ -> Result.success()));
            int commands = 10;
            for (int i = 0; i < commands; i++) {
                shop.sendDue("charge", "o-" + i);
            }
            shop.awaitCount("SELECT count(*) FROM tailrace.pause", 1);
            shop.awaitUntil(() -> shop.count(COMMANDS + " WHERE claimed_until > now() AND last_error LIKE"
                                    + " '%the call succeeded, and its answer waits%GRANT%'")
                            == calls.size()
                    && shop.count(COMMANDS + " WHERE hold IS NOT NULL") == commands - calls.size());
            int called = calls.size();

            stack.execute("GRANT INSERT ON public.audit TO " + role);

            shop.awaitCount(COMMANDS + " WHERE status = 'COMPLETED' AND attempts = 0", called);
            assertThat(shop.count(EVENTS)).isEqualTo(called);
            assertThat(calls).hasSize(called);
        }
    }

    @Test
    void handlerWithATransactionInsertsAtOnce(Stack stack) throws Exception {
        try (ExecutorFixture shop = ExecutorFixture.open(stack)) {
            shop.executor(EffectHandlers.handler("book", command -> {
                command.publish(new Charged("o-1", 1));
                try (var count = command.connection().prepareStatement(EVENTS + " HAVING count(*) = 1");
                        var row = count.executeQuery()) {
                    return row.next() ? Result.success() : Result.rejected("the event is missing");
                }
            }));

            shop.awaitStatus(shop.sendDue("book", null), "COMPLETED");
        }
    }

    /** Returns a handler that publishes an event, and then runs the body. */
    private CommandHandler answering(String name, Body body) {
        return new ExternalHandler() {
            @Override
            public Set<String> names() {
                return Set.of(name);
            }

            @Override
            public Optional<Duration> timeout() {
                return name.equals("hangs") ? Optional.of(Duration.ofMillis(200)) : Optional.empty();
            }

            @Override
            public Result call(ExternalContext command) throws Exception {
                calls.add(command);
                command.publish(new Charged("o-1", 990));
                return body.run(command);
            }
        };
    }
}
