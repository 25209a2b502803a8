import {button, checkbox, commandLine, expect, fact, link, menu, notice, open, photograph, rows, sendTwice, test} from '../support/fixtures.js';
import {startConsole} from '../support/processes.js';
import {commands, delay, effects, fail, idsOf, reject, repair, schedule, sql} from '../support/shop.js';

const state = (page) => page.locator('main .notice .badge');

async function preview(page, name) {
  await open(page, `dead-letters?name=${name}`);
  await link(rows(page, name), 'Replay…').click();
  await expect(button(page, 'Start replay')).toBeVisible();
}

/** Starts a replay that cannot pass its first step until the name is repaired. */
async function startDelayedReplay(page, name) {
  await delay(name);
  await preview(page, name);
  await button(page, 'Start replay').click();
  await expect(fact(page, 'Waiting')).toHaveText('1');
}

test('from the home page to a repaired and replayed group, while handlers run', async ({page}) => {
  const name = 'shipping.book-carrier';
  let orders = 0;
  let isOpen = true;
  const shop = (async () => {
    while (isOpen) {
      orders += (await schedule('sales.confirm', 5)).length;
      await expect.poll(() => effects('sales.confirm'), {intervals: [250]}).toBe(orders);
    }
  })();
  try {
    await open(page, '');
    await expect(page.locator('.flow .badge')).toHaveText(['running', 'running', 'running']);
    await expect(page.getByRole('main')).toContainText(`25 × ${name}: the carrier does not accept bookings`);
    await link(page, /dead letters in commands/).click();
    await expect(rows(page, name)).toContainText('25 rows');

    await repair(name);
    await link(rows(page, name), 'Replay…').click();
    await expect(fact(page, 'In place')).toHaveText('22');
    await expect(fact(page, 'Late')).toHaveText('3');
    await expect(fact(page, 'Cannot be replayed')).toHaveText('0');
    await expect(commandLine(page)).toContainText(`tailrace dlq replay --steps --channel commands --name ${name}`);
    await photograph(page, 'replay-preview');
    await page.getByLabel('Why').fill('the carrier is back');
    await button(page, 'Start replay').click();

    await expect(state(page)).toHaveText('done');
    await expect(fact(page, 'Succeeded')).toHaveText('25');
    await photograph(page, 'replay-done');
  } finally {
    isOpen = false;
    await shop;
  }
  expect(await effects(name)).toBe(3 + 25);
  await menu(page, 'History', 'Log');
  await expect(rows(page, 'started with 25 dead letters')).toContainText(/night-shift.*the carrier is back/);
  await link(rows(page, 'started with 25 dead letters'), 'replay of commands').click();
  await expect(fact(page, 'Succeeded')).toHaveText('25');
});

test('a replay stops when a row comes back, tries it again, and continues with the others', async ({page}) => {
  const name = 'billing.refund';
  await preview(page, name);
  await button(page, 'Start replay').click();

  await expect(state(page)).toHaveText('came back');
  await expect(fact(page, 'Came back')).toHaveText('1');
  await expect(fact(page, 'Remaining')).toHaveText('11');
  await expect(rows(page, 'the refund account is closed')).toContainText('dead letter');
  await expect(button(page, 'Try these again')).toBeVisible();
  await photograph(page, 'replay-came-back');

  await repair(name);
  await button(page, 'Try these again').click();
  await expect(state(page)).toHaveText(['came back', 'done']);
  await expect(rows(page, 'completed since')).toBeVisible();
  await photograph(page, 'replay-tried-again');
  await button(page, 'Continue').click();
  await expect(state(page)).toHaveText(['done', 'done']);
  expect([await effects(name), await commands(name, 'DEAD')]).toEqual([12, 0]);
});

