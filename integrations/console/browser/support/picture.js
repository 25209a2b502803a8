// Saves a picture of the demo's home page to the given file.
import fs from 'node:fs';
import {chromium, expect} from '@playwright/test';
import {launchOptions, startTailrace} from './processes.js';

const MAX_BYTES = 200_000;

const demo = await startTailrace(['demo'], /^Console: (http:\S+)\n/m);
try {
  const browser = await chromium.launch(launchOptions);
  const page = await browser.newPage({viewport: {width: 1120, height: 600}, deviceScaleFactor: 1.5});
  await page.goto(demo.url);
  // The charts fill while the page is open.
  await expect(page.locator('figure').first()).toContainText(/in the last (6[1-9]|[7-9]\d) s/, {timeout: 150_000});
  const picture = await page.screenshot({fullPage: true});
  await browser.close();
  expect(picture.length).toBeLessThan(MAX_BYTES);
  fs.writeFileSync(process.argv[2], picture);
} finally {
  await demo.stop();
}
