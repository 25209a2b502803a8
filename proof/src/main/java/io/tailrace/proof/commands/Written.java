package io.tailrace.proof.commands;

import io.tailrace.broker.KafkaHeaders;
import io.tailrace.contract.header.HeaderName;
import io.tailrace.contract.header.Headers;
import io.tailrace.contract.name.Topics;
import io.tailrace.contract.record.Bytes;
import io.tailrace.contract.record.Place;
import io.tailrace.embedded.harness.TopicScan;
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
 * @param deaths how often each command became a dead letter, by id. Counted by revision, because a dead letter may be
 *     written again after a crash
 * @param letters the ids of the commands that currently have a dead letter
 */
record Written(Map<String, Place> places, Map<String, Integer> deaths, Set<String> letters) {

    static Written read(Testbed bed) {
        Topics topics = bed.config.topicNames();
        Map<String, Place> places = new HashMap<>();
        Map<String, Set<Long>> turns = new HashMap<>();
        Set<String> letters = new HashSet<>();
        String deadLetters = topics.deadLetters(Topics.COMMANDS);
        try (TopicScan scan = bed.scan(List.of(topics.commands(), deadLetters))) {
            bed.readToEnd(scan, record -> {
                Headers headers = KafkaHeaders.from(record.headers());
                if (!record.topic().equals(deadLetters)) {
                    headers.text(HeaderName.CE_ID)
                            .ifPresent(id -> places.putIfAbsent(id, new Place(0, record.offset())));
                    return;
                }
                String id = Bytes.of(record.key()).utf8();
                if (record.value() == null) {
                    letters.remove(id);
                } else {
                    letters.add(id);
                    turns.computeIfAbsent(id, each -> new HashSet<>())
                            .add(headers.number(HeaderName.TURN).orElse(-1));
                }
            });
        }
        Map<String, Integer> deaths = new HashMap<>();
        turns.forEach((id, each) -> deaths.put(id, each.size()));
        return new Written(places, deaths, letters);
    }
}
