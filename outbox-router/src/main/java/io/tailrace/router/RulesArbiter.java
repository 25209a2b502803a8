package io.tailrace.router;

import io.tailrace.kafka.topic.RecordedRules.Entries;
import io.tailrace.kafka.topic.RecordedRules.RouterFile;
import io.tailrace.kafka.topic.RouterRules;
import java.time.Duration;
import java.time.Instant;
import java.util.Collection;
import java.util.Collections;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import java.util.stream.Stream;
import org.jspecify.annotations.Nullable;

/**
 * Decides whether a router records the rules of its file, when they differ from the recorded ones. A router <em>confirms</em>
 * the record by having it in its file, and belongs to <em>another service</em> if its file has none of this router's sources.
 * The first line that applies decides. See docs/design/router.md.
 *
 * <table>
 * <caption>Cases</caption>
 * <tr><td>The record has none of the router's sources</td><td>Follow the record</td></tr>
 * <tr><td>Another service replaced the rules while this one was down</td><td>{@link Case#RECLAIM}</td></tr>
 * <tr><td>A running router of another service confirms the record, or did so while this router waited</td>
 *     <td>Wait until that service has a router with the same rules</td></tr>
 * <tr><td>A stopped router of another service confirms the record</td><td>Wait for the time of a restart</td></tr>
 * <tr><td>The router has started or reloaded with rules that bring back nothing replaced</td>
 *     <td>{@link Case#DEPLOYMENT}</td></tr>
 * <tr><td>It has started or reloaded with a changed file, and no router confirms the record</td>
 *     <td>{@link Case#ROLLBACK}</td></tr>
 * <tr><td>It is a member or a standby, and its rules were deployed later than the record</td>
 *     <td>{@link Case#RETURN}</td></tr>
 * <tr><td>It is a member or a standby, and no member has confirmed the record for the time of a restart</td>
 *     <td>{@link Case#TIMEOUT}</td></tr>
 * <tr><td>Otherwise</td><td>Follow the record</td></tr>
 * </table>
 *
 * <p>Does no I/O. Not thread-safe.
 */
final class RulesArbiter {

    /** How long a router counts as running after it has described its file, without being a member of the group. */
    static final Duration JOIN_TIME = Duration.ofSeconds(30);

    /** How long the routers that confirm the record may all be away, so that a restart is no rollback. */
    private static final Duration RESTART_TIME = Duration.ofSeconds(45);

    /** Why a router records its rules. */
    enum Case {
        DEPLOYMENT,
        ROLLBACK,
        RECLAIM,
        RETURN,
        TIMEOUT;

        /** Returns the order of deployments once the rules are recorded. A timeout is nobody's choice, and moves no rules up. */
        List<String> orderAfter(Entries entries, RouterRules recorded) {
            return switch (this) {
                case DEPLOYMENT, ROLLBACK, RECLAIM -> entries.orderEndingWith(recorded);
                case RETURN, TIMEOUT ->
                    entries.order().contains(recorded.digest())
                            ? entries.order()
                            : Stream.concat(Stream.of(recorded.digest()), entries.order().stream())
                                    .toList();
            };
        }
    }

    /** The best that can be said of some router that confirms the record. */
    enum Support {
        MEMBER,
        /** It has described its file recently, but is no member of the group yet. */
        JOINING,
        NONE
    }

    /** What a router does with the rules of its file. */
    sealed interface Verdict {
        /** @param absent the sources of other services that are down, and whose rules these replace */
        record Replace(Case reason, List<String> absent) implements Verdict {}

        /** @param awaited the sources of the other services that the rules wait for; may be empty */
        record Follow(Support support, List<String> awaited) implements Verdict {}
    }

    /** How the router got rules on which nothing is decided yet. */
    private enum Arrival {
        NONE,
        UNCHANGED_FILE,
        CHANGED_FILE
    }

    private final String id;

    /** The sources of each service that was seen running with the record. They outlast its routers, which may come back. */
    private final Set<List<String>> seenServices = new HashSet<>();

    private Arrival arrival = Arrival.NONE;
    private String lastRecord = "";

    /** Since when each step has found no member of the group that confirms the record. */
    private @Nullable Instant unconfirmedSince;

    /** Since when each step has found no running router of another service that confirms the record. */
    private @Nullable Instant unopposedSince;

    RulesArbiter(String id) {
        this.id = id;
    }

    /** @param isChanged false after a restart with the same file, because after a reboot an outdated router may be the first */
    void onStartOrReload(boolean isChanged) {
        arrival = isChanged ? Arrival.CHANGED_FILE : Arrival.UNCHANGED_FILE;
        unopposedSince = null;
    }

    /** The record has the router's own rules. */
    void onConfirmed() {
        arrival = Arrival.NONE;
        seenServices.clear();
        restartTimers();
    }

    /** After an outage, the other routers need time to come back. */
    void restartTimers() {
        unconfirmedSince = null;
        unopposedSince = null;
    }

