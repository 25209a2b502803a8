package io.tailrace.engine;

import io.tailrace.contract.config.TailraceConfig;
import io.tailrace.engine.publish.EngineTopics;
import io.tailrace.engine.recover.Order;
import io.tailrace.engine.recover.Recovery;
import io.tailrace.engine.recover.Report;
import io.tailrace.engine.source.Assessment;
import io.tailrace.engine.source.Position;
import io.tailrace.engine.source.Preflight;
import io.tailrace.engine.source.Preflight.Problem;
import io.tailrace.engine.source.Source;
import io.tailrace.engine.source.SourceConnections;
import io.tailrace.engine.source.SourceFacts;
import java.sql.SQLException;
import java.time.Clock;
import java.util.List;
import java.util.Objects;
import java.util.Optional;
import java.util.function.Consumer;

/**
 * Implements the operator commands {@code engine check} and {@code engine recover}. Stateless; each call opens its own
 * connections.
 */
public final class EngineOperations {

    private final TailraceConfig config;
    private final Source source;
    private final Preflight preflight;

    public EngineOperations(TailraceConfig config) {
        this.config = Objects.requireNonNull(config);
        this.preflight = Preflight.of(config);
        this.source = new Source(new SourceConnections(config.source()), preflight);
    }

    /**
     * Returns the reasons why an engine would refuse to start, given the database and the stored position; empty if it
     * would start. Read-only and without the lease, so it may be called while an engine runs.
     *
     * @throws SQLException if the database cannot be queried
     * @throws org.apache.kafka.common.KafkaException if Kafka cannot be queried
     */
    public List<String> refusals() throws SQLException {

        // The source is read twice, because a running engine advances position and slot meanwhile. On a healthy source,
        // a slot read before the position is never ahead of it, and a WAL end read after it is never behind it.
        SourceFacts before = source.facts();
        EngineTopics topics = new EngineTopics(config);
        EngineTopics.Ids ids = topics.ids();
        Optional<Position> last = topics.lastPosition(ids);
        SourceFacts facts = source.facts(last).withSlot(before.slot());
        Assessment found = preflight.assess(facts, last, ids.rawEvents(), ids.rawCommands());
        return words(facts.owner().isPresent() ? found.problems() : found.ofSource());
    }

    /** Like {@link #refusals}, but checks only the database. */
    public List<String> refusalsWithoutPosition() throws SQLException {
        return words(source.problems());
    }

    /**
     * Closes or accepts a gap so that an engine can start again; see {@link Recovery}.
     *
     * @param progress receives a message for each step
     */
    public Report recover(Order order, Clock clock, Consumer<String> progress) throws SQLException {
        return new Recovery(config, order, clock, progress).run();
    }

    private static List<String> words(List<Problem> problems) {
        return problems.stream().map(Problem::text).toList();
    }
}
