-- Nothing reserves a key any more. The table stays, because release 0.7 requires it during an upgrade.
DELETE FROM ${schema}.dedup_reservation;

-- Does the work of V017 for a command table that it left alone, as V025__outbox_checks.sql does for the outbox.
DO $sql$
DECLARE
    former record;
    id_index name;
BEGIN
    PERFORM pg_catalog.set_config('quote_all_identifiers', 'off', true);
    FOR former IN SELECT k.conname, definition LIKE 'CHECK ((status %' AS is_status
            FROM pg_catalog.pg_constraint k, pg_catalog.replace(pg_catalog.pg_get_constraintdef(k.oid), ' NOT VALID', '') AS definition
            WHERE k.conrelid = ${command_text}::regclass AND k.contype = 'c' AND (k.conname = 'row_size_check' OR definition IN (
                'CHECK ((length(ordering_key) <= 512))', 'CHECK ((length(content_type) <= 255))', 'CHECK ((length(tenant_id) <= 64))',
                'CHECK ((length(user_id) <= 64))', 'CHECK ((length(user_roles) <= 512))', 'CHECK ((length(correlation_id) <= 64))',
                'CHECK ((length(causation_id) <= 64))', 'CHECK ((length(traceparent) <= 128))', 'CHECK ((max_attempts >= 1))',
                'CHECK ((num_nonnulls(payload, payload_binary) <= 1))',
                'CHECK ((status = ANY (ARRAY[''PENDING''::text, ''COMPLETED''::text, ''DEAD''::text, ''CANCELLED''::text])))'))
    LOOP
        EXECUTE pg_catalog.format('ALTER TABLE %s DROP CONSTRAINT %I', ${command_text}, former.conname);
        IF former.is_status THEN
            EXECUTE pg_catalog.format('ALTER TABLE %s ADD CONSTRAINT %I CHECK (status = ANY (%L::text[])) NOT VALID',
                ${command_text}, former.conname, '{PENDING,COMPLETED,DEAD,CANCELLED}');
        END IF;
    END LOOP;
    -- A table that was converted before keeps the replica identity that its operator has chosen.
    IF NOT FOUND THEN
        RETURN;
    END IF;
    CREATE OR REPLACE TRIGGER tailrace_check AFTER INSERT OR UPDATE OF command_name, ordering_key, payload, payload_binary, content_type,
            headers, run_at, max_attempts, tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent, announced_at
        ON ${command} FOR EACH ROW EXECUTE FUNCTION ${schema}.check_command();
    ALTER TABLE ${command} ENABLE ALWAYS TRIGGER tailrace_check;
    -- Another tool's row filter or subscriber may depend on the whole row.
    IF NOT EXISTS (SELECT FROM pg_catalog.pg_publication p, pg_catalog.pg_get_publication_tables(p.pubname::text) t
            WHERE (p.pubupdate OR p.pubdelete) AND t.relid = ${command_text}::regclass) THEN
        SELECT c.relname INTO id_index FROM pg_catalog.pg_index i JOIN pg_catalog.pg_class c ON c.oid = i.indexrelid
            WHERE i.indrelid = ${command_text}::regclass AND i.indisunique AND i.indisvalid AND NOT i.indisprimary
                AND pg_catalog.pg_get_indexdef(i.indexrelid) LIKE '% USING btree (id)';
        EXECUTE pg_catalog.format('ALTER TABLE %s REPLICA IDENTITY USING INDEX %I', ${command_text}, id_index);
        PERFORM ${schema}.set_replica_identity();
    END IF;
END
$sql$;
