-- The state of the configured limits. R__permits.sql and R__parking.sql explain it. Commands use the subscription 'commands'.

-- The limits that executors have in their configuration.
CREATE TABLE ${schema}.limit_rule (
    subscription text NOT NULL,
    name         text NOT NULL,
    patterns     text[] NOT NULL,
    description  text NOT NULL,
    min_window   integer NOT NULL,
    per_tenant   boolean NOT NULL,
    -- Both are 0 without a rate.
    rate_count   integer NOT NULL,
    period_ms    bigint NOT NULL,
    confirmed_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    -- Since when only executors without this limit are running.
    doubted_at   timestamptz,
    PRIMARY KEY (subscription, name)
);

CREATE TABLE ${schema}.limit_executor (
    subscription   text NOT NULL,
    executor       uuid NOT NULL,
    -- Counts the executor's connections.
    generation     bigint NOT NULL,
    server_started timestamptz NOT NULL,
    lost_at        timestamptz,
    PRIMARY KEY (subscription, executor)
);

-- The permits of one bucket that one executor has borrowed. period_ms is 0 for max-running.
CREATE TABLE ${schema}.limit_share (
    subscription  text NOT NULL,
    bucket        text NOT NULL,
    executor      uuid NOT NULL,
    capacity      integer NOT NULL,
    period_ms     bigint NOT NULL,
    held          integer NOT NULL,
    need          integer NOT NULL,
    want          integer NOT NULL,
    waiting_since timestamptz NOT NULL,
    short         boolean NOT NULL,
    PRIMARY KEY (subscription, bucket, executor)
);

-- The runs that count towards a rate. started_by only groups them, and may lie in the future. They count from last_start.
CREATE TABLE ${schema}.limit_spent (
    subscription text NOT NULL,
    bucket       text NOT NULL,
    started_by   timestamptz NOT NULL,
    starts       bigint NOT NULL,
    expires_at   timestamptz NOT NULL,
    last_start   timestamptz NOT NULL,
    PRIMARY KEY (subscription, bucket, started_by)
);
CREATE INDEX ON ${schema}.limit_spent (subscription, expires_at);

-- One row for each value of "hold" with which rows are parked. scope is '<limit>', or '<limit>/<tenant>' for a limit per tenant.
CREATE TABLE ${schema}.limit_backlog (
    subscription text NOT NULL,
    hold         text NOT NULL,
    limit_name   text NOT NULL,
    scope        text NOT NULL,
    woken_at     timestamptz NOT NULL DEFAULT clock_timestamp(),
    PRIMARY KEY (subscription, hold)
);

-- Parked rows that were woken lately.
CREATE TABLE ${schema}.limit_woken (
    subscription text NOT NULL,
    id           uuid NOT NULL,
    turn         integer NOT NULL,
    hold         text NOT NULL,
    scope        text NOT NULL,
    woken_at     timestamptz NOT NULL DEFAULT clock_timestamp(),
    left_at      timestamptz,
    PRIMARY KEY (subscription, id, turn)
);