test('one replay takes a time window across channels', async ({page}) => {
  const name = 'parcel.weigh';
  await sql("INSERT INTO tailrace.outbox (event_name, payload) VALUES ('parcel.Not Valid', '{}')");
  await open(page, 'dead-letters?name=parcel.*&since=2020-01-01 02:00');
  await expect(rows(page, name)).toContainText(/6 rows.*SocketTimeoutException: no answer for ch_.*wrapped in/);
  await expect(rows(page, 'parcel.')).toHaveCount(2);

  await repair(name);
  await link(page, 'Replay all…').click();
  const timeWindow = page.getByText('failed since 2020-01-01 02:00:00 UTC');
  await expect(timeWindow).toHaveCount(2);
  await expect(page.getByRole('main')).toContainText('1 invalid row, which a replay cannot mend');
  await photograph(page, 'replay-channels-preview');
  await button(page, 'Start replay').click();

  await expect(state(page), 'the channel with the invalid row has nothing to replay').toHaveText(['done']);
  await expect(timeWindow).toHaveCount(1);
  await photograph(page, 'replay-channels');
  expect(await effects(name)).toBe(6);
});

test('one tenant of a group is replayed alone', async ({page}) => {
  const name = 'note.send';
  await reject(name, 'the mailbox is full');
  await sql("INSERT INTO tailrace.internal_command (command_name, tenant_id) SELECT $1, unnest('{north,north,north,south,south}'::text[])", name);
  await open(page, `dead-letters?name=${name}`);
  await expect(rows(page, name).locator('[data-label=Tenants]')).toHaveText('north 3south 2');

  await repair(name);
  await link(page, 'south').click();
  await expect(page.getByLabel('Tenant')).toHaveValue('south');
  await link(rows(page, name), 'Replay…').click();
  await expect(commandLine(page)).toContainText('--tenant south');
  await button(page, 'Start replay').click();
  await expect(state(page)).toHaveText('done');
  await expect(page.getByRole('heading', {level: 2})).toContainText('tenant south');

  const dead = await sql("SELECT tenant_id FROM tailrace.internal_command WHERE command_name = $1 AND status = 'DEAD'", name);
  expect(dead.map((row) => row.tenant_id)).toEqual(['north', 'north', 'north']);
});

test('three of five dead letters are selected, and exactly those are replayed', async ({page}) => {
  const name = 'invoice.print';
  const ids = await fail(name, 5);
  const selected = [ids[0], ids[2], ids[3]];
  await open(page, `letters?name=${name}`);
  await expect(rows(page, name)).toHaveCount(5);
  await repair(name);
  for (const id of selected) await checkbox(page, id).check();
  await expect(page.getByRole('main').getByRole('status')).toHaveText('3 selected');
  await photograph(page, 'letters-selected');
  await button(page, 'Replay selected…').click();

  await expect(fact(page, 'In place')).toHaveText('3');
  expect((await page.locator('td .id').allTextContents()).sort()).toEqual([...selected].sort());
  await photograph(page, 'replay-selected');
  await page.getByLabel('Why').fill('only these customers asked');
  await button(page, 'Start replay').click();
  await expect(state(page)).toHaveText('done');

  expect((await sql('SELECT id FROM effect WHERE name = $1', name)).map((row) => row.id).sort()).toEqual([...selected].sort());
  expect(await idsOf(name, 'DEAD')).toEqual([ids[1], ids[4]]);
  await open(page, 'log?text=only these customers asked');
  await expect(rows(page, 'started with 3 dead letters')).toContainText(/night-shift.*dlq replay --steps/);
  for (const id of selected) {
    await open(page, `log?text=${id}`);
    await expect(page.locator('tbody [data-label=Result]')).toHaveText(['started with 3 dead letters'], {timeout: 10_000});
  }
});

