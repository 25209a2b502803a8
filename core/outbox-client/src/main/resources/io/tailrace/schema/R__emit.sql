-- Events without a row: transactional WAL messages. They cannot be queried or published again.

-- Writes one event and returns its id. Accepts the same values as the outbox table.
-- SECURITY DEFINER, because it signs the message, and so that pg_logical_emit_message can be revoked from PUBLIC.
--
-- The message is "v1 <lengths>;<values>", in UTF-8 except for a binary payload. Lengths are in bytes and separated by commas, with
-- '-' for null. The values follow without separators: schema, id, event_name, event_version, ordering_key, content_type, headers,
-- tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent, payload, payload_binary. Every engine on this database
-- receives the message and filters by schema. record_send is not used, because its output depends on the client's encoding.
--
-- A message too large for its topic would lose its payload, so it is refused. The limit is the database's setting
-- tailrace.max_message_bytes, by default 960 KiB for topics of 1 MiB. A session or role can only lower it. The record must also fit
-- source.max_record_bytes.
CREATE OR REPLACE FUNCTION ${schema}.emit(
        event_name text, ordering_key text DEFAULT NULL, payload json DEFAULT NULL, payload_binary bytea DEFAULT NULL,
        content_type text DEFAULT NULL, headers json DEFAULT NULL, event_version integer DEFAULT NULL,
        tenant_id text DEFAULT NULL, user_id text DEFAULT NULL, user_roles text DEFAULT NULL,
        correlation_id text DEFAULT NULL, causation_id text DEFAULT NULL, traceparent text DEFAULT NULL, id uuid DEFAULT NULL)
    RETURNS uuid
    LANGUAGE plpgsql VOLATILE SECURITY DEFINER SET search_path = pg_catalog, pg_temp AS $sql$
DECLARE
    made uuid := coalesce(nullif(emit.id, '00000000-0000-0000-0000-000000000000'), ${schema}.new_id());
    head text;
    lsn pg_lsn;
    bytes bigint;
    own bigint := nullif(current_setting('tailrace.max_message_bytes', true), '')::bigint;
    most bigint;
    maybe_stale boolean;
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
    -- Zero values count as NULL, as in fill_event.
    IF event_version = 0 OR '' = ANY (ARRAY[content_type, tenant_id, user_id, user_roles, correlation_id, causation_id, traceparent]) THEN
        event_version := nullif(event_version, 0);
        content_type := nullif(content_type, '');
        tenant_id := nullif(tenant_id, '');
        user_id := nullif(user_id, '');
        user_roles := nullif(user_roles, '');
        correlation_id := nullif(correlation_id, '');
        causation_id := nullif(causation_id, '');
        traceparent := nullif(traceparent, '');
    END IF;
    head := 'v1 ' || array_to_string(ARRAY[
            octet_length(${schema_text}::text), 36, octet_length(event_name), length(event_version::text), octet_length(ordering_key),
            octet_length(content_type), octet_length(headers::text), octet_length(tenant_id), octet_length(user_id),
            octet_length(user_roles), octet_length(correlation_id), octet_length(causation_id), octet_length(traceparent),
            octet_length(payload::text), octet_length(payload_binary)], ',', '-') || ';'
        || concat(${schema_text}, made, event_name, event_version, ordering_key, content_type, headers, tenant_id, user_id,
            user_roles, correlation_id, causation_id, traceparent);
    bytes := octet_length(head) + coalesce(octet_length(payload::text), octet_length(payload_binary), 0);
    -- Every topic accepts 8 KiB, so most messages skip these queries.
    IF bytes > least(own, 8192) THEN
        SELECT split_part(u.setting, '=', 2)::bigint INTO most
            FROM pg_db_role_setting s, unnest(s.setconfig) AS u (setting)
            WHERE s.setrole = 0 AND s.setdatabase IN (0, (SELECT d.oid FROM pg_database d WHERE d.datname = current_database()))
                AND u.setting LIKE 'tailrace.max\_message\_bytes=%'
            ORDER BY s.setdatabase DESC LIMIT 1;
        most := least(own, coalesce(most, 983040));
        IF bytes > most THEN
            RAISE program_limit_exceeded USING
                MESSAGE = format('emit: the message has %s bytes, at most %s are allowed', bytes, most),
                HINT = 'Run ALTER DATABASE … SET tailrace.max_message_bytes = … (topics.max-message-bytes less 64 KiB), or insert a row instead.';
        END IF;
        -- An upper bound of the engine's measure: the key twice, header names three times, and the engine's own headers.
        bytes := bytes + coalesce(octet_length(ordering_key), 0) + 2 * coalesce(octet_length(headers::text), 0) + 3072;
        SELECT s.max_record_bytes, s.xmax <> '0' INTO most, maybe_stale FROM ${schema}.source s;
        -- The limit may have been lowered after the caller's snapshot, though never to 32 KiB. The lock then fails with 40001.
        IF maybe_stale AND bytes > 32768 AND current_setting('transaction_isolation') <> 'read committed' THEN
            PERFORM FROM ${schema}.source FOR SHARE;
        END IF;
        IF bytes > most THEN
            RAISE program_limit_exceeded USING
                MESSAGE = format('emit: the record needs up to %s bytes, the raw topic accepts %s', bytes, most),
                HINT = 'Raise topics.max-message-bytes and start the engine with it, or insert a row instead.';
        END IF;
    END IF;
    -- See fill_event.
    IF current_setting('tailrace.watched_events', true) <> '' THEN
        PERFORM set_config('tailrace.noted_events', concat(notes, json_build_array(name, ordering_key, tenant_id, payload::text), ','), true),
                CASE WHEN octet_length(notes) > 262144 THEN set_config('tailrace.watched_events', '', true) END
            FROM regexp_replace(event_name, '[.]v[0-9]+$', '') name, current_setting('tailrace.noted_events', true) notes
            WHERE name = ANY (string_to_array(current_setting('tailrace.watched_events'), ' '))
                AND strpos(current_query(), '/* tailrace-client */') = 0;
    END IF;
    -- An assignment is cheaper than PERFORM, which runs a query.
    IF payload_binary IS NULL THEN
        lsn := ${schema}.write_message('tailrace.outbox', convert_to(concat(head, payload), 'UTF8'));
    ELSE
        lsn := ${schema}.write_message('tailrace.outbox', convert_to(head, 'UTF8') || payload_binary);
    END IF;
    RETURN made;
END
$sql$;
