-- The trigger functions and the replica identity of the captured tables. Locks a table only if set_replica_identity changes it.

-- A role that may read the outbox needs no further grant. Other roles see no row.
CREATE OR REPLACE VIEW ${schema}.event_insert_time WITH (security_barrier) AS
    SELECT * FROM ${schema}.dated_event WHERE (SELECT pg_catalog.has_table_privilege(${outbox_text}::text, 'SELECT'));
GRANT SELECT ON ${schema}.event_insert_time TO PUBLIC;

-- An UPDATE that takes a row to another partition is a DELETE and an INSERT in the WAL, so the event would be published again.
CREATE OR REPLACE FUNCTION ${schema}.refuse_event_move() RETURNS trigger
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    bounds text := pg_get_partition_constraintdef(TG_RELID);
    stays boolean := true;
BEGIN
    IF bounds IS NOT NULL THEN
        EXECUTE format('SELECT %s FROM (SELECT ($1).*) event', bounds) INTO stays USING NEW;
    END IF;
    IF NOT stays THEN
        RAISE check_violation USING
            MESSAGE = format('event %s cannot leave partition %I, because it would be published again', OLD.id, TG_TABLE_NAME),
            HINT = 'Keep occurred_at within the bounds of the partition.';
    END IF;
    RETURN NEW;
END
$sql$;

-- Refuses the COPY of a restore into a table that a slot captures, because the engine would deliver the dump's old rows as new ones.
-- Every dump turns off row_security and check_function_bodies. The callers test these and the statement, because default privileges
-- can deny this function to an application. A full restore creates the triggers after the rows.
CREATE OR REPLACE FUNCTION ${schema}.refuse_restored_row(relation oid) RETURNS void
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF pg_trigger_depth() > 1 THEN
        RETURN;
    END IF;
    PERFORM FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid JOIN pg_replication_slots s ON s.slot_name = p.pubname
        WHERE r.prrelid = ${command_text}::regclass AND s.database = current_database();
    IF FOUND THEN
        RAISE object_not_in_prerequisite_state USING
            MESSAGE = format('a dump cannot be restored into %s, because Tailrace would deliver its rows as new ones', relation::regclass),
            HINT = 'Leave Tailrace''s tables out of a data-only dump, or restore the whole dump into an empty database. '
                'To deliver such rows on purpose, dump them with --inserts.';
    END IF;
END
$sql$;

-- Every business transaction runs the fill_ and check_ functions below, which explains their form:
-- * Each function and operator that is reached is set up again in each transaction. So a short test lets ordinary rows skip the rest.
-- * SET search_path is slow. Every function, operator and type MUST be qualified instead, because the caller chooses the path and the
--   check_ functions run as the owner. NULLIF, IN and BETWEEN would use the caller's operators.

