-- What the receiver has made of each record of another service. A row is written in the transaction that stores or drops the
-- record, and stays while the outbox or the inbox has its event. It holds neither key nor payload.
CREATE TABLE ${schema}.inbound_record (
    -- Derived from the record's place in Kafka.
    id          uuid PRIMARY KEY,
    event_id    uuid NOT NULL,
    -- Derived from the sender's source and id, if the record has an id.
    sender_id   uuid,
    digest      uuid NOT NULL,
    -- Orders the stored records of one sender_id. It is 0 while there is only one.
    ordinal     bigint NOT NULL,
    received_at timestamptz NOT NULL DEFAULT clock_timestamp(),
    topic       text NOT NULL,
    event_name  text NOT NULL,
    -- stored, shared, repeated, merged or own. The last three were dropped.
    outcome     text NOT NULL,
    -- The epoch of a Tailrace sender, which changes when the sender publishes its outbox again.
    sender_epoch integer
);

CREATE INDEX ON ${schema}.inbound_record (sender_id, ordinal) WHERE sender_id IS NOT NULL AND outcome IN ('stored', 'shared');
CREATE INDEX ON ${schema}.inbound_record (event_id) WHERE event_id <> id AND outcome IN ('stored', 'shared');
CREATE INDEX ON ${schema}.inbound_record (topic, outcome, received_at) WHERE outcome <> 'stored';

COMMENT ON TABLE ${schema}.inbound_record IS 'Which event each record of another service has become, or why it was dropped.';

-- Executors and operators are the roles that may delete events. If an administrator runs the upgrade, the table still belongs to the
-- owner of the others.
DO $sql$
DECLARE
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT SELECT, INSERT, UPDATE, DELETE ON %I.inbound_record TO %s', ${schema_text},
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
          FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
         WHERE c.oid = ${outbox_text}::regclass AND a.privilege_type = 'DELETE' AND a.grantee <> c.relowner
        UNION ALL
        SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, f.proowner::regrole)
          FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_class c ON c.relnamespace = f.pronamespace AND c.relowner <> f.proowner
         WHERE f.oid = pg_catalog.format('%I.new_id()', ${schema_text})::regprocedure AND c.relname = 'inbound_record'
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
