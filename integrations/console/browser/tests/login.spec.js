// The login of a console without users.
import {expect, link, notice, open, photograph, test} from '../support/fixtures.js';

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

test('an open page says to log in when its cookie is lost, and goes on after the login', async ({browse}) => {
  const page = await browse(null, {baseURL: process.env.DEFAULT_CONSOLE});
  const shown = notice(page).locator('.notice:visible');
  await open(page, 'names');
  await page.context().clearCookies();
  await expect(shown).toBeVisible();
  await expect(shown).toContainText('Log in again', {timeout: 1000});
  await photograph(page, 'login-lost');

  await page.request.get(process.env.DEFAULT_CONSOLE);
  await expect(shown).toHaveCount(0);

  await page.context().clearCookies();
  await link(page, 'Log in again').click();
  await expect(page.locator('body')).toContainText('This console requires a login');
});

// An application that embeds the console answers in one of these ways.
for (const [how, answer] of [
  ['redirects to its login', {status: 302, headers: {location: './login'}}],
  ['shows its login', {contentType: 'text/html', body: '<main id="main">Password</main>'}],
]) {
  test(`an open page says to log in when a server ${how}`, async ({page}) => {
    await open(page, 'names');
    await page.route('**/names', (route) => route.fulfill(answer));
    await expect(notice(page).locator('.notice:visible')).toContainText('Log in again', {timeout: 15_000});
    await expect(page.getByRole('main')).toContainText('Pauses and limits');
  });
}
