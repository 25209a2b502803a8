-- Always empty: a row is deleted by the transaction that inserts it. See R__subscribers.sql.
CREATE TABLE ${schema}.subscriber_signal (id uuid PRIMARY KEY DEFAULT gen_random_uuid());

COMMENT ON TABLE ${schema}.subscriber_signal IS
    'Tells a subscriber of logical replication to give its copies of Tailrace''s tables a primary key. Publish it with them.';

-- If an administrator runs the upgrade, the table still belongs to the owner of the others.
DO $sql$
BEGIN
    EXECUTE (SELECT pg_catalog.format('ALTER TABLE %I.subscriber_signal OWNER TO %s', ${schema_text}, c.relowner::regrole)
        FROM pg_catalog.pg_class c WHERE c.oid = ${source_text}::regclass);
END
$sql$;
