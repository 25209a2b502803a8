-- The last round of "tailrace subscriptions rerun" that reopened the row; null if none has.
ALTER TABLE ${schema}.delivery ADD COLUMN rerun integer;

COMMENT ON TABLE ${schema}.delivery IS 'Inbox: the status and attempts of each event for each subscription.';
