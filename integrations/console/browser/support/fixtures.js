// Browsers for the tests. Any script error, dialog or violation of the content security policy fails the test.
import {test as base, expect} from '@playwright/test';
import {PASSWORD} from './stack.js';

export {expect};

export const test = base.extend({
  /** Opens a tab in a new browser profile, logged in as the given user, or by the token in the option `baseURL`. */
  async browse({browser}, use) {
    const contexts = [];
    const problems = [];
    await use(async (username, options = {}) => {
      const httpCredentials = username ? {username, password: PASSWORD} : undefined;
      const context = await browser.newContext({baseURL: process.env.DEV_CONSOLE, httpCredentials, ...options});
      contexts.push(context);
      context.on('weberror', (error) => problems.push(String(error.error())));
      context.on('dialog', (dialog) => problems.push(`dialog: ${dialog.message()}`) && dialog.dismiss());
      context.on('console', (message) => {
        // Tests check the status of a page themselves, but not that of its files.
        const isPageStatus = message.text().startsWith('Failed to load resource') && !/\.\w+$/.test(new URL(message.location().url).pathname);
        // A browser that has lost its login still asks for the tab's icon.
        const isRefusedIcon = message.text().includes('status of 403') && /\/(icon\.svg|favicon\.ico)$/.test(message.location().url);
        if (message.type() === 'error' && !isPageStatus && !isRefusedIcon) problems.push(message.text());
      });
      if (options.baseURL) await context.request.get(options.baseURL, {maxRedirects: 0});
      return context.newPage();
    });
    await Promise.all(contexts.map((context) => context.close()));
    expect(problems).toEqual([]);
  },

  async page({browse}, use) {
    await use(await browse('night-shift'));
  },
});

export const link = (scope, name) => scope.getByRole('link', {name, exact: typeof name === 'string'});
export const button = (scope, name) => scope.getByRole('button', {name, exact: typeof name === 'string'});
export const tab = (page, name) => page.locator(`nav a:has(> :text-is("${name}"))`);
export const rows = (page, text) => page.locator('tbody tr').filter({hasText: text});
export const checkbox = (page, id) => rows(page, id).getByRole('checkbox');
export const notice = (page) => page.locator('#notices[role=status]');
export const commandLine = (page) => page.locator('footer code');

/** Opens a section, and then one of its pages if a second name is given. */
export async function menu(page, ...names) {
  for (const name of names) await tab(page, name).click();
}

export const moreFilters = (page) => page.getByText('More filters').click();

/** The value of a term in a description list. */
export const fact = (page, name) => page.locator(`dt:text-is("${name}") + dd`);

/** Opens an address and waits until the page has all its data. */
export async function open(page, address) {
  await page.goto(address);
  await expect(page.getByRole('main')).toHaveAttribute('aria-busy', 'false');
}

/**
 * Sends a form twice, by two clicks or by Enter. The first request reaches the console, but the browser never gets its
 * answer, as when the second click comes sooner.
 */
export async function sendTwice(page, target, how) {
  await (how === 'click' ? target.hover() : target.focus());
  // A locator would wait for the first request's page.
  const send = async (clickCount) => {
    if (how !== 'click') return page.keyboard.press(how);
    await page.mouse.down({clickCount});
    await page.mouse.up({clickCount});
  };
  let isFirst = true;
  const {promise: answered, resolve: answer} = Promise.withResolvers();
  await page.route('**', (route) => {
    if (!isFirst || route.request().method() !== 'POST') return route.continue();
    isFirst = false;
    answer(route.fetch({maxRedirects: 0}));
  });
  await send(1);
  expect((await answered).status()).toBe(303);
  await Promise.all([page.waitForEvent('load'), send(2)]);
  await page.unrouteAll();
}

/** Saves a picture if the run was asked for them. */
export async function photograph(page, name) {
  if (process.env.SCREENSHOTS) await page.screenshot({path: `${process.env.SCREENSHOTS}/${name}.png`, fullPage: true});
}
