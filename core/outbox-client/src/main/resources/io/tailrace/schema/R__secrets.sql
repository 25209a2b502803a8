-- Declared secrets. Each change is also a WAL message, so the engine applies it from exactly the next committed row on.
-- See docs/design/secrets.md.

-- Adds a path, or lets a stored one erase, and returns whether the path is new.
-- Every role that may write rows may call it, without a grant of its own.
-- The path erases only if the caller is trusted with rows anyway, as the owner, an executor, an operator and the engine are.
CREATE OR REPLACE FUNCTION ${schema}.declare_secret(kind text, pattern text, path text, erases boolean DEFAULT true) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    -- current_user is this function's owner.
    caller text := coalesce(nullif(current_setting('role'), 'none'), session_user);
    trusted boolean := has_table_privilege(caller, ${outbox_text}::text, 'DELETE')
        OR has_any_column_privilege(caller, ${source_text}::text, 'UPDATE');
    may_erase boolean := trusted AND erases IS TRUE;
    is_new boolean;
BEGIN
    IF NOT (trusted OR has_any_column_privilege(caller, ${outbox_text}::text, 'INSERT')
            OR has_any_column_privilege(caller, ${command_text}::text, 'INSERT')
            OR EXISTS (SELECT FROM pg_proc f WHERE f.pronamespace = quote_ident(${schema_text})::regnamespace
                AND f.proname IN ('emit', 'schedule_command') AND has_function_privilege(caller, f.oid, 'EXECUTE'))) THEN
        RAISE insufficient_privilege USING MESSAGE = format('declare_secret: role %I may not write events or commands', caller);
    END IF;
    IF octet_length(pattern) > 512 OR octet_length(path) > 2000 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'declare_secret: a pattern may have 512 bytes, and a path 2000';
    END IF;
    INSERT INTO ${schema}.secret_path (kind, pattern, path, erases, declared_by)
        VALUES (declare_secret.kind, declare_secret.pattern, declare_secret.path, may_erase, caller) ON CONFLICT DO NOTHING;
    is_new := FOUND;
    -- Every part holds all paths in its heap. The limit leaves out those that erase, so a writer cannot keep a part from starting.
    IF is_new AND NOT may_erase AND (SELECT count(*) FROM ${schema}.secret_path s WHERE NOT s.erases) > 10000 THEN
        RAISE program_limit_exceeded USING MESSAGE = 'declare_secret: 10000 paths that only hide are stored already',
            HINT = 'Remove some with forget_secret.';
    END IF;
    UPDATE ${schema}.secret_path s SET erases = true, declared_by = caller, declared_at = now()
     WHERE (s.kind, s.pattern, s.path) = (declare_secret.kind, declare_secret.pattern, declare_secret.path)
       AND may_erase AND NOT s.erases;
    -- Also for a stored path. An engine may have read the table while the first declaration waited for a standby.
    PERFORM ${schema}.write_message('tailrace.secret', convert_to(json_build_object(
        'schema', ${schema_text}::text, 'kind', kind, 'pattern', pattern, 'path', path, 'erases', may_erase)::text, 'UTF8'));
    RETURN is_new;
END
$sql$;

-- Default privileges may close new functions to PUBLIC. The paths would then not be stored, and other parts would show the secrets.
GRANT EXECUTE ON FUNCTION ${schema}.declare_secret(text, text, text, boolean) TO PUBLIC;

-- Removes a path. Returns false if it was not stored.
CREATE OR REPLACE FUNCTION ${schema}.forget_secret(kind text, pattern text, path text) RETURNS boolean
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    DELETE FROM ${schema}.secret_path s
     WHERE (s.kind, s.pattern, s.path) = (forget_secret.kind, forget_secret.pattern, forget_secret.path);
    IF NOT FOUND THEN
        RETURN false;
    END IF;
    PERFORM ${schema}.write_message('tailrace.secret', convert_to(json_build_object(
        'schema', ${schema_text}::text, 'kind', kind, 'pattern', pattern, 'path', path, 'forgotten', true)::text, 'UTF8'));
    RETURN true;
END
$sql$;
