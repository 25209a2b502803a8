package io.tailrace.system.simulation;

import io.tailrace.router.topology.SimulatedRouter;
import java.sql.SQLException;
import java.time.Duration;

/**
 * One action or fault in a simulation scenario. Steps refer to rows by name, so they keep their meaning when shrinking
 * removes earlier steps.
 *
 * <p>{@link SimulationScenario} parses steps by the names of these records, those of {@link Intervention},
 * and their enum constants.
 */
interface SimulationStep {

    /** Performs the step. A step that refers to an unknown row does nothing. */
    void apply(SimulatedPipeline world) throws SQLException;

    /**
     * The application inserts a command.
     *
     * @param after delay until it is due; a hundred years mean {@code infinity}
     * @param script outcomes before the first success, one letter per run: F failure, U unavailable dependency, R
     *     rejection
     */
    record Command(String row, String key, Duration after, String script) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().insert(row, key, after, script);
        }
    }

    /** The application inserts a command whose payload exceeds the limit that {@link Lower} sets. */
    record Large(String row, String key, Duration after) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().insertLarge(row, key, after);
        }
    }

    /**
     * The application inserts an event.
     *
     * @param topic {@code a}, {@code b} or {@code c}; the subscription takes the events of {@code c}
     * @param script handler outcomes, as in {@link Command}
     */
    record Event(String row, String key, String topic, String script) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().publish(row, key, topic, script);
        }
    }

    /** A limit lets this many more handlers run, and parks the rows after them. */
    record Limit(int runs) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.limit().allow(runs);
        }
    }

    /** The application updates an entity and schedules a deduplicated command that copies it. */
    record Change(String entity, Moment commits) implements SimulationStep {

        /** When the update commits, relative to the executors' work. */
        enum Moment {
            /** Immediately. */
            AT_ONCE,
            /** After executors have worked between the call and the commit. */
            LATER,
            /** While the copy command is running and has already read the entity. */
            DURING_RUN
        }

        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.dedupModel().change(entity, commits);
        }
    }

    /** Engine, router and executors run until they are idle. */
    record Work() implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.runUntilIdle();
        }
    }

    /** Engine, router and executors each work once, so that the next step meets replies that the router has not read. */
    record Advance() implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.publish(SimulatedPipeline.UNLIMITED, 0);
            world.route(SimulatedPipeline.UNLIMITED);
            world.execute(SimulatedPipeline.UNLIMITED, Execute.End.WELL);
        }
    }

    /** The engine publishes {@code rows} rows, then reads {@code lost} more and crashes before committing those. */
    record Publish(int rows, int lost) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.publish(rows, lost);
        }
    }

    /** The router processes up to this many records. */
    record Route(int records) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.route(records);
        }
    }

    record RestartRouter() implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.router().restart();
        }
    }

    /** Another router instance takes over. The old instance keeps its state directory. */
    record Leave() implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.router().forEach(SimulatedRouter::moveToOtherInstance);
        }
    }

    /** The old router instance gets its task back, this long after the pipeline became idle. */
    record ComeBack(Duration after) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.runUntilIdle();
            world.advanceTime(after);
            world.runUntilIdle();
            world.router().forEach(SimulatedRouter::moveBack);
        }
    }

    /** The router restarts with a smaller {@code topics.max-message-bytes}. */
    record Lower() implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.lowerMessageLimit();
        }
    }

    /** Executors process up to this many records and may crash on the last one. */
    record Execute(int records, End end) implements SimulationStep {

        /** How the processing of the last record ends. */
        enum End {
            WELL,
            /** The executor crashes before it replies. */
            UNSAID,
            /** The executor crashes after it replies, so the next partition owner replies again. */
            SAID_TWICE
        }

        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.execute(records, end);
        }
    }

    /** The database fails over to a standby that lacks the latest commits. */
    record Failover(int lostCommits) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.standby().failOver(lostCommits);
        }
    }

    /** An administrator alters the publication or the partitions of the outbox. */
    record Alter(SimulatedPublication.Alteration how) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().unlock();
            world.publication().alter(how);
        }
    }

    /** The operator undoes the last alteration and runs a recovery if the engine requires one. */
    record Recover() implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().unlock();
            world.publication().recover(world.engine());
        }
    }

    record Pass(Duration time) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.advanceTime(time);
        }
    }

    /** Sets the router's clock skew, which may be negative. */
    record SetClock(Duration ahead) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.setRouterClockSkew(ahead);
        }
    }

    /** A destination topic becomes unavailable until {@link Up}. */
    record Down(String topic) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.broker().makeUnavailable(SimulatedRoutes.topic(topic));
        }
    }

    /** A topic looks writable and refuses every record, until {@link Up}. */
    record Forbid(String topic) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.broker().forbid(SimulatedRoutes.topic(topic));
        }
    }

    /** The broker refuses this event as invalid. The event may be inserted later. */
    record Refuse(String row) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.broker().refuse(ModelRow.idOf(row).toString());
        }
    }

    /** This event violates its contract until its dead letter is replayed. The event may be inserted later. */
    record Violate(String row) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.router().contracts().violate(ModelRow.idOf(row).toString());
        }
    }

    /** The schema registry fails, or recovers. */
    record RegistryFault(Kind kind) implements SimulationStep {

        enum Kind {
            OUTAGE,
            /** It has lost its schemas, and gives them new ids when they are published again. */
            EMPTIED,
            NONE
        }

        @Override
        public void apply(SimulatedPipeline world) {
            switch (kind) {
                case OUTAGE -> world.router().contracts().beginOutage();
                case EMPTIED -> world.router().contracts().empty();
                case NONE -> world.router().contracts().restoreRegistry();
            }
        }
    }

    /** The routes are reloaded: the events of a topic go to another one, or have no route if that is empty. */
    record Reroute(String topic, String to) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.routing().change(topic, to);
        }
    }

    record Up(String topic) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) {
            world.broker().makeAvailable(SimulatedRoutes.topic(topic));
        }
    }

    /** The router delivers what is committed; then the partitions of the subscriptions' stream are multiplied over that backlog. */
    record AddPartitions(int factor) implements SimulationStep {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.publish(SimulatedPipeline.UNLIMITED, 0);
            world.route(SimulatedPipeline.UNLIMITED);
            world.multiplyPartitions(factor);
        }
    }
}
