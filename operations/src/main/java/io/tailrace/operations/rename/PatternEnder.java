package io.tailrace.operations.rename;

import io.tailrace.contract.SafeText;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.pattern.PatternChange;
import io.tailrace.contract.pattern.PatternWait;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.client.KafkaClients;
import io.tailrace.kafka.offsets.SubscriptionRecords;
import io.tailrace.kafka.subscription.Enrollments;
import io.tailrace.kafka.subscription.GroupMembers;
import io.tailrace.operations.OlderParts;
import io.tailrace.operations.replay.Replay;
import io.tailrace.operations.subscription.SubscriptionCleaner;
import java.util.List;
import java.util.Optional;
import java.util.stream.Stream;
import org.apache.kafka.clients.admin.Admin;

/**
 * Ends a pattern of a subscription that goes on, and gives up its unhandled events, unless another open pattern takes them.
 * The executors cancel those that are still on their way. For a pattern that only waits, it withdraws the wait. Can be
 * interrupted and repeated. Opens its clients for each call. Thread-safe.
 */
public final class PatternEnder {

    /**
     * @param patterns those that have ended, or whose waits were withdrawn
     * @param givenUp the pending and dead events
     */
    public record Result(List<String> patterns, long givenUp) {}

    private final TailraceConfig config;
    private final String subscription;
    private final String typed;

    /**
     * @param config with all sources
     * @param pattern also stands for the patterns of its single versions
     * @throws StartRefused if the name is invalid
     */
    public PatternEnder(TailraceConfig config, String subscription, String pattern) {
        SubscriptionCleaner.requireValidName(subscription);
        this.config = config;
        this.subscription = subscription;
        this.typed = pattern;
    }

    /**
     * @throws StartRefused before any change, if an executor has the pattern, or another subscription waits for it
     * @throws OperationFailedException if a step fails; repeat the call
     */
    public Result end(Replay.OperatorRequest request) {
        OlderParts.refuseIfRunning(config);
        List<Plan> plans = config.eachSource().stream().map(this::plan).toList();
        if (plans.stream().allMatch(plan -> plan.patterns().isEmpty())) {
            throw unknown(subscription, typed, plans.stream().map(Plan::history).toList());
        }
        try (Admin admin = KafkaClients.admin(config.kafka())) {
            plans.forEach(plan -> check(plan, admin));
        }
        long givenUp = 0;
        for (Plan plan : plans) {
            givenUp +=
                    plan.rows().stream().mapToLong(rows -> rows.open().size()).sum();
            if (!request.dryRun()) {
                carryOut(plan, request);
            }
        }
        return new Result(
                plans.stream()
                        .flatMap(plan -> plan.patterns().stream())
                        .distinct()
                        .toList(),
                givenUp);
    }

    /** Says which patterns a verb could have meant. */
    static StartRefused unknown(String subscription, String pattern, List<Patterns> histories) {
        List<String> open = histories.stream()
                .flatMap(history -> history.open().stream())
                .distinct()
                .toList();
        return new StartRefused(
                open.isEmpty()
                        ? "no subscription %s has an open pattern: check the name with tailrace status"
                                .formatted(subscription)
                        : "subscription %s has no open pattern %s. Its patterns are: %s"
                                .formatted(subscription, SafeText.of(pattern), String.join(", ", open)));
    }

    /**
     * What the verb does in one source.
     *
     * @param ending includes the patterns that are closed already, whose events an interrupted run may have left
     * @param withdrawn the subscription's own waits
     */
    private record Plan(
            TailraceConfig source,
            String subscription,
            Patterns history,
            List<PatternWait> waits,
            List<String> ending,
            List<PatternWait> withdrawn) {

        List<String> patterns() {
            return Stream.concat(ending.stream(), withdrawn.stream().map(PatternWait::pattern))
                    .distinct()
                    .toList();
        }

        List<PatternRows> rows() {
            List<String> staying = history.open().stream()
                    .filter(each -> !ending.contains(each))
                    .toList();
            return ending.stream()
                    .map(pattern -> new PatternRows(source, subscription, new Selection(pattern, staying)))
                    .toList();
        }
    }

