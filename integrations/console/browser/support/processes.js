// Starts Tailrace and the browser.
import {execFileSync, spawn} from 'node:child_process';
import dgram from 'node:dgram';
import {once} from 'node:events';
import fs from 'node:fs';
import net from 'node:net';
import os from 'node:os';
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
  const env = {...process.env, TAILRACE_JAVA_OPTS: process.env.QUICK_START, ...environment};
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

/** Runs `tailrace dev` with the configuration and the compiled handlers of a directory. Puts its password into the environment. */
export async function startDev(directory, environment = {}) {
  const dev = await startTailrace(['dev', '--data', directory], /^Console +(http:\S+)\n/m, {TAILRACE_CLASSPATH: `${directory}/handlers`, ...environment});
  const [, port, , , password] = fs.readFileSync(`${directory}/pgpass`, 'utf8').split(/[:\n]/);
  process.env[`PASSWORD_${port}`] = password;
  return dev;
}

export function temporaryDirectory() {
  const directory = fs.mkdtempSync(`${os.tmpdir()}/tailrace-browser-`);
  // Under root, PostgreSQL runs as another user, who must reach its directory.
  fs.chmodSync(directory, 0o711);
  return directory;
}

/**
 * Reserves ports until this process ends, as LocalPorts does. They lie below the ephemeral ports, which any connection
 * could take before the server starts. The UDP port of the same number is the lock between processes.
 */
export async function freePorts(count) {
  const ports = [];
  for (let port = 20_000; ports.length < count; port++) {
    try {
      await once(dgram.createSocket('udp4').unref().bind(port, '127.0.0.1'), 'listening');
      const server = net.createServer().listen(port, '127.0.0.1');
      await once(server, 'listening');
      await once(server.close(), 'close');
      ports.push(port);
    } catch (error) {
      if (error.code !== 'EADDRINUSE') {
        throw error;
      }
    }
  }
  return ports;
}

/** Compiles a Java file of this directory. `services` lists the classes of each handler interface. */
export function compileHandlers(directory, file, services) {
  const javac = process.env.JAVA_HOME ? `${process.env.JAVA_HOME}/bin/javac` : 'javac';
  const source = `${repository}integrations/console/browser/support/${file}.java`;
  const classes = `${directory}/handlers`;
  const jvm = process.env.QUICK_START.split(' ').map((option) => `-J${option}`);
  execFileSync(javac, [...jvm, '--release', '25', '-proc:none', '-cp', `${repository}cli/target/tailrace/lib/*`, '-d', classes, source]);
  fs.mkdirSync(`${classes}/META-INF/services`, {recursive: true});
  for (const [type, names] of Object.entries(services)) {
    fs.writeFileSync(`${classes}/META-INF/services/io.tailrace.executor.handler.${type}`, names.join('\n'));
  }
}
