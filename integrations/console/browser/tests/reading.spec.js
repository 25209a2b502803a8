import {button, commandLine, expect, fact, link, menu, moreFilters, open, photograph, rows, test} from '../support/fixtures.js';
import {CONTROLS, MARKUP, ODD_ERROR, ODD_KEY, ODD_NAME, ODD_PAYLOAD, SECRET, idOf} from '../support/shop.js';

/** Each page's name, its address, and a text that only its data can supply. */
async function everyPage() {
  const group = 'channel=commands&name=crm.sync';
  return [
    ['overview', '', 'dead letters in commands'],
    ['dead-letters', 'dead-letters', 'the contact has no address'],
    ['letters', 'letters?text=9007199254740993123', ODD_ERROR],
    ['replay', `replay?${group}`, 'In place'],
    ['discard', `discard?${group}`, 'Discard 60 dead letters'],
    ['skip', 'skip?channel=commands&name=ledger.post', 'Skip 1 dead letter'],
    ['row', `row?id=${await idOf('billing.charge')}`, ODD_ERROR],
    ['row-waiting', `row?id=${await idOf('ledger.post', 'PENDING')}`, 'Waits for'],
    ['keys', 'keys', 'account-7'],
    ['commands', 'commands', 'mail.remind'],
    ['commands-of-name', 'commands?name=ledger.post', 'account-7'],
    ['commands-cancel', 'commands-cancel?name=print.label&all=true', 'Cancel 2 commands'],
    ['command', `command?id=${await idOf('print.label', 'PENDING')}`, 'Cancel command'],
    ['schedules', 'schedules', 'never matches'],
    ['schedule', 'schedule?name=year-end', '2190-01-01 02:00:00 +01:00'],
    ['schedule-removal', 'schedule-removal?name=year-end', 'Remove the schedule year-end'],
    ['names', 'names', 'print.label'],
    ['replays', 'replays', 'as of'],
    ['log', 'log', 'as of'],
  ];
}

const brightness = (page) =>
  page.locator('body').evaluate((body) => Math.max(...getComputedStyle(body).backgroundColor.match(/\d+/g).slice(0, 3)));

test('only dead letters that stop a key can be skipped', async ({page}) => {
  for (const address of ['dead-letters', 'letters?name=ledger.post']) {
    await open(page, address);
    await expect(link(rows(page, 'ledger.post'), 'Skip…')).toBeVisible();
  }
  for (const address of ['dead-letters', 'letters?channel=commands&name=crm.sync']) {
    await open(page, address);
    await expect(rows(page, 'crm.sync').first()).toBeVisible();
    await expect(link(rows(page, 'crm.sync'), 'Skip…')).toHaveCount(0);
  }
  await expect(link(page, 'Skip all…')).toHaveCount(0);
});

test('markup, 4-byte characters and 19-digit numbers stay as they were written', async ({page}) => {
  const injected = page.locator('main img, main script, main b');
  await open(page, 'dead-letters');
  await expect(rows(page, 'billing.charge')).toContainText(ODD_ERROR);
  await expect(rows(page, ODD_NAME)).toContainText('name-invalid');
  await expect(injected).toHaveCount(0);

  await link(rows(page, 'billing.charge'), '1 row').click();
  await expect(page.getByTitle(ODD_KEY)).toHaveText(/^<img src=x.{10}…9007199254740993123$/);
  await open(page, `letters?key=${encodeURIComponent(ODD_KEY)}`);
  await expect(page.getByLabel('Key')).toHaveValue(ODD_KEY);
  await expect(page.getByTitle(ODD_KEY)).toHaveCount(2);
  await expect(injected).toHaveCount(0);

  await link(page, await idOf('billing.charge')).click();
  await expect(fact(page, 'Key').getByTitle(ODD_KEY)).toBeVisible();
  await expect(fact(page, 'note')).toHaveText(MARKUP);
  await expect(page.locator('.card pre')).toContainText(ODD_ERROR);
  expect(await page.locator('details > pre').textContent()).toBe(ODD_PAYLOAD);
  await expect(injected).toHaveCount(0);
});

test('control characters are question marks on every page, and links still select their rows', async ({page}) => {
  const marked = 'x?[2J?y';
  async function expectMarked() {
    await expect(page.getByRole('main')).toContainText(marked);
    expect(await page.locator('html').textContent()).not.toMatch(/[\x1b\u202e\ufffd]/);
  }
  await open(page, 'commands');
  await expectMarked();
  await link(rows(page, marked), `odd.${marked}`).click();
  await expect(page.getByRole('heading', {level: 1})).toHaveText(`Commands: odd.${marked}`);
  await expectMarked();
  await open(page, 'commands?name=odd.key');
  await expect(page.locator('tbody tr')).toHaveCount(1);
  await expectMarked();
  await link(page.locator('[data-label=Tenant]'), marked).click();
  await expect(page.getByLabel('Tenant')).toHaveValue(CONTROLS);
  await link(page.locator('[data-label=Key]'), marked).click();
  await expect(page.locator('.story li')).toHaveCount(1);
  await expectMarked();
  await open(page, `rows?tenant=${encodeURIComponent(CONTROLS)}`);
  await expectMarked();
});

