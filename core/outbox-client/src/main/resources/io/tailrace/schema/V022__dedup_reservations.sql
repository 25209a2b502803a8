-- The form in which a tenant's dedup_key is stored at present. R__dedup_keys.sql explains it. Keys and tenants can be long and
-- personal, so the table has only SHA-256 hashes.
CREATE TABLE ${schema}.dedup_reservation (
    scoped_hash bytea PRIMARY KEY,
    -- Set if the tenant has the plain form.
    plain_hash  bytea UNIQUE,
    reserved_at timestamptz NOT NULL DEFAULT clock_timestamp()
);
CREATE INDEX ON ${schema}.dedup_reservation (reserved_at);

COMMENT ON TABLE ${schema}.dedup_reservation IS 'Keeps the equal dedup_keys of different tenants apart.';

-- A sequence, because every transaction must see its newest value, whatever its snapshot.
CREATE SEQUENCE ${schema}.dedup_switch MINVALUE 0;

COMMENT ON SEQUENCE ${schema}.dedup_switch IS 'Unused until a command has both a dedup_key and a tenant.';

-- pg_dump reads every sequence, and a backup role may have a default privilege only for tables.
GRANT SELECT ON SEQUENCE ${schema}.dedup_switch TO PUBLIC;

-- If an administrator runs the upgrade, the owner of the functions must still be able to use both.
DO $sql$
BEGIN
    EXECUTE pg_catalog.format('ALTER TABLE %1$I.dedup_reservation OWNER TO %2$s; ALTER SEQUENCE %1$I.dedup_switch OWNER TO %2$s', ${schema_text},
        (SELECT f.proowner::regrole FROM pg_catalog.pg_proc f WHERE f.oid = pg_catalog.format('%I.new_id()', ${schema_text})::regprocedure));
END
$sql$;
