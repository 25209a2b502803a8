-- Builds the index that V020 left out of a large inbox, in place of a half-built one. The build blocks the inbox's writers. So above
-- 256 MiB this file fails with SQLSTATE TR025, and "tailrace db migrate" builds the index concurrently and applies the file again.
DO $sql$
BEGIN
    PERFORM pg_catalog.set_config('quote_all_identifiers', 'off', true);
    IF EXISTS (SELECT FROM pg_catalog.pg_index i WHERE i.indrelid = ${delivery_text}::regclass AND i.indisvalid AND NOT i.indisunique
            AND pg_catalog.pg_get_indexdef(i.indexrelid) LIKE '% btree (subscription, source, ordering_key) WHERE (claimed_until IS NOT NULL)') THEN
        RETURN;
    ELSIF pg_catalog.pg_relation_size(${delivery_text}::regclass) > 256 * 1024 * 1024 THEN
        RAISE SQLSTATE 'TR025' USING MESSAGE = pg_catalog.format('%s needs a new index, and is too large to be locked during the build. '
            'Fix: first run tailrace db migrate, which builds the index while the table is in use', ${delivery_text}::regclass);
    END IF;
    DROP INDEX IF EXISTS ${schema}.tailrace_delivery_lease;
    CREATE INDEX tailrace_delivery_lease ON ${schema}.delivery (subscription, source, ordering_key) WHERE claimed_until IS NOT NULL;
END
$sql$;
