-- Reserves a subscription's name in the inbox. A name with rows here is open only to the listed roles and their members, and to roles
-- that may update the inbox. Executors add the empty role for each subscription that they run. Roles are stored by name, because a
-- dump does not keep their ids.
CREATE TABLE ${schema}.inbox_owner (
    subscription text NOT NULL,
    role_name    text NOT NULL DEFAULT '',
    PRIMARY KEY (subscription, role_name)
);

COMMENT ON TABLE ${schema}.inbox_owner IS 'Subscription names that only executors and the listed roles may use in the inbox.';
