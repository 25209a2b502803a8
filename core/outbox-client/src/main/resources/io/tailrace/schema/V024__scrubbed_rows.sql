-- Delivered events whose secrets stay in the outbox while a subscription needs them. See docs/design/upkeep.md.
CREATE TABLE ${schema}.waiting_scrub (
    id          uuid PRIMARY KEY,
    -- Tells the outbox row from a later one with its id.
    occurred_at timestamptz NOT NULL,
    version     integer NOT NULL,
    -- The subscriptions to which the router has sent the event, by their addresses and their names.
    addresses   text[] NOT NULL,
    -- Whether it is a received event that a subscription with "from: latest" skips.
    is_history  boolean NOT NULL,
    since       timestamptz NOT NULL DEFAULT now(),
    due_at      timestamptz NOT NULL DEFAULT now() + interval '1 second'
);

CREATE INDEX ON ${schema}.waiting_scrub (due_at);

COMMENT ON TABLE ${schema}.waiting_scrub IS 'Delivered events whose secrets are erased once their subscriptions have finished.';

-- Earlier releases erase secrets without marking the row. A new installation has no such rows, and so no row here.
CREATE TABLE ${schema}.unmarked_scrubs (
    until    timestamptz NOT NULL,
    only_row boolean PRIMARY KEY DEFAULT true CHECK (only_row)
);

COMMENT ON TABLE ${schema}.unmarked_scrubs IS 'An event that was inserted before this time may have lost its secrets without a mark.';

-- The first engine of this release sets the time, because engines are upgraded last.
INSERT INTO ${schema}.unmarked_scrubs SELECT 'infinity' FROM ${schema}.source;

GRANT SELECT ON ${schema}.unmarked_scrubs TO PUBLIC;

-- The tables get the outbox's owner. Executors are the roles that may update the outbox, and engines those that may update source.
DO $sql$
DECLARE
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT %s ON %I.%I TO %s', n.rights, ${schema_text}, n.name,
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
          FROM (VALUES (${outbox_text}::regclass, 'waiting_scrub', 'SELECT, INSERT, UPDATE, DELETE'),
                       (pg_catalog.format('%I.source', ${schema_text})::regclass, 'unmarked_scrubs', 'UPDATE')) n (model, name, rights)
          JOIN pg_catalog.pg_class c ON c.oid = n.model, pg_catalog.aclexplode(c.relacl) a
         WHERE a.privilege_type = 'UPDATE' AND a.grantee <> c.relowner
        UNION ALL
        SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, o.relowner::regrole)
          FROM pg_catalog.pg_class o JOIN pg_catalog.pg_class c ON c.relnamespace = o.relnamespace AND c.relowner <> o.relowner
         WHERE o.oid = ${outbox_text}::regclass AND c.relname IN ('waiting_scrub', 'unmarked_scrubs')
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
