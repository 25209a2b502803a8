// Discards in one channel fence each other, so these tests run alone.
import {button, expect, link, notice, open, photograph, rows, sendTwice, test} from '../support/fixtures.js';
import {commands, fail, schedule, sql} from '../support/shop.js';

for (const [how, javaScriptEnabled] of [['click', false], ['Enter', true]]) {
  test(`Discard acts once for a second ${how}, and after Back and a reload`, async ({browse}) => {
    const page = await browse('day-shift', {javaScriptEnabled});
    const name = `twice.discard-${how.toLowerCase()}`;
    const [id] = await fail(name, 1);
    await expect(async () => {
      await open(page, `discard?channel=commands&id=${id}`);
      await expect(button(page, 'Discard 1 dead letter')).toBeVisible({timeout: 1000});
    }).toPass();
    await sendTwice(page, button(page, 'Discard 1 dead letter'), how);
    await expect(notice(page)).toContainText('Discard in commands: 1');

    await page.reload();
    await page.goBack();
    await expect(page.getByRole('main')).toContainText('No dead letters match');
    await open(page, `log?text=${id}`);
    await expect(page.locator('tbody [data-label=Result]')).toHaveText(['commands: 1 discarded']);
  });
}

test('the focus stays with its dead letter, whose confirmation shows the key and returns to the list', async ({page, browse}) => {
  const name = 'focus.letter';
  await fail(name, 4);
  await open(page, `letters?name=${name}`);
  await expect(rows(page, name)).toHaveCount(4);
  const ids = await page.locator('td .id').allTextContents();
  const key = await rows(page, ids[2]).locator('[data-label=Key]').textContent();
  await link(rows(page, ids[2]), 'Discard…').focus();

  const day = await browse('day-shift');
  await open(day, `discard?channel=commands&id=${ids[0]}`);
  await button(day, 'Discard 1 dead letter').click();
  await expect(rows(page, name)).toHaveCount(3);
  await expect(link(rows(page, ids[2]), 'Discard…')).toBeFocused({timeout: 1000});

  await page.keyboard.press('Enter');
  await expect(button(page, 'Discard 1 dead letter')).toBeVisible();
  await expect(page.locator('[data-label=Key]')).toHaveText([key]);
  await photograph(page, 'discard-one');
  await button(page, 'Discard 1 dead letter').click();
  await expect(notice(page)).toContainText('Discard in commands: 1 discarded.');
  await expect(page.getByLabel(/^Name/), 'the list keeps its filter').toHaveValue(name);
  await expect(page.locator('td .id')).toHaveText([ids[1], ids[3]]);

  // The focus of a row that leaves goes to no other row.
  await link(rows(page, ids[1]), 'Discard…').focus();
  await open(day, `discard?channel=commands&id=${ids[1]}`);
  await button(day, 'Discard 1 dead letter').click();
  await expect(rows(page, name)).toHaveCount(1);
  await expect(page.locator('main :focus')).toHaveCount(0, {timeout: 1000});
});

test('the focus stays with a group that overtakes another, and its discard returns to the groups', async ({page}) => {
  await fail('group.large', 2);
  await fail('group.small', 1);
  await open(page, 'dead-letters?name=group.*');
  await expect(rows(page, 'group.')).toContainText(['group.large', 'group.small']);
  await link(rows(page, 'group.small'), 'Discard…').focus();

  await schedule('group.small', 2);
  await expect(rows(page, 'group.')).toContainText([/3 rows.*group.small/, /group.large/]);
  await expect(link(rows(page, 'group.small'), 'Discard…')).toBeFocused({timeout: 1000});

  await page.keyboard.press('Enter');
  await button(page, 'Discard 3 dead letters').click();
  await expect(page.getByLabel(/^Name/)).toHaveValue('group.*');
  await expect(page.locator('tbody tr')).toContainText(['group.large']);
  expect(await commands('group.small', 'CANCELLED')).toBe(3);
});

test('the log has one entry for a page of ticked dead letters of two channels', async ({page}) => {
  const ids = await fail('ticks.discard', 49);
  const [event] = await sql("INSERT INTO tailrace.outbox (event_name, payload) VALUES ('ticks.Not Valid', '{}') RETURNING id");
  await open(page, 'letters?name=ticks.*');
  await expect(rows(page, 'ticks.')).toHaveCount(50);
  await page.getByRole('checkbox', {name: 'Select all on this page'}).check();
  await button(page, 'Discard selected…').click();
  await button(page, 'Discard 50 dead letters').click();
  await expect(notice(page)).toContainText('Discard in commands: 49');

  await open(page, `log?text=${event.id}`);
  await expect(page.locator('tbody [data-label=Result]')).toHaveText(['events: 1 discarded; commands: 49 discarded'], {timeout: 10_000});
  const text = await page.locator('tbody tr').textContent();
  expect(ids.filter((id) => !text.includes(id))).toEqual([]);
});

test('a story calls a discarded event and a discarded command discarded', async ({page}) => {
  const key = 'story.discard-1';
  await fail('story.discard', 1);
  await sql("INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ('story.unrouted', $1, '{}')", key);
  await open(page, `letters?key=${key}`);
  await expect(rows(page, 'no-route')).toHaveCount(1);
  await expect(rows(page, key)).toHaveCount(2);
  await page.getByRole('checkbox', {name: 'Select all on this page'}).check();
  await button(page, 'Discard selected…').click();
  await button(page, 'Discard 2 dead letters').click();
  await expect(notice(page)).toContainText('Discard in commands: 1');

  await open(page, `find?q=${key}`);
  await expect(page.locator('.story-state')).toHaveText([/^Discarded/, /^Discarded/], {timeout: 15_000});
  await expect(page.locator('.story-verdict')).toContainText('none stuck: 2 discarded.');
  await photograph(page, 'story-discarded');
});