    /** @param members the ids of the routers in the group */
    Verdict decide(RouterRules own, Entries entries, Set<String> members, boolean isStandby, Instant now) {
        RouterRules current = entries.current().orElseThrow();
        if (!current.digest().equals(lastRecord)) {
            lastRecord = current.digest();
            restartTimers();
        }
        Peers peers = peers(entries, members, now);
        Support support = peers.supportOf(current);
        unconfirmedSince = since(unconfirmedSince, support != Support.MEMBER, now);

        List<List<String>> opposing = peers.opposing(own, current);
        unopposedSince = since(unopposedSince, opposing.isEmpty(), now);
        seenServices.addAll(peers.knownOpposing(own, current));
        List<String> absent = flatten(peers.absent(own, current).stream());
        List<String> awaited = flatten(Stream.of(
                        opposing.stream(),
                        seenServices.stream().filter(sources -> !peers.agrees(sources, own)),
                        Stream.of(absent).filter(_ -> !outlastsRestart(unopposedSince, now)))
                .flatMap(each -> each));

        if (own.isOfOtherServiceThan(current)) {
            return new Verdict.Follow(support, awaited);
        }
        if (entries.wereDisplaced(own)) {
            return new Verdict.Replace(Case.RECLAIM, List.of());
        }
        if (!awaited.isEmpty()) {
            return new Verdict.Follow(support, awaited);
        }
        Optional<Case> found = caseOf(own, entries, support, isStandby || members.contains(id), now);
        if (found.isPresent()) {
            // The arrival stays until the rules are confirmed, because their write can fail.
            return new Verdict.Replace(found.get(), absent);
        }
        arrival = Arrival.NONE;
        return new Verdict.Follow(support, List.of());
    }

    /** @param hasStarted keeps a router that fails at each start from changing the routes each time */
    private Optional<Case> caseOf(RouterRules own, Entries entries, Support support, boolean hasStarted, Instant now) {
        RouterRules current = entries.current().orElseThrow();
        if (arrival != Arrival.NONE && own.isNewAfter(current, entries.known())) {
            return Optional.of(Case.DEPLOYMENT);
        }
        if (arrival == Arrival.CHANGED_FILE && support == Support.NONE) {
            return Optional.of(Case.ROLLBACK);
        }
        if (hasStarted && entries.wereDeployedAfter(own, current)) {
            return Optional.of(Case.RETURN);
        }
        return Optional.of(Case.TIMEOUT).filter(_ -> hasStarted && outlastsRestart(unconfirmedSince, now));
    }

    /** The entry with this router's id may be that of another process, which was refused for having the same id. */
    private Peers peers(Entries entries, Set<String> members, Instant now) {
        Map<String, RouterFile> others = new HashMap<>(entries.files());
        others.remove(id);
        return new Peers(others, members, now);
    }

    /** The time may come from a clock that is ahead. */
    static boolean isWithin(Duration limit, Instant time, Instant now) {
        return Duration.between(time, now).abs().compareTo(limit) < 0;
    }

    private static @Nullable Instant since(@Nullable Instant before, boolean holds, Instant now) {
        if (!holds) {
            return null;
        }
        return before == null ? now : before;
    }

    private static boolean outlastsRestart(@Nullable Instant since, Instant now) {
        return since != null && !now.isBefore(since.plus(RESTART_TIME));
    }

    private static List<String> flatten(Stream<List<String>> services) {
        return services.flatMap(Collection::stream).distinct().sorted().toList();
    }

    /** The other routers at one moment. A service is given by the sources of one of its routers. */
    private record Peers(Map<String, RouterFile> files, Set<String> members, Instant now) {

        Support supportOf(RouterRules current) {
            if (files.entrySet().stream()
                    .anyMatch(each ->
                            members.contains(each.getKey()) && each.getValue().has(current))) {
                return Support.MEMBER;
            }
            return running().anyMatch(file -> file.has(current)) ? Support.JOINING : Support.NONE;
        }

        /** Returns the other services whose running routers confirm the record, and have none with the own rules. */
        List<List<String>> opposing(RouterRules own, RouterRules current) {
            return otherServices(running(), own, current)
                    .filter(sources -> !agrees(sources, own))
                    .toList();
        }

        /** Leaves out the routers that do not name their sources, which may be this service's own predecessors. */
        List<List<String>> knownOpposing(RouterRules own, RouterRules current) {
            return otherServices(running().filter(file -> !file.sources().isEmpty()), own, current)
                    .toList();
        }

        /** Returns the other services that have confirmed the record, and have no running router. */
        List<List<String>> absent(RouterRules own, RouterRules current) {
            return otherServices(files.values().stream(), own, current)
                    .filter(sources -> running().allMatch(file -> Collections.disjoint(file.sources(), sources)))
                    .toList();
        }

        boolean agrees(List<String> service, RouterRules own) {
            return running().anyMatch(file -> file.has(own) && !Collections.disjoint(file.sources(), service));
        }

        private Stream<RouterFile> running() {
            return files.entrySet().stream()
                    .filter(each -> members.contains(each.getKey())
                            || isWithin(JOIN_TIME, each.getValue().writtenAt(), now))
                    .map(Map.Entry::getValue);
        }

        /** A router of 0.8 does not name its sources, so it may have any recorded source that this router lacks. */
        private static Stream<List<String>> otherServices(
                Stream<RouterFile> routers, RouterRules own, RouterRules current) {
            List<String> lacking = current.sources().stream()
                    .filter(source -> !own.sources().contains(source))
                    .toList();
            return routers.filter(file -> file.has(current))
                    .map(file -> file.sources().isEmpty() ? lacking : file.sources())
                    .filter(sources -> !sources.isEmpty() && Collections.disjoint(sources, own.sources()));
        }
    }
}