    private Plan plan(TailraceConfig one) {
        PatternHistories histories = new PatternHistories(one);
        Patterns history = histories.read(subscription);
        List<PatternWait> waits = histories.waits();
        List<PatternWait> own = waits.stream()
                .filter(wait -> wait.subscription().equals(subscription) && wait.kind() != PatternWait.Kind.MOVING)
                .toList();
        boolean staysWaiting =
                own.stream().anyMatch(wait -> wait.kind() != PatternWait.Kind.BESIDE && !isMeant(wait.pattern()));
        List<PatternWait> withdrawn = own.stream().anyMatch(wait -> isMeant(wait.pattern()))
                ? own.stream()
                        .filter(wait -> !staysWaiting || isMeant(wait.pattern()))
                        .toList()
                : List.of();
        List<String> ending = history.all().stream()
                .filter(pattern -> isMeant(pattern) && history.movedTo(pattern).isEmpty())
                .toList();
        if (withdrawn.isEmpty() && ending.stream().noneMatch(history::isOpen)) {
            refuseIfCovered(history);
        }
        return new Plan(one, subscription, history, waits, ending, withdrawn);
    }

    private boolean isMeant(String pattern) {
        return pattern.equals(typed)
                || new RoutePattern(pattern)
                        .exactName()
                        .filter(name -> name.unversioned().equals(typed))
                        .isPresent();
    }

    /** Ending the wider pattern would give up more events than the operator has named. */
    private void refuseIfCovered(Patterns history) {
        history.open().stream()
                .filter(wider -> RoutePattern.covers(List.of(wider), List.of(typed)))
                .findAny()
                .ifPresent(wider -> {
                    throw new StartRefused(
                            ("subscription %s takes %s by its pattern %s. Deploy it without that pattern,"
                                            + " and then run: %s")
                                    .formatted(
                                            subscription,
                                            SafeText.of(typed),
                                            wider,
                                            PatternWait.forget(subscription, wider)));
                });
    }

    private void check(Plan plan, Admin admin) {
        for (PatternWait wait : plan.waits()) {
            if (wait.holdsUp(subscription)) {
                throw new StartRefused("a move has not finished. First run: " + wait.move());
            }
            if (wait.other().equals(subscription)
                    && plan.ending().contains(wait.otherPattern())
                    && plan.history().isOpen(wait.otherPattern())) {
                throw new StartRefused("nothing was ended, because subscription %s %s.\n%s"
                        .formatted(wait.subscription(), wait.cause(), String.join("\n", wait.waysOut())));
            }
        }
        String group = new SubscriptionRecords(plan.source(), subscription).group();
        new GroupMembers(plan.source(), group, List.of())
                .read(admin).stream()
                        .flatMap(List::stream)
                        .filter(plan.patterns()::contains)
                        .findAny()
                        .ifPresent(pattern -> {
                            throw new StartRefused(
                                    ("an executor of subscription %s still has the pattern %s, and would open it"
                                                    + " again: first deploy a release without it. One that was killed stays in"
                                                    + " the group until its session times out")
                                            .formatted(subscription, pattern));
                        });
    }

    private void carryOut(Plan plan, Replay.OperatorRequest request) {
        if (plan.patterns().isEmpty()) {
            return;
        }
        PatternHistories histories = new PatternHistories(plan.source());
        histories.merge(subscription, Optional.empty());
        histories.change((table, connection) -> {
            Patterns stored = table.read(connection, subscription);
            for (String pattern : plan.ending()) {
                if (stored.last(pattern)
                        .filter(last -> last.kind() == PatternChange.Kind.ENDED)
                        .isEmpty()) {
                    table.change(connection, subscription, pattern, PatternChange.Kind.ENDED, List.of());
                }
            }
            for (PatternWait wait : plan.withdrawn()) {
                table.deleteWait(connection, wait);
            }
        });
        histories.merge(subscription, Optional.empty());
        new Enrollments(plan.source()).notifyRouters();
        plan.rows().forEach(rows -> rows.giveUp(request));
    }
}
