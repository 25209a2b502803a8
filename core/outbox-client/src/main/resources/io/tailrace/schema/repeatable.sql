DO $sql$
BEGIN
    PERFORM pg_catalog.set_config('tailrace.existing_functions',
        ARRAY(SELECT oid FROM pg_catalog.pg_proc WHERE proname IN (${functions}))::text, true);
END
$sql$;

${definitions}
-- Replaced functions keep their owner and grants. New ones are closed to PUBLIC, except for helpers that change nothing beyond
-- their caller's own privileges, and declare_secret and change_pattern, which check their callers.
-- They get the owner of the existing ones, which call them with that owner's privileges.
DO $sql$
DECLARE
    home oid := pg_catalog.quote_ident(${schema_text})::regnamespace;
    owner regrole := (SELECT proowner FROM pg_catalog.pg_proc
        WHERE oid = pg_catalog.format('%I.${first_function}', ${schema_text})::regprocedure);
    created record;
BEGIN
    FOR created IN SELECT oid::regprocedure AS signature, proname FROM pg_catalog.pg_proc
            WHERE pronamespace = home AND proname IN (${functions})
                AND oid <> ALL (pg_catalog.current_setting('tailrace.existing_functions')::oid[])
    LOOP
        IF created.proname NOT IN ('new_id', 'lock_key', 'millis', 'millis_until', 'delivery_millis', 'delivery_wait',
                'transaction_state', 'waiting_before', 'delivery_before', 'fill_event', 'fill_command', 'trigger_repairs',
                'refuse_restored_row', 'note_run', 'declare_secret', 'change_pattern') THEN
            EXECUTE pg_catalog.format('REVOKE ALL ON FUNCTION %s FROM PUBLIC', created.signature);
        END IF;
        EXECUTE pg_catalog.format('ALTER FUNCTION %s OWNER TO %s', created.signature, owner);
    END LOOP;
END
$sql$;
