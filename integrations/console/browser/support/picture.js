// Saves a picture of a customer's story to the given file.
import fs from 'node:fs';
import {chromium, expect} from '@playwright/test';
import {startNight} from './night.js';
import {launchOptions} from './processes.js';

const MAX_BYTES = 200_000;

const night = await startNight();
try {
  const browser = await chromium.launch(launchOptions);
  const page = await browser.newPage({viewport: {width: 1120, height: 800}, deviceScaleFactor: 1.25});
  await page.goto(night.url.replace('?', 'find?q=customer-4711&'));
  await expect(page.getByRole('link', {name: 'Replay…'})).toBeVisible({timeout: 60_000});
  const {y, height} = await page.locator('.coverage').boundingBox();
  const picture = await page.screenshot({fullPage: true, clip: {x: 0, y: 0, width: 1120, height: y + height + 12}});
  await browser.close();
  expect(picture.length).toBeLessThan(MAX_BYTES);
  fs.writeFileSync(process.argv[2], picture);
} finally {
  await night.stop();
}