-- ORMs list every column and send NULL for unset ones, or in Go and .NET the zero value of its type. The triggers replace both with
-- the defaults. An empty ordering_key stays, because its rows may need their order.
CREATE OR REPLACE FUNCTION ${schema}.fill_event() RETURNS trigger LANGUAGE plpgsql AS $sql$
BEGIN
    IF pg_catalog.current_setting('check_function_bodies') OPERATOR(pg_catalog.=) 'off' THEN
        IF pg_catalog.current_setting('row_security') OPERATOR(pg_catalog.=) 'off'
                AND pg_catalog.current_query() OPERATOR(pg_catalog.~) E'(^|\\n)COPY [^\\n]* FROM stdin;' THEN
            PERFORM ${schema}.refuse_restored_row(TG_RELID);
        END IF;
    END IF;
    -- Tells the Spring starter's SqlWrites which of its events the transaction writes in SQL. emit does the same. A shared function
    -- would need a grant to every role that may insert.
    IF pg_catalog.current_setting('tailrace.watched_events', true) OPERATOR(pg_catalog.<>) '' THEN
        PERFORM pg_catalog.set_config('tailrace.noted_events', pg_catalog.concat(notes,
                    pg_catalog.json_build_array(name, NEW.ordering_key, NEW.tenant_id, NEW.payload::pg_catalog.text), ','), true),
                CASE WHEN pg_catalog.octet_length(notes) OPERATOR(pg_catalog.>) 262144
                    THEN pg_catalog.set_config('tailrace.watched_events', '', true) END
            FROM pg_catalog.regexp_replace(NEW.event_name, '[.]v[0-9]+$', '') name,
                pg_catalog.current_setting('tailrace.noted_events', true) notes
            WHERE name OPERATOR(pg_catalog.=) ANY (pg_catalog.string_to_array(pg_catalog.current_setting('tailrace.watched_events'), ' '))
                AND pg_catalog.strpos(pg_catalog.current_query(), '/* tailrace-client */') OPERATOR(pg_catalog.=) 0;
    END IF;
    IF NEW.event_version OPERATOR(pg_catalog.=) 0 OR '' OPERATOR(pg_catalog.=) ANY (ARRAY[NEW.content_type,
            NEW.tenant_id, NEW.user_id, NEW.user_roles, NEW.correlation_id, NEW.causation_id, NEW.traceparent]) THEN
        NEW.event_version := CASE WHEN NEW.event_version OPERATOR(pg_catalog.<>) 0 THEN NEW.event_version END;
        NEW.content_type := CASE WHEN NEW.content_type OPERATOR(pg_catalog.<>) '' THEN NEW.content_type END;
        NEW.tenant_id := CASE WHEN NEW.tenant_id OPERATOR(pg_catalog.<>) '' THEN NEW.tenant_id END;
        NEW.user_id := CASE WHEN NEW.user_id OPERATOR(pg_catalog.<>) '' THEN NEW.user_id END;
        NEW.user_roles := CASE WHEN NEW.user_roles OPERATOR(pg_catalog.<>) '' THEN NEW.user_roles END;
        NEW.correlation_id := CASE WHEN NEW.correlation_id OPERATOR(pg_catalog.<>) '' THEN NEW.correlation_id END;
        NEW.causation_id := CASE WHEN NEW.causation_id OPERATOR(pg_catalog.<>) '' THEN NEW.causation_id END;
        NEW.traceparent := CASE WHEN NEW.traceparent OPERATOR(pg_catalog.<>) '' THEN NEW.traceparent END;
    END IF;
    IF NEW.id OPERATOR(pg_catalog.<>) '00000000-0000-0000-0000-000000000000' AND NEW.occurred_at IS NOT NULL AND NEW.payload_binary IS NULL THEN
        RETURN NEW;
    END IF;
    -- A received event keeps its id. Its header counts only under that id, so with another the row would be published as an own event.
    IF NEW.id IS NULL OR NEW.id OPERATOR(pg_catalog.=) '00000000-0000-0000-0000-000000000000'
            AND pg_catalog.strpos(pg_catalog.concat(NEW.headers), '"tailrace.received"') OPERATOR(pg_catalog.=) 0 THEN
        NEW.id := ${schema}.new_id();
    END IF;
    IF NEW.occurred_at IS NULL THEN
        NEW.occurred_at := pg_catalog.clock_timestamp();
    END IF;
    IF NEW.payload_binary IS NOT NULL THEN
        -- Some ORMs write an unset JSON field as JSON null.
        IF NEW.payload::pg_catalog.text OPERATOR(pg_catalog.=) 'null' THEN
            NEW.payload := NULL;
        END IF;
        -- The binary payload of such a row chooses its topic. A role with TRIGGER could replace this check anyway.
        IF NEW.event_name OPERATOR(pg_catalog.=) 'tailrace.debezium-row' THEN
            IF NOT pg_catalog.has_table_privilege(${outbox_text}::pg_catalog.text, 'TRIGGER') THEN
                RAISE insufficient_privilege USING MESSAGE = 'the event name tailrace.debezium-row is reserved for tailrace db move-in',
                    HINT = 'Insert into the table that was moved in.';
            END IF;
        END IF;
    END IF;
    RETURN NEW;
END
$sql$;