test('a double click starts one replay and shows it, and the log has its filter', async ({browse}) => {
  const page = await browse('day-shift', {javaScriptEnabled: false});
  const name = 'twice.replay';
  await fail(name, 2);
  await repair(name);
  await expect(async () => {
    await open(page, `replay?channel=commands&name=${name}`);
    await expect(fact(page, 'In place')).toHaveText('2', {timeout: 1000});
  }).toPass();
  await sendTwice(page, button(page, 'Start replay'), 'click');
  await expect(page.getByRole('heading', {level: 1})).toHaveText('Replay progress', {timeout: 10_000});
  await expect(notice(page)).not.toContainText('Nothing was changed');

  const other = await browse('night-shift');
  await open(other, `log?text=${name}`);
  await expect(other.locator('tbody [data-label=Result]')).toHaveText(['started with 2 dead letters']);
  await link(other, 'replay of commands').click();
  await expect(state(other)).toHaveText('done');
  expect(await effects(name)).toBe(2);
});

test('a selection is replayed without its invalid row, and without one that is discarded meanwhile', async ({page, browse}) => {
  const name = 'gift.wrap';
  const ids = await fail(name, 3);
  await sql("INSERT INTO tailrace.outbox (event_name, payload) VALUES ('gift.Not Valid', '{}')");
  await open(page, 'letters?name=gift.*');
  await expect(rows(page, 'gift.')).toHaveCount(4);
  await repair(name);
  for (const text of [ids[0], ids[1], 'gift.Not Valid']) await checkbox(page, text).check();
  await button(page, 'Replay selected…').click();
  await expect(page.getByRole('main')).toContainText('1 invalid row, which a replay cannot mend');
  await expect(fact(page, 'In place')).toHaveText(['0', '2']);
  await expect(commandLine(page)).toHaveText([/--channel events --id [^,]+$/, /--channel commands --id [^,]+,[^,]+$/]);

  const day = await browse('day-shift');
  await open(day, `discard?channel=commands&id=${ids[0]}`);
  await button(day, 'Discard 1 dead letter').click();
  await expect(rows(day, name)).toContainText('2 rows');
  await button(page, 'Start replay').click();

  await expect(state(page)).toHaveText(['done']);
  expect(await sql('SELECT id FROM effect WHERE name = $1', name)).toEqual([{id: ids[1]}]);
  expect(await idsOf(name, 'DEAD')).toEqual([ids[2]]);
});

test('two operators share one replay', async ({page: night, browse}) => {
  const name = 'stock.reserve';
  const day = await browse('day-shift');
  await preview(day, name);
  await startDelayedReplay(night, name);
  await photograph(night, 'replay-running');

  await button(day, 'Start replay').click();
  await expect(notice(day)).toContainText(/Nothing was changed.*started by night-shift, is already running/);
  await photograph(day, 'replay-refused');
  await link(day, new RegExp(name)).click();
  await button(day, 'Stop').click();

  await expect(night.getByRole('main')).toContainText('stopped by day-shift');
  await repair(name);
  await button(night, 'Continue').click();
  await expect(state(day)).toHaveText('done');
  await expect.poll(() => effects(name)).toBe(12);
});

test('a replay goes on after its tab is closed', async ({page, browse}) => {
  const name = 'mail.send-receipt';
  await startDelayedReplay(page, name);
  await page.close();

  await repair(name);
  await expect.poll(() => effects(name), {intervals: [250]}).toBe(12);

  const later = await browse('day-shift');
  await open(later, 'replays');
  await link(later, new RegExp(name)).click();
  await expect(state(later)).toHaveText('done');
  await expect(fact(later, 'Succeeded')).toHaveText('12');
});

test('a replay continues after a restart of its console', async ({page, browse}) => {
  const name = 'search.index';
  const other = await startConsole(`${process.env.SHOP_DIRECTORY}/writable.yml`);
  const tab = await browse(undefined, {baseURL: other.url});
  try {
    await startDelayedReplay(tab, name);
  } finally {
    await other.stop();
  }
  await expect(tab.getByText('The console does not answer')).toBeVisible();

  await repair(name);
  const restarted = await startConsole(`${process.env.SHOP_DIRECTORY}/writable.yml`);
  try {
    await open(page, `replays${new URL(tab.url()).search}`);
    await expect(state(page)).toHaveText('done');
  } finally {
    await restarted.stop();
  }
  expect(await effects(name)).toBe(12);
});
