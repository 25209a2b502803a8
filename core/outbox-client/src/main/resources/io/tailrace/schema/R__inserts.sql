-- Triggers and replica identity of the captured tables. Locks a table only if one of them is missing.

-- A role that may read the outbox needs no further grant. Other roles see no row.
CREATE OR REPLACE VIEW ${schema}.event_insert_time WITH (security_barrier) AS
    SELECT * FROM ${schema}.dated_event WHERE (SELECT pg_catalog.has_table_privilege(${outbox_text}::text, 'SELECT'));
GRANT SELECT ON ${schema}.event_insert_time TO PUBLIC;

CREATE OR REPLACE FUNCTION ${schema}.record_insert_time() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    INSERT INTO ${schema}.dated_event VALUES (NEW.id, NEW.occurred_at, clock_timestamp());
    RETURN NULL;
END
$sql$;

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

-- ORMs list every column and send NULL for unset ones. The triggers replace those with the defaults.
CREATE OR REPLACE FUNCTION ${schema}.fill_event() RETURNS trigger
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF NEW.id IS NULL THEN
        NEW.id := ${schema}.new_id();
    END IF;
    NEW.occurred_at := coalesce(NEW.occurred_at, clock_timestamp());
    -- Some ORMs write an unset JSON field as JSON null.
    IF NEW.payload_binary IS NOT NULL THEN
        NEW.payload := nullif(NEW.payload::text, 'null');
        -- The binary payload of such a row chooses its topic. A role with TRIGGER could replace this check anyway.
        IF NEW.event_name = 'tailrace.debezium-row' THEN
            IF NOT has_table_privilege(${outbox_text}::text, 'TRIGGER') THEN
                RAISE insufficient_privilege USING MESSAGE = 'the event name tailrace.debezium-row is reserved for tailrace db move-in',
                    HINT = 'Insert into the table that was moved in.';
            END IF;
        END IF;
    END IF;
    RETURN NEW;
END
$sql$;

-- Applications have INSERT column by column. They may list the executor's columns, but only with initial values.
CREATE OR REPLACE FUNCTION ${schema}.fill_command() RETURNS trigger
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF NEW.id IS NULL THEN
        NEW.id := ${schema}.new_id();
    END IF;
    NEW.run_at := coalesce(NEW.run_at, now());
    NEW.status := coalesce(nullif(NEW.status, ''), 'PENDING');
    NEW.turn := coalesce(NEW.turn, 0);
    NEW.attempts := coalesce(NEW.attempts, 0);
    NEW.halts := coalesce(NEW.halts, false);
    IF NEW.payload_binary IS NOT NULL THEN
        NEW.payload := nullif(NEW.payload::text, 'null');
    END IF;
    IF has_table_privilege(TG_RELID, 'INSERT, UPDATE') THEN
        NEW.created_at := coalesce(NEW.created_at, clock_timestamp());
        RETURN NEW;
    END IF;
    IF NEW.status <> 'PENDING' OR NEW.turn <> 0 OR NEW.attempts <> 0 OR NEW.halts OR concat(NEW.place, NEW.not_before, NEW.hold,
            NEW.claim_token, NEW.claimed_until, NEW.last_error, NEW.first_failed_at, NEW.failed_at, NEW.reason, NEW.announced_at,
            NEW.completed_at) <> '' THEN
        RAISE insufficient_privilege USING
            MESSAGE = format('permission denied for table %I: only the executor sets the state of a command', TG_TABLE_NAME),
            HINT = 'Omit status and the columns after it, or write DEFAULT or NULL. To delay a command, set run_at.';
    END IF;
    NEW.hold := NULL;
    NEW.last_error := NULL;
    NEW.reason := NULL;
    NEW.created_at := clock_timestamp();
    RETURN NEW;
END
$sql$;

-- PostgreSQL refuses UPDATE and DELETE on a table without a replica identity once any publication publishes them, and the captured
-- tables have no key. A new partition does not inherit the setting, so migrations and executors call this again. Returns the changed
-- tables.
-- The identity is set before a publication needs it, or cancel_command would fail in applications' transactions until then. An event
-- trigger could cover new partitions, but only a superuser can create one.
-- Locks: each changed table, exclusively.
CREATE OR REPLACE FUNCTION ${schema}.set_replica_identity() RETURNS SETOF text
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp SET lock_timeout = '2s' AS $sql$
DECLARE
    name text;
BEGIN
    FOR name IN SELECT c.oid::regclass::text FROM pg_class c
            WHERE c.oid IN (SELECT t.relid FROM pg_partition_tree(${outbox_text}) t
                    UNION VALUES (${outbox_text}::regclass), (${command_text}::regclass))
                AND c.relkind IN ('r', 'p') AND c.relreplident IN ('d', 'n') AND pg_has_role(c.relowner, 'USAGE')
            ORDER BY c.relispartition, c.oid
    LOOP
        EXECUTE format('ALTER TABLE %s REPLICA IDENTITY FULL', name);
        RETURN NEXT name;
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

-- To change the definition of a trigger, also drop it in a versioned migration.
DO $sql$
BEGIN
    IF NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = ${outbox_text}::regclass AND tgname = 'record_insert_time') THEN
        -- AFTER, so that a row that ON CONFLICT skips is not recorded.
        CREATE OR REPLACE TRIGGER record_insert_time AFTER INSERT ON ${outbox} FOR EACH ROW
            WHEN (NEW.occurred_at NOT BETWEEN statement_timestamp() - interval '1 second' AND clock_timestamp() + interval '1 second')
            EXECUTE FUNCTION ${schema}.record_insert_time();
    END IF;
    IF NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = ${outbox_text}::regclass AND tgname = 'fill_event') THEN
        CREATE OR REPLACE TRIGGER fill_event BEFORE INSERT ON ${outbox} FOR EACH ROW EXECUTE FUNCTION ${schema}.fill_event();
    END IF;
    IF NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = ${outbox_text}::regclass AND tgname = 'refuse_event_move') THEN
        CREATE OR REPLACE TRIGGER refuse_event_move BEFORE UPDATE OF occurred_at ON ${outbox} FOR EACH ROW
            EXECUTE FUNCTION ${schema}.refuse_event_move();
    END IF;
    IF NOT EXISTS (SELECT FROM pg_catalog.pg_trigger WHERE tgrelid = ${command_text}::regclass AND tgname = 'fill_command') THEN
        CREATE TRIGGER fill_command BEFORE INSERT ON ${command} FOR EACH ROW EXECUTE FUNCTION ${schema}.fill_command();
    END IF;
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
