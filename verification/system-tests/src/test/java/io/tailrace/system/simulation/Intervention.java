package io.tailrace.system.simulation;

import java.sql.SQLException;
import java.time.Duration;

/** The steps in which an application or an operator interferes with rows that are under way. */
interface Intervention extends SimulationStep {

    record Reschedule(String row, Duration after) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().reschedule(row, after);
        }
    }

    record RunNow(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().runNow(row);
        }
    }

    record Cancel(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().cancel(row);
        }
    }

    /** The cancellation is only remembered if another step has locked the command. */
    record RequestCancel(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().requestCancel(row);
        }
    }

    /** The application requests the cancellation while the command's handler next runs. */
    record CancelDuringRun(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) {
            ModelRow found = world.application().find(row);
            if (found != null && !found.isEvent()) {
                found.cancelsDuringRun = true;
            }
        }
    }

    /** An executor polls the database, which applies the remembered cancellations. */
    record Poll() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().dispatchResumed();
        }
    }

    record Replace(String row, String by) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().replace(row, by);
        }
    }

    record Requeue(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().requeue(row);
        }
    }

    record Skip(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().skip(row);
        }
    }

    /** An operator pauses the commands of a key. Each key has its own command name. */
    record Pause(String key) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().pause(key);
        }
    }

    record Resume(String key) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().resume(key);
        }
    }

    /** An operator pauses the subscription. */
    record PauseEvents() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().pauseEvents(true);
        }
    }

    /** An operator resumes the subscription. */
    record ResumeEvents() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.application().pauseEvents(false);
        }
    }

    /** An operator runs {@code dlq discard} for a command. */
    record Discard(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().discard(row);
        }
    }

    /** An operator runs {@code erase --key}. */
    record Erase(String key) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            new SimulatedEraser(world, key).run();
        }
    }

    /** An operator runs {@code reconcile}, although nothing is lost. */
    record Reconcile() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().reconcile();
        }
    }

    /** An operator runs {@code subscriptions rename}. */
    record Rename() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            new SimulatedRenamer(world).run();
        }
    }

    /** An operator runs {@code topics grow}. A first run is killed after it has moved some entries of the state. */
    record Grow(int factor, int firstMoves) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) {
            world.grow(factor, firstMoves);
        }
    }

    /** An operator runs {@code topics move}. */
    record Move() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) {
            world.move();
        }
    }

    /** Upkeep makes a pass, which looks for overdue commands. */
    record Upkeep() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.runUpkeep();
        }
    }

    /** Somebody deletes an unfinished command, or the inbox row of a pending event. */
    record Delete(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().delete(row);
        }
    }

    /** Somebody deletes an unfinished command, and once the parts are idle inserts another with its id. */
    record Reinsert(String row, String as, String script) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            ModelRow deleted = world.operator().delete(row);
            if (deleted != null) {
                world.runUntilIdle();
                world.application().reinsert(deleted, as, script);
            }
        }
    }

    /** Somebody deletes the completed and cancelled commands, whose records may still be read. */
    record DeleteFinished() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().deleteFinished();
        }
    }

    /** Somebody truncates the command table. */
    record Truncate() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().truncate();
        }
    }

    /** Kafka loses the commands that executors have not finished, and the operator runs {@code reconcile}. */
    record LoseAndReconcile() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.publish(SimulatedPipeline.UNLIMITED, 0);
            world.route(SimulatedPipeline.UNLIMITED);
            world.loseDueCommands();
            world.operator().reconcile();
        }
    }

    /** Somebody sets the status of a due or dead command with UPDATE, which does not tell the router. */
    record SetStatus(String row, String status) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().setStatus(row, status);
        }
    }

    /** A transaction locks a command or an inbox row, as a foreign key does, and stays open until {@link Unlock}. */
    record Lock(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().lock(row);
        }
    }

    /** A transaction cancels a command, and stays open until {@link Unlock} rolls it back. */
    record BeginCancel(String row) implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().beginCancel(row);
        }
    }

    record Unlock() implements Intervention {
        @Override
        public void apply(SimulatedPipeline world) throws SQLException {
            world.operator().unlock();
        }
    }
}
