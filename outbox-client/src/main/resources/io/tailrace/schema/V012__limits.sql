-- What comes in has a size that the capture can hold, and the limit of a message is the database's, not its sender's.

-- One row is one message of the log, and whoever reads it holds it in memory several times: one that is too large would stop the capture of
-- all. Counted as the log has it, where a binary payload takes two characters a byte. NOT VALID: no row that is there is read. Nor is one in the way:
-- a command that is larger can be run and stamped, and only not be put off before it ever ran.
ALTER TABLE ${outbox} ADD CONSTRAINT row_size_check CHECK (
    octet_length(event_name) + coalesce(octet_length(headers::text), 0) + coalesce(octet_length(payload::text), 0)
        + 2::bigint * coalesce(octet_length(payload_binary), 0) <= 67108864) NOT VALID;
ALTER TABLE ${command} ADD CONSTRAINT row_size_check CHECK (
    octet_length(command_name) + coalesce(octet_length(headers::text), 0) + coalesce(octet_length(payload::text), 0)
        + 2::bigint * coalesce(octet_length(payload_binary), 0) <= 67108864
    OR place IS NOT NULL OR status <> 'PENDING') NOT VALID;

-- A plain table that never had a row has nothing to be read. The release before this one makes a partition only of a table without such a mark. A
-- partitioned table has no size of its own, whatever its partitions hold: to be read, they would all be locked for as long as that takes.
DO $sql$
BEGIN
    IF (SELECT relkind = 'r' AND pg_catalog.pg_relation_size(oid) = 0 FROM pg_catalog.pg_class WHERE oid = ${outbox_text}::regclass) THEN
        ALTER TABLE ${outbox} VALIDATE CONSTRAINT row_size_check;
    END IF;
    IF (SELECT relkind = 'r' AND pg_catalog.pg_relation_size(oid) = 0 FROM pg_catalog.pg_class WHERE oid = ${command_text}::regclass) THEN
        ALTER TABLE ${command} VALIDATE CONSTRAINT row_size_check;
    END IF;
END
$sql$;

-- Clean-up and recovery go by the time of the insert. That is occurred_at, except for the events in this table. It is no column of the
-- outbox, because COPY, ATTACH PARTITION and SELECT * depend on the list of columns. It has no key, because events may share an id.
CREATE TABLE ${schema}.dated_event (
    id          uuid NOT NULL,
    occurred_at timestamptz NOT NULL,
    inserted_at timestamptz NOT NULL
);
CREATE INDEX ON ${schema}.dated_event (id);
ALTER TABLE ${schema}.dated_event REPLICA IDENTITY FULL;

-- A role that may read the outbox needs no further grant. Other roles see no row.
CREATE VIEW ${schema}.event_insert_time WITH (security_barrier) AS
    SELECT * FROM ${schema}.dated_event WHERE (SELECT pg_catalog.has_table_privilege(${outbox_text}::text, 'SELECT'));
GRANT SELECT ON ${schema}.event_insert_time TO PUBLIC;

CREATE FUNCTION ${schema}.record_insert_time() RETURNS trigger
    LANGUAGE plpgsql SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    INSERT INTO ${schema}.dated_event VALUES (NEW.id, NEW.occurred_at, clock_timestamp());
    RETURN NULL;
END
$sql$;
REVOKE ALL ON FUNCTION ${schema}.record_insert_time() FROM PUBLIC;
-- AFTER, so that a row that ON CONFLICT skips is not recorded.
CREATE TRIGGER record_insert_time AFTER INSERT ON ${outbox} FOR EACH ROW
    WHEN (NEW.occurred_at NOT BETWEEN statement_timestamp() - interval '1 second' AND clock_timestamp() + interval '1 second')
    EXECUTE FUNCTION ${schema}.record_insert_time();

