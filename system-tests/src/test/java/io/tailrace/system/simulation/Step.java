package io.tailrace.system.simulation;

import java.sql.SQLException;
import java.time.Duration;

/** One step of a history. Rows are named, so that a step still means the same when others before it are left out. */
sealed interface Step {

    /** Does it. What speaks of a row that is not there does nothing. */
    void in(World world) throws SQLException;

    /**
     * The application inserts a command.
     *
     * @param after when it is to run; a hundred years stand for {@code infinity}
     * @param script what its runs come to before one goes well, a letter each: F fails, U finds its dependency away, R is rejected
     */
    record Command(String row, String key, Duration after, String script) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().insert(row, key, after, script);
        }
    }

    /** A command whose payload is larger than {@link Lower} allows. */
    record Large(String row, String key, Duration after) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().insertLarge(row, key, after);
        }
    }

    /**
     * The application inserts an event.
     *
     * @param topic {@code a}, {@code b} or {@code c}; what is in {@code c} is handled
     * @param script of the handler, as of a command
     */
    record Event(String row, String key, String topic, String script) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().publish(row, key, topic, script);
        }
    }

    record Reschedule(String row, Duration after) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().reschedule(row, after);
        }
    }

    record RunNow(String row) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().runNow(row);
        }
    }

    record Cancel(String row) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().cancel(row);
        }
    }

    record Replace(String row, String by) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().replace(row, by);
        }
    }

    record Requeue(String row) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().requeue(row);
        }
    }

    record Skip(String row) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().skip(row);
        }
    }

    /** An operator pauses the commands of a key: each key has a name of its own. */
    record Pause(String key) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().pause(key);
        }
    }

    record Resume(String key) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().resume(key);
        }
    }

    /** An operator pauses the subscription. */
    record PauseEvents() implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().pauseEvents(true);
        }
    }

    /** An operator resumes the subscription. */
    record ResumeEvents() implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.application().pauseEvents(false);
        }
    }

    /** The application changes a thing and schedules, under one {@code dedup_key}, the command that copies it. */
    record Change(String thing, Moment commits) implements Step {

        /** What executors do in the meantime. */
        enum Moment {
            /** Nothing. */
            AT_ONCE,
            /** They go on between the call and the commit. */
            LATER,
            /** One of them runs that very command, and has read the thing. */
            DURING_RUN
        }

        @Override
        public void in(World world) throws SQLException {
            world.things().change(thing, commits);
        }
    }

    /** Engine, router and executors do all there is to do. */
    record Work() implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.settle();
        }
    }

    /** The engine publishes so many rows, and crashes before the last of them are committed. */
    record Publish(int rows, int lost) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.publish(rows, lost);
        }
    }

    /** The router reads so many records. */
    record Route(int records) implements Step {
        @Override
        public void in(World world) {
            world.route(records);
        }
    }

    record RestartRouter() implements Step {
        @Override
        public void in(World world) {
            world.router().restart(world.router().setup());
        }
    }

    /** With {@code at-least-once}: the router dies in the middle of its writes; only this changelog has got them. */
    record Tear(String store) implements Step {
        @Override
        public void in(World world) {
            world.tear(store);
        }
    }

    /** The router is stopped and another takes over; its directory stays. */
    record Leave() implements Step {
        @Override
        public void in(World world) {
            world.router().leave();
        }
    }

    /** The router that had left gets its tasks back, so long after the other one has done all there was to do. */
    record ComeBack(Duration after) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.settle();
            world.pass(after);
            world.settle();
            world.router().comeBack();
        }
    }

    /** The router starts with a smaller {@code topics.max-message-bytes}. */
    record Lower() implements Step {
        @Override
        public void in(World world) {
            world.lower();
        }
    }

    /** Executors look at so many records; how the last look ends. */
    record Execute(int records, End end) implements Step {

        /** What comes of the last answer. */
        enum End {
            WELL,
            /** The executor dies before it answers. */
            UNSAID,
            /** It dies after it: the next owner of the partition says it again. */
            SAID_TWICE
        }

        @Override
        public void in(World world) throws SQLException {
            world.execute(records, end);
        }
    }

    /** The database fails over to a standby that has not got the last commits. */
    record Failover(int lostCommits) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.standby().takeOver(lostCommits);
        }
    }

    /** An administrator alters the publication or the partitions of the outbox. */
    record Alter(Publication.Alteration how) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.publication().alter(how);
        }
    }

    /** The last alteration is undone, and an engine that is refused is recovered. */
    record Recover() implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.publication().recover(world.engine());
        }
    }

    record Pass(Duration time) implements Step {
        @Override
        public void in(World world) {
            world.pass(time);
        }
    }

    /** The router's clock is ahead of the true time by this, or behind it. */
    record SetClock(Duration ahead) implements Step {
        @Override
        public void in(World world) {
            world.setClock(ahead);
        }
    }

    /** A topic of events cannot be written. */
    record Down(String topic) implements Step {
        @Override
        public void in(World world) {
            world.broker().down(Routing.topic(topic));
        }
    }

    /** A topic looks writable and refuses every record, until {@link Up}. */
    record Forbid(String topic) implements Step {
        @Override
        public void in(World world) {
            world.broker().forbid(Routing.topic(topic));
        }
    }

    /** The broker refuses this event as invalid. The event may be inserted later. */
    record Refuse(String row) implements Step {
        @Override
        public void in(World world) {
            world.broker().refuse(Row.idOf(row).toString());
        }
    }

    /** The routes are reloaded: the events of a topic go to another one, or have no route if that is empty. */
    record Reroute(String topic, String to) implements Step {
        @Override
        public void in(World world) {
            world.routing().change(topic, to);
        }
    }

    record Up(String topic) implements Step {
        @Override
        public void in(World world) {
            world.broker().up(Routing.topic(topic));
        }
    }

    /** The router delivers what is committed; then the partitions of the subscription's topic are multiplied over that backlog. */
    record AddPartitions(int factor) implements Step {
        @Override
        public void in(World world) throws SQLException {
            world.publish(World.EVERYTHING, 0);
            world.route(World.EVERYTHING);
            world.multiplyPartitions(factor);
        }
    }
}
