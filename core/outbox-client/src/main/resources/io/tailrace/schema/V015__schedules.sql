-- Recurring commands. The columns up to "overlap" are the definition.
CREATE TABLE ${schema}.recurring_command (
    name            text PRIMARY KEY,
    command_name    text NOT NULL,
    cron            text,
    every           interval,
    zone            text,
    ordering_key    text,
    payload         json,
    tenant_id       text,
    missed          text NOT NULL CHECK (missed IN ('once', 'all', 'skip')),
    overlap         text NOT NULL CHECK (overlap IN ('wait', 'skip', 'allow')),
    declared_by     text NOT NULL CHECK (declared_by IN ('executor', 'sql')),
    digest          text NOT NULL,
    -- The definition that this one replaced while executors still declared it.
    previous_digest text,
    -- When an executor last declared this very definition.
    confirmed_at    timestamptz,
    -- Changes with everything that a plan depends on. Random, so that a name that is declared again cannot repeat one.
    revision        uuid NOT NULL DEFAULT gen_random_uuid(),
    counted_from    timestamptz NOT NULL DEFAULT clock_timestamp(),
    -- The cursor: null until an executor has computed it, and infinity after the last instant.
    next_at         timestamptz,
    last_due_at     timestamptz,
    problem         text,
    paused_at       timestamptz,
    paused_by       text,
    pause_note      text,
    last_success_at timestamptz,
    -- The oldest instant that no success has followed.
    unmet_since     timestamptz,
    skips           bigint NOT NULL DEFAULT 0,
    CHECK (num_nonnulls(cron, every) = 1)
);
CREATE INDEX ON ${schema}.recurring_command (next_at);

-- The outcome is copied from the command, because retention deletes that.
CREATE TABLE ${schema}.recurring_occurrence (
    command_id  uuid PRIMARY KEY,
    schedule    text NOT NULL REFERENCES ${schema}.recurring_command ON DELETE CASCADE,
    due_at      timestamptz NOT NULL,
    manual      boolean NOT NULL,
    status      text NOT NULL DEFAULT 'PENDING' CHECK (status IN ('PENDING', 'COMPLETED', 'DEAD', 'CANCELLED', 'UNKNOWN')),
    finished_at timestamptz,
    UNIQUE (schedule, due_at, manual)
);
CREATE INDEX ON ${schema}.recurring_occurrence (status) WHERE status IN ('PENDING', 'DEAD');

COMMENT ON TABLE ${schema}.recurring_command IS 'Recurring commands. Change them only through the functions.';
COMMENT ON TABLE ${schema}.recurring_occurrence IS 'The latest commands that each schedule has inserted, and their outcomes.';