-- ORMs list every column and send NULL for those that the application did not set. The triggers put the defaults in their place.
CREATE FUNCTION ${schema}.fill_event() RETURNS trigger
    LANGUAGE plpgsql SET search_path = pg_catalog, pg_temp AS $sql$
BEGIN
    IF NEW.id IS NULL THEN
        NEW.id := ${schema}.new_id();
    END IF;
    NEW.occurred_at := coalesce(NEW.occurred_at, clock_timestamp());
    -- Some ORMs write an unset JSON field as JSON null.
    IF NEW.payload_binary IS NOT NULL THEN
        NEW.payload := nullif(NEW.payload::text, 'null');
    END IF;
    RETURN NEW;
END
$sql$;
CREATE TRIGGER fill_event BEFORE INSERT ON ${outbox} FOR EACH ROW EXECUTE FUNCTION ${schema}.fill_event();

-- Applications have INSERT column by column. They may list the executor's columns, but only with initial values.
CREATE FUNCTION ${schema}.fill_command() RETURNS trigger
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
CREATE TRIGGER fill_command BEFORE INSERT ON ${command} FOR EACH ROW EXECUTE FUNCTION ${schema}.fill_command();

-- PostgreSQL refuses UPDATE and DELETE on a table without a replica identity once any publication publishes them, and the captured
-- tables have no key. A new partition does not inherit the setting, so migrations and executors call this again. Returns the changed tables.
-- Locks: each changed table, exclusively.
CREATE FUNCTION ${schema}.set_replica_identity() RETURNS SETOF text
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
REVOKE ALL ON FUNCTION ${schema}.set_replica_identity() FROM PUBLIC;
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

-- Both are written by the engine. max_record_bytes: the largest record that the raw topics accept. refusal: why the log of this copy of
-- the database does not continue the position in Kafka; a recovery clears it.
ALTER TABLE ${schema}.source ADD COLUMN max_record_bytes integer, ADD COLUMN refusal text;

-- Writes one event and returns its id, which is ce_id of every record of it. Takes what a row of the outbox takes, and refuses what
-- that would refuse.
--
-- The content of the message is, in UTF-8 but for a binary payload,
--     v1 <lengths>;<values>
-- with the lengths in bytes of the fifteen values in the order below, parted by commas, '-' for null, and the values one after the
-- other: schema, id, event_name, event_version, ordering_key, content_type, headers, tenant_id, user_id, user_roles, correlation_id,
-- causation_id, traceparent, payload, payload_binary. The schema says whose it is: every reader of this database hears it.
--
-- A message too large for its topic would lose its payload, as there is no row that keeps it; so it is refused here. Most bytes of a
-- message: the setting tailrace.max_message_bytes of the database, else 960 KiB, which is what topics of 1 MiB take in any case. A session or a
-- role may lower it for itself, and not raise it. The record must also fit source.max_record_bytes.
CREATE OR REPLACE FUNCTION ${schema}.emit(
        event_name text, ordering_key text DEFAULT NULL, payload json DEFAULT NULL, payload_binary bytea DEFAULT NULL,
        content_type text DEFAULT NULL, headers json DEFAULT NULL, event_version integer DEFAULT NULL,
        tenant_id text DEFAULT NULL, user_id text DEFAULT NULL, user_roles text DEFAULT NULL,
        correlation_id text DEFAULT NULL, causation_id text DEFAULT NULL, traceparent text DEFAULT NULL, id uuid DEFAULT NULL)
    RETURNS uuid
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    made uuid := coalesce(emit.id, ${schema}.new_id());
    head text;
    lsn pg_lsn;
    bytes bigint;
    own bigint := nullif(current_setting('tailrace.max_message_bytes', true), '')::bigint;
    most bigint;
