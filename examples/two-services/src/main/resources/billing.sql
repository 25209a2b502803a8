CREATE TABLE IF NOT EXISTS invoice (
    order_id bigint NOT NULL,
    customer text NOT NULL,
    cents bigint NOT NULL
);
