-- Makes inserts and stamps cheaper. Drops the CHECK constraints, whose rules the trigger tailrace_check then enforces, and lets the WAL
-- identify a changed command by its id instead of the whole row. Reads no row.
-- Only in a new installation, as V014. Elsewhere "tailrace db migrate --lean-tables" runs this file again for one table at a time,
-- which it names in the setting below.
DO $sql$
DECLARE
    tables regclass[] := ARRAY[${outbox_text}, ${command_text}]::regclass[];
    former record;
BEGIN
    IF pg_catalog.current_setting('tailrace.lean_table', true) <> '' THEN
        tables := ARRAY[pg_catalog.current_setting('tailrace.lean_table')::regclass];
    ELSIF EXISTS (SELECT FROM ${schema}.source) THEN
        RETURN;
    ELSIF EXISTS (SELECT FROM ${outbox}) OR EXISTS (SELECT FROM ${command}) THEN
        RETURN;
    END IF;
    PERFORM pg_catalog.set_config('quote_all_identifiers', 'off', true);
    -- By their definitions, so that an application's own constraints stay.
    FOR former IN SELECT k.conrelid::regclass AS relation, k.conname, definition LIKE 'CHECK ((status %' AS is_status
            FROM pg_catalog.pg_constraint k, pg_catalog.replace(pg_catalog.pg_get_constraintdef(k.oid), ' NOT VALID', '') AS definition
            WHERE k.conrelid = ANY (tables::oid[]) AND k.contype = 'c' AND (k.conname = 'row_size_check' OR definition IN (
                'CHECK ((length(ordering_key) <= 512))', 'CHECK ((length(content_type) <= 255))', 'CHECK ((length(tenant_id) <= 64))',
                'CHECK ((length(user_id) <= 64))', 'CHECK ((length(user_roles) <= 512))', 'CHECK ((length(correlation_id) <= 64))',
                'CHECK ((length(causation_id) <= 64))', 'CHECK ((length(traceparent) <= 128))', 'CHECK ((max_attempts >= 1))',
                'CHECK ((num_nonnulls(payload, payload_binary) <= 1))',
                'CHECK ((status = ANY (ARRAY[''PENDING''::text, ''COMPLETED''::text, ''DEAD''::text, ''CANCELLED''::text])))'))
    LOOP
        EXECUTE pg_catalog.format('ALTER TABLE %s DROP CONSTRAINT %I', former.relation, former.conname);
        -- Every stamp sets the status, and one constant is cheaper than a trigger. The former constraint vouches for the rows.
        IF former.is_status THEN
            EXECUTE pg_catalog.format('ALTER TABLE %s ADD CONSTRAINT %I CHECK (status = ANY (%L::text[])) NOT VALID',
                former.relation, former.conname, '{PENDING,COMPLETED,DEAD,CANCELLED}');
        END IF;
    END LOOP;
    -- Another tool's row filter or subscriber may depend on the whole row.
    IF ${command_text}::regclass = ANY (tables) AND NOT EXISTS (
            SELECT FROM pg_catalog.pg_publication p, pg_catalog.pg_get_publication_tables(p.pubname::text) t
            WHERE (p.pubupdate OR p.pubdelete) AND t.relid = ${command_text}::regclass) THEN
        FOR former IN SELECT c.relname FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
                WHERE i.indrelid = ${command_text}::regclass AND i.indisunique AND i.indisvalid AND i.indimmediate
                    AND pg_catalog.pg_get_indexdef(i.indexrelid) LIKE '% USING btree (id)' LIMIT 1
        LOOP
            EXECUTE pg_catalog.format('ALTER TABLE %s REPLICA IDENTITY USING INDEX %I', ${command_text}, former.relname);
        END LOOP;
    END IF;
END
$sql$;