-- Applications have INSERT column by column. They may list the executor's columns, but only with initial values.
CREATE OR REPLACE FUNCTION ${schema}.fill_command() RETURNS trigger LANGUAGE plpgsql AS $sql$
BEGIN
    IF pg_catalog.current_setting('check_function_bodies') OPERATOR(pg_catalog.=) 'off' THEN
        IF pg_catalog.current_setting('row_security') OPERATOR(pg_catalog.=) 'off'
                AND pg_catalog.current_query() OPERATOR(pg_catalog.~) E'(^|\\n)COPY [^\\n]* FROM stdin;' THEN
            PERFORM ${schema}.refuse_restored_row(TG_RELID);
        END IF;
    END IF;
    IF '' OPERATOR(pg_catalog.=) ANY (ARRAY[NEW.dedup_key, NEW.content_type,
            NEW.tenant_id, NEW.user_id, NEW.user_roles, NEW.correlation_id, NEW.causation_id, NEW.traceparent]) THEN
        NEW.dedup_key := CASE WHEN NEW.dedup_key OPERATOR(pg_catalog.<>) '' THEN NEW.dedup_key END;
        NEW.content_type := CASE WHEN NEW.content_type OPERATOR(pg_catalog.<>) '' THEN NEW.content_type END;
        NEW.tenant_id := CASE WHEN NEW.tenant_id OPERATOR(pg_catalog.<>) '' THEN NEW.tenant_id END;
        NEW.user_id := CASE WHEN NEW.user_id OPERATOR(pg_catalog.<>) '' THEN NEW.user_id END;
        NEW.user_roles := CASE WHEN NEW.user_roles OPERATOR(pg_catalog.<>) '' THEN NEW.user_roles END;
        NEW.correlation_id := CASE WHEN NEW.correlation_id OPERATOR(pg_catalog.<>) '' THEN NEW.correlation_id END;
        NEW.causation_id := CASE WHEN NEW.causation_id OPERATOR(pg_catalog.<>) '' THEN NEW.causation_id END;
        NEW.traceparent := CASE WHEN NEW.traceparent OPERATOR(pg_catalog.<>) '' THEN NEW.traceparent END;
    END IF;
    IF NEW.id OPERATOR(pg_catalog.<>) '00000000-0000-0000-0000-000000000000' AND NEW.run_at OPERATOR(pg_catalog.<>) '0001-01-01 00:00:00+00'
        AND NEW.created_at IS NOT NULL AND (NEW.payload IS NULL OR NEW.payload_binary IS NULL)
        AND NEW.status OPERATOR(pg_catalog.=) 'PENDING' AND (NEW.turn OPERATOR(pg_catalog.|) NEW.attempts) OPERATOR(pg_catalog.=) 0 AND NOT NEW.halts
        AND NEW.place IS NULL AND NEW.claim_token IS NULL AND coalesce(NEW.hold, NEW.last_error, NEW.reason) IS NULL
        AND coalesce(NEW.not_before, NEW.claimed_until, NEW.first_failed_at, NEW.failed_at, NEW.announced_at, NEW.completed_at) IS NULL
    THEN
        IF NOT pg_catalog.has_table_privilege(TG_RELID, 'INSERT, UPDATE') THEN
            NEW.created_at := pg_catalog.clock_timestamp();
        END IF;
        RETURN NEW;
    END IF;
    IF NEW.id IS NULL OR NEW.id OPERATOR(pg_catalog.=) '00000000-0000-0000-0000-000000000000' THEN
        NEW.id := ${schema}.new_id();
    END IF;
    NEW.run_at := CASE WHEN NEW.run_at OPERATOR(pg_catalog.<>) '0001-01-01 00:00:00+00' THEN NEW.run_at ELSE pg_catalog.now() END;
    NEW.status := CASE WHEN NEW.status OPERATOR(pg_catalog.<>) '' THEN NEW.status ELSE 'PENDING' END;
    NEW.turn := coalesce(NEW.turn, 0);
    NEW.attempts := coalesce(NEW.attempts, 0);
    NEW.halts := coalesce(NEW.halts, false);
    IF NEW.payload_binary IS NOT NULL AND NEW.payload::pg_catalog.text OPERATOR(pg_catalog.=) 'null' THEN
        NEW.payload := NULL;
    END IF;
    IF pg_catalog.has_table_privilege(TG_RELID, 'INSERT, UPDATE') THEN
        NEW.created_at := coalesce(NEW.created_at, pg_catalog.clock_timestamp());
        RETURN NEW;
    END IF;
    IF NEW.status OPERATOR(pg_catalog.<>) 'PENDING' OR (NEW.turn OPERATOR(pg_catalog.|) NEW.attempts) OPERATOR(pg_catalog.<>) 0 OR NEW.halts
        OR pg_catalog.concat(NEW.place, NEW.not_before, NEW.hold, NEW.claim_token, NEW.claimed_until, NEW.last_error,
            NEW.first_failed_at, NEW.failed_at, NEW.reason, NEW.announced_at, NEW.completed_at) OPERATOR(pg_catalog.<>) ''
    THEN
        RAISE insufficient_privilege USING
            MESSAGE = pg_catalog.format('permission denied for table %I: only the executor sets the state of a command', TG_TABLE_NAME),
            HINT = 'Omit status and the columns after it, or write DEFAULT or NULL. To delay a command, set run_at.';
    END IF;
    NEW.hold := NULL;
    NEW.last_error := NULL;
    NEW.reason := NULL;
    NEW.created_at := pg_catalog.clock_timestamp();
    RETURN NEW;
