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

/** What an operator can do about an engine that does not run. Stateless; opens what it needs for each call. */
public final class EngineOperations {

    private final TailraceConfig config;
    private final Source source;
    private final Preflight preflight;

    /** For the source of a configuration. */
    public EngineOperations(TailraceConfig config) {
        this.config = Objects.requireNonNull(config);
        this.preflight = Preflight.of(config);
        this.source = new Source(new SourceConnections(config.source()), preflight);
    }

    /**
     * What an engine would be refused for by database and position, in the words in which it would say it; empty when it would start.
     * Changes nothing, takes no lease and can be asked while an engine runs.
     *
     * @throws SQLException when the database cannot be asked
     * @throws org.apache.kafka.common.KafkaException when Kafka cannot be asked
     */
    public List<String> refusals() throws SQLException {

        // Twice: an engine that runs moves position and slot while they are looked at. The slot as it was before the
        // position is never ahead of it, the log as it is after it never behind, unless something is wrong.
        SourceFacts before = source.facts();
        EngineTopics topics = new EngineTopics(config);
        EngineTopics.Ids ids = topics.ids();
        Optional<Position> last = topics.lastPosition(ids);
        SourceFacts facts = source.facts(last).withSlot(before.slot());
        Assessment found = preflight.assess(facts, last, ids.rawEvents(), ids.rawCommands());
        return words(facts.owner().isPresent() ? found.problems() : found.ofSource());
    }

    /** The same as far as the database alone can tell. */
    public List<String> refusalsWithoutPosition() throws SQLException {
        return words(source.problems());
    }

    /**
     * Brings the source to where an engine can start; see {@link Recovery}.
     *
     * @param progress hears, in words, what is under way
     */
    public Report recover(Order order, Clock clock, Consumer<String> progress) throws SQLException {
        return new Recovery(config, order, clock, progress).run();
    }

    private static List<String> words(List<Problem> problems) {
        return problems.stream().map(Problem::text).toList();
    }
}
