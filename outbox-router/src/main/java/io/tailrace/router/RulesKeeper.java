package io.tailrace.router;

import io.tailrace.contract.BackgroundLoop;
import io.tailrace.contract.Daemons;
import io.tailrace.contract.Health;
import io.tailrace.contract.StartRefused;
import io.tailrace.contract.config.RouterConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.kafka.client.KafkaErrors;
import io.tailrace.kafka.topic.RecordedRules;
import io.tailrace.kafka.topic.RecordedRules.Entries;
import io.tailrace.kafka.topic.RecordedRules.RouterFile;
import io.tailrace.kafka.topic.RouterRules;
import io.tailrace.router.RulesArbiter.Support;
import io.tailrace.router.RulesArbiter.Verdict;
import io.tailrace.router.routing.ReloadableRoutes;
import io.tailrace.router.routing.RoutingTable;
import io.tailrace.router.streams.RouterGroupMembership;
import java.time.Clock;
import java.time.Duration;
import java.time.Instant;
import java.util.ArrayList;
import java.util.Comparator;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.concurrent.CountDownLatch;
import java.util.concurrent.TimeUnit;
import java.util.function.BooleanSupplier;
import java.util.function.Consumer;
import java.util.stream.Collectors;
import org.apache.kafka.common.KafkaException;
import org.jspecify.annotations.Nullable;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Makes a router follow the {@linkplain RecordedRules recorded rules}, and records those of its own file when they prevail.
 * {@link RulesArbiter} has the table of those cases. See docs/design/router.md.
 *
 * <table>
 * <caption>Races</caption>
 * <tr><td>Two routers roll back at once</td><td>Each describes its file before it reads, so one sees both files</td></tr>
 * <tr><td>Two routers record at once</td><td>Each reads again, and follows the later record</td></tr>
 * <tr><td>A router has yet to join the group</td><td>It counts as running for a while after it describes its file</td></tr>
 * <tr><td>A router reads while another records</td><td>The order of deployments is written first, so nothing is undone</td></tr>
 * </table>
 *
 * <p>Thread-safe. A step holds the lock while it waits for Kafka, so health, reloads and the shutdown do not take it.
 */
final class RulesKeeper {
    private static final Logger LOG = LoggerFactory.getLogger(RulesKeeper.class);

    private static final Duration INTERVAL = Duration.ofSeconds(5);
    private static final Duration OVERRULED_INTERVAL = Duration.ofSeconds(2);
    private static final Duration RELOAD_TIMEOUT = Duration.ofSeconds(5);
    private static final Duration WITHDRAW_TIMEOUT = Duration.ofSeconds(2);

    /** The entries of stopped routers tell after a reboot whose file has changed. */
    private static final int KEPT_FILES = 100;

    private static final String REMEDY =
            ". Deploy the current file and contracts here, or complete the rollback on all routers";

    private static final String WAIT_REMEDY = ". Give each service a namespace of its own, or deploy the same routes,"
            + " router.retry and contracts to all routers. If the awaited sources are gone for good, restart this router";

    /** @param pending reaches zero after the first step with these rules */
    private record Stated(RouterRules rules, CountDownLatch pending) {}

    private enum Role {
        /** It has yet to read the record. */
        STARTING,
        ROUTING,
        /** It cannot follow the record, and so takes no partitions. */
        STANDBY
    }

    private final TailraceConfig config;

    /** Read once, because a running router must outlast a time in which it cannot open a file. */
    private final String id;

    private final RecordedRules recorded;
    private final Clock clock;
    private final BooleanSupplier hasFailed;
    private final ReloadableRoutes routes;

    private volatile Stated stated;
    private volatile @Nullable BackgroundLoop loop;
    private volatile @Nullable Instant describedAt;
    private volatile boolean isWithdrawn;

    /** Why the file's rules do not apply; empty if they do. */
    private volatile String remark = "";

    /** Names the sources whose rules wait, and those of the other services that they wait for. */
    private volatile Optional<String> awaitedServices = Optional.empty();

