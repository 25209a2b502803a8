-- The triggers of the captured tables and the inbox. Locks a table only if one of them needs a repair.

-- Returns a statement for each trigger that is missing, altered, or switched off on its table or a partition. Reads catalogs only.
--
-- A table that still has row_size_check has the form from before V017, with constraints in place of tailrace_check.
-- tailrace_check is an AFTER trigger, so that it sees what an application's triggers have changed, and no row that ON CONFLICT skips.
-- Like a constraint, it also fires with session_replication_role = replica. The executor's stamps set none of its columns. It has
-- run_at and announced_at because rescheduling and replaying set them, and these can end a large command's exemption.
-- Triggers fire in the order of their names, and zz_tailrace_dedup must see the tenant that an application's trigger sets.
CREATE OR REPLACE FUNCTION ${schema}.trigger_repairs() RETURNS TABLE (relation regclass, trigger_name text, problem text, statement text)
    LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET quote_all_identifiers = off SET IntervalStyle = postgres AS $sql$
    WITH known (root, name, event, condition, function, is_always, needs_constraints) AS (VALUES
        (to_regclass(${outbox_text}), 'fill_event', 'BEFORE INSERT', '', 'fill_event', false, NULL),
        (to_regclass(${outbox_text}), 'refuse_event_move', 'BEFORE UPDATE OF occurred_at', '', 'refuse_event_move', false, NULL),
        (to_regclass(${outbox_text}), 'tailrace_check', 'AFTER INSERT OR UPDATE', '', 'check_event', true, false),
        (to_regclass(${outbox_text}), 'record_insert_time', 'AFTER INSERT',
            'WHEN (((new.occurred_at < (statement_timestamp() - ''00:00:01''::interval)) '
            'OR (new.occurred_at > (clock_timestamp() + ''00:00:01''::interval)))) ', 'record_insert_time', false, true),
        (to_regclass(${command_text}), 'fill_command', 'BEFORE INSERT', '', 'fill_command', false, NULL),
        (to_regclass(${command_text}), 'zz_tailrace_dedup', 'BEFORE INSERT',
            'WHEN ((new.dedup_key IS NOT NULL)) ', 'scope_dedup_key', false, NULL),
        (to_regclass(${command_text}), 'tailrace_check',
            'AFTER INSERT OR UPDATE OF command_name, ordering_key, payload, payload_binary, content_type, headers, run_at, max_attempts, '
            'tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent, announced_at', '', 'check_command', true, false),
        (to_regclass(${command_text}), 'tailrace_delete', 'AFTER DELETE',
            'WHEN (((old.status <> ''COMPLETED''::text) '
            'OR (current_setting(''tailrace.purging''::text, true) IS DISTINCT FROM ''on''::text))) ', 'on_command_deleted', false, NULL),
        (to_regclass(${command_text}), 'tailrace_truncate', 'BEFORE TRUNCATE', '', 'on_command_deleted', false, NULL),
        (to_regclass(format('%I.delivery', ${schema_text})), 'tailrace_delete', 'AFTER DELETE',
            'WHEN ((old.hold IS NOT NULL)) ', 'on_delivery_deleted', false, NULL),
        (to_regclass(format('%I.delivery', ${schema_text})), 'tailrace_truncate', 'BEFORE TRUNCATE', '', 'on_delivery_deleted', false, NULL)
    ), compared AS (
        SELECT k.root, k.name, pg_get_triggerdef(t.oid) AS actual,
            format('TRIGGER %I %s ON %s FOR EACH %s %sEXECUTE FUNCTION %I.%I()',
                k.name, k.event, k.root, CASE k.event WHEN 'BEFORE TRUNCATE' THEN 'STATEMENT' ELSE 'ROW' END,
                k.condition, ${schema_text}, k.function) AS definition,
            format('ALTER TABLE %s ENABLE %sTRIGGER %I', k.root, CASE WHEN k.is_always THEN 'ALWAYS ' END, k.name) AS enable,
            coalesce(k.needs_constraints = EXISTS (SELECT FROM pg_constraint c WHERE c.conrelid = k.root AND c.conname = 'row_size_check'),
                true) AS is_wanted,
            EXISTS (SELECT FROM pg_trigger p WHERE p.tgrelid IN (SELECT relid FROM pg_partition_tree(k.root) UNION SELECT k.root)
                AND p.tgname = k.name AND p.tgenabled <> 'A' AND (k.is_always OR p.tgenabled <> 'O')) AS is_off
        FROM known k LEFT JOIN pg_trigger t ON t.tgrelid = k.root AND t.tgname = k.name
        WHERE k.root IS NOT NULL
    )
    SELECT c.root, c.name, r.problem, r.statement
    FROM compared c, LATERAL (VALUES
        (c.is_wanted AND c.actual IS NULL, 'absent', format('CREATE OR REPLACE %s; %s', c.definition, c.enable)),
        (c.is_wanted AND c.actual <> 'CREATE ' || c.definition, 'altered', format('CREATE OR REPLACE %s; %s', c.definition, c.enable)),
        (c.is_wanted AND c.actual = 'CREATE ' || c.definition AND c.is_off, 'not enabled for all rows', c.enable),
        (NOT c.is_wanted AND c.name = 'record_insert_time' AND c.actual IS NOT NULL, 'left over',
            format('DROP TRIGGER %I ON %s', c.name, c.root))) r (applies, problem, statement)
    WHERE r.applies
$sql$;

-- R__inbox_deletions.sql does the rest.
DO $sql$
DECLARE
    repair text;
BEGIN
    FOR repair IN SELECT statement FROM ${schema}.trigger_repairs() WHERE relation <> format('%I.delivery', ${schema_text})::regclass LOOP
        EXECUTE repair;
    END LOOP;
    -- After the triggers, because creating zz_tailrace_dedup waits for the writers that have not passed it.
    PERFORM ${schema}.notice_tenants_keys();
END
$sql$;
