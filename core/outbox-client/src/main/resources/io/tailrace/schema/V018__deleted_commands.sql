-- The commands that somebody deleted while Kafka may still have had a record of them. It holds no key, tenant or payload.
CREATE TABLE ${schema}.deleted_command (
    id           uuid PRIMARY KEY,
    command_name text NOT NULL,
    turn         integer NOT NULL,
    deleted_at   timestamptz NOT NULL DEFAULT clock_timestamp()
);

CREATE INDEX ON ${schema}.deleted_command (deleted_at);

COMMENT ON TABLE ${schema}.deleted_command IS 'The ids of deleted commands, by which executors tell them from commands that a failover lost.';
