-- The payloads that "tailrace dlq replay --payload-file" has given to events in one subscription. See docs/design/corrections.md.
CREATE TABLE ${schema}.corrected_payload (
    event_id     uuid NOT NULL,
    subscription text NOT NULL,
    event_name   text NOT NULL,
    content_type text NOT NULL,
    -- Null once it has been scrubbed.
    payload      bytea,
    corrected_at timestamptz NOT NULL DEFAULT now(),
    -- For "tailrace erase", because a correction can outlast its event.
    tenant_id    text,
    ordering_key text,
    PRIMARY KEY (event_id, subscription)
);

COMMENT ON TABLE ${schema}.corrected_payload IS 'Payloads that a subscription gets in place of those of its events.';

-- Every retry looks for a correction, so that must need no grant.
GRANT SELECT (event_id, subscription, corrected_at) ON ${schema}.corrected_payload TO PUBLIC;

-- Executors and operators are the roles that may update the inbox. The table gets the inbox's owner.
DO $sql$
DECLARE
    change text;
BEGIN
    FOR change IN
        SELECT pg_catalog.format('GRANT SELECT, INSERT, UPDATE, DELETE ON %I.corrected_payload TO %s', ${schema_text},
                CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END)
          FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
         WHERE c.oid = ${delivery_text}::regclass AND a.privilege_type = 'UPDATE' AND a.grantee <> c.relowner
        UNION ALL
        SELECT pg_catalog.format('ALTER TABLE %I.corrected_payload OWNER TO %s', ${schema_text}, c.relowner::regrole)
          FROM pg_catalog.pg_class c WHERE c.oid = ${delivery_text}::regclass
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
