// A form that is sent twice acts once, and the page says what it did. Replays and discards have their own files.
import {button, expect, link, notice, open, rows, sendTwice, test} from '../support/fixtures.js';
import {commands, schedule, sql} from '../support/shop.js';

const logged = async (page, text) => {
  await open(page, `log?text=${text}`);
  return page.locator('tbody [data-label=Result]');
};

for (const [how, javaScriptEnabled] of [['click', false], ['Enter', true]]) {
  const suffix = how.toLowerCase();

  test(`the actions on commands and pauses act once for a second ${how}`, async ({browse}) => {
    const page = await browse('day-shift', {javaScriptEnabled});
    const name = `twice.command-${suffix}`;
    const [first, second] = await schedule(name, 4, '1 day');
    await open(page, `command?id=${first.id}`);
    await sendTwice(page, button(page, 'Cancel command'), how);
    await expect(notice(page)).toContainText(`${first.id} is cancelled.`);

    await open(page, `commands?name=${name}`);
    await sendTwice(page, button(rows(page, second.id), 'Run now'), how);
    await expect(notice(page)).toContainText(`${second.id} is due now.`);

    await open(page, `commands-cancel?name=${name}&state=scheduled&all=true`);
    await sendTwice(page, button(page, 'Cancel 2 commands'), how);
    await expect(notice(page)).toContainText('2 commands: 2 cancelled.');

    await open(page, 'names');
    await page.getByLabel(/^Name/).fill(name);
    await sendTwice(page, button(page, 'Pause'), how);
    await expect(notice(page)).toContainText(`${name} is paused.`);
    await open(page, 'names');
    await sendTwice(page, button(rows(page, name), 'Resume'), how);
    await expect(notice(page)).toContainText(`${name} is resumed.`);

    for (const {id} of [first, second]) await expect(await logged(page, id)).toHaveText(['ok']);
  });

  test(`a schedule runs once for a second ${how}, and again from a new page`, async ({browse}) => {
    const page = await browse('day-shift', {javaScriptEnabled});
    const name = `twice-${suffix}`;
    const command = `twice.run-${suffix}`;
    await sql("SELECT tailrace.declare_schedule($1, $2, cron => '0 0 6 2 1 ? 2199', zone => 'UTC', overlap => 'allow')", name, command);
    await open(page, `schedule?name=${name}`);
    await sendTwice(page, button(page, 'Run now'), how);
    await expect(await logged(page, name)).toHaveText(['started']);

    await open(page, `schedule?name=${name}`);
    await button(page, 'Run now').click();
    await expect.poll(() => commands(command, 'COMPLETED')).toBe(2);
  });
}

test('the second click of a double click does not act on the next page', async ({browse}) => {
  const page = await browse('day-shift');
  const name = 'twice.next-page';
  const [first, second] = await schedule(name, 2, '1 day');
  await open(page, `commands?name=${name}`);
  await page.evaluate(() => addEventListener('submit', (event) => (window.submitted = true) && event.preventDefault(), {once: true}));
  await button(rows(page, first.id), 'Run now').hover();
  await page.mouse.down({clickCount: 2});
  await page.mouse.up({clickCount: 2});
  expect(await page.evaluate(() => window.submitted)).toBeUndefined();

  await page.reload();
  await link(rows(page, second.id), 'Reschedule or cancel').click();
  await button(page, 'Cancel command').dblclick();
  await expect(notice(page)).toContainText(`${second.id} is cancelled.`);
});
