// What the store does. Each function gets a connection with an open transaction.

/** Stores a purchase. Its event and its command commit with it, or not at all. */
export async function purchase (db, { customer, cents }) {
  const { rows: [{ id }] } = await db.query(
    'INSERT INTO store.purchase (customer, cents) VALUES ($1, $2) RETURNING id', [customer, cents])
  await db.query(
    `INSERT INTO tailrace.outbox (event_name, ordering_key, tenant_id, payload)
     VALUES ('store.purchased', $1, $1, $2)`, [customer, { id, customer, cents }])
  await db.query(
    `INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id, payload)
     VALUES ('store.ship', $1, $1, $2)`, [customer, { id }])
  return { id }
}

const ledger = {
  // The events of one customer arrive in order, because the customer is their key.
  async 'store.purchased' (db, { id, customer, cents }) {
    await db.query('INSERT INTO store.ledger (customer, purchase, cents) VALUES ($1, $2, $3)', [customer, id, cents])
  }
}

// A new job needs only a function here, because one webhook serves all names that begin with "store.".
const jobs = {
  async 'store.ship' (db, { id }) {
    await db.query('INSERT INTO store.shipment (purchase) VALUES ($1)', [id])
  },

  // The nightly job. It reports the day before it was due, because it may run days later.
  async 'store.report' (db, payload, headers) {
    await db.query(
      `INSERT INTO store.report (day, cents)
       SELECT day, (SELECT coalesce(sum(cents), 0) FROM store.purchase WHERE (placed_at AT TIME ZONE $2)::date = day)
       FROM (SELECT ($1::timestamptz AT TIME ZONE $2)::date - 1 AS day) due
       ON CONFLICT (day) DO UPDATE SET cents = excluded.cents`,
      [headers['tailrace-occurrence'], 'Europe/Berlin'])
  }
}

/** The handlers of each webhook, by the last segment of its URL in tailrace.yml. */
export const hooks = { ledger, jobs }
