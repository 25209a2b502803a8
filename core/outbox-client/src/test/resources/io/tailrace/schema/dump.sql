-- The definitions, owners, grants and comments of a schema, and its recorded checksums. The embedded server has no pg_dump.
WITH relation AS (SELECT * FROM pg_class WHERE relnamespace = 'tailrace'::regnamespace)
SELECT concat_ws(' ', relname, relkind, relowner, coalesce(relacl, acldefault('r', relowner)), relreplident, reloptions,
        pg_get_partkeydef(oid), pg_get_expr(relpartbound, oid), pg_get_indexdef(oid), pg_get_viewdef(oid), obj_description(oid, 'pg_class'))
    FROM relation
UNION ALL
SELECT concat_ws(' ', relname, attnum, attname, format_type(atttypid, atttypmod), attnotnull, attacl, pg_get_expr(adbin, adrelid))
    FROM relation r JOIN pg_attribute ON attrelid = r.oid AND attnum > 0 LEFT JOIN pg_attrdef ON adrelid = r.oid AND adnum = attnum
UNION ALL
SELECT concat_ws(' ', relname, conname, pg_get_constraintdef(c.oid)) FROM relation r JOIN pg_constraint c ON conrelid = r.oid
UNION ALL
SELECT concat_ws(' ', tgenabled, regexp_replace(pg_get_triggerdef(t.oid), '(?<=RI_ConstraintTrigger_[ac]_)[0-9]+', 'oid')) FROM relation r JOIN pg_trigger t ON tgrelid = r.oid
UNION ALL
SELECT concat_ws(' ', proowner, coalesce(proacl, acldefault('f', proowner)), pg_get_functiondef(oid))
    FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace
UNION ALL
SELECT concat_ws(' ', version, description, checksum) FROM tailrace.schema_version WHERE NOT starts_with(description, 'R__')
UNION ALL
-- A repeatable file has a row for each revision that changed it. The last one is in force.
(SELECT DISTINCT ON (description) concat_ws(' ', description, checksum) FROM tailrace.schema_version
    WHERE starts_with(description, 'R__') ORDER BY description, version DESC)
