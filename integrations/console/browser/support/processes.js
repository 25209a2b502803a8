// Starts Tailrace and the browser.
import {spawn} from 'node:child_process';
import {once} from 'node:events';
import {fileURLToPath} from 'node:url';

export const repository = fileURLToPath(new URL('../../../..', import.meta.url));

// Even without a screen, Chromium would render its own toolbar and address bar for each window.
const UNUSED_FEATURES = 'InitialWebUI,WebUIReloadButton,WebUIOmniboxPopup,WebUIOmniboxAimPopup,WebUIOmniboxFullPopup,PreloadTopChromeWebUI';

export const launchOptions = {
  executablePath: process.env.CHROMIUM,
  // The last --disable-features replaces Playwright's, so those that matter here are repeated.
  args: ['--disable-gpu', '--disable-gpu-rasterization', '--disable-quic', `--disable-features=${UNUSED_FEATURES},PaintHolding,HttpsUpgrades,OptimizationHints,Translate`],
};

/** Runs a verb that serves the console. Resolves when it has printed `ready`, whose first group is the address. */
export async function startTailrace(args, ready, environment = {}) {
  const env = {...process.env, TAILRACE_JAVA_OPTS: '-XX:TieredStopAtLevel=1 -XX:+UseSerialGC', ...environment};
  const child = spawn(`${repository}tailrace`, args, {env, stdio: ['ignore', 'pipe', 'pipe']});
  const exited = once(child, 'exit');
  const kill = () => child.kill();
  process.once('exit', kill);
  let output = '';
  const url = await new Promise((resolve, reject) => {
    const fail = () => reject(new Error(`tailrace ${args[0]} did not start:\n${output}`));
    setTimeout(fail, 240_000).unref();
    exited.then(fail, reject);
    for (const stream of [child.stdout, child.stderr]) {
      stream.on('data', (text) => {
        output += text;
        const match = output.match(ready);
        if (match) resolve(match[1]);
      });
    }
  });
  return {
    url,
    output: () => output,
    async stop() {
      kill();
      await exited;
    },
  };
}

export const startConsole = (config) => startTailrace(['console', '--config', config], /^(http:\S+)\n/m);
