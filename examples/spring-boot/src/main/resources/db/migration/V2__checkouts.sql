CREATE TABLE stock (
    item text PRIMARY KEY,
    available integer NOT NULL CHECK (available >= 0)
);
INSERT INTO stock VALUES ('teapot', 1000);

CREATE TABLE checkout (
    id uuid PRIMARY KEY,
    item text NOT NULL REFERENCES stock,
    state text NOT NULL CHECK (state IN ('reserved', 'paid', 'declined', 'expired')),
    charge_id uuid NOT NULL
);

-- The bank's own table. A real bank would not share the shop's database.
CREATE TABLE bank_charge (
    idempotency_key uuid PRIMARY KEY,
    state text NOT NULL CHECK (state IN ('charged', 'declined', 'refunded', 'voided'))
);
