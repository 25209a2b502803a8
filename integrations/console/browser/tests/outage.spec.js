// Runs after all other tests, because it stops their database.
import {spawn} from 'node:child_process';
import fs from 'node:fs';
import {button, expect, menu, notice, open, photograph, rows, tab, test} from '../support/fixtures.js';
import {freePorts, startConsole} from '../support/processes.js';
import {sql} from '../support/shop.js';

/** Stops the PostgreSQL of this run as a crash would. Returns a function that starts it again. */
async function crashDatabase() {
  const data = `${process.env.SHOP_DIRECTORY}/postgres`;
  const command = fs.readFileSync(`${data}/postmaster.opts`, 'utf8');
  // PostgreSQL refuses to run as root.
  const launcher = process.getuid() === 0 ? 'unshare -U' : '';
  process.kill(parseInt(fs.readFileSync(`${data}/postmaster.pid`, 'utf8')), 'SIGQUIT');
  await expect.poll(() => fs.existsSync(`${data}/postmaster.pid`)).toBe(false);
  return async () => {
    spawn('sh', ['-c', `exec ${launcher} ${command}`], {stdio: 'ignore'}).unref();
    await expect(() => sql('SELECT 1')).toPass({intervals: [200], timeout: 30_000});
  };
}

test('while the database is down, pages say so and show what is known', async ({page}) => {
  const main = page.getByRole('main');
  await open(page, 'commands');
  await open(page, 'names');
  await page.getByLabel(/^Name/).fill('sales.confirm');

  const restart = await crashDatabase();
  try {
    await button(page, 'Pause').click();
    await expect(main).toContainText(/The operation failed.*in shop at 127\.0\.0\.1/);
    await photograph(page, 'outage-action');

    await menu(page, 'Overview');
    await expect(page.locator('#verdict')).toContainText(/PostgreSQL could not be read.*in shop at 127\.0\.0\.1/);
    await expect(page.locator('.flow .badge')).toContainText(['unknown', 'running', 'unknown']);
    await expect(main).toContainText('dead letters in commands');
    await expect(page.locator('.states a[href*=due] strong')).toHaveText('?');
    await expect(tab(page, 'Pauses and limits').locator('.count')).toHaveText('?');
    await photograph(page, 'outage-overview');

    await menu(page, 'Dead letters');
    await expect(rows(page, 'crm.sync')).toContainText('60 rows');

    await menu(page, 'Rows', 'Commands');
    await expect(main).toContainText('Some data is missing or old');
    await expect(rows(page, 'mail.remind')).toBeVisible();
    await photograph(page, 'outage-commands');
  } finally {
    await restart();
  }
  await expect(main).not.toContainText('Some data is missing or old');
});

test('a console that has never reached Kafka pauses a subscription, and denies none', async ({browse}) => {
  const file = `${process.env.SHOP_DIRECTORY}/without-kafka.yml`;
  const settings = JSON.parse(fs.readFileSync(`${process.env.SHOP_DIRECTORY}/writable.yml`, 'utf8'));
  const [unused] = await freePorts(1);
  fs.writeFileSync(file, JSON.stringify({...settings, kafka: {'bootstrap-servers': `127.0.0.1:${unused}`}}));
  await sql("INSERT INTO tailrace.subscription_start VALUES ('vet-roster', 'visits.*', now(), false)");
  const server = await startConsole(file);
  try {
    const page = await browse(null, {baseURL: server.url});
    await page.goto('names');
    await page.getByLabel('Channel').selectOption('vet-roster');
    await page.getByLabel(/^Name/).fill('*');
    await button(page, 'Pause').click();
    await expect(notice(page)).toContainText('vet-roster * is paused');
    await expect(button(rows(page, 'vet-roster'), 'Resume')).toBeVisible();
    await expect(page.getByRole('main')).toContainText('the subscriptions of applications cannot be read');

    await page.goto('letters?channel=vet-roster');
    await expect(page.getByRole('main')).toContainText("Kafka has not said whether there is a subscription 'vet-roster'");
    await page.close();
  } finally {
    await server.stop();
  }
});
