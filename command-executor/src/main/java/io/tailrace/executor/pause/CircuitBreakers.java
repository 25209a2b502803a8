package io.tailrace.executor.pause;

import io.tailrace.contract.record.BreakerScope;
import io.tailrace.executor.claim.Claim;
import io.tailrace.executor.claim.ClaimedRow;
import java.util.ArrayList;
import java.util.List;
import java.util.Map;
import java.util.UUID;
import java.util.concurrent.ConcurrentHashMap;
import java.util.function.LongSupplier;
import org.jspecify.annotations.Nullable;

/**
 * The circuit breakers of one channel, by the text of their {@link BreakerScope}. A row passes its tenant's breaker, if
 * it has a tenant, and then its name's. A breaker exists only while it has recent failures. Thread-safe.
 */
final class CircuitBreakers {

    /** Bounds the memory. Further tenants are covered by their name's breaker alone. */
    private static final int MAX_BREAKERS = 10_000;

    private final Map<String, CircuitBreaker> breakers = new ConcurrentHashMap<>();
    private final LongSupplier nanoTime;

    CircuitBreakers(LongSupplier nanoTime) {
        this.nanoTime = nanoTime;
    }

    /** What the breakers need to know of a row. */
    record Row(
            UUID id,
            String name,
            @Nullable String tenant,
            @Nullable String key,
            boolean hasFailed) {

        static Row of(Claim claim) {
            ClaimedRow row = claim.requireRow();
            return new Row(
                    claim.id(),
                    claim.name(),
                    row.origin().tenantId(),
                    row.orderingKey(),
                    row.progress().error() != null);
        }

        /** The tenant's comes first. */
        List<String> scopes() {
            return tenant == null ? List.of(name) : List.of(new BreakerScope(name, tenant).text(), name);
        }

        private String memberIn(String scope) {
            return tenant != null && scope.equals(name) ? "tenant " + tenant : "key " + (key == null ? id : key);
        }
    }

    /** Decides whether a row runs as a trial, although the breakers of these scopes are open. */
    boolean admits(Row row, List<String> open) {
        long now = nanoTime.getAsLong();
        return open.stream().allMatch(scope -> {
            CircuitBreaker breaker = breakers.get(scope);
            return breaker == null || breaker.admits(row.memberIn(scope), row.id(), row.hasFailed(), now);
        });
    }

    /**
     * Returns the scopes whose breakers open now.
     *
     * @param open the row's scopes whose breakers are open. One of them explains the failure, so it opens no other.
     */
    List<String> recordFailure(Row row, FailureKind kind, List<String> open) {
        long now = nanoTime.getAsLong();
        open.forEach(scope -> breaker(scope, now).charge(row.memberIn(scope), row.id(), kind, now));
        List<String> opening = new ArrayList<>();
        if (open.isEmpty() && kind.suggestsOutage()) {
            for (String scope : row.scopes()) {
                boolean hasRoom =
                        breakers.size() < MAX_BREAKERS || breakers.containsKey(scope) || scope.equals(row.name());
                if (hasRoom && breaker(scope, now).count(row.memberIn(scope), kind, now)) {
                    opening.add(scope);
                }
            }
        }
        return opening;
    }

    /** A probe costs no allowance. It keeps the breaker's memory alive while no other rows run. */
    void recordFailedProbe(Row row, FailureKind kind, String scope) {
        long now = nanoTime.getAsLong();
        breaker(scope, now).noteOutcome(row.memberIn(scope), kind, now);
    }

    /** Whether a name's next probe should not wait for its time. The probes of tenants always do, because they are many. */
    boolean needsProbe(String scope) {
        CircuitBreaker breaker = breakers.get(scope);
        return breaker != null
                && BreakerScope.parse(scope).tenant() == null
                && breaker.needsProbe(nanoTime.getAsLong());
    }

    void recordSuccess(Row row) {
        if (!breakers.isEmpty()) {
            row.scopes().forEach(scope -> recordSuccess(scope, row.memberIn(scope)));
        }
    }

    /** The row whose success has closed a breaker may have run in another executor. */
    void recordClosed(String scope) {
        recordSuccess(scope, null);
    }

    /** A failure that races with this may go uncounted. */
    void expire() {
        long now = nanoTime.getAsLong();
        breakers.values().removeIf(breaker -> breaker.expire(now));
    }

    private void recordSuccess(String scope, @Nullable String member) {
        CircuitBreaker breaker = breakers.get(scope);
        if (breaker != null) {
            breaker.recordSuccess(member, nanoTime.getAsLong());
        }
    }

    private CircuitBreaker breaker(String scope, long now) {
        return breakers.computeIfAbsent(scope, _ -> new CircuitBreaker(now));
    }
}
