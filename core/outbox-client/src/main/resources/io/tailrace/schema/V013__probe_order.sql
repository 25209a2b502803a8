-- The row that a circuit breaker probed last. The search for the next probe starts after it.
ALTER TABLE ${schema}.pause
    ADD COLUMN probed_place bigint,
    ADD COLUMN probed_id    uuid;

COMMENT ON TABLE ${schema}.pause IS 'Command and event names that are paused by an operator, a circuit breaker or a missing handler.';