    // Guarded by this.
    private final RulesArbiter arbiter;
    private Role role = Role.STARTING;
    private RouterRules inEffect;
    private RouterRules lastRecord;
    private Optional<String> digestOfLastRun = Optional.empty();

    /**
     * @param hasFailed whether the router has ended, as when a successor with its instance id has fenced it
     * @throws StartRefused if the routes are invalid, or the router's id cannot be read
     */
    RulesKeeper(TailraceConfig config, Clock clock, BooleanSupplier hasFailed) {
        this.hasFailed = hasFailed;
        this.config = config;
        this.recorded = new RecordedRules(config);
        this.clock = clock;
        this.inEffect = RouterRules.of(config);
        this.lastRecord = inEffect;
        this.stated = new Stated(inEffect, new CountDownLatch(1));
        this.routes = new ReloadableRoutes(compile(inEffect));
        this.id = RouterGroupMembership.instanceIdPrefix(config);
        this.arbiter = new RulesArbiter(id);
    }

    /** The routes in effect. Nothing may use them before {@link #start}. */
    ReloadableRoutes routes() {
        return routes;
    }

    /**
     * Takes the first step on the caller's thread, and the later ones on the returned loop, which the caller stops.
     *
     * @param onChange gets the rules in effect, at first and whenever they change
     * @param topology is switched on unless the router cannot follow the record
     * @throws StartRefused if the rules are another service's
     */
    BackgroundLoop start(Consumer<RouterRules> onChange, TopologySwitch topology) {
        step(onChange, topology, true);
        BackgroundLoop started = BackgroundLoop.paced(
                "tailrace-router-rules",
                OVERRULED_INTERVAL,
                () -> laterStep(onChange, topology),
                e -> LOG.warn(
                        "Cannot compare the routers' rules, keeping the current ones: {}{}", e, KafkaErrors.advice(e)));
        loop = started;
        return started.startAfter(OVERRULED_INTERVAL);
    }

    /** Reads the record soon. */
    void wake() {
        BackgroundLoop current = loop;
        if (current != null) {
            current.wake();
        }
    }

