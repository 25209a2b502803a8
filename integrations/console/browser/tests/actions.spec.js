import {button, expect, fact, link, menu, notice, open, photograph, rows, tab, test} from '../support/fixtures.js';
import {MARKUP, commands, declare, delay, effects, repair, schedule, sql} from '../support/shop.js';

test('run now, reschedule and cancel, and the log of who did it', async ({page}) => {
  const name = 'mail.remind';
  await open(page, 'commands');
  await link(rows(page, name), name).click();

  await button(rows(page, `${name}-1`), 'Run now').click();
  await expect(notice(page)).toContainText('is due now');
  await expect.poll(() => effects(name)).toBe(1);

  await link(rows(page, `${name}-2`), 'Reschedule or cancel').click();
  await page.getByLabel('Due time in UTC').fill('2999-01-01T09:00');
  await button(page, 'Reschedule').click();
  await expect(rows(page, `${name}-2`)).toContainText('2999-01-01 09:00:00 UTC');

  await link(rows(page, `${name}-3`), 'Reschedule or cancel').click();
  await page.getByLabel('Why').last().fill(`sent by post ${MARKUP}`);
  await button(page, 'Cancel command').click();
  await expect(notice(page)).toContainText('is cancelled');
  await expect(rows(page, name)).toContainText([`${name}-4`, `${name}-2`]);
  expect(await commands(name, 'CANCELLED')).toBe(1);

  await menu(page, 'History', 'Log');
  await page.getByLabel('Contains').fill('commands');
  await button(page, 'Filter').click();
  await expect(rows(page, 'night-shift')).toContainText(['commands cancel', 'commands reschedule', 'commands run-now']);
  await expect(rows(page, /night-shift.*commands cancel/)).toContainText(`sent by post ${MARKUP}`);
});

test('a running command that is cancelled shows that it will not be retried', async ({page}) => {
  const name = 'video.encode';
  const [{id}] = await schedule(name, 1, '1 day');
  await sql("UPDATE tailrace.internal_command SET claim_token = gen_random_uuid(), claimed_until = now() + interval '1 hour' WHERE id = $1", id);
  await open(page, `commands?name=${name}`);
  await link(rows(page, id), 'Cancel…').click();
  await expect(page.getByRole('main').getByRole('button')).toHaveText(['Cancel command', 'End lease']);
  await photograph(page, 'command-running');
  await button(page, 'Cancel command').click();

  await expect(notice(page)).toContainText('That run is not interrupted');
  await expect(rows(page, id)).toContainText(/running.*will not be retried/);
  await expect(link(page, 'Cancel…')).toHaveCount(0);
  await photograph(page, 'command-cancel-requested');
  await link(page, id).click();
  await expect(page.locator('.story-state')).toContainText('will not be retried');
  await expect(link(page, 'Cancel…')).toHaveCount(0);
});

test("a job's page lists its runs, and gives them the axis", async ({page}) => {
  const name = 'export.poll';
  await delay(name);
  const [{id}] = await schedule(name, 1);
  await open(page, `row?id=${id}`);
  await expect(page.locator('.timeline')).toContainText(/(Run \d+ snoozed.*){3}/s);
  await repair(name);
  await expect(page.locator('.timeline')).toContainText(/Run \d+ snoozed.*Completed.*\d+ runs, with \d+ snoozes/s);
  await expect(page.locator('.story .cut')).toHaveCount(0);
  await photograph(page, 'row-runs');
});

test('pause one tenant, while another runs', async ({page}) => {
  const name = 'mail.bulk';
  await open(page, 'names');
  await page.getByLabel(/^Name/).fill('mail.b*');
  await page.getByLabel('Only for the tenant').fill('north');
  await button(page, 'Pause').click();
  await expect(rows(page, 'mail.b*')).toContainText('tenant north');
  // Executors notice a pause within a second.
  await sql("INSERT INTO tailrace.internal_command (command_name, tenant_id, run_at) SELECT $1, unnest('{north,south}'::text[]), now() + interval '3 s'", name);
  await expect(rows(page, 'mail.b*').locator('[data-label=Waiting]')).toHaveText('1');
  await expect.poll(() => effects(name)).toBe(1);
  await photograph(page, 'names-tenant');
  await button(rows(page, 'mail.b*'), 'Resume').click();
  await expect.poll(() => effects(name)).toBe(2);
});

test('cancel the selected commands, and then all', async ({page}) => {
  const name = 'mail.campaign';
  const [first, second] = await schedule(name, 60, '1 day');
  await sql("UPDATE tailrace.internal_command SET run_at = now() + interval '1 hour' WHERE id IN ($1, $2)", first.id, second.id);
  await open(page, `commands?name=${name}`);
  await page.getByLabel(`Select ${first.id}`).check();
  await page.getByLabel(`Select ${second.id}`).check();
  await photograph(page, 'commands-selected');
  await button(page, 'Cancel selected…').click();
  await expect(page.locator('tbody tr')).toHaveCount(2);
  await photograph(page, 'commands-cancel-selected');
  await button(page, 'Cancel 2 commands').click();
  await expect(notice(page)).toContainText('2 commands: 2 cancelled.');
  await expect(rows(page, first.id)).toHaveCount(0);

  await button(page, 'Cancel all…').click();
  await button(page, 'Cancel 58 commands').click();
  await expect(page.getByRole('main')).toContainText('No pending command matches');
  expect(await commands(name, 'CANCELLED')).toBe(60);
});

