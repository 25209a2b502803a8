package io.tailrace.executor.consumer;

import io.tailrace.contract.Health;
import io.tailrace.contract.Health.State;
import org.slf4j.Logger;
import org.slf4j.LoggerFactory;

/** Holds the health of the executor's Kafka consumer and logs each change of state. Thread-safe. */
final class ConsumerHealth {

    private static final Logger LOG = LoggerFactory.getLogger(ConsumerHealth.class);

    private Health health = new Health(State.STARTING, "joining the consumer group");

    synchronized Health health() {
        return health;
    }

    /** {@link State#STOPPED} is final, and is the only state that can follow {@link State#FAILED}. */
    synchronized void setState(State state, String detail) {
        boolean terminal = health.state() == State.FAILED || health.state() == State.STOPPED;
        if (terminal && state != State.STOPPED) {
            return;
        }
        if (health.state() != state) {
            log(state, detail);
        }
        health = new Health(state, detail);
    }

    private static void log(State state, String detail) {
        if (state == State.FAILED) {
            LOG.error("Executor consumer failed; fix the cause and restart: {}", detail);
        } else if (state == State.WAITING) {
            LOG.warn("Executor consumer cannot read from Kafka and keeps retrying: {}", detail);
        } else {
            LOG.info("The executor's Kafka consumer is now {} {}", state, detail);
        }
    }
}
