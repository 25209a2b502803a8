-- Offsets mean nothing on another Kafka cluster, so this table tells a subscription there which events are older than it.
CREATE TABLE ${schema}.subscription_start (
    subscription  text NOT NULL,
    pattern       text NOT NULL,
    -- By the database's clock, as the insert times of events are.
    since         timestamptz NOT NULL,
    -- Whether the subscription also takes the older events of this pattern.
    from_earliest boolean NOT NULL,
    PRIMARY KEY (subscription, pattern)
);

COMMENT ON TABLE ${schema}.subscription_start IS 'Since when each subscription has had each of its event patterns.';

-- The table gets the inbox's owner. Executors and operators are the roles that may delete events or update the inbox.
DO $sql$
DECLARE
    inbox regclass := pg_catalog.format('%I.delivery', ${schema_text})::regclass;
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT SELECT, INSERT, DELETE ON %I.subscription_start TO %s', ${schema_text},
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
          FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
         WHERE (c.oid, a.privilege_type) IN ((inbox, 'UPDATE'), (${outbox_text}::regclass, 'DELETE')) AND a.grantee <> c.relowner
        UNION ALL
        SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, i.relowner::regrole)
          FROM pg_catalog.pg_class i JOIN pg_catalog.pg_class c ON c.relnamespace = i.relnamespace AND c.relowner <> i.relowner
         WHERE i.oid = inbox AND c.relname = 'subscription_start'
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
