// What an operator is doing in a list stays with its row while the list changes, and the log lists all rows of an action.
import {button, expect, link, notice, open, photograph, rows, test} from '../support/fixtures.js';
import {idsOf, schedule} from '../support/shop.js';

async function pause(page, name) {
  await open(page, 'names');
  await page.getByLabel(/^Name/).fill(name);
  await button(page, 'Pause').click();
  await expect(notice(page)).toContainText(`${name} is paused`);
}

test('the confirmation of a replay shows the key', async ({page}) => {
  await open(page, 'letters?name=crm.sync&key=crm.sync-7');
  await link(rows(page, 'crm.sync'), 'Replay…').click();
  await expect(button(page, 'Start replay')).toBeVisible();
  await expect(page.locator('[data-label=Key]')).toHaveText(['crm.sync-7'], {timeout: 1000});
});

test('the focus and typed text stay in the list of pauses', async ({page, browse}) => {
  const day = await browse('day-shift');
  for (const name of ['focus.a', 'focus.b', 'focus.c']) await pause(day, name);
  await open(page, 'names');
  await page.getByLabel('Why').fill('half typed');
  await button(rows(page, 'focus.b'), 'Resume').focus();

  await button(rows(day, 'focus.a'), 'Resume').click();
  await expect(rows(page, 'focus.a')).toHaveCount(0);
  await expect(button(rows(page, 'focus.b'), 'Resume')).toBeFocused({timeout: 1000});
  await expect(page.getByLabel('Why')).toHaveValue('half typed');

  await page.keyboard.press('Enter');
  await expect(notice(page)).toContainText('focus.b is resumed');
  await button(rows(page, 'focus.c'), 'Resume').click();
  await expect(notice(page)).toContainText('focus.c is resumed');
});

test('the log finds each of 1,000 cancelled commands, and keeps their entry folded or open', async ({browse}) => {
  const page = await browse('day-shift');
  const name = 'log.campaign';
  await schedule(name, 1000, '1 day');
  await open(page, `commands-cancel?name=${name}&all=true`);
  await button(page, 'Cancel 1,000 commands').click();
  await expect(notice(page)).toContainText('1,000 cancelled');
  const ids = await idsOf(name, 'CANCELLED');

  for (const id of [ids[0], ids[500], ids[999]]) {
    await open(page, `log?text=${id}`);
    await expect(page.locator('tbody [data-label=Result]')).toHaveText(['1,000 cancelled'], {timeout: 10_000});
    await expect(page.locator('tbody summary')).toContainText(id);
  }
  await open(page, `log?text=${name}`);
  const entry = rows(page, 'commands cancel');
  const text = await entry.textContent();
  expect(ids.filter((id) => !text.includes(id))).toEqual([]);
  await expect(entry).toBeInViewport({ratio: 1});
  await photograph(page, 'log-folded');

  await entry.locator('summary').press('Enter');
  await pause(await page.context().newPage(), name);
  await expect(page.locator('tbody tr')).toContainText(['commands pause', 'commands cancel']);
  await expect(entry.locator('details')).toHaveAttribute('open');
  await expect(entry.locator('summary')).toBeFocused({timeout: 1000});
  await open(page, 'names');
  await button(rows(page, name), 'Resume').click();
  await expect(notice(page)).toContainText('is resumed');
});

async function press(page, ...keys) {
  for (const key of keys) await page.keyboard.press(key);
}

test('the keyboard reaches the actions of a list without passing its rows', async ({page}) => {
  await open(page, 'letters?name=crm.sync');
  await page.locator('td [type=checkbox]').nth(25).press('Space');
  await press(page, 'Tab');
  await photograph(page, 'skip-to-actions');
  await press(page, 'Enter', 'Tab');
  await expect(button(page, 'Replay selected…')).toBeFocused({timeout: 1000});

  await press(page, 'Tab', 'Tab');
  await photograph(page, 'skip-rows');
  await press(page, 'Enter', 'Tab');
  await expect(link(page, 'Next')).toBeFocused({timeout: 1000});

  await schedule('keyboard.remind', 20, '1 day');
  await open(page, 'commands?name=keyboard.remind');
  await page.locator('td [type=checkbox]').nth(10).press('Space');
  await press(page, 'Tab');
  await photograph(page, 'skip-to-cancel');
  await press(page, 'Enter', 'Tab');
  await expect(button(page, 'Cancel selected…')).toBeFocused({timeout: 1000});
});
