-- The owner creates the schema. The engine needs temporary tables for "engine recover".
GRANT CREATE ON DATABASE ${database} TO ${owner};
GRANT TEMPORARY ON DATABASE ${database} TO ${engine};

-- The owner creates the replication slot, and the engine reads it. Amazon RDS and Aurora grant that right through a role.
-- Some providers forbid ALTER ROLE, and give the right to the roles that are created in their console.
DO $sql$
DECLARE
    lacking name;
BEGIN
    FOR lacking IN SELECT rolname FROM pg_catalog.pg_roles
            WHERE rolname IN (${owner_text}, ${engine_text}) AND NOT rolreplication AND NOT rolsuper
    LOOP
        EXECUTE pg_catalog.format(CASE WHEN pg_catalog.to_regrole('rds_replication') IS NULL
            THEN 'ALTER ROLE %I REPLICATION' ELSE 'GRANT rds_replication TO %I' END, lacking);
    END LOOP;
EXCEPTION WHEN insufficient_privilege THEN
    RAISE insufficient_privilege USING
        MESSAGE = pg_catalog.format('cannot give role %I the right to replicate: %s', lacking, SQLERRM),
        HINT = 'Run this script as a role that may do so, or first create that role with this right in your provider''s console.';
END
$sql$;
