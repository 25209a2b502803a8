// Starts `tailrace dev` with the shop, and a second console with the default settings. Tests find them in the environment.
import fs from 'node:fs';
import {compileHandlers, freePorts, startConsole, startDev, temporaryDirectory} from './processes.js';
import {COMMANDS, fill} from './shop.js';

export const PASSWORD = 'browser-test';

function writeConfigurations(directory, postgres, kafka) {
  const shared = {
    namespace: 'shop',
    source: {host: '127.0.0.1', port: postgres, database: 'shop', user: 'postgres', sslmode: 'disable'},
    kafka: {'bootstrap-servers': `127.0.0.1:${kafka}`},
    topics: {partitions: 2, replication: 1, 'min-insync-replicas': 1},
    router: {
      'state-directory': `${directory}/state`,
      'instance-id': 'browser',
      routes: {default: 'none', rules: [{pattern: 'sales.*', topic: 'shop.events.{context}'}], 'on-dead-letter': 'continue'},
    },
    // Only ledger.post stops its key, so that the pages show both kinds of dead letter.
    executor: {'on-dead-letter': 'continue', 'on-missing-handler': 'wait', 'retry-by-name': {'ledger.post': {'on-dead-letter': 'halt-key'}, 'parcel.weigh': {'max-attempts': 1}}},
    redact: {commands: {'ledger.post': ['pin']}},
    http: {enabled: false},
  };
  const write = (name, settings) =>
    fs.writeFileSync(`${directory}/${name}.yml`, JSON.stringify({...shared, console: {port: 0, ...settings}}, null, 2));
  write('tailrace', {users: {'day-shift': PASSWORD, 'night-shift': PASSWORD}});
  write('default', {});
  write('writable', {'read-only': false});
}

export default async function start(config) {
  const directory = temporaryDirectory();
  const started = [];
  async function stop() {
    await Promise.all(started.map((each) => each.stop()));
    const {outputDir} = config.projects[0];
    fs.mkdirSync(outputDir, {recursive: true});
    fs.writeFileSync(`${outputDir}/tailrace.log`, started.map((each) => each.output()).join('\n'));
    fs.rmSync(directory, {recursive: true});
  }
  try {
    const [postgres, kafka] = await freePorts(2);
    writeConfigurations(directory, postgres, kafka);
    compileHandlers(directory, 'ShopHandler', {CommandHandler: ['ShopHandler']});
    Object.assign(process.env, {SHOP_DIRECTORY: directory, SHOP_PORT: postgres});
    const dev = startDev(directory, {SHOP_COMMANDS: COMMANDS.join()});
    const results = await Promise.allSettled([dev, startConsole(`${directory}/default.yml`)]);
    started.push(...results.flatMap((result) => result.value ?? []));
    const failure = results.find((result) => result.reason);
    if (failure) throw failure.reason;
    Object.assign(process.env, {DEV_CONSOLE: started[0].url, DEFAULT_CONSOLE: started[1].url});
    await fill();
  } catch (error) {
    await stop();
    throw error;
  }
  return stop;
}
