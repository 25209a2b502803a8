import {commandLine, expect, link, menu, open, photograph, rows, test} from '../support/fixtures.js';

const chart = (page, title) => page.getByRole('img', {name: title});

test('the history leads from the day to the dead letters of a name', async ({page}) => {
  await open(page, '');
  await menu(page, 'History');
  await link(page, 'Day').click();
  await expect(commandLine(page)).toHaveText('tailrace history --since 24h');
  await expect(link(rows(page, 'crm.sync'), '60')).toBeVisible();
  await expect(rows(page, 'crm.sync').locator('[data-label="Duration (mean / max)"]')).toHaveText(/\d.* \/ .*\d/);
  await photograph(page, 'history');

  await link(page, 'crm.sync').click();
  await expect(page.getByRole('heading', {level: 1})).toHaveText('History of crm.sync');
  await expect(chart(page, 'Failures').locator('rect.dead').first()).toBeVisible();
  await chart(page, 'Failures').locator('.mark circle').last().click();
  await expect(page.locator('figcaption').first()).toContainText('per minute');
  await link(page.getByRole('listitem').filter({hasText: 'crm.sync got dead letters: rejected'}), 'See dead letters').click();
  await expect(rows(page, 'crm.sync')).toContainText('the contact has no address');
});

test("the axes are in the browser's zone, and time without a record is not zero", async ({browse}) => {
  const page = await browse('night-shift', {timezoneId: 'Asia/Kathmandu'});
  await open(page, 'history?since=2020-01-01T00:00:00Z&until=2020-01-01T04:00:00Z');
  await expect(page.locator('.times text')).toHaveText(['06:00', '07:00', '08:00', '09:00']);
  await expect(page.locator('.gap')).toHaveAttribute('width', '100.0%');
  await expect(page.getByRole('main')).toContainText('Nothing is left of this time');
  await expect(page.locator('.sums')).toHaveCount(0);
});

test('a week fits a telephone', async ({browse}) => {
  const page = await browse('night-shift', {viewport: {width: 360, height: 740}, colorScheme: 'dark'});
  await open(page, 'history?since=7d');
  await expect(rows(page, 'sales.order-placed').first()).toBeVisible();
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
  await photograph(page, 'history-telephone');
});
