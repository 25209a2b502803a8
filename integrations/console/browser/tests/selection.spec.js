// The checkboxes of the list of dead letters. The tests that start a replay are in replay.spec.js.
import {button, checkbox, commandLine, expect, fact, link, moreFilters, notice, open, photograph, rows, test} from '../support/fixtures.js';
import {fail, idsOf, schedule} from '../support/shop.js';

const ticked = (page) => page.locator('tbody tr:has(:checked) .id');
const count = (page) => page.getByRole('main').getByRole('status');
const selectAll = (page) => page.getByRole('checkbox', {name: 'Select all on this page'});

test('two of five dead letters are selected by keyboard, and exactly those are discarded', async ({page}) => {
  const name = 'photo.resize';
  const ids = await fail(name, 5);
  await open(page, `letters?name=${name}`);
  await expect(rows(page, name)).toHaveCount(5);
  for (const n of [1, 3]) {
    await page.getByRole('checkbox', {name: `Select ${name}, ${name}-${n + 1}, row ${ids[n]} in commands`}).press('Space');
  }
  await expect(selectAll(page)).toBeChecked({indeterminate: true});
  await selectAll(page).press('Shift+Tab');
  await link(page, 'Skip the rows').press('Shift+Tab');
  await expect(button(page, 'Discard selected…')).toBeFocused();
  await page.keyboard.press('Enter');

  await expect(page.locator('tbody tr')).toHaveCount(2);
  await photograph(page, 'discard-selected');
  await page.getByLabel('Why').fill('duplicate uploads');
  await button(page, 'Discard 2 dead letters').press('Enter');
  await expect(notice(page)).toContainText('Discard in commands: 2');
  await expect(page.getByLabel(/^Name/), 'the list keeps its filter').toHaveValue(name);
  await expect(rows(page, name)).toHaveCount(3);
  expect(await idsOf(name, 'CANCELLED')).toEqual([ids[1], ids[3]]);
  expect(await idsOf(name, 'DEAD')).toEqual([ids[0], ids[2], ids[4]]);

  await open(page, 'log?text=duplicate uploads');
  for (const text of ['night-shift', 'dlq discard', ids[1], ids[3]]) await expect(page.locator('tbody tr')).toContainText(text);
});

test('a form without a tick selects nothing', async ({page}) => {
  await open(page, 'letters?name=crm.sync');
  await expect(button(page, 'Replay selected…')).toBeHidden();
  await page.locator('td [type=checkbox]').first().press('Enter');
  await expect(page.getByRole('main')).toContainText('No dead letter is selected');
  await expect(page.locator('form[method=post], footer code')).toHaveCount(0);
});

test('a whole page is selected, and is still selected after going back', async ({page}) => {
  await open(page, 'letters?name=crm.sync');
  await selectAll(page).check();
  await expect(count(page)).toHaveText('50 selected');
  await button(page, 'Replay selected…').click();
  await expect(fact(page, 'In place')).toHaveText('50');
  expect(page.url().length).toBeLessThan(1500);

  await page.goBack();
  await expect(count(page)).toHaveText('50 selected');
  await selectAll(page).uncheck();
  await expect(ticked(page)).toHaveCount(0);
});

test('the list holds still while a dead letter is ticked', async ({page}) => {
  const name = 'price.update';
  const [id] = await fail(name, 1);
  await open(page, `letters?name=${name}`);
  await checkbox(page, id).check();
  await schedule(name, 2);
  await page.waitForResponse(async (response) => (await response.text()).includes('3 dead letters'));
  // The page asks again only after it has dealt with that answer.
  await page.waitForRequest(/letters/);
  await expect(rows(page, name)).toHaveCount(1, {timeout: 1000});
  await expect(ticked(page)).toHaveText([id]);

  await checkbox(page, id).uncheck();
  await expect(rows(page, name)).toHaveCount(3);
});

test('a read-only console previews a selection, also without JavaScript', async ({browse}) => {
  const page = await browse(undefined, {baseURL: process.env.DEFAULT_CONSOLE, javaScriptEnabled: false});
  await open(page, 'letters?name=crm.sync');
  await expect(selectAll(page)).toBeHidden();
  for (const n of [0, 1]) await page.locator('td [type=checkbox]').nth(n).check();
  await expect(page.locator('.letters').getByRole('button')).toHaveText(['Preview selected']);
  await button(page, 'Preview selected').click();
  await expect(fact(page, 'In place')).toHaveText('2');
  await expect(commandLine(page)).toHaveText(/^tailrace dlq replay --steps --channel commands --id [^,]+,[^,]+$/);
  await expect(page.locator('form[method=post]')).toHaveCount(0);
});

test('a phone shows the first dead letter and the buttons without scrolling', async ({browse}) => {
  for (const [width, height, part] of [[390, 844, 'tr'], [375, 667, '[data-label=Cause]']]) {
    const page = await browse('night-shift', {viewport: {width, height}, hasTouch: true, timezoneId: 'Europe/Berlin'});
    const first = page.locator(`tbody ${part}`).first();
    // The first page of a new profile is loaded again, in the browser's zone.
    await open(page, 'letters?name=crm.sync');
    await expect(page.locator('footer')).toContainText('Europe/Berlin');
    await expect(first).toBeInViewport({ratio: 1});

    // A group's link sets four filters.
    await open(page, 'dead-letters');
    await link(rows(page, 'crm.sync'), '60 rows').click();
    await expect(page.getByText('More filters (2)')).toBeVisible();
    await expect(first).toBeInViewport({ratio: 1});
    await selectAll(page).tap();
    for (const name of ['Replay selected…', 'Discard selected…']) await expect(button(page, name)).toBeInViewport({ratio: 1});
    await photograph(page, `letters-selected-${width}`);
    await moreFilters(page);
    await expect(page.getByLabel(/^Name/)).toBeVisible();
  }
});

test('a short key stays on one line beside a long error', async ({page}) => {
  const name = 'voucher.issue';
  await fail(name, 1, 'the voucher service gave a long explanation, '.repeat(6));
  await open(page, `letters?name=${name}`);
  for (const width of [1280, 1040, 360]) {
    await page.setViewportSize({width, height: 800});
    expect(await page.getByText(`${name}-1`).evaluate((key) => key.getClientRects().length), `lines at ${width}`).toBe(1);
  }
});