test('pause and resume a name', async ({page}) => {
  const name = 'report.build';
  await open(page, 'names');
  await expect(rows(page, 'print.label')).toContainText('No executor has an enabled handler');
  await page.getByLabel(/^Name/).fill(name);
  await page.getByLabel('Why').fill('disk full');
  await button(page, 'Pause').click();
  await expect(rows(page, name)).toContainText(/paused.*night-shift.*disk full/);
  await photograph(page, 'names-paused');

  await menu(page, 'Overview');
  await expect(page.locator('.concern', {hasText: name})).toContainText(/Paused by night-shift.*An operator must resume it/);
  await schedule(name, 3);
  await link(page.locator('.concern', {hasText: 'An operator must resume it'}), name).click();
  await expect(rows(page, name).locator('[data-label=Waiting]')).toHaveText('3');
  expect(await effects(name)).toBe(0);

  await menu(page, 'Rows', 'Commands');
  await expect(rows(page, 'crm.sync').locator('[data-label="Dead letters"]')).toHaveText('60');
  await expect(rows(page, 'shipping.book-carrier').locator('[data-label=Completed] a')).toBeVisible();
  await link(rows(page, name), 'paused').click();

  await button(rows(page, name), 'Resume').click();
  await expect(notice(page)).toContainText(`${name} is resumed`);
  await expect.poll(() => effects(name), {intervals: [250]}).toBe(3);
});

test('pause, run, resume and remove a schedule', async ({page}) => {
  const name = 'stocktaking';
  await declare(name, '0 0 6 2 1 ? 2199');
  await open(page, '');
  await menu(page, 'Schedules');
  await link(page, name).click();

  await page.getByLabel('Why').fill(MARKUP);
  await button(page, 'Pause').click();
  await expect(fact(page, 'Paused by')).toHaveText('night-shift');
  await expect(fact(page, 'Paused because')).toHaveText(MARKUP);

  await button(page, 'Run now').click();
  await expect(rows(page, 'operator')).toContainText('completed');
  expect(await effects('report.yearly')).toBe(1);
  await photograph(page, 'schedule-paused');

  await button(page, 'Resume').click();
  await expect(notice(page)).toContainText(`${name} is resumed`);
  await link(page, 'Remove…').click();
  await button(page, 'Remove schedule').click();
  await expect(notice(page)).toContainText(`${name} is removed`);
  await expect(rows(page, 'year-end')).toBeVisible();
  await expect(rows(page, name)).toHaveCount(0);
});

test('find and discard a group by keyboard only', async ({page}) => {
  async function tabTo(target) {
    await expect(target).toBeVisible();
    for (let presses = 0; presses < 60 && !(await target.evaluate((element) => element === document.activeElement)); presses++) {
      await page.keyboard.press('Tab');
    }
    await expect(target).toBeFocused({timeout: 1000});
    await expect(target).toHaveCSS('outline-style', 'solid', {timeout: 1000});
  }
  async function submit(text = '') {
    await page.keyboard.type(text);
    await Promise.all([page.waitForEvent('load'), page.keyboard.press('Enter')]);
    await expect(page.getByRole('main')).toHaveAttribute('aria-busy', 'false');
  }
  await open(page, '');
  await tabTo(link(page, 'Skip to content'));
  await expect(link(page, 'Skip to content')).toBeInViewport();
  await tabTo(tab(page, 'Dead letters'));
  await submit();
  await tabTo(page.getByLabel('Contains'));
  await submit('both contacts');
  await tabTo(link(rows(page, 'crm.merge'), 'Discard…'));
  await submit();
  await tabTo(page.getByLabel('Why'));
  await submit('test data');
  await expect(notice(page)).toContainText('Discard in commands');
  expect(await commands('crm.merge', 'CANCELLED')).toBe(2);

  const [{id}] = await sql("SELECT id FROM tailrace.outbox WHERE ordering_key = 'order-1'");
  await page.keyboard.press('/');
  await submit(id);
  await expect(page.locator('.timeline')).toContainText(/Committed.*Captured.*Delivered to shop\.events\.sales/);
  await expect(fact(page, 'Key')).toHaveText('order-1');
});

test('a refresh keeps focus and typed text, and can be paused', async ({page}) => {
  await page.clock.install();
  await open(page, 'log?text=nightly');
  await page.getByLabel('Until').fill('half typed');
  const other = await page.context().newPage();
  await open(other, 'names');
  await other.getByLabel(/^Name/).fill('nightly.unused');
  await button(other, 'Pause').click();
  await expect(notice(other)).toContainText('is paused');

  await page.clock.fastForward(5000);
  await expect(rows(page, 'nightly.unused')).toContainText('commands pause');
  await expect(page.getByLabel('Until')).toBeFocused();
  await expect(page.getByLabel('Until')).toHaveValue('half typed');

  await open(page, 'names');
  await button(page, 'Pause refresh').click();
  await page.evaluate(() => {
    window.fetch = () => (window.hasFetched = true);
  });
  await page.clock.runFor(20_000);
  expect(await page.evaluate(() => window.hasFetched)).toBeUndefined();
});
