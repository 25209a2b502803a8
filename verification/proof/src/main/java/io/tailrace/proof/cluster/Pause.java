package io.tailrace.proof.cluster;

import java.util.Collections;
import java.util.LinkedHashMap;
import java.util.List;
import java.util.Map;
import java.util.stream.Stream;

/**
 * How long rows took from their commit to the consumer or handler during one step of the proof. The longest of these
 * times is the pause of that row's key.
 *
 * @param step a fault's name, with {@code , return} for the time in which the victim comes back
 */
record Pause(String step, ClusterLoad.Delays delays) {

    double longestSeconds() {
        return seconds(Collections.max(all()));
    }

    Map<String, Object> json() {
        List<Long> sorted = all();
        Map<String, Object> json = new LinkedHashMap<>();
        json.put("fault", step);
        json.put("longest", longestSeconds());
        json.put("events", seconds(Collections.max(delays.events())));
        json.put("commands", seconds(Collections.max(delays.commands())));
        json.put("subscription", seconds(Collections.max(delays.subscription())));
        json.put("median", seconds(sorted.get(sorted.size() / 2)));
        return json;
    }

    private List<Long> all() {
        return Stream.of(delays.events(), delays.commands(), delays.subscription())
                .flatMap(List::stream)
                .sorted()
                .toList();
    }

    private static double seconds(long millis) {
        return Math.round(millis / 100.0) / 10.0;
    }
}
