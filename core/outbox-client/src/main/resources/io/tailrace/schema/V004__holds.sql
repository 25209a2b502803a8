-- Why a name is paused:
--   paused   by an operator, who also resumes it
--   broken   by a circuit breaker, until a probe succeeds
--   missing  for lack of a handler, until an executor has one
ALTER TABLE ${schema}.pause
    ADD COLUMN kind     text NOT NULL DEFAULT 'paused' CHECK (kind IN ('paused', 'broken', 'missing')),
    ADD COLUMN probe    uuid,
    ADD COLUMN probe_at timestamptz;

-- The waiting commands of a paused name, in order.
CREATE INDEX ON ${command} (hold, place) WHERE hold IS NOT NULL;
