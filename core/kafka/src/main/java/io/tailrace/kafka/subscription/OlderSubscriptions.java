package io.tailrace.kafka.subscription;

import io.tailrace.contract.config.SubscriptionConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.OperationsKey;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.pattern.Patterns;
import io.tailrace.contract.route.RoutePattern;
import io.tailrace.kafka.client.AdminCalls;
import io.tailrace.kafka.offsets.OffsetCheckpoint;
import io.tailrace.kafka.subscription.Enrollment.Span;
import io.tailrace.kafka.topic.OperationsTopic;
import io.tailrace.kafka.topic.TopicCatalog;
import io.tailrace.kafka.topic.TopicProvisioner;
import java.time.Instant;
import java.util.HashMap;
import java.util.List;
import java.util.Map;
import java.util.Optional;
import java.util.Set;
import org.apache.kafka.clients.admin.Admin;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Enrolls the subscriptions that have read the destinations under a release before 0.8. Stateless.
 *
 * <p>A router does that before it routes, because a received event goes only to the stream, where it needs the address. The
 * enrollment is the first step of a beginning, and the subscription's executors take the others.
 *
 * <p>A router cannot take the enrollment's lock. So it notes the stream's ends before it checks a last time that there is no
 * enrollment. If it still overwrites one, its own begins no later in the stream, and the inbox absorbs what is read twice.
 *
 * @param admin closed by the caller
 */
public record OlderSubscriptions(TailraceConfig config, Admin admin) {

    private static final Logger LOG = LoggerFactory.getLogger(OlderSubscriptions.class);

    /**
     * Enrolls those of all sources. One of release 0.1 is left to its executor, which alone knows its patterns.
     *
     * @throws io.tailrace.contract.StartRefused if an operator must provide the stream
     */
    public void enrollAll() {
        // A subscription of this release is enrolled before it begins, so the beginnings are read first.
        Set<String> begun =
                new OperationsTopic(config).read(OperationsKey.BEGUN.prefix()).keySet();
        KnownSubscriptions known = KnownSubscriptions.read(config);
        List<Enrollments.Key> older = begun.stream()
                .flatMap(entry -> readerOfRedeliveries(entry).stream())
                .filter(key -> !begun.contains(group(key) + "/" + stream()))
                .filter(key -> isUnenrolled(known, key) && known.lastStart(key).isPresent())
                .filter(key -> !isRetired(key))
                .toList();
        if (older.isEmpty()) {
            return;
        }
        ensureStream(older.stream().map(this::group).toList());
        for (Enrollments.Key key : older) {
            SubscriptionConfig settings = known.settings(key.subscription()).stream()
                    .findFirst()
                    .orElseGet(() -> new SubscriptionConfig(key.subscription(), List.of(RoutePattern.ALL)));
            Enrollment first = enrollment(settings, key.source());
            if (isUnenrolled(KnownSubscriptions.read(config), key)) {
                new Enrollments(config).write(key, first);
                LOG.info(
                        "A subscription of an older release is enrolled, and finishes its destinations before it reads the stream: group={} patterns={}",
                        group(key),
                        first.openPatterns());
            }
        }
    }

    /** @param entry {@code <group>/<topic>}. A group's name ends in {@code <subscription>.<source>}, and no subscription's has a dot. */
    private Optional<Enrollments.Key> readerOfRedeliveries(String entry) {
        String groups = config.namespace().executorGroup("", "").replaceFirst("\\.$", "");
        if (!entry.startsWith(groups)) {
            return Optional.empty();
        }
        String[] names = entry.substring(groups.length()).split("[./]", 2);
        String topic = "/" + config.topicNames().redelivery(names[0]);
        return Topics.isSubscriptionName(names[0]) && entry.endsWith(topic)
                ? Optional.of(new Enrollments.Key(names[0], names[1].substring(0, names[1].length() - topic.length())))
                : Optional.empty();
    }

    private static boolean isUnenrolled(KnownSubscriptions known, Enrollments.Key key) {
        return !known.enrollmentsOfAllSources().containsKey(key) && !known.isForgotten(key);
    }

    /** An older release has left no empty enrollment when it renamed or forgot a subscription. */
    private boolean isRetired(Enrollments.Key key) {
        String redelivery = config.topicNames().redelivery(key.subscription());
        return new OperationsTopic(config)
                        .read(OperationsKey.RENAMED.prefix())
                        .getOrDefault(key.subscription(), "")
                        .endsWith(" done")
                || AdminCalls.describeExisting(admin, List.of(redelivery)).isEmpty();
    }

    /**
     * Creates or checks the stream. A new one gets as many partitions as the widest topic that the groups have read, so that
     * as many executors can share it.
     *
     * @throws io.tailrace.contract.StartRefused if an operator must provide the topic
     */
    public void ensureStream(List<String> groups) {
        TopicCatalog catalog = new TopicCatalog(config);
        int partitions = provisioner().topicIds(List.of(stream())).isEmpty()
                ? groups.stream()
                        .flatMap(group ->
                                new OffsetCheckpoint(config, group).progress(admin).partitions().keySet().stream())
                        .mapToInt(partition -> partition.partition() + 1)
                        .reduce(catalog.destinationPartitions(), Math::max)
                : 1;
        provisioner().ensure(List.of(catalog.subscriptionStream(partitions)));
    }

    /** Returns the first enrollment, with the patterns of the last start. If that has stored none, the given ones stand in. */
    public Enrollment enrollment(SubscriptionConfig subscription, String source) {
        Enrollments.Key key = new Enrollments.Key(subscription.name(), source);
        Map<String, String> starts = new OperationsTopic(config).read(OperationsKey.PATTERN_CHANGE.prefix(key.text()));
        Map<String, Span> spans = new HashMap<>();
        for (String pattern : KnownSubscriptions.read(config).lastStart(key).orElse(subscription.events())) {
            // A start is an instant, followed by " earliest" if the subscription began at the oldest event.
            Optional<String> start = Optional.ofNullable(starts.get(pattern));
            spans.put(
                    pattern,
                    new Span(
                            start.map(text -> Instant.parse(text.split(" ", 2)[0])),
                            start.map(text -> text.contains(" "))
                                    .orElse(subscription.from() == SubscriptionConfig.From.EARLIEST),
                            Optional.empty()));
        }
        CatchUp catchUp = CatchUp.beforeStream(
                admin,
                config,
                CatchUp.Origin.DESTINATIONS,
                spans.keySet().stream().sorted().toList());
        return new Enrollment(
                subscription.name(), subscription.onDeadLetter(), spans, Patterns.NONE, false, Optional.of(catchUp));
    }

    private String group(Enrollments.Key key) {
        return config.namespace().executorGroup(key.subscription(), key.source());
    }

    private String stream() {
        return config.topicNames().subscriptionStream();
    }

    private TopicProvisioner provisioner() {
        return new TopicProvisioner(
                admin, config.kafka().bootstrapServers(), config.topics().autoCreate());
    }
}
