-- RETURNING needs SELECT. These views pass an INSERT on to their table and return its rows, but a query finds no row in them.
-- Never grant UPDATE on them: ON CONFLICT DO UPDATE ignores the condition of a view.
DO $sql$
DECLARE
    missing record;
    mark constant text := 'For INSERT with RETURNING. Shows no rows.';
BEGIN
    FOR missing IN SELECT * FROM (VALUES
                (pg_catalog.format('%I.outbox_insert', ${schema_text}), ${outbox_text}),
                (pg_catalog.format('%I.internal_command_insert', ${schema_text}), ${command_text})) AS v (name, base)
            -- A foreign relation of that name makes CREATE fail, so nothing is granted on it.
            WHERE pg_catalog.obj_description(pg_catalog.to_regclass(v.name), 'pg_class') IS DISTINCT FROM mark
    LOOP
        EXECUTE pg_catalog.format('CREATE VIEW %s WITH (security_barrier) AS SELECT * FROM %s WHERE false', missing.name, missing.base);
        EXECUTE pg_catalog.format('COMMENT ON VIEW %s IS %L', missing.name, mark);
        -- If an administrator creates the view, the table's owner must still be able to grant it.
        EXECUTE pg_catalog.format('ALTER VIEW %s OWNER TO %s', missing.name,
            (SELECT c.relowner::regrole FROM pg_catalog.pg_class c WHERE c.oid = missing.base::regclass));
    END LOOP;
END
$sql$;
