package io.tailrace.operations.upkeep;

import io.tailrace.contract.config.RoutesConfig;
import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.contract.route.OnDeadLetter;
import io.tailrace.kafka.client.ClientSettings;
import io.tailrace.kafka.topic.RecordedRules;
import java.time.Duration;
import java.util.ArrayList;
import java.util.List;
import org.apache.kafka.common.KafkaException;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/**
 * Warns once if an executor's configuration states routes that the routers do not follow. A refusal would stop an
 * application that is deployed before its routers. Not thread-safe.
 */
final class UnusedRoutes {
    private static final Logger LOG = LoggerFactory.getLogger(UnusedRoutes.class);
    private static final Duration KAFKA_TIMEOUT = Duration.ofSeconds(5);
    private static final RoutesConfig UNSTATED = new RoutesConfig(RoutesConfig.Default.CONTEXT, List.of());

    private final TailraceConfig config;
    private boolean isChecked;

    UnusedRoutes(TailraceConfig config) {
        this.config = config;
        this.isChecked = config.router().routes().equals(UNSTATED);
    }

    /** Compares only with the first record that it finds, because a router beside it may reload the file later. */
    void check() {
        if (isChecked) {
            return;
        }
        try {
            new RecordedRules(config.with(ClientSettings.withShortTimeouts(config.kafka(), KAFKA_TIMEOUT)))
                    .routes()
                    .ifPresent(this::compareWith);
        } catch (KafkaException e) {
            LOG.debug("Cannot read the routers' routes; will retry", e);
        }
    }

    private void compareWith(RoutesConfig recorded) {
        isChecked = true;
        List<String> unused = unused(config.router().routes(), recorded);
        if (!unused.isEmpty()) {
            LOG.warn(
                    "This configuration states router.routes that the routers do not follow, so they have no effect."
                            + " Move them to the routers' file: {}",
                    unused);
        }
    }

    /** Returns the keys and the patterns of the rules that are stated, and differ from the record. */
    static List<String> unused(RoutesConfig own, RoutesConfig recorded) {
        List<String> unused = new ArrayList<>();
        if (own.byDefault() != UNSTATED.byDefault() && own.byDefault() != recorded.byDefault()) {
            unused.add("default");
        }
        if (!own.audit() && recorded.audit()) {
            unused.add("audit");
        }
        if (own.onDeadLetter() != OnDeadLetter.AUTO && own.onDeadLetter() != recorded.onDeadLetter()) {
            unused.add("on-dead-letter");
        }
        own.rules().stream()
                .filter(rule -> !recorded.rules().contains(rule))
                .forEach(rule -> unused.add("rule " + rule.pattern()));
        return unused;
    }
}
