-- Names are paused for each subscription.
ALTER TABLE ${schema}.pause ADD COLUMN subscription text NOT NULL DEFAULT 'commands';
ALTER TABLE ${schema}.pause DROP CONSTRAINT pause_pkey;
ALTER TABLE ${schema}.pause ADD PRIMARY KEY (subscription, name);

-- The waiting events of a paused name, in order.
CREATE INDEX ON ${schema}.delivery (subscription, hold, place) WHERE hold IS NOT NULL;
