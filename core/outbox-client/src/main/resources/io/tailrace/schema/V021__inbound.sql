-- How far each partition of another service's topics has been received. A position changes in the transaction that inserts its
-- events into the outbox, so that both go back together in a failover or restore.
CREATE TABLE ${schema}.inbound_position (
    topic        text NOT NULL,
    partition    integer NOT NULL,
    inbound      text NOT NULL,
    -- Kafka's id of the topic, which changes if the topic is created again.
    topic_id     text NOT NULL,
    next_offset  bigint NOT NULL,
    leader_epoch integer,
    -- Rises with each change, so that a receiver that has missed one cannot write.
    turn         bigint NOT NULL DEFAULT 0,
    -- Whether the partition was added to a topic that was being read, and still waits for the older partitions.
    added        boolean NOT NULL DEFAULT false,
    -- Why the topic is not read until an operator seeks: expired, recreated or copied.
    refusal      text,
    -- Why the receiver does not read the partition for now. It clears this itself.
    waiting      text,
    updated_at   timestamptz NOT NULL DEFAULT clock_timestamp(),
    PRIMARY KEY (topic, partition)
);

COMMENT ON TABLE ${schema}.inbound_position IS 'How far the topics of other services have been received into the outbox.';

-- Executors and operators are the roles that may delete events. If an administrator runs the upgrade, the table still belongs to the
-- owner of the others.
DO $sql$
DECLARE
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT SELECT, INSERT, UPDATE, DELETE ON %I.inbound_position TO %s', ${schema_text},
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
          FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
         WHERE c.oid = ${outbox_text}::regclass AND a.privilege_type = 'DELETE' AND a.grantee <> c.relowner
        UNION ALL
        SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, f.proowner::regrole)
          FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_class c ON c.relnamespace = f.pronamespace AND c.relowner <> f.proowner
         WHERE f.oid = pg_catalog.format('%I.new_id()', ${schema_text})::regprocedure AND c.relname = 'inbound_position'
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
