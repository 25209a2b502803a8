package io.tailrace.proof.commands;

import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.kafka.client.KafkaHeaders;
import io.tailrace.localservers.harness.TopicScan;
import io.tailrace.proof.Testbed;
import java.util.HashMap;
import java.util.HashSet;
import java.util.List;
import java.util.Map;
import java.util.Set;

/**
 * The committed contents of the command and dead-letter topics at the end of the executor's crash test.
 *
 * @param places each command's offset in the command topic, by id
 * @param deadLetterCounts how often each command became a dead letter, by id. Counted by revision, because a dead letter may be
 *     written again after a crash
 * @param deadLetterIds the ids of the commands that currently have a dead letter
 */
record CommandTopicsSnapshot(
        Map<String, Place> places, Map<String, Integer> deadLetterCounts, Set<String> deadLetterIds) {

    static CommandTopicsSnapshot read(Testbed testbed) {
        Topics topics = testbed.config.topicNames();
        Map<String, Place> places = new HashMap<>();
        Map<String, Set<Long>> revisions = new HashMap<>();
        Set<String> deadLetterIds = new HashSet<>();
        String deadLetterTopic = topics.deadLetters(Topics.COMMANDS);
        try (TopicScan scan = testbed.scan(List.of(topics.commands(), deadLetterTopic))) {
            testbed.readToEnd(scan, record -> {
                Headers headers = KafkaHeaders.fromKafka(record.headers());
                if (!record.topic().equals(deadLetterTopic)) {
                    headers.text(HeaderName.CE_ID)
                            .ifPresent(id -> places.putIfAbsent(id, new Place(0, record.offset())));
                    return;
                }
                String id = Bytes.of(record.key()).utf8();
                if (record.value() == null) {
                    deadLetterIds.remove(id);
                } else {
                    deadLetterIds.add(id);
                    revisions
                            .computeIfAbsent(id, _ -> new HashSet<>())
                            .add(headers.longValue(HeaderName.TURN).orElse(-1));
                }
            });
        }
        Map<String, Integer> deadLetterCounts = new HashMap<>();
        revisions.forEach((id, each) -> deadLetterCounts.put(id, each.size()));
        return new CommandTopicsSnapshot(places, deadLetterCounts, deadLetterIds);
    }
}
