import {defineConfig} from '@playwright/test';
import {launchOptions} from './support/processes.js';

export default defineConfig({
  testDir: 'tests',
  outputDir: '../target/browser',
  globalSetup: './support/stack.js',
  reporter: 'list',
  forbidOnly: true,
  // Each file runs in order on one worker. All replays are in one file, because a channel runs one at a time.
  workers: 3,
  timeout: 90_000,
  expect: {timeout: 40_000},
  use: {launchOptions, timezoneId: 'UTC', screenshot: 'only-on-failure', viewport: {width: 1280, height: 800}},
  projects: [
    {name: 'running', testIgnore: ['outage.spec.js', 'night.spec.js', 'discards.spec.js'], teardown: 'outage'},
    {name: 'discards', testMatch: 'discards.spec.js', dependencies: ['running']},
    // It starts servers of its own, which would starve the tests beside it.
    {name: 'night', testMatch: 'night.spec.js', dependencies: ['discards']},
    {name: 'outage', testMatch: 'outage.spec.js'},
  ],
});
