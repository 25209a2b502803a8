// The login of a console without users.
import {expect, test} from '../support/fixtures.js';

/** Clicks a link on a page of another site, as in a terminal or a chat that runs in the browser. */
async function click(page, address) {
  // For a browser, localhost is another site than 127.0.0.1.
  const chat = `http://localhost:${new URL(address).port}/chat`;
  await page.route(chat, (route) => route.fulfill({contentType: 'text/html', body: `<a href="${address}">console</a>`}));
  await page.goto(chat);
  await page.getByRole('link').click();
}

test('the printed link logs in, and its token leaves the address', async ({browse}) => {
  const printed = process.env.DEFAULT_CONSOLE;
  const home = new URL('/', printed).href;
  const page = await browse();
  expect((await page.request.get(home)).status()).toBe(403);

  await click(page, printed);
  await expect(page.getByRole('banner')).toContainText('read-only');
  await expect(page).toHaveURL(home);
  expect(await page.evaluate(() => document.cookie)).not.toContain('tailrace_login');

  await click(page, `${home}letters?name=crm.sync`);
  await expect(page.getByRole('main')).toContainText('the contact has no address');
});

test('a link with the token leads to its page', async ({browse}) => {
  const page = await browse();
  await click(page, process.env.DEFAULT_CONSOLE.replace('?', 'letters?name=crm.sync&'));
  await expect(page.getByRole('main')).toContainText('the contact has no address');
  await expect(page).toHaveURL(/\/letters\?name=crm\.sync$/);
});
