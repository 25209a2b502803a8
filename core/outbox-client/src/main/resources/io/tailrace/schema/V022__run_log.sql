-- The runs that did not complete their command or event. A row that succeeds at once has no entry.
-- These are no columns of the row's own table, because adding one would wait for every running handler and block all inserts.
-- row_created_at tells the row from a later one with its id. Upkeep deletes the entries of rows that are gone.
CREATE TABLE ${schema}.run_log (
    channel        text NOT NULL,
    id             uuid NOT NULL,
    row_created_at timestamptz NOT NULL,
    failed         bigint NOT NULL,
    unavailable    bigint NOT NULL,
    snoozed        bigint NOT NULL,
    -- The last runs, oldest first: when each ended, and the name of the column that counts it.
    ended_at       timestamptz[] NOT NULL,
    endings        text[] NOT NULL,
    PRIMARY KEY (channel, id, row_created_at)
);

COMMENT ON TABLE ${schema}.run_log IS 'The runs that have not completed their command or event.';

-- The table gets the inbox's owner. A role that may read or stamp commands or inbox rows may do the same here.
DO $sql$
DECLARE
    inbox regclass := pg_catalog.format('%I.delivery', ${schema_text})::regclass;
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT %s ON %I.run_log TO %s',
                CASE a.privilege_type WHEN 'UPDATE' THEN 'SELECT, INSERT, UPDATE, DELETE' ELSE 'SELECT' END, ${schema_text},
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
          FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
         WHERE c.oid IN (inbox, ${command_text}::regclass) AND a.privilege_type IN ('SELECT', 'UPDATE') AND a.grantee <> c.relowner
        UNION ALL
        SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, i.relowner::regrole)
          FROM pg_catalog.pg_class i JOIN pg_catalog.pg_class c ON c.relnamespace = i.relnamespace AND c.relowner <> i.relowner
         WHERE i.oid = inbox AND c.relname = 'run_log'
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
