package io.tailrace.executor.limit;

import io.tailrace.contract.config.LimitConfig;
import io.tailrace.executor.queue.Flow;
import java.time.Duration;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.List;
import java.util.Map;
import java.util.Objects;
import java.util.concurrent.ConcurrentHashMap;
import java.util.stream.Stream;

/** Tells which limits of one channel apply to a row. Thread-safe. */
public final class LimitRules {

    /** An event pattern can match any number of names. */
    private static final int MAX_CACHED_NAMES = 10_000;

    private static final int MAX_TENANT_LENGTH = 64;

    private final List<LimitConfig> limits;
    private final Map<String, List<Bound>> boundsByName = new ConcurrentHashMap<>();

    /** The {@code rate} of a limit or, with a period of zero, its {@code max-running}. */
    record Bound(LimitConfig limit, int capacity, Duration period) {

        static Stream<Bound> of(LimitConfig limit) {
            return Stream.concat(
                    limit.rate().stream().map(rate -> new Bound(limit, rate.count(), rate.period())),
                    limit.maxRunning().stream().mapToObj(count -> new Bound(limit, count, Duration.ZERO)));
        }

        boolean isRate() {
            return !period.isZero();
        }
    }

    /** Names a stock of permits: that of a bound, or of a bound and a tenant. */
    record BucketId(String text, Bound bound) {}

    public LimitRules(List<LimitConfig> ofAllChannels, String channel) {
        // Those per tenant come first, so that a tenant at its own limit claims nothing that others could use.
        this.limits = ofAllChannels.stream()
                .filter(limit -> limit.channel().equals(channel))
                .sorted(Comparator.comparing(LimitConfig::perTenant).reversed().thenComparing(LimitConfig::name))
                .toList();
    }

    public boolean isLimited(String name) {
        return !boundsOf(name).isEmpty();
    }

    List<LimitConfig> all() {
        return limits;
    }

    List<BucketId> bucketsOf(Flow flow) {
        List<BucketId> buckets = new ArrayList<>(0);
        for (Bound bound : boundsOf(flow.name())) {
            String text = bound.limit().name() + (bound.isRate() ? "/rate" : "/running");
            buckets.add(new BucketId(bound.limit().perTenant() ? text + "/" + tenantOf(flow) : text, bound));
        }
        return buckets;
    }

    /** Empty without a tenant. A record's header may hold text that PostgreSQL refuses, which would fail every sync. */
    static String tenantOf(Flow flow) {
        String tenant = Objects.requireNonNullElse(flow.tenant(), "").replace('\0', ' ');
        return tenant.codePointCount(0, tenant.length()) <= MAX_TENANT_LENGTH
                ? tenant
                : tenant.substring(0, tenant.offsetByCodePoints(0, MAX_TENANT_LENGTH));
    }

    private List<Bound> boundsOf(String name) {
        if (limits.isEmpty()) {
            return List.of();
        }
        List<Bound> bounds = boundsByName.get(name);
        if (bounds == null) {
            bounds = limits.stream()
                    .filter(limit -> limit.matches(name))
                    .flatMap(Bound::of)
                    .toList();
            if (boundsByName.size() < MAX_CACHED_NAMES) {
                boundsByName.put(name, bounds);
            }
        }
        return bounds;
    }
}
