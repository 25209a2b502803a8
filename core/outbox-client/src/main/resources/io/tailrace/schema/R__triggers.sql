-- The triggers of the captured tables and the inbox. Locks a table only if one of them needs a repair.

-- Returns a statement for each trigger that is missing, altered, or switched off on its table or a partition. Reads catalogs only.
--
-- tailrace_check is an AFTER trigger, so that it sees what an application's triggers have changed, and no row that ON CONFLICT skips.
-- Like a constraint, it also fires with session_replication_role = replica. The executor's stamps set none of its columns. It has
-- run_at and announced_at because rescheduling and replaying set them, and these can end a large command's exemption.
-- Triggers fire in the order of their names, and zz_tailrace_dedup must see the tenant that an application's trigger sets.
CREATE OR REPLACE FUNCTION ${schema}.trigger_repairs() RETURNS TABLE (relation regclass, trigger_name text, problem text, statement text)
    LANGUAGE sql STABLE SET search_path = pg_catalog, pg_temp SET quote_all_identifiers = off AS $sql$
    WITH known (root, name, event, condition, function, is_always) AS (VALUES
        (to_regclass(${outbox_text}), 'fill_event', 'BEFORE INSERT', '', 'fill_event', false),
        (to_regclass(${outbox_text}), 'refuse_event_move', 'BEFORE UPDATE OF occurred_at', '', 'refuse_event_move', false),
        (to_regclass(${outbox_text}), 'tailrace_check', 'AFTER INSERT OR UPDATE', '', 'check_event', true),
        (to_regclass(${command_text}), 'fill_command', 'BEFORE INSERT', '', 'fill_command', false),
        (to_regclass(${command_text}), 'zz_tailrace_dedup', 'BEFORE INSERT',
            'WHEN ((new.dedup_key IS NOT NULL)) ', 'scope_dedup_key', false),
        (to_regclass(${command_text}), 'tailrace_check',
            'AFTER INSERT OR UPDATE OF command_name, ordering_key, payload, payload_binary, content_type, headers, run_at, max_attempts, '
            'tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent, announced_at', '', 'check_command', true),
        (to_regclass(${command_text}), 'tailrace_delete', 'AFTER DELETE',
            'WHEN (((old.status <> ''COMPLETED''::text) '
            'OR (current_setting(''tailrace.purging''::text, true) IS DISTINCT FROM ''on''::text))) ', 'on_command_deleted', false),
        (to_regclass(${command_text}), 'tailrace_truncate', 'BEFORE TRUNCATE', '', 'on_command_deleted', false),
        (to_regclass(format('%I.delivery', ${schema_text})), 'tailrace_delete', 'AFTER DELETE',
            'WHEN ((old.hold IS NOT NULL)) ', 'on_delivery_deleted', false),
        (to_regclass(format('%I.delivery', ${schema_text})), 'tailrace_truncate', 'BEFORE TRUNCATE', '', 'on_delivery_deleted', false)
    ), compared AS (
        SELECT k.root, k.name, pg_get_triggerdef(t.oid) AS actual,
            format('TRIGGER %I %s ON %s FOR EACH %s %sEXECUTE FUNCTION %I.%I()',
                k.name, k.event, k.root, CASE k.event WHEN 'BEFORE TRUNCATE' THEN 'STATEMENT' ELSE 'ROW' END,
                k.condition, ${schema_text}, k.function) AS definition,
            format('ALTER TABLE %s ENABLE %sTRIGGER %I', k.root, CASE WHEN k.is_always THEN 'ALWAYS ' END, k.name) AS enable,
            EXISTS (SELECT FROM pg_trigger p WHERE p.tgrelid IN (SELECT relid FROM pg_partition_tree(k.root) UNION SELECT k.root)
                AND p.tgname = k.name AND p.tgenabled <> 'A' AND (k.is_always OR p.tgenabled <> 'O')) AS is_off
        FROM known k LEFT JOIN pg_trigger t ON t.tgrelid = k.root AND t.tgname = k.name
        WHERE k.root IS NOT NULL
    )
    SELECT c.root, c.name, r.problem, r.statement
    FROM compared c, LATERAL (VALUES
        (c.actual IS NULL, 'absent', format('CREATE OR REPLACE %s; %s', c.definition, c.enable)),
        (c.actual <> 'CREATE ' || c.definition, 'altered', format('CREATE OR REPLACE %s; %s', c.definition, c.enable)),
        (c.actual = 'CREATE ' || c.definition AND c.is_off, 'not enabled for all rows', c.enable)) r (applies, problem, statement)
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
END
$sql$;
