-- Which events each subscription takes, and which patterns wait for an operator. See docs/design/patterns.md.
CREATE TABLE ${schema}.subscription_pattern (
    subscription  text NOT NULL,
    pattern       text NOT NULL,
    changed_at    timestamptz NOT NULL,
    change        text NOT NULL CHECK (change IN ('OPENED', 'ENDED', 'MOVED', 'RECEIVED', 'LAPSED')),
    from_earliest boolean NOT NULL,
    -- The other side of a move, or the subscriptions that ran beside the one that opened the pattern.
    others        text[] NOT NULL,
    PRIMARY KEY (subscription, pattern, changed_at)
);
COMMENT ON TABLE ${schema}.subscription_pattern IS 'The history of the subscriptions'' event patterns. Only Tailrace changes it.';

CREATE TABLE ${schema}.subscription_wait (
    subscription  text NOT NULL,
    pattern       text NOT NULL,
    kind          text NOT NULL,
    other         text NOT NULL,
    other_pattern text NOT NULL,
    since         timestamptz NOT NULL,
    PRIMARY KEY (subscription, pattern, kind, other, other_pattern)
);
COMMENT ON TABLE ${schema}.subscription_wait IS 'The patterns that a subscription does not take until an operator acts.';

-- Every part and application reads both, and they hold only names. They get the inbox's owner, who also owns the functions.
GRANT SELECT ON ${schema}.subscription_pattern, ${schema}.subscription_wait TO PUBLIC;

DO $sql$
DECLARE
    owner regrole := (SELECT relowner FROM pg_catalog.pg_class WHERE oid = pg_catalog.format('%I.delivery', ${schema_text})::regclass);
BEGIN
    EXECUTE pg_catalog.format('ALTER TABLE %I.subscription_pattern OWNER TO %s', ${schema_text}, owner);
    EXECUTE pg_catalog.format('ALTER TABLE %I.subscription_wait OWNER TO %s', ${schema_text}, owner);
END
$sql$;
