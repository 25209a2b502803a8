-- The paths of secrets that any process or application has declared. See docs/design/secrets.md.
CREATE TABLE ${schema}.secret_path (
    kind        text NOT NULL CHECK (kind IN ('event', 'command')),
    pattern     text NOT NULL,
    path        text NOT NULL,
    -- Whether the secret is also erased from finished rows. Otherwise it is only hidden.
    erases      boolean NOT NULL,
    declared_by text NOT NULL,
    declared_at timestamptz NOT NULL DEFAULT now(),
    PRIMARY KEY (kind, pattern, path)
);

COMMENT ON TABLE ${schema}.secret_path IS 'The paths of secrets. Change it only with declare_secret and forget_secret, which tell the engine.';

-- Every part must read the paths, and they are no secret. The table gets the inbox's owner, who also owns the functions.
GRANT SELECT ON ${schema}.secret_path TO PUBLIC;

DO $sql$
BEGIN
    EXECUTE pg_catalog.format('ALTER TABLE %I.secret_path OWNER TO %s', ${schema_text},
        (SELECT relowner::regrole FROM pg_catalog.pg_class WHERE oid = pg_catalog.format('%I.delivery', ${schema_text})::regclass));
END
$sql$;

-- When the owner chose to accept unsigned messages. An installation that is older than the signatures accepts them without that choice.
ALTER TABLE ${schema}.message_key ADD COLUMN accepted_at timestamptz;