BEGIN
    IF event_name IS NULL THEN
        RAISE not_null_violation USING MESSAGE = 'emit: event_name is null';
    ELSIF num_nonnulls(payload, payload_binary) > 1 THEN
        RAISE check_violation USING MESSAGE = 'emit: payload and payload_binary are both given';
    ELSIF greatest(length(ordering_key) - 512, length(content_type) - 255, length(tenant_id) - 64, length(user_id) - 64,
            length(user_roles) - 512, length(correlation_id) - 64, length(causation_id) - 64, length(traceparent) - 128) > 0 THEN
        RAISE check_violation USING MESSAGE = 'emit: too long: ' || concat_ws(', ',
            CASE WHEN length(ordering_key) > 512 THEN 'ordering_key, at most 512 characters' END,
            CASE WHEN length(content_type) > 255 THEN 'content_type, at most 255' END,
            CASE WHEN length(tenant_id) > 64 THEN 'tenant_id, at most 64' END,
            CASE WHEN length(user_id) > 64 THEN 'user_id, at most 64' END,
            CASE WHEN length(user_roles) > 512 THEN 'user_roles, at most 512' END,
            CASE WHEN length(correlation_id) > 64 THEN 'correlation_id, at most 64' END,
            CASE WHEN length(causation_id) > 64 THEN 'causation_id, at most 64' END,
            CASE WHEN length(traceparent) > 128 THEN 'traceparent, at most 128' END);
    END IF;
    head := 'v1 ' || array_to_string(ARRAY[
            octet_length(${schema_text}::text), 36, octet_length(event_name), length(event_version::text), octet_length(ordering_key),
            octet_length(content_type), octet_length(headers::text), octet_length(tenant_id), octet_length(user_id),
            octet_length(user_roles), octet_length(correlation_id), octet_length(causation_id), octet_length(traceparent),
            octet_length(payload::text), octet_length(payload_binary)], ',', '-') || ';'
        || concat(${schema_text}, made, event_name, event_version, ordering_key, content_type, headers, tenant_id, user_id,
            user_roles, correlation_id, causation_id, traceparent);
    bytes := octet_length(head) + coalesce(octet_length(payload::text), octet_length(payload_binary), 0);
    -- Every topic takes 8 KiB: most messages need not look further.
    IF bytes > least(own, 8192) THEN
        SELECT split_part(u.setting, '=', 2)::bigint INTO most
            FROM pg_db_role_setting s, unnest(s.setconfig) AS u (setting)
            WHERE s.setrole = 0 AND s.setdatabase IN (0, (SELECT d.oid FROM pg_database d WHERE d.datname = current_database()))
                AND u.setting LIKE 'tailrace.max\_message\_bytes=%'
            ORDER BY s.setdatabase DESC LIMIT 1;
        most := least(own, coalesce(most, 983040));
        IF bytes > most THEN
            RAISE program_limit_exceeded USING
                MESSAGE = format('emit: the message takes %s bytes, at most %s are allowed', bytes, most),
                HINT = 'Run ALTER DATABASE … SET tailrace.max_message_bytes = … (topics.max-message-bytes less 64 KiB), or insert a row instead.';
        END IF;
        -- An upper bound of the engine's measure: the key twice, header names three times, and the engine's own headers.
        bytes := bytes + coalesce(octet_length(ordering_key), 0) + 2 * coalesce(octet_length(headers::text), 0) + 3072;
        SELECT s.max_record_bytes INTO most FROM ${schema}.source s;
        IF bytes > most THEN
            RAISE program_limit_exceeded USING
                MESSAGE = format('emit: the record takes up to %s bytes, the raw topic accepts %s', bytes, most),
                HINT = 'Raise topics.max-message-bytes and restart the engine, or insert a row instead.';
        END IF;
    END IF;
    -- An assignment, not PERFORM: it is evaluated without a query around it.
    IF payload_binary IS NULL THEN
        lsn := pg_logical_emit_message(true, 'tailrace.outbox', concat(head, payload));
    ELSE
        lsn := pg_logical_emit_message(true, 'tailrace.outbox', convert_to(head, 'UTF8') || payload_binary);
    END IF;
    RETURN made;
END
$sql$;