test('from the home page to the row that stops a key', async ({page}) => {
  await open(page, '');
  await expect(page.getByRole('heading', {name: 'Key account-7 is stopped'})).toBeVisible();
  await menu(page, 'Rows', 'Keys');
  const key = rows(page, 'account-7');
  await expect(key).toContainText('stopped');
  await expect(key.locator('[data-label="Rows behind"]')).toHaveText('2');

  const head = await idOf('ledger.post');
  await page.getByLabel('Search').fill(await idOf('ledger.post', 'PENDING'));
  await button(page, 'Find').click();
  await link(fact(page, 'Waits for'), head).click();
  await expect(page.locator('.timeline')).toContainText(/Committed.*Captured.*Dead letter that stops its key/);
  await expect(page.getByRole('main')).toContainText(/the period is closed.*1001.*harbour-street/s);
  expect(await page.content()).not.toContain(SECRET);
});

test('an address keeps its filters for another operator', async ({page, browse}) => {
  await open(page, 'dead-letters');
  await page.getByLabel('Contains').fill('no address');
  await moreFilters(page);
  await page.getByLabel('Channel').selectOption('commands');
  await page.getByLabel(/^Name/).fill('crm.*');
  await page.getByLabel(/^Since/).fill('2h');
  await button(page, 'Filter').click();
  await link(page, 'Show as a list').click();
  await link(page, 'Next').click();
  await expect(page).toHaveURL(/page=2/);

  const colleague = await browse('day-shift');
  await open(colleague, page.url());
  await expect(rows(colleague, 'crm.sync')).toHaveCount(10);
  await expect(colleague.getByLabel('Contains')).toHaveValue('no address');
  await expect(colleague.getByLabel('Channel')).toHaveValue('commands');
  await expect(colleague.locator('nav [aria-current] > :first-child')).toHaveText(['Dead letters', 'Causes']);
  await expect(commandLine(colleague)).toHaveText("tailrace dlq list --channel commands --name 'crm.*' --text 'no address' --since 2h");
});

test('by default the console is read-only and hides payloads', async ({browse}) => {
  const page = await browse(undefined, {baseURL: process.env.DEFAULT_CONSOLE});
  await open(page, `row?id=${await idOf('ledger.post')}`);
  await expect(page.getByRole('banner')).toContainText('read-only');
  await expect(page.getByRole('main')).toContainText(/the period is closed.*Set console\.show-payloads/s);
  expect(await page.content()).not.toMatch(new RegExp(`amount|harbour-street|${SECRET}`));
  await photograph(page, 'read-only-row');

  await menu(page, 'Dead letters');
  await link(rows(page, 'crm.sync'), 'Preview replay').click();
  await expect(page.getByRole('main')).toContainText('This console is read-only');
  await expect(page.locator('form[method=post]')).toHaveCount(0);
  await open(page, 'schedule?name=year-end');
  await expect(fact(page, 'Command')).toHaveText('report.yearly');
  await expect(page.locator('form[method=post]')).toHaveCount(0);
  await menu(page, 'Pauses and limits');
  await expect(rows(page, 'print.label')).toBeVisible();
  await expect(page.locator('form[method=post]')).toHaveCount(0);
});

test('a form whose token has expired changes nothing', async ({page}) => {
  await open(page, `command?id=${await idOf('print.label', 'PENDING')}`);
  await page.context().clearCookies();
  await button(page, 'Cancel command').click();
  await expect(page.getByRole('main')).toContainText(/Nothing was changed.*The form has expired/);
  await photograph(page, 'error');
});

test('every page can be read without JavaScript', async ({browse}) => {
  const profile = (await browse('night-shift', {javaScriptEnabled: false})).context();
  for (const [name, address, text] of await everyPage()) {
    // A page that still lacks data reloads itself, which would abort the next navigation of its tab.
    const page = await profile.newPage();
    await page.goto(address);
    await expect(page.getByRole('main'), name).toContainText(text);
    await expect(commandLine(page), name).toContainText('tailrace ');
    await expect(button(page, 'Pause refresh'), name).toBeHidden();
    await page.close();
  }
});

test('every page fits a phone and a desktop, in dark and light', async ({browse}) => {
  test.slow(); // It draws each page six times.
  const page = await browse('night-shift', {hasTouch: true});
  for (const [name, address, text] of await everyPage()) {
    await page.goto(address);
    await expect(page.getByRole('main'), name).toContainText(text);
    for (const [colorScheme, widths] of [['dark', [360, 1280]], ['light', [1280, 1040, 900, 360]]]) {
      await page.emulateMedia({colorScheme});
      expect((await brightness(page)) < 64, `${name} is ${colorScheme}`).toBe(colorScheme === 'dark');
      for (const width of widths) {
        await page.setViewportSize({width, height: 740});
        expect(await page.evaluate(() => document.documentElement.scrollWidth), `width of ${name}`).toBeLessThanOrEqual(width);
        await photograph(page, `${name}-${colorScheme}-${width}`);
      }
    }
  }
});
