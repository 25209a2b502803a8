package io.tailrace.operations.verify;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.name.Topics;
import io.tailrace.kafka.store.StoredRowPrefix;
import java.util.ArrayList;
import java.util.List;

/** Lists the topics through which rows move, in the order in which {@link TopicEvidence} reads them. */
final class TopicOrder {

    private TopicOrder() {}

    /** Destinations come last, so it does no harm if the reading finds further ones. */
    static List<String> of(TailraceConfig config, Destinations destinations) {
        Topics topics = config.topicNames();
        List<String> all = new ArrayList<>(List.of(
                topics.rawEvents(),
                topics.rawCommands(),
                StoredRowPrefix.changelog(config.namespace()),
                dueChangelog(config)));
        config.channels().forEach(channel -> all.add(topics.deadLetters(channel)));
        config.channels().forEach(channel -> all.add(topics.retry(channel)));
        all.add(topics.commands());
        config.channels().stream()
                .filter(channel -> !channel.equals(Topics.EVENTS))
                .forEach(channel -> all.add(topics.redelivery(channel)));
        all.add(topics.auditFeed());
        all.add(topics.subscriptionStream());
        all.addAll(destinations.all());
        return all;
    }

    static String dueChangelog(TailraceConfig config) {
        return config.namespace().routerApplicationId() + "-due-changelog";
    }
}
