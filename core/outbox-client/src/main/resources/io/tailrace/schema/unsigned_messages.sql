-- Stops the upgrade of an installation that accepts unsigned messages only because it is older than the signatures.
DO $sql$
DECLARE
    signed_since timestamptz;
BEGIN
    SELECT v.applied_at INTO signed_since FROM ${schema}.schema_version v WHERE v.description = 'message_key';
    -- An adopted copy has a new source row, so its first file shows its age. No first migration takes an hour.
    IF NOT EXISTS (SELECT FROM ${schema}.source s JOIN ${schema}.schema_version v ON v.description = 'tables'
            WHERE least(s.created_at, v.applied_at + interval '1 hour') < coalesce(signed_since, 'infinity')) THEN
        RETURN;
    ELSIF signed_since IS NOT NULL THEN
        -- The column accepted_at may not exist yet.
        IF EXISTS (SELECT FROM ${schema}.message_key k
                WHERE k.unsigned_until < 'infinity' OR pg_catalog.to_jsonb(k) ->> 'accepted_at' IS NOT NULL) THEN
            RETURN;
        END IF;
    END IF;
    RAISE object_not_in_prerequisite_state USING MESSAGE = 'nothing was migrated, because this installation is older than signed '
        'WAL messages, and so accepts events that any login to the database forges. Fix: run tailrace db migrate --unsigned-messages '
        'refuse. If an application writes Tailrace''s messages itself with pg_logical_emit_message, run tailrace db migrate '
        '--unsigned-messages accept instead. With several sources, add --source';
EXCEPTION WHEN undefined_table OR undefined_column OR insufficient_privilege THEN
    -- The schema is new, or the migration fails later and says why.
    NULL;
END
$sql$;
