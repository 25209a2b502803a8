// A story has all rows of the time that it names, and all that still wait.
import {expect, link, open, photograph, test} from '../support/fixtures.js';
import {sql} from '../support/shop.js';

const verdict = (page) => page.locator('.story-verdict');
const names = (page) => page.locator('.story-name > a').allTextContents();

/** An id of version 7 for the SQL expressions of a time and a number. */
const idAt = (time, number) => `(lpad(to_hex((extract(epoch FROM ${time}) * 1000)::bigint), 12, '0') || '70008000' || lpad((${number})::text, 12, '0'))::uuid`;

test('the story of a busy key has no holes, and leads to its older rows', async ({page}) => {
  // Row n is written n ms after the first. The last 30 are caused by the first 30, as a handler's rows are in a backlog.
  const id = (n) => idAt(`date_trunc('second', now()) - interval '1 h' + (${n}) * interval '1 ms'`, n);
  await sql(`INSERT INTO tailrace.internal_command (id, command_name, ordering_key, causation_id, run_at)
             SELECT ${id('n')}, 'busy.row-' || n, 'busy-key', CASE WHEN n > 60 THEN ${id('n - 60')} END, 'infinity' FROM generate_series(1, 90) n`);
  await sql("SELECT tailrace.cancel_command(id) FROM tailrace.internal_command WHERE ordering_key = 'busy-key'");
  const rows = (from, to) => Array.from({length: to - from + 1}, (_, index) => `busy.row-${from + index}`);

  await open(page, 'find?q=busy-key');
  expect(await names(page)).toEqual(rows(41, 90));
  await expect(page.locator('.coverage')).toContainText(/written since \S+ \S+\.041 UTC/);
  await photograph(page, 'story-newest');

  await link(page, 'Show the older rows').click();
  await expect(page.locator('.coverage')).toContainText(/until \S+ \S+\.041 UTC/);
  expect(await names(page)).toEqual(expect.arrayContaining(rows(1, 40)));
  await expect(link(page, 'Show the older rows')).toHaveCount(0);
});

test('a command that was written two days ago shows while it waits', async ({page}) => {
  await sql(`INSERT INTO tailrace.internal_command (id, command_name, ordering_key, created_at, run_at)
             VALUES (${idAt("now() - interval '2 days'", 1)}, 'patient.expire', 'patient-key', now() - interval '2 days', now() + interval '1 day')`);
  await sql("INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('sales.order-placed', 'patient-key', '{}')");

  await open(page, 'find?q=patient-key');
  await expect(verdict(page)).toContainText(/all done|scheduled\.$/);
  await expect(verdict(page)).toContainText('none stuck: 1 scheduled.', {timeout: 1000});
  expect(await names(page)).toEqual(['patient.expire', 'sales.order-placed']);
  await photograph(page, 'story-waiting');
});