    /**
     * Takes the rules of a changed file, and waits briefly for the decision. While Kafka is down, that comes later.
     *
     * @throws StartRefused if the routes are invalid
     */
    void reload(RouterConfig changed) {
        Stated next = new Stated(stated.rules().with(changed), new CountDownLatch(1));
        compile(next.rules());
        stated = next;
        wake();
        try {
            if (loop != null && !next.pending().await(RELOAD_TIMEOUT.toMillis(), TimeUnit.MILLISECONDS)) {
                LOG.info("The changed routes wait until Kafka answers");
            }
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
    }

    /** Adds to a ready router's health that its file is overruled. */
    Health addTo(Health health) {
        return health.equals(Health.ready()) ? new Health(health.state(), remark) : health;
    }

    /** Says for which other services the rules of the file wait, if they do. */
    Optional<String> awaitedServices() {
        return awaitedServices;
    }

    /** Ends the time in which this router counts as running without being a member. Call it after the group is left. */
    void withdraw() {
        isWithdrawn = true;
        if (!isDescribedWithin(RulesArbiter.JOIN_TIME)) {
            return;
        }
        Thread writer = Daemons.start("tailrace-router-withdraw", () -> {
            try {
                synchronized (this) {
                    // The entry may be that of a successor with the same id.
                    if (isDescribed(stated.rules(), recorded.read())) {
                        recorded.writeFile(id, stated.rules(), clock.instant().minus(Duration.ofHours(1)));
                    }
                }
            } catch (KafkaException e) {
                LOG.debug("Other routers take this one for running until its entry is old", e);
            }
        });
        try {
            writer.join(WITHDRAW_TIMEOUT.toMillis());
        } catch (InterruptedException _) {
            Thread.currentThread().interrupt();
        }
        writer.interrupt();
    }

    private Duration laterStep(Consumer<RouterRules> onChange, TopologySwitch topology) {
        try {
            return step(onChange, topology, false);
        } catch (StartRefused refused) {
            topology.onRefused(refused);
            return INTERVAL;
        }
    }

    private synchronized Duration step(Consumer<RouterRules> onChange, TopologySwitch topology, boolean isFirst) {
        if (isWithdrawn || hasFailed.getAsBoolean()) {
            return INTERVAL;
        }
        Stated own = stated;
        RouterRules before = inEffect;
        try {
            settle(own.rules(), own.pending().getCount() > 0);
        } catch (KafkaException e) {
            arbiter.restartTimers();
            throw e;
        }
        if (role == Role.ROUTING && (isFirst || !inEffect.equals(before) || !topology.isOn())) {
            onChange.accept(inEffect);
        }
        own.pending().countDown();
        if (role == Role.ROUTING) {
            topology.switchOn();
        } else {
            topology.switchOff(remark);
        }
        return remark.isEmpty() ? INTERVAL : OVERRULED_INTERVAL;
    }

    /** @param isFresh whether the router has just started or reloaded with these rules */
    private void settle(RouterRules own, boolean isFresh) {
        Entries entries = describeAndRead(own, isFresh);
        RouterRules current = entries.current().orElse(own);
        if (role == Role.STARTING) {
            requireSameService(own, current);
            deleteFilesOfStoppedRouters(entries);
        }
        if (isFresh) {
            arbiter.onStartOrReload(role != Role.STARTING || !digestOfLastRun.equals(Optional.of(own.digest())));
        }
        if (own.digest().equals(current.digest())) {
            if (isFresh && !current.sources().containsAll(own.sources())) {
                recorded.write(current.withSourcesOf(own));
            }
            follow(entries, own, Support.MEMBER, List.of());
            return;
        }
        Set<String> members = RouterGroupMembership.routers(config);
        switch (arbiter.decide(own, entries, members, role == Role.STANDBY, clock.instant())) {
            case Verdict.Follow(Support support, List<String> awaited) -> follow(entries, own, support, awaited);
            case Verdict.Replace(RulesArbiter.Case reason, List<String> absent) -> {
                describe(own);
                recorded.writeDisplaced(absent, current);
                recorded.writeOrder(reason.orderAfter(entries, own));
                recorded.write(own.withSourcesOf(current));
                LOG.info("Recorded the rules of this router's file: case={} digest={}", reason, own.digest());
                arbiter.onConfirmed();
                follow(recorded.read(), own, Support.JOINING, List.of());
            }
        }
    }

    /** Returns entries that describe this router's file, have a record, and give the record a place in the order. */
    private Entries describeAndRead(RouterRules own, boolean isFresh) {
        if (describedAt == null) {
            digestOfLastRun =
                    Optional.ofNullable(recorded.read().files().get(id)).map(RouterFile::digest);
        }
        // A standby is no member, so only its entry shows that it runs.
        if (isFresh || (role == Role.STANDBY && !isDescribedWithin(RulesArbiter.JOIN_TIME.dividedBy(2)))) {
            describe(own);
        }
        Entries entries = recorded.read();
        if (!isDescribed(own, entries)) {
            describe(own);
        }
        if (entries.current().isEmpty()) {
            // If the topic was lost, an outdated file must not win by being the first.
            recorded.write(lastRecord);
            entries = recorded.read();
        }
        RouterRules current = entries.current().orElse(own);
        if (!entries.order().contains(current.digest())) {
            // These are the first rules, or a router of 0.8 has deployed them.
            recorded.writeOrder(entries.orderEndingWith(current));
            entries = recorded.read();
        }
        return entries;
    }

    private boolean isDescribed(RouterRules own, Entries entries) {
        return Optional.ofNullable(entries.files().get(id))
                .filter(file -> file.has(own))
                .isPresent();
    }

    private void follow(Entries entries, RouterRules own, Support support, List<String> awaited) {
        RouterRules current = entries.current().orElse(own);
        boolean isOwn = own.digest().equals(current.digest());
        lastRecord = current;
        if (isOwn) {
            arbiter.onConfirmed();
            recorded.deleteDisplaced(own.sources().stream()
                    .filter(entries.displaced()::containsKey)
                    .toList());
        }
        awaitedServices = awaited.isEmpty()
                ? Optional.empty()
                : Optional.of("rules of %s wait for the routers of %s".formatted(own.sources(), awaited));
        String remedy =
                awaitedServices.map(wait -> ". The " + wait + WAIT_REMEDY).orElse(REMEDY);
        Optional<String> obstacle = obstacleTo(current, own);
        if (obstacle.isEmpty()) {
            route(current);
            setRemark(
                    isOwn
                            ? ""
                            : "this router follows the routes that another router has recorded, and not those of its file"
                                    + remedy);
        } else if (support == Support.MEMBER || role != Role.ROUTING) {
            role = Role.STANDBY;
            setRemark("this router takes no partitions, because " + obstacle.get() + remedy);
        } else {
            setRemark("this router keeps the partitions only until another can take them, because " + obstacle.get()
                    + remedy);
        }
    }

    private void route(RouterRules rules) {
        if (role != Role.ROUTING || !rules.digest().equals(inEffect.digest())) {
            routes.set(compile(rules));
            inEffect = rules;
            role = Role.ROUTING;
            LOG.info(
                    "Routes in effect: rules={} digest={}",
                    rules.routes().rules().size(),
                    rules.digest());
        }
    }

    private Optional<String> obstacleTo(RouterRules current, RouterRules own) {
        if (!current.contracts().equals(own.contracts())) {
            return Optional.of("the recorded rules have other contracts, contracts.rounding or encoded topics");
        }
        List<String> problems = new ArrayList<>();
        compile(current, problems);
        return problems.stream().findFirst().map("the recorded routes do not fit its configuration: %s"::formatted);
    }

    private void setRemark(String next) {
        if (!next.isEmpty() && !next.equals(remark)) {
            LOG.warn("The routers' files differ: {}", next);
        }
        remark = next;
    }

    private void requireSameService(RouterRules own, RouterRules current) {
        if (own.isOfOtherServiceThan(current)) {
            throw new StartRefused(("The routers of the namespace %s follow the routes and contracts of a file with the"
                            + " sources %s. This file has other rules and the sources %s, so it seems to belong to"
                            + " another service. Give that service a namespace of its own. If the sources belong"
                            + " together, or one replaces the other, start this router once with unchanged routes and"
                            + " contracts, or list all sources in its file.")
                    .formatted(config.namespace(), current.sources(), own.sources()));
        }
    }

    /** Instance ids may be new at each start. A standby writes its entry again. */
    private void deleteFilesOfStoppedRouters(Entries entries) {
        Set<String> stopped = entries.files().entrySet().stream()
                .sorted(Map.Entry.comparingByValue(
                        Comparator.comparing(RouterFile::writtenAt).reversed()))
                .skip(KEPT_FILES)
                .map(Map.Entry::getKey)
                .collect(Collectors.toCollection(HashSet::new));
        if (!stopped.isEmpty()) {
            stopped.removeAll(RouterGroupMembership.routers(config));
            recorded.deleteFiles(stopped);
        }
    }

    private void describe(RouterRules own) {
        Instant now = clock.instant();
        describedAt = now;
        recorded.writeFile(id, own, now);
    }

    private boolean isDescribedWithin(Duration limit) {
        Instant described = describedAt;
        return described != null && RulesArbiter.isWithin(limit, described, clock.instant());
    }

    private RoutingTable compile(RouterRules rules) {
        List<String> problems = new ArrayList<>();
        RoutingTable table = compile(rules, problems);
        if (!problems.isEmpty()) {
            throw new StartRefused(problems);
        }
        return table;
    }

    private RoutingTable compile(RouterRules rules, List<String> problems) {
        return RoutingTable.compile(
                rules.routes(), rules.retry(), config.topicNames(), config.subscriptionNames(), problems);
    }
}