END
$sql$;

-- The check_ functions take the place of CHECK constraints and of a trigger's WHEN, which PostgreSQL parses anew for each statement.
-- Their test reads only the stored sizes. Values of 64 KiB cannot decompress to the limit of a row.
CREATE OR REPLACE FUNCTION ${schema}.check_event() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $sql$
BEGIN
    IF NEW.payload IS NOT NULL AND NEW.payload_binary IS NOT NULL
        OR greatest(pg_catalog.pg_column_size(NEW.payload), pg_catalog.pg_column_size(NEW.payload_binary),
            pg_catalog.pg_column_size(NEW.headers)) OPERATOR(pg_catalog.>) 65536
        OR greatest(pg_catalog.octet_length(NEW.event_name), pg_catalog.octet_length(NEW.ordering_key),
            pg_catalog.octet_length(NEW.user_roles)) OPERATOR(pg_catalog.>) 512
        OR greatest(pg_catalog.octet_length(NEW.content_type), pg_catalog.octet_length(NEW.tenant_id),
            pg_catalog.octet_length(NEW.user_id), pg_catalog.octet_length(NEW.correlation_id),
            pg_catalog.octet_length(NEW.causation_id), pg_catalog.octet_length(NEW.traceparent)) OPERATOR(pg_catalog.>) 64
    THEN
        PERFORM ${schema}.check_row(NEW, NEW.event_name, NULL, ${outbox_name_text}, TG_TABLE_SCHEMA, TG_TABLE_NAME);
    END IF;
    IF NEW.occurred_at OPERATOR(pg_catalog.<) pg_catalog.statement_timestamp()
        OR NEW.occurred_at OPERATOR(pg_catalog.>) pg_catalog.clock_timestamp()
    THEN
        -- A subscriber gets the insert times from its publisher.
        IF (NEW.occurred_at OPERATOR(pg_catalog.<) (pg_catalog.statement_timestamp() OPERATOR(pg_catalog.-) interval '1 second')
                OR NEW.occurred_at OPERATOR(pg_catalog.>) (pg_catalog.clock_timestamp() OPERATOR(pg_catalog.+) interval '1 second'))
            AND TG_OP OPERATOR(pg_catalog.=) 'INSERT'
            AND pg_catalog.current_setting('session_replication_role') OPERATOR(pg_catalog.<>) 'replica'
        THEN
            INSERT INTO ${schema}.dated_event VALUES (NEW.id, NEW.occurred_at, pg_catalog.clock_timestamp());
        END IF;
    END IF;
    RETURN NULL;
END
$sql$;

-- A command that has a place or has ended may have any size, so that one from before V012 can still run.
CREATE OR REPLACE FUNCTION ${schema}.check_command() RETURNS trigger LANGUAGE plpgsql SECURITY DEFINER AS $sql$
BEGIN
    IF NEW.payload IS NOT NULL AND NEW.payload_binary IS NOT NULL OR NEW.max_attempts OPERATOR(pg_catalog.<) 1
        OR greatest(pg_catalog.pg_column_size(NEW.payload), pg_catalog.pg_column_size(NEW.payload_binary),
            pg_catalog.pg_column_size(NEW.headers)) OPERATOR(pg_catalog.>) 65536
        OR greatest(pg_catalog.octet_length(NEW.command_name), pg_catalog.octet_length(NEW.ordering_key),
            pg_catalog.octet_length(NEW.user_roles)) OPERATOR(pg_catalog.>) 512
        OR greatest(pg_catalog.octet_length(NEW.content_type), pg_catalog.octet_length(NEW.tenant_id),
            pg_catalog.octet_length(NEW.user_id), pg_catalog.octet_length(NEW.correlation_id),
            pg_catalog.octet_length(NEW.causation_id), pg_catalog.octet_length(NEW.traceparent)) OPERATOR(pg_catalog.>) 64
    THEN
        PERFORM ${schema}.check_row(NEW,
            CASE WHEN NEW.place IS NULL AND NEW.status OPERATOR(pg_catalog.=) 'PENDING' THEN NEW.command_name END,
            NEW.max_attempts, ${command_name_text}, TG_TABLE_SCHEMA, TG_TABLE_NAME);
    END IF;
    RETURN NULL;
