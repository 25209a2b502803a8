-- The inbox: one row for each event that a subscription has handled, queued or given up. A consumer's database can have it alone.
CREATE TABLE ${schema}.delivery (
    subscription    text NOT NULL CHECK (length(subscription) BETWEEN 1 AND 64),
    event_id        uuid NOT NULL,
    event_name      text,
    source          text,
    ordering_key    text CHECK (length(ordering_key) <= 512),
    raw_partition   integer,
    raw_offset      bigint,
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
    PRIMARY KEY (subscription, event_id)
);

CREATE INDEX ON ${schema}.delivery (subscription, source, ordering_key, place)
    WHERE place IS NOT NULL AND status IN ('PENDING', 'DEAD');
