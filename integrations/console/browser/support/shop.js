// The application that the console watches. Each test that changes rows has command names of its own.
import pg from 'pg';
import {expect} from '@playwright/test';

export const MARKUP = '<img src=x onerror=alert(1)>"\'</td></pre><script>alert(2)</script>&amp;';
export const ODD_KEY = `${MARKUP} 💳 9007199254740993123`;
export const ODD_NAME = '<b>𝒩ame</b>.9007199254740993123';
export const ODD_ERROR = `declined ${ODD_KEY}`;
export const ODD_PAYLOAD = `{"amount":  9007199254740993123, "note": ${JSON.stringify(`${MARKUP}💳`)}}`;
export const CONTROLS = 'x\x1b[2J\u202ey';
export const SECRET = 'not-for-operators';

/** The commands that are dead letters when the tests start: name, number of rows, error. */
const DEAD = [
  ['shipping.book-carrier', 25, 'the carrier does not accept bookings'],
  ['billing.refund', 12, 'the refund account is closed'],
  ['stock.reserve', 12, 'the warehouse is unknown'],
  ['mail.send-receipt', 12, 'the template is missing'],
  ['search.index', 12, 'the index is read-only'],
  ['crm.sync', 60, 'the contact has no address'],
  ['parcel.weigh', 6, 'timeout'],
  ['crm.merge', 2, 'both contacts are deleted'],
];

const REPEATED = ['discard-click', 'discard-enter', 'command-click', 'command-enter', 'run-click', 'run-enter', 'replay'].map((name) => `twice.${name}`);
const LISTED = ['focus.letter', 'group.large', 'group.small', 'ticks.discard', 'paste.letter', 'story.discard'];

export const COMMANDS = [...DEAD.map(([name]) => name), ...REPEATED, ...LISTED, 'billing.charge', 'export.poll', 'gift.wrap', 'invoice.print', 'ledger.post', 'mail.bulk', 'mail.remind', 'note.send', 'photo.resize', 'price.update', 'report.build', 'report.yearly', 'sales.confirm', 'voucher.issue'];

export const sql = (text, ...values) => sqlOn(process.env.SHOP_PORT, text, ...values);

export async function sqlOn(port, text, ...values) {
  const client = new pg.Client({host: '127.0.0.1', port, database: 'shop', user: 'postgres', password: process.env[`PASSWORD_${port}`], ssl: false});
  await client.connect();
  try {
    return (await client.query(text, values)).rows;
  } finally {
    await client.end();
  }
}

const count = async (query, ...values) => (await sql(`SELECT count(*)::int FROM ${query}`, ...values))[0].count;

export const effects = (name) => count('effect WHERE name = $1', name);
export const commands = (name, status) => count('tailrace.internal_command WHERE command_name = $1 AND status = $2', name, status);
export const reject = (name, error) => sql('INSERT INTO fault VALUES ($1, $2) ON CONFLICT (name) DO UPDATE SET error = $2', name, error);
export const delay = (name) => reject(name, null);
export const repair = (name) => sql('DELETE FROM fault WHERE name = $1', name);

export async function idOf(name, status = 'DEAD') {
  const rows = await sql('SELECT id FROM tailrace.internal_command WHERE command_name = $1 AND status = $2 ORDER BY id', name, status);
  return rows[0].id;
}

/** Inserts commands with the keys `<name>-1` and so on. */
export const schedule = (name, rows, dueIn = '0') =>
  sql(
    `INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, run_at)
     SELECT $1::text, $1::text || '-' || n, '{}', now() + $3::interval FROM generate_series(1, $2::int) n RETURNING id`,
    name, rows, dueIn);

/** Makes dead letters with the keys `<name>-1` and so on, and returns their ids in that order. */
export async function fail(name, rows, error = 'the service is closed') {
  await reject(name, error);
  const ids = (await schedule(name, rows)).map((row) => row.id);
  await expect.poll(() => commands(name, 'DEAD'), {intervals: [250]}).toBe(rows);
  return ids;
}

export async function idsOf(name, status) {
  const rows = await sql('SELECT id FROM tailrace.internal_command WHERE command_name = $1 AND status = $2 ORDER BY ordering_key', name, status);
  return rows.map((row) => row.id);
}

export const declare = (name, cron) =>
  sql("SELECT tailrace.declare_schedule($1, 'report.yearly', cron => $2, zone => 'Europe/Berlin')", name, cron);

export async function fill() {
  await sql('CREATE TABLE fault (name text PRIMARY KEY, error text); CREATE TABLE effect (id uuid, name text)');
  for (const [name, rows, error] of DEAD) {
    await reject(name, error);
    await schedule(name, rows);
  }
  await reject('billing.charge', ODD_ERROR);
  await reject('ledger.post', 'the period is closed');
  const insert = 'INSERT INTO tailrace.internal_command (command_name, ordering_key, payload, headers) VALUES ($1, $2, $3, $4)';
  await sql(insert, 'billing.charge', ODD_KEY, ODD_PAYLOAD, {note: MARKUP});
  for (const amount of [1001, 1002, 1003]) {
    await sql(insert, 'ledger.post', 'account-7', {amount, pin: SECRET}, {branch: 'harbour-street'});
  }
  await sql('INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ($1, $2, $3), ($4, $5, $3)',
    ODD_NAME, ODD_KEY, ODD_PAYLOAD, 'sales.order-placed', 'order-1');
  await sql(`INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id, run_at)
             VALUES ('odd.' || $1::text, NULL, NULL, now() + interval '1 day'), ('odd.key', $1::text, $1::text, now() + interval '1 day')`, CONTROLS);
  await schedule('mail.remind', 4, '1 day');
  await schedule('print.label', 2);
  await declare('year-end', '0 0 2 1 1 ? 2190-2199');
  await declare('leap-day', '0 0 30 2 *');
  const dead = DEAD.reduce((sum, [, rows]) => sum + rows, 2);
  await expect.poll(() => count("tailrace.internal_command WHERE status = 'DEAD' AND command_name NOT LIKE 'odd.%'"), {timeout: 90_000, intervals: [200]}).toBe(dead);

  // These overtake three dead letters, which a replay then delivers late.
  await repair('shipping.book-carrier');
  await schedule('shipping.book-carrier', 3);
  await expect.poll(() => effects('shipping.book-carrier'), {timeout: 90_000, intervals: [200]}).toBe(3);
  await reject('shipping.book-carrier', DEAD[0][2]);
}