END
$sql$;

-- PostgreSQL refuses UPDATE and DELETE on a table without a replica identity once any publication publishes them, and the captured
-- tables have no primary key. A new partition does not inherit the setting, so migrations and executors call this again. Returns the
-- changed tables. A migration makes the index on id the identity of commands. It stays so unless that index is dropped, or another
-- tool publishes their changes with a row filter, which may need any column.
-- The identity is set before a publication needs it, or cancel_command would fail in applications' transactions until then. An event
-- trigger could cover new partitions, but only a superuser can create one.
-- Exactly the tables with FULL get the trigger of R__subscribers.sql. A partition does not inherit a statement trigger either.
-- Locks: each changed table, exclusively.
CREATE OR REPLACE FUNCTION ${schema}.set_replica_identity() RETURNS SETOF text
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $sql$
DECLARE
    name text;
    change text;
    captured oid[] := ARRAY(SELECT c.oid FROM pg_class c
        WHERE c.oid IN (SELECT t.relid FROM pg_partition_tree(${outbox_text}) t
                UNION VALUES (${outbox_text}::regclass), (${command_text}::regclass))
            AND c.relkind IN ('r', 'p') AND pg_has_role(c.relowner, 'USAGE'));
BEGIN
    FOR name IN SELECT c.oid::regclass::text FROM pg_class c
            WHERE c.oid = ANY (captured)
                AND (c.relreplident IN ('d', 'n') OR c.relreplident = 'i' AND (
                    NOT EXISTS (SELECT FROM pg_index i WHERE i.indrelid = c.oid AND i.indisreplident)
                    OR EXISTS (SELECT FROM pg_publication_rel r JOIN pg_publication p ON p.oid = r.prpubid
                        WHERE r.prrelid = c.oid AND r.prqual IS NOT NULL AND (p.pubupdate OR p.pubdelete))))
            ORDER BY c.relispartition, c.oid
    LOOP
        EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', name);
        RETURN NEXT name;
    END LOOP;
    FOR change IN SELECT format(CASE c.relreplident
                WHEN 'f' THEN 'CREATE OR REPLACE TRIGGER tailrace_signal BEFORE UPDATE OR DELETE ON %s EXECUTE FUNCTION %I.signal_subscribers()'
                ELSE 'DROP TRIGGER tailrace_signal ON %s' END, c.oid::regclass, ${schema_text})
            FROM pg_class c LEFT JOIN pg_trigger t ON t.tgrelid = c.oid AND t.tgname = 'tailrace_signal'
            WHERE c.oid = ANY (captured) AND (c.relreplident = 'f') <> coalesce(t.tgenabled IN ('O', 'A'), false)
            ORDER BY c.relispartition, c.oid
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;

DO $sql$
DECLARE
    executor text;
BEGIN
    PERFORM ${schema}.set_replica_identity();
    FOR executor IN
        SELECT CASE a.grantee WHEN 0 THEN 'PUBLIC' ELSE a.grantee::regrole::text END
          FROM pg_catalog.pg_class c, pg_catalog.aclexplode(c.relacl) a
         WHERE c.oid = ${outbox_text}::regclass AND a.privilege_type IN ('UPDATE', 'DELETE')
    LOOP
        EXECUTE pg_catalog.format('GRANT EXECUTE ON FUNCTION %I.set_replica_identity() TO %s', ${schema_text}, executor);
        EXECUTE pg_catalog.format('GRANT SELECT, DELETE ON %I.dated_event TO %s', ${schema_text}, executor);
    END LOOP;
END
$sql$;

-- If an administrator runs the upgrade, the owner of the functions must still be able to write the table and replace the view.
DO $sql$
DECLARE
    change text;
BEGIN
    FOR change IN SELECT pg_catalog.format('ALTER TABLE %s OWNER TO %s', c.oid::regclass, f.proowner::regrole)
            FROM pg_catalog.pg_proc f JOIN pg_catalog.pg_class c ON c.relnamespace = f.pronamespace AND c.relowner <> f.proowner
            WHERE f.oid = pg_catalog.format('%I.new_id()', ${schema_text})::regprocedure
                AND c.relname IN ('dated_event', 'event_insert_time')
    LOOP
        EXECUTE change;
    END LOOP;
END
$sql$;
