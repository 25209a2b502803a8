-- Tailrace: tables and functions, without publication and slot, from "tailrace db script --only tables".
-- This is one statement, which a migration tool must send whole, within a transaction or not. It applies the files below that the
-- database lacks, and so installs, upgrades, or does nothing. No row is delivered until "tailrace db migrate" has added the slot.
DO $tailrace_script$
DECLARE
    former_timeout constant text := pg_catalog.current_setting('lock_timeout');
    schema_owner regrole;
    former_backup_roles oid[];
    former_functions oid[];
    heirs text;
    added_functions text;
    lost_below integer;
    known_files text[];
    applied_version integer;
    applied_checksum text;
    advice text;
    file record;
BEGIN
    EXECUTE $tailrace_file$
${checks}$tailrace_file$;
    PERFORM pg_catalog.pg_advisory_xact_lock(pg_catalog.hashtextextended('tailrace migrate ' || ${schema_text}, 0));

    SELECT c.relowner INTO schema_owner FROM pg_catalog.pg_class c JOIN pg_catalog.pg_namespace n ON n.oid = c.relnamespace
        WHERE n.nspname = ${schema_text} AND c.relname = 'schema_version';
    -- In production, Tailrace's own role may have installed the schema. An application cannot read its history then.
    IF NOT pg_catalog.pg_has_role(schema_owner, 'USAGE') THEN
        IF EXISTS (SELECT FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_namespace n ON n.oid = f.pronamespace
                WHERE n.nspname = ${schema_text} AND substring(f.proname::text FROM '^schema_([0-9]{1,3})$')::integer >= ${version}) THEN
            RETURN;
        END IF;
        RAISE insufficient_privilege USING MESSAGE = pg_catalog.format(
            'Tailrace''s schema %I is older than this script, and belongs to role %s. Fix: first run tailrace db migrate as that role',
            ${schema_text}, schema_owner);
    END IF;
    EXECUTE $tailrace_file$
${unsigned_messages}$tailrace_file$;
    former_backup_roles := (
${backup_roles});

    IF schema_owner IS NULL THEN
        -- IF NOT EXISTS would need CREATE on the database even if the schema exists.
        IF NOT EXISTS (SELECT FROM pg_catalog.pg_namespace n WHERE n.nspname = ${schema_text}) THEN
            CREATE SCHEMA ${schema};
        END IF;
        EXECUTE $tailrace_file$
${schema_version}$tailrace_file$;
    ELSIF NOT EXISTS (SELECT FROM ${schema}.schema_version) AND pg_catalog.to_regclass(${source_text}) IS NOT NULL THEN
        -- A dump of the schema alone, such as structure.sql of Rails, has no history. Its tables show which versions it has.
        SELECT coalesce(min(t.version) FILTER (WHERE pg_catalog.to_regclass(t.name) IS NULL), max(t.version) + 1) INTO lost_below FROM (VALUES
${tables}) t (version, name);
        INSERT INTO ${schema}.schema_version (version, description, checksum) SELECT * FROM (VALUES
${versions}) v (version, description, checksum) WHERE v.version < lost_below;
        IF pg_catalog.to_regclass(pg_catalog.format('%I.message_key', ${schema_text})) IS NOT NULL THEN
            ${insert_key};
        END IF;
        IF pg_catalog.to_regclass(pg_catalog.format('%I.data_origin', ${schema_text})) IS NOT NULL THEN
            INSERT INTO ${schema}.data_origin (table_oid) SELECT pg_catalog.format('%I.data_origin', ${schema_text})::regclass
                WHERE NOT EXISTS (SELECT FROM ${schema}.data_origin);
        END IF;
    END IF;
    known_files := ARRAY(SELECT v.version || ' ' || v.description FROM ${schema}.schema_version v);

    -- Roles that may call all functions, as executors do, also get the new ones.
    heirs := (SELECT pg_catalog.string_agg(pg_catalog.quote_ident(h.rolname), ', ') FROM (
${heirs}) h);
    former_functions := (
${existing})::oid[];

    -- Inserts queue behind a statement that waits for a lock. So an attempt waits briefly, and then releases all its locks.
    FOR attempt IN 1..${max_attempts} LOOP
        BEGIN
            -- Version 25 locks both of these tables if they have their first constraints. An application that has written to one and
            -- waits for the other would fail as a deadlock after a second, so this attempt gives up earlier.
            IF EXISTS (SELECT FROM pg_catalog.pg_constraint k WHERE k.conrelid = pg_catalog.to_regclass(${outbox_text})
                    AND k.contype = 'c' AND pg_catalog.pg_get_constraintdef(k.oid) LIKE '%num_nonnulls%payload_binary%') THEN
                PERFORM pg_catalog.set_config('lock_timeout', '300ms', true);
                LOCK TABLE ${outbox}, ${command};
            END IF;
            PERFORM pg_catalog.set_config('lock_timeout', '2s', true);
            FOR file IN SELECT * FROM (VALUES
${files}
                    ) f (version, description, checksum, introduced_by, statements)
            LOOP
                -- Only a repeatable file is introduced by another one. Its version is the revision of the build.
                SELECT v.version, v.checksum INTO applied_version, applied_checksum FROM ${schema}.schema_version v
                    WHERE v.description = file.description AND (file.introduced_by IS NOT NULL OR v.version = file.version)
                    ORDER BY v.version DESC LIMIT 1;
                CONTINUE WHEN applied_checksum = file.checksum OR applied_version > file.version;
                IF applied_checksum IS NOT NULL AND file.introduced_by IS NULL THEN
                    RAISE EXCEPTION 'Tailrace''s version % (%) was applied with different content, so a modified build created this schema. Fix: run that build, or start with an empty schema',
                        file.version, file.description;
                END IF;
                -- If a file's functions are new to this schema, an existing one belongs to the application.
                EXECUTE CASE WHEN applied_checksum IS NULL AND NOT file.introduced_by = ANY (known_files)
                    THEN pg_catalog.regexp_replace(file.statements, '^( *CREATE) OR REPLACE', '\1', 'gn') ELSE file.statements END;
            END LOOP;
            EXIT;
        EXCEPTION WHEN lock_not_available OR deadlock_detected THEN
            IF attempt = ${max_attempts} THEN
                RAISE lock_not_available USING MESSAGE = 'Tailrace''s tables were in use during all attempts to upgrade them. '
                    'Fix: first run tailrace db migrate, which needs fewer locks at once, and names the sessions that hold them';
            ELSIF attempt % 10 = 1 THEN
                RAISE WARNING 'the upgrade of Tailrace''s tables is waiting for a lock, attempt % of ${max_attempts}', attempt;
            END IF;
            PERFORM pg_catalog.pg_sleep(1);
        END;
    END LOOP;
    PERFORM pg_catalog.set_config('lock_timeout', former_timeout, true);

    added_functions := (SELECT pg_catalog.string_agg(a.signature, ', ') FROM (
${added}) a (signature));
    IF heirs IS NOT NULL AND added_functions IS NOT NULL THEN
        EXECUTE 'GRANT EXECUTE ON FUNCTION ' || added_functions || ' TO ' || heirs;
    END IF;
    EXECUTE $tailrace_file$
${grants}$tailrace_file$;
    FOR advice IN
${backup_advice}    LOOP
        RAISE WARNING '%', advice;
    END LOOP;
END
$tailrace_script$;
