package io.tailrace.cli.scripts;

import static io.tailrace.cli.scripts.Destinations.ANY;
import static io.tailrace.cli.scripts.User.ENGINE;
import static io.tailrace.cli.scripts.User.EXECUTOR;
import static io.tailrace.cli.scripts.User.OPERATOR;
import static io.tailrace.cli.scripts.User.OWNER;
import static io.tailrace.cli.scripts.User.ROUTER;

import io.tailrace.contract.config.InboundConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Namespace;
import io.tailrace.contract.name.Topics;
import java.util.LinkedHashSet;
import java.util.List;
import java.util.Set;
import java.util.function.Function;
import java.util.stream.Stream;

/** The table of the rights that each part needs in Kafka. No part needs a right on the cluster itself. Single use. */
final class PartAcls {

    private static final String TOPIC = "topic";
    private static final String GROUP = "group";
    private static final String TRANSACTIONAL_ID = "transactional-id";

    private final TailraceConfig config;
    private final Namespace namespace;
    private final Topics topics;
    private final List<String> subscriptions;
    private final Function<User, String> principals;
    private final Set<Acl> acls = new LinkedHashSet<>();

    private final String everything;
    private final String raw;
    private final List<String> destinations;

    PartAcls(TailraceConfig config, List<String> subscriptions, Function<User, String> principals) {
        this.config = config;
        this.namespace = config.namespace();
        this.topics = config.topicNames();
        this.subscriptions = subscriptions;
        this.principals = principals;
        this.everything = namespace + "." + ANY;
        this.raw = namespace + ".raw." + ANY;
        // An empty prefix would open every topic of the cluster.
        this.destinations = Destinations.of(config).stream()
                .filter(name -> !name.equals(ANY))
                .toList();
    }

    List<Acl> list() {
        owner();
        engine();
        router();
        executor();
        operator();
        if (config.topics().autoCreate()) {
            creation();
        }
        return withoutCovered();
    }

    /** Lists what the owner needs only while it runs {@code topics grow} or {@code topics move}. */
    List<Acl> listForTopicsVerbs() {
        allow(OWNER, "Read Write Create Delete Alter DescribeConfigs", TOPIC, everything);
        destinations.forEach(name -> allow(OWNER, "Read Create DescribeConfigs", TOPIC, name));
        readSenders(OWNER);
        allow(OWNER, "Read", GROUP, everything);
        allow(OWNER, "Write", TRANSACTIONAL_ID, everything);
        return withoutCovered();
    }

    private List<Acl> withoutCovered() {
        return acls.stream()
                .filter(acl -> acls.stream().noneMatch(other -> other.covers(acl)))
                .toList();
    }

    /** The migration compares the slot with the engine's position, and reads the namespace's partition count. */
    private void owner() {
        allow(OWNER, "Describe DescribeConfigs", TOPIC, raw, topics.positions(), topics.operations());
        allow(OWNER, "Read", TOPIC, topics.positions(), topics.operations());
    }

    private void engine() {
        allow(ENGINE, "Read Write DescribeConfigs", TOPIC, raw, topics.positions(), topics.operations());
        allow(ENGINE, "Describe", TOPIC, topics.commands());
        allow(ENGINE, "Write", TOPIC, topics.history());
        allow(ENGINE, "Write", TRANSACTIONAL_ID, namespace.engineTransactionalId(ANY));
    }

    private void router() {
        String streams = namespace.routerApplicationId() + "-" + ANY;
        allow(ROUTER, "Describe DescribeConfigs", TOPIC, everything);
        allow(ROUTER, "Read", TOPIC, raw);
        destinations.forEach(name -> allow(ROUTER, "Write DescribeConfigs", TOPIC, name));
        allow(ROUTER, "Write", TOPIC, topics.subscriptionStream(), topics.auditFeed(), topics.history());
        allow(ROUTER, "Read Write", TOPIC, topics.operations());
        // Delete is for trimming the records that every group has read.
        allow(ROUTER, "Write Delete", TOPIC, topics.commands());
        for (String channel : channels(Topics.EVENTS, Topics.COMMANDS)) {
            allow(ROUTER, "Read Write", TOPIC, topics.deadLetters(channel));
            allow(ROUTER, "Read Write Delete", TOPIC, topics.retry(channel));
        }
        channels(Topics.COMMANDS).forEach(channel -> allow(ROUTER, "Write Delete", TOPIC, topics.redelivery(channel)));
        // Kafka Streams creates its changelogs whatever topics.auto-create says.
        allow(ROUTER, "Read Write Create", TOPIC, streams);
        allow(ROUTER, "Read", GROUP, namespace.routerApplicationId());
        allow(ROUTER, "Describe", GROUP, everything);
        allow(ROUTER, "Write", TRANSACTIONAL_ID, streams, namespace.replayTransactionalId(ANY));
    }

