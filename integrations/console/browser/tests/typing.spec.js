// What an operator pastes or mistypes is either understood or refused.
import {button, expect, link, notice, open, photograph, rows, test} from '../support/fixtures.js';
import {commands, fail, schedule, sql} from '../support/shop.js';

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
  await expect(notice(page)).toContainText('matches no valid name', {timeout: 5000});
  await expect(page.getByLabel(/^Name/)).toHaveValue('paste.dig est');
  expect(await pauses('paste.dig')).toEqual([]);
});

test('a pause takes a tenant with a blank only if it is stored so', async ({page}) => {
  await sql("INSERT INTO tailrace.internal_command (command_name, tenant_id, run_at) SELECT 'paste.bill', unnest(ARRAY['globex', 'initech ']), now() + interval '1 day'");
  await pause(page, 'paste.bill', 'globex ');
  await expect(notice(page)).toContainText("The tenant 'globex ' begins or ends with a blank", {timeout: 5000});
  await expect(page.getByLabel('Only for the tenant')).toHaveValue('globex ');
  await photograph(page, 'pause-refused');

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

test('a pause of a misspelt name or tenant holds, and says that no recent row has it', async ({page}) => {
  await sql("INSERT INTO tailrace.internal_command (command_name, tenant_id, run_at) VALUES ('spelt.right', 'umbrella', now() + interval '1 day')");
  for (const [name, tenant, remark] of [
    ['spelt.rihgt', '', ' No recent row has the name spelt.rihgt.'],
    ['spelt.right', 'umbrela', " No recent row has the tenant 'umbrela'."],
    ['spelt.right', 'umbrella', ''],
  ]) {
    await pause(page, name, tenant);
    await expect(notice(page)).toContainText('is paused.');
    await expect(notice(page).locator('.notice:visible')).toHaveText(`${name}${tenant && '@'}${tenant} is paused.${remark}`, {timeout: 1000});
    await photograph(page, `pause-${name}-${tenant}`);
  }
  expect(await pauses('spelt.')).toHaveLength(3);
  await sql("SELECT tailrace.resume_commands(name) FROM tailrace.pause WHERE starts_with(name, 'spelt.')");
});

test("the badge of one tenant's pause names the tenant", async ({page}) => {
  await sql("INSERT INTO tailrace.internal_command (command_name, tenant_id, run_at) VALUES ('badge.bill', 'hooli', now() + interval '1 day')");
  await pause(page, '*', 'hooli');
  await expect(notice(page)).toContainText('is paused');
  try {
    for (const address of ['commands', 'commands?tenant=hooli%20']) {
      await open(page, address);
      await expect(rows(page, 'badge.bill').locator('.pause-mark')).toHaveText('paused for hooli', {timeout: 15_000});
    }
    await photograph(page, 'pause-badge');
  } finally {
    await sql("SELECT tailrace.resume_commands('*@hooli')");
  }
});

test('a list of commands finds a pasted key, and cancels by the stored one', async ({page}) => {
  const name = 'paste.remind';
  await schedule(name, 2, '1 day');
  const filter = new URLSearchParams({name, key: `${name}-1\u00a0`});
  await open(page, `rows?${filter}`);
  await expect(rows(page, name)).toHaveCount(1);

  await open(page, `commands?${filter}`);
  await button(page, 'Cancel all…').click();
  await button(page, 'Cancel 1 command').click({timeout: 15_000});
  await expect(notice(page)).toContainText('1 cancelled');
  expect(await commands(name, 'PENDING')).toBe(1);
});

test('the actions of a list of dead letters carry the stored spelling of a pasted tenant and key', async ({page}) => {
  const name = 'paste.letter';
  await fail(name, 1);
  await sql("INSERT INTO tailrace.internal_command (command_name, ordering_key, tenant_id) VALUES ($1, 'pasted', 'acme')", name);
  const filter = new URLSearchParams({channel: 'commands', name: `${name}\u00a0`, key: 'pasted\t', tenant: 'acme '});
  for (const [list, action, confirmation] of [
    ['letters', 'Replay all…', 'Start replay'],
    ['letters', 'Discard all…', 'Discard 1 dead letter'],
    ['dead-letters', 'Replay…', 'Start replay'],
    ['dead-letters', 'Discard…', 'Discard 1 dead letter'],
  ]) {
    await open(page, `${list}?${filter}`);
    await expect(rows(page, name)).toHaveCount(1);
    await link(page, action).click();
    await expect(button(page, confirmation)).toBeVisible({timeout: 15_000});
    await expect(page.locator('footer code')).toContainText('--key pasted --tenant acme');
  }

  // An action's own address takes the tenant exactly.
  for (const action of ['replay', 'discard']) {
    await open(page, `${action}?channel=commands&tenant=acme%20`);
    await expect(main(page)).toContainText("The tenant 'acme ' begins or ends with a blank");
    await expect(page.getByLabel('Tenant')).toHaveValue('acme ');
  }
  await photograph(page, 'letters-refused');
  await button(page, 'Filter').click();
  await expect(rows(page, name)).toHaveCount(1);
});

test('the log has the new time of a rescheduled command', async ({page}) => {
  const [{id}] = await schedule('paste.postpone', 1, '1 day');
  await open(page, `command?id=${id}`);
  await page.getByLabel('Due time in UTC').fill('2190-01-01T09:00');
  await button(page, 'Reschedule').click();
  await expect(notice(page)).toContainText('is due at');
  await open(page, `log?text=${id}`);
  await expect(rows(page, 'commands reschedule')).toContainText('--at 2190-01-01T09:00Z', {timeout: 15_000});
  await photograph(page, 'log-reschedule');
});

test("last year's date is refused as a due time", async ({page}) => {
  const [{id}] = await schedule('paste.renew', 1, '1 day');
  await open(page, `command?id=${id}`);
  await page.getByLabel('Due time in UTC').fill(`${new Date().getFullYear() - 1}-01-01T09:00`);
  await button(page, 'Reschedule').click();
  await expect(notice(page)).toContainText('is in the past, so nothing was changed', {timeout: 5000});
  await expect(page.getByLabel('Due time in UTC')).toHaveValue(`${new Date().getFullYear() - 1}-01-01T09:00`);
  await photograph(page, 'reschedule-refused');
  expect(await sql('SELECT FROM tailrace.internal_command WHERE id = $1 AND run_at > now()', id)).toHaveLength(1);
});
