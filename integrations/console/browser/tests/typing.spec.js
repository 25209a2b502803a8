// What an operator pastes or mistypes is either understood or refused.
import {button, expect, link, notice, open, rows, test} from '../support/fixtures.js';
import {commands, schedule, sql} from '../support/shop.js';

const main = (page) => page.getByRole('main');
const pauses = async (prefix) => (await sql('SELECT name FROM tailrace.pause WHERE starts_with(name, $1) ORDER BY 1', prefix)).map((row) => row.name);

async function pause(page, name, tenant = '') {
  await open(page, 'names');
  await page.getByLabel(/^Name/).fill(name);
  await page.getByLabel('Only for the tenant').fill(tenant);
  await button(page, 'Pause').click();
}

test('a pause trims the name, and refuses an impossible one', async ({page}) => {
  await pause(page, '\u00a0paste.digest ');
  await expect(notice(page)).toContainText('paste.digest is paused');
  expect(await pauses('paste.digest')).toEqual(['paste.digest']);
  await button(rows(page, 'paste.digest'), 'Resume').click();
  await expect(notice(page)).toContainText('is resumed');

  await pause(page, 'paste.dig est');
  await expect(main(page)).toContainText('matches no valid name');
  expect(await pauses('paste.dig')).toEqual([]);
});

test('a pause takes a tenant with a blank only if it is stored so', async ({page}) => {
  await sql("INSERT INTO tailrace.internal_command (command_name, tenant_id, run_at) SELECT 'paste.bill', unnest(ARRAY['globex', 'initech ']), now() + interval '1 day'");
  await pause(page, 'paste.bill', 'globex ');
  await expect(main(page)).toContainText("The tenant 'globex ' begins or ends with a blank");

  await pause(page, 'paste.bill', 'initech ');
  await expect(notice(page)).toContainText('is paused');
  expect(await pauses('paste.bill')).toEqual(['paste.bill@initech ']);
  await button(rows(page, 'paste.bill'), 'Resume').click();
  await expect(notice(page)).toContainText('is resumed');
});

test('a pause names the versions that go on running', async ({page}) => {
  await schedule('paste.report.v2', 1, '1 day');
  await pause(page, 'paste.report');
  await expect(notice(page)).toContainText('go on running: paste.report.v2.');
  await button(rows(page, 'paste.report'), 'Resume').click();
  await expect(notice(page)).toContainText('is resumed');
});

test('a list of commands finds a pasted key, and only ticks cancel by it', async ({page}) => {
  const name = 'paste.remind';
  const [{id}] = await schedule(name, 2, '1 day');
  const filter = new URLSearchParams({name, key: `${name}-1\u00a0`});
  await open(page, `rows?${filter}`);
  await expect(rows(page, name)).toHaveCount(1);

  await open(page, `commands?${filter}`);
  await button(page, 'Cancel all…').click();
  await expect(main(page)).toContainText('begins or ends with a blank');
  await link(page, 'Back to the list').click();
  await page.getByLabel(`Select ${id}`).check();
  await button(page, 'Cancel selected…').click();
  await button(page, 'Cancel 1 command').click();
  await expect(notice(page)).toContainText('1 cancelled');
  expect(await commands(name, 'PENDING')).toBe(1);
});

test('a list of dead letters finds a pasted key, and an action by that filter is refused', async ({page}) => {
  const list = `letters?${new URLSearchParams({channel: 'commands', name: 'crm.sync\u00a0', key: 'crm.sync-7\t'})}`;
  for (const action of ['Discard all…', 'Replay all…']) {
    await open(page, list);
    await expect(rows(page, 'crm.sync')).toHaveCount(1);
    await link(page, action).click();
    await expect(main(page)).toContainText('begins or ends with a blank');
  }

  await open(page, list);
  await rows(page, 'crm.sync').getByRole('checkbox').check();
  await button(page, 'Discard selected…').click();
  await expect(button(page, 'Discard 1 dead letter')).toBeVisible();
});

test("last year's date is refused as a due time", async ({page}) => {
  const [{id}] = await schedule('paste.renew', 1, '1 day');
  await open(page, `command?id=${id}`);
  await page.getByLabel('Due time in UTC').fill(`${new Date().getFullYear() - 1}-01-01T09:00`);
  await button(page, 'Reschedule').click();
  await expect(main(page)).toContainText('is in the past, so nothing was changed');
  expect(await sql('SELECT FROM tailrace.internal_command WHERE id = $1 AND run_at > now()', id)).toHaveLength(1);
});