    private void executor() {
        verifyAndReplay(EXECUTOR);
        readSenders(EXECUTOR);
        allow(EXECUTOR, "Write", TOPIC, topics.history());
        // For forwarding a command whose handler only another executor has.
        allow(EXECUTOR, "Write", TOPIC, topics.commands(), topics.redelivery(Topics.COMMANDS));
        allow(EXECUTOR, "Read", GROUP, namespace + ".executor." + ANY, namespace.scrubGroup(ANY));
        // For deleting the offsets that a catch-up leaves in other topics.
        subscriptions.forEach(name -> allow(EXECUTOR, "Delete", GROUP, namespace.executorGroup(name, ANY)));
        allow(EXECUTOR, "Describe", GROUP, namespace.routerApplicationId());
    }

    private void operator() {
        verifyAndReplay(OPERATOR);
        readSenders(OPERATOR);
        allow(OPERATOR, "Describe", GROUP, everything);
    }

    /** What an executor's upkeep shares with an operator's verbs. */
    private void verifyAndReplay(User user) {
        allow(user, "Read DescribeConfigs", TOPIC, everything);
        destinations.forEach(name -> allow(user, "Read DescribeConfigs", TOPIC, name));
        allow(user, "Write", TOPIC, topics.operations());
        for (String channel : channels(Topics.EVENTS, Topics.COMMANDS)) {
            allow(user, "Write", TOPIC, topics.retry(channel), topics.deadLetters(channel));
        }
        subscriptions.forEach(name -> allow(user, "Write", TOPIC, topics.redelivery(name)));
        allow(user, "Write", TRANSACTIONAL_ID, namespace.replayTransactionalId(ANY));
    }

    /** The positions are in the database, so no right on a group is needed. */
    private void readSenders(User user) {
        InboundConfig.of(config).forEach(inbound -> inbound.topics().forEach(name -> allow(user, "Read", TOPIC, name)));
    }

    private void creation() {
        allow(ENGINE, "Create", TOPIC, raw, topics.positions(), topics.operations(), topics.history());
        allow(ROUTER, "Create", TOPIC, everything);
        destinations.forEach(name -> allow(ROUTER, "Create", TOPIC, name));
        // The router adds the times of compaction to topics that were created without them.
        allow(ROUTER, "AlterConfigs", TOPIC, namespace.routerApplicationId() + "-" + ANY);
        channels(Topics.EVENTS, Topics.COMMANDS)
                .forEach(channel -> allow(ROUTER, "AlterConfigs", TOPIC, topics.deadLetters(channel)));
        allow(EXECUTOR, "Create", TOPIC, topics.operations(), topics.history(), topics.commands());
        allow(EXECUTOR, "Create", TOPIC, topics.subscriptionStream());
        for (String name : channels(Topics.COMMANDS)) {
            allow(EXECUTOR, "Create", TOPIC, topics.retry(name), topics.redelivery(name), topics.deadLetters(name));
        }
        // A rename writes to the topics of the new name before any part has run it.
        for (String name : subscriptions) {
            allow(OPERATOR, "Create", TOPIC, topics.retry(name), topics.redelivery(name), topics.deadLetters(name));
        }
    }

    /** Returns these channels and those of the subscriptions. */
    private List<String> channels(String... builtIn) {
        return Stream.concat(Stream.of(builtIn), subscriptions.stream()).toList();
    }

    private void allow(User user, String operations, String type, String... resources) {
        for (String resource : resources) {
            for (String operation : operations.split(" ", -1)) {
                acls.add(new Acl(principals.apply(user), operation, type, resource));
            }
        }
    }
}
