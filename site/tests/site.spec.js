import fs from 'node:fs';
import {expect, test} from '@playwright/test';

let foreignRequests;
let errors;

test.beforeEach(async ({context, page, baseURL}) => {
  foreignRequests = [];
  errors = [];
  page.on('pageerror', error => errors.push(error.message));
  page.on('console', message => message.type() === 'error' && errors.push(message.text()));
  await context.route(
    url => url.origin !== new URL(baseURL).origin,
    route => foreignRequests.push(route.request().url()) && route.abort(),
  );
});

test.afterEach(() => {
  expect(foreignRequests, 'requests to another host').toEqual([]);
  expect(errors).toEqual([]);
});

/** Opens a page, and waits until its scripts have taken it over. */
async function open(page, path) {
  await page.goto(path);
  await page.waitForFunction(() => document.querySelector('#app').__vue_app__);
}

for (const [words, rightPage] of [
  ['retry', /^\/docs\/use\/retries\.html/],
  ['dead letter', /^\/docs\/run\/dead-letters\.html/],
  ['PgBouncer', /^\/docs\/run\/postgres\.html#pgbouncer/],
  ['Quarkus', /^\/docs\/use\/java\.html#quarkus-and-jta|^\/examples\/quarkus\//],
  ['cron', /^\/docs\/use\/schedules\.html/],
  ['max-running', /^\/docs\/use\/limits\.html/],
  ['how to set retries', /^\/docs\/use\/retries\.html/],
  ['configure retries', /^\/docs\/use\/retries\.html/],
  ['use Quarkus', /^\/docs\/use\/java\.html#quarkus-and-jta/],
  ['how do I replay a dead letter?', /^\/docs\/run\/dead-letters\.html/],
  ['what happens when Kafka is down', /^\/docs\/run\/outages\.html/],
  ['subscribe to events', /^\/docs\/use\/subscriptions\.html/],
]) {
  test(`the first three results for ${words} have the right page`, async ({page}) => {
    await open(page, '/');
    await page.getByRole('button', {name: 'Search'}).click();
    await page.getByRole('searchbox').fill(words);
    const results = page.locator('a.result');
    await expect(results.first()).toBeVisible();

    const firstThree = (await results.evaluateAll(links => links.map(link => link.getAttribute('href')))).slice(0, 3);
    expect(firstThree).toContainEqual(expect.stringMatching(rightPage));

    await results.nth(firstThree.findIndex(href => rightPage.test(href))).click();
    await expect(page).toHaveURL(url => rightPage.test(url.pathname + url.hash));
  });
}

test('the navigation has the sections of the contents, and leads to a runbook', async ({page}) => {
  await open(page, '/');
  const navigation = page.locator('.VPSidebar');
  await expect(navigation.locator('h2')).toHaveText(fs.readFileSync('../docs/README.md', 'utf8').match(/(?<=^## ).*/gm));

  await navigation.getByRole('heading', {name: 'On call', level: 2}).click();
  await navigation.getByRole('link', {name: 'Runbooks'}).click();
  await page.locator('main').getByRole('link', {name: 'TailraceSlotLost', exact: true}).click();
  await expect(page.locator('h1')).toContainText('TailraceSlotLost');
});

test('every drawing is drawn', async ({page}) => {
  const pages = fs
    .readdirSync('target/pages', {recursive: true})
    .filter(name => name.endsWith('.md'))
    .map(name => [name.replace(/md$/, 'html'), fs.readFileSync(`target/pages/${name}`, 'utf8').match(/^```mermaid/gm)?.length])
    .filter(([, drawings]) => drawings);
  expect(pages).not.toEqual([]);
  for (const [name, drawings] of pages) {
    await open(page, name);
    await expect(page.locator('.drawing > svg'), name).toHaveCount(drawings);
  }
});

test('pages with code, drawings and wide tables fit a phone', async ({page}) => {
  await page.setViewportSize({width: 360, height: 740});
  for (const [path, widest] of [
    ['/', 'pre'],
    ['/docs/concepts/guarantees.html', '.drawing > svg'],
    ['/docs/reference/configuration.html', 'table'],
  ]) {
    await open(page, path);
    await expect(page.locator(widest).first()).toBeVisible();
    expect(await page.evaluate(() => document.documentElement.scrollWidth), path).toBe(360);
  }
});
