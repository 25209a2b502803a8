package io.tailrace.operations.trace;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.format.Contracts;
import io.tailrace.contract.redact.Secrets;
import io.tailrace.operations.OperatorDatabase;
import io.tailrace.operations.StoredSecrets;
import java.util.ArrayList;
import java.util.HashMap;
import java.util.List;
import java.util.Map;

/** The state of a command or inbox row in its table, with its secrets masked. Unlike a trace, it needs no Kafka. */
public record StoredDelivery(String id, RowTrace.Delivery delivery) {

    /** @param config of one source */
    public static List<StoredDelivery> read(TailraceConfig config, String channel, List<String> ids) {
        Map<String, FoundRows> all = new HashMap<>();
        ids.stream().map(FoundRows::new).forEach(found -> all.put(found.id, found));
        new TableRows(config, new OperatorDatabase(config.source()))
                .addTo(all, RowFacts.MAX_PAYLOAD_BYTES, new ArrayList<>());
        Secrets secrets = StoredSecrets.toHide(config);
        return all.values().stream()
                .flatMap(found -> found.rows.stream()
                        .flatMap(row ->
                                row.redact(secrets, Contracts.NONE, false, found.copiesLike(row)).deliveries().stream())
                        .filter(delivery -> delivery.channel().equals(channel))
                        .map(delivery -> new StoredDelivery(found.id, delivery)))
                .toList();
    }
}
