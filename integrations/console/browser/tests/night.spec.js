// The four questions of a night, each answered from the home page.
import {button, commandLine, expect, fact, link, menu, moreFilters, notice, open, photograph, rows, test} from '../support/fixtures.js';
import {CAUSE, startNight} from '../support/night.js';

let night;

test.beforeAll(async () => {
  test.setTimeout(420_000);
  night = await startNight();
});
test.afterAll(() => night?.stop());

async function home(browse, options) {
  const page = await browse(undefined, {baseURL: night.url, ...options});
  await open(page, './');
  return page;
}

async function search(page, text) {
  await page.getByLabel('Search').fill(text);
  await button(page, 'Find').click();
}

test('customer 4711 got nothing: why?', async ({browse}) => {
  const page = await home(browse);
  await search(page, '4711');
  await expect(page.getByRole('main')).toContainText(/No row has this.*Searched the rows written since/s);
  await photograph(page, 'story-none');
  await link(page, 'customer-4711').click();

  const stuck = page.locator('.stuck');
  await expect(stuck).toContainText(new RegExp(`Command mail.send-confirmation.*3 failed attempts.*IOException: ${CAUSE}`));
  await expect(link(stuck, 'Replay…')).toBeVisible();
  await expect(page.locator('.story li')).toHaveText([
    /^sales.order-placed.*Delivered to shop.events.sales/,
    /^checkout.*Completed/,
    /^billing.charge-card.*Completed after 1 failed attempt/,
    /^sales.order-paid.*Delivered/,
    /^checkout.*Completed/,
    /^mail.send-confirmation.*Dead letter/,
  ]);
  await photograph(page, 'story');

  await link(page, 'sales.order-placed').click();
  await expect(page.locator('h2:text-is("Payload") + pre')).toContainText('"customer": 4711');
  await expect(stuck, "the delivered event's own page").toContainText(CAUSE);
  await photograph(page, 'story-row');
});

test('what happened while I slept?', async ({browse}) => {
  const page = await home(browse);
  await menu(page, 'History');
  await expect(page.getByRole('main')).toContainText('mail.send-confirmation began to fail: java.io.IOException');
  await expect(page.getByRole('main')).toContainText('mail.send-confirmation got dead letters: retries-exhausted');
  await photograph(page, 'night-history');

  await link(rows(page, 'mail.send-confirmation'), '40').click();
  await expect(rows(page, 'completed')).toHaveCount(40);
});

test('a telephone leads from the rows of a tenant to a story', async ({browse}) => {
  const page = await home(browse, {viewport: {width: 360, height: 740}, colorScheme: 'dark'});
  await menu(page, 'Rows');
  await page.getByLabel('Tenant').fill('east');
  await button(page, 'Filter').click();
  await expect(page.locator('[data-label=Name]')).toHaveText(['sales.order-paid', 'billing.charge-card', 'sales.order-placed']);
  await expect(commandLine(page)).toHaveText('tailrace rows --tenant=east');

  await link(page, 'customer-4800').click();
  await expect(page.locator('.stuck')).toContainText('Event sales.order-paid in subscription checkout');
  expect(await page.evaluate(() => document.documentElement.scrollWidth)).toBe(360);
  await photograph(page, 'story-telephone');
});

test('a search for a tenant leads to its dead letters', async ({browse}) => {
  const page = await home(browse);
  await search(page, 'north');
  await expect(page.getByRole('heading', {name: 'north is a tenant'})).toBeVisible();
  await expect(page.getByRole('main')).not.toContainText('No row has');
  await photograph(page, 'story-tenant');
  await link(page, 'See its dead letters').click();
  await expect(page.locator('tbody tr')).toHaveText([/^2 rowsmail.send-confirmation/]);
});

test('replay what failed since the deployment', async ({browse}) => {
  await night.repair();
  const page = await home(browse);
  await menu(page, 'Dead letters');
  await moreFilters(page);
  await page.getByLabel(/^Since/).fill(night.deployedAt.toISOString());
  await button(page, 'Filter').click();
  await expect(page.locator('tbody tr')).toHaveCount(2);
  await link(page, 'Replay all…').click();
  await button(page, 'Start replay').click();

  await expect(page.locator('main .notice .badge')).toHaveText(['done', 'done']);
  await night.settle({dead: 1, mails: 43});
  await search(page, 'request-4711');
  await expect(page.locator('.story-verdict')).toHaveText('4 rows in the searched time, all done.');
});

test('is it keeping up?', async ({browse}) => {
  await night.order('south', 5001, 5100);
  const page = await home(browse);
  await expect(page.getByRole('heading', {name: 'Is it keeping up? Apart from that, yes.'})).toBeVisible();
  await expect(page.locator('.flow .rate')).toHaveText(Array(4).fill(/[1-9][\d.,]* rows?\//));
  await photograph(page, 'night-home');
  await menu(page, 'Rows');
  await expect(link(page, 'Older')).toBeVisible();
  await photograph(page, 'rows');
});

test('run one waiting event now, and give another up', async ({browse}) => {
  await night.fail('snooze', 'late', 0, null);
  await night.order('late', 6001, 6002);
  const page = await home(browse);
  async function openChanges(key) {
    await expect(async () => {
      await search(page, key);
      await link(page.locator('.story'), 'checkout').click({timeout: 2000});
      await link(page, 'Run now or cancel').click({timeout: 5000});
    }).toPass();
  }

  await openChanges('customer-6001');
  await expect(fact(page, 'Key')).toHaveText('customer-6001');
  await photograph(page, 'event-change');
  await page.getByLabel('Why').fill('ordered twice');
  await button(page, 'Cancel event').click();
  await expect(notice(page)).toContainText(/Event .* is cancelled/);
  await expect(page.getByRole('main')).toContainText('Cancelled');

  await openChanges('customer-6002');
  await night.repair();
  await button(page, 'Run now').click();
  await expect(notice(page)).toContainText(/Event .* is due now/);
  await night.settle({dead: 1, mails: 144});

  await menu(page, 'History', 'Log');
  await expect(rows(page, 'ordered twice')).toContainText(/commands cancel.*--channel checkout/s);
});
