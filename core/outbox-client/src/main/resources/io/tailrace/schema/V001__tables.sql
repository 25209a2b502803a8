-- The tables that applications write. They have no primary key, and run_at is the only captured timestamp: both slow the capture.
-- Payloads are json, which keeps every byte, or bytea.
CREATE TABLE ${outbox} (
    id             uuid NOT NULL DEFAULT ${schema}.new_id(),
    event_name     text NOT NULL,
    event_version  integer,
    ordering_key   text CHECK (length(ordering_key) <= 512),
    payload        json,
    payload_binary bytea,
    content_type   text CHECK (length(content_type) <= 255),
    headers        json,
    tenant_id      text CHECK (length(tenant_id) <= 64),
    user_id        text CHECK (length(user_id) <= 64),
    user_roles     text CHECK (length(user_roles) <= 512),
    correlation_id text CHECK (length(correlation_id) <= 64),
    causation_id   text CHECK (length(causation_id) <= 64),
    traceparent    text CHECK (length(traceparent) <= 128),
    occurred_at    timestamptz NOT NULL DEFAULT clock_timestamp(),
    CHECK (num_nonnulls(payload, payload_binary) <= 1)
);

CREATE INDEX ON ${outbox} (id);

CREATE TABLE ${command} (
    id              uuid NOT NULL DEFAULT ${schema}.new_id(),
    command_name    text NOT NULL,
    ordering_key    text CHECK (length(ordering_key) <= 512),
    payload         json,
    payload_binary  bytea,
    content_type    text CHECK (length(content_type) <= 255),
    headers         json,
    run_at          timestamptz NOT NULL DEFAULT now(),
    dedup_key       text,
    max_attempts    integer CHECK (max_attempts >= 1),
    tenant_id       text CHECK (length(tenant_id) <= 64),
    user_id         text CHECK (length(user_id) <= 64),
    user_roles      text CHECK (length(user_roles) <= 512),
    correlation_id  text CHECK (length(correlation_id) <= 64),
    causation_id    text CHECK (length(causation_id) <= 64),
    traceparent     text CHECK (length(traceparent) <= 128),
    -- Only the executor writes the remaining columns.
    status          text NOT NULL DEFAULT 'PENDING' CHECK (status IN ('PENDING', 'COMPLETED', 'DEAD', 'CANCELLED')),
    turn            integer NOT NULL DEFAULT 0,
    attempts        integer NOT NULL DEFAULT 0,
    place           bigint,
    not_before      timestamptz,
    hold            text,
    claim_token     uuid,
    claimed_until   timestamptz,
    last_error      text,
    first_failed_at timestamptz,
    failed_at       timestamptz,
    reason          text,
    announced_at    timestamptz,
    completed_at    timestamptz,
    created_at      timestamptz NOT NULL DEFAULT clock_timestamp(),
    CHECK (num_nonnulls(payload, payload_binary) <= 1),
    -- Keeps ids unique and serves lookups, but Debezium does not take it for a key.
    EXCLUDE USING hash (id WITH =)
);

-- One pending command for each dedup_key. Debezium does not take an expression index for a key.
CREATE UNIQUE INDEX ON ${command} (md5(dedup_key)) WHERE status = 'PENDING' AND dedup_key IS NOT NULL;

CREATE INDEX ON ${command} (ordering_key, place) WHERE place IS NOT NULL AND status IN ('PENDING', 'DEAD');

-- One row that names the owner of the tables. started_at is null until the engine's first position is in Kafka.
CREATE TABLE ${schema}.source (
    only_row         boolean PRIMARY KEY DEFAULT true CHECK (only_row),
    namespace        text NOT NULL,
    slot             text NOT NULL,
    publication      text NOT NULL,
    created_at       timestamptz NOT NULL DEFAULT clock_timestamp(),
    slot_created_lsn pg_lsn NOT NULL,
    started_at       timestamptz
);

CREATE TABLE ${schema}.pause (
    name  text PRIMARY KEY,
    since timestamptz NOT NULL DEFAULT clock_timestamp(),
    "by"  text,
    note  text
);
