-- Does the work of V017 for an outbox that it left alone. Reads no row. The trigger replaces the constraints in one transaction, so the
-- limits never lapse. It needs a function of R__inserts.sql, which this file must follow.
-- The commands have a file of their own, because locking both tables at once could deadlock with a handler that publishes an event.
DO $sql$
DECLARE
    former name;
BEGIN
    PERFORM pg_catalog.set_config('quote_all_identifiers', 'off', true);
    -- By their definitions, so that an application's own constraints stay.
    FOR former IN SELECT k.conname FROM pg_catalog.pg_constraint k
            WHERE k.conrelid = ${outbox_text}::regclass AND k.contype = 'c' AND (k.conname = 'row_size_check'
                OR pg_catalog.replace(pg_catalog.pg_get_constraintdef(k.oid), ' NOT VALID', '') IN (
                    'CHECK ((length(ordering_key) <= 512))', 'CHECK ((length(content_type) <= 255))', 'CHECK ((length(tenant_id) <= 64))',
                    'CHECK ((length(user_id) <= 64))', 'CHECK ((length(user_roles) <= 512))', 'CHECK ((length(correlation_id) <= 64))',
                    'CHECK ((length(causation_id) <= 64))', 'CHECK ((length(traceparent) <= 128))',
                    'CHECK ((num_nonnulls(payload, payload_binary) <= 1))'))
    LOOP
        EXECUTE pg_catalog.format('ALTER TABLE %s DROP CONSTRAINT %I', ${outbox_text}, former);
    END LOOP;
    IF FOUND THEN
        DROP TRIGGER IF EXISTS record_insert_time ON ${outbox};
        CREATE OR REPLACE TRIGGER tailrace_check AFTER INSERT OR UPDATE ON ${outbox} FOR EACH ROW EXECUTE FUNCTION ${schema}.check_event();
        ALTER TABLE ${outbox} ENABLE ALWAYS TRIGGER tailrace_check;
    END IF;
END
$sql$;
