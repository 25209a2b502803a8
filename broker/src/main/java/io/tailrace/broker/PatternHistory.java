package io.tailrace.broker;

import io.tailrace.contract.config.TailraceConfig;
import java.time.DateTimeException;
import java.time.Instant;
import java.util.HashMap;
import java.util.Map;

/**
 * Records in the operations topic since when a subscription has had each event pattern. Stateless.
 *
 * <p>The key is {@code pattern/<subscription>/<source>/<pattern>}. The value is an ISO 8601 instant, followed by {@code
 * " earliest"} if the subscription began with this pattern at the oldest retained event. The record of a removed pattern
 * stays, and a pattern of an older release gets its record at the first start of a current executor.
 */
public final class PatternHistory {

    private static final String EARLIEST = " earliest";

    /**
     * The start of one pattern.
     *
     * @param since the subscription handles each matching event that is routed from then on; by an executor's clock
     * @param fromEarliest whether it also handles the older ones that their topics still had
     */
    public record Start(Instant since, boolean fromEarliest) {}

    private final OperationsTopic operations;
    private final String prefix;

    /** @param config restricted to one source */
    public PatternHistory(TailraceConfig config, String subscription) {
        this.operations = new OperationsTopic(config);
        this.prefix = "pattern/%s/%s/".formatted(subscription, config.source().name());
    }

    /** Returns the starts by pattern. */
    public Map<String, Start> read() {
        Map<String, Start> starts = new HashMap<>();
        operations.read(prefix).forEach((pattern, value) -> {
            try {
                starts.put(pattern, new Start(Instant.parse(value.split(" ", 2)[0]), value.contains(EARLIEST)));
            } catch (DateTimeException unreadable) {
                // Counts as absent, so the next start of an executor replaces it.
            }
        });
        return starts;
    }

    public void write(Map<String, Start> starts) {
        Map<String, String> values = new HashMap<>();
        starts.forEach((pattern, start) -> values.put(pattern, start.since() + (start.fromEarliest() ? EARLIEST : "")));
        operations.write(prefix, values);
    }
}
