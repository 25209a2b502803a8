// Starts consumers as processes of their own, and changes the servers that examples/run has started.
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { readFileSync } from 'node:fs'
import { setTimeout as pause } from 'node:timers/promises'
import { Kafka, logLevel, Partitioners } from 'kafkajs'
import pg from 'pg'

const broker = process.env.KAFKA_BOOTSTRAP_SERVERS
const kafka = new Kafka({ brokers: [broker], logLevel: logLevel.NOTHING, retry: { retries: 10 } })
const database = new pg.Pool()
const consumers = []
const producers = []

export const admin = kafka.admin()

/** The timeout only ends a check that hangs. */
export async function until(condition, describe = () => condition.toString()) {
  const deadline = Date.now() + 1000 * (process.env.TIMEOUT_SECONDS ?? 240)
  while (!(await condition())) {
    if (Date.now() > deadline) throw new Error(`Gave up waiting for ${describe()}`)
    await pause(100)
  }
}

/** A process that prints one line, which begins with "event ", for each event. */
class Consumer {
  output = ''
  log = ''

  constructor(program, args) {
    this.process = spawn(program, args, { cwd: new URL('.', import.meta.url) })
    this.process.stdout.setEncoding('utf8').on('data', (text) => (this.output += text))
    this.process.stderr.setEncoding('utf8').on('data', (text) => (this.log += text))
    this.ended = once(this.process, 'close')
    consumers.push(this)
  }

  get events() {
    const lines = this.output.split('\n').slice(0, -1)
    return lines.filter((line) => line.startsWith('event ')).map((line) => line.slice('event '.length))
  }

  until(condition) {
    return until(condition, () => `${condition}. The consumer printed:\n${this.output}${this.log}`)
  }

  async received(count) {
    await this.until(() => this.events.length >= count)
    return this.events
  }

  printed(text) {
    return this.until(() => (this.output + this.log).includes(text))
  }

  async stop() {
    this.process.kill('SIGKILL')
    await this.ended
  }
}

const node = (code) => new Consumer(process.execPath, ['--input-type=module', '--eval', code])

/** Runs the code of the manual. It prints each CloudEvent as JSON. */
export function fromManual(topic, group) {
  const page = readFileSync(new URL('../../docs/use/consumers.md', import.meta.url), 'utf8')
  const blocks = [...page.matchAll(/^```js\n(.*?)^```/gms)].map((block) => block[1])
  const code = blocks.join('\n').replace('localhost:9092', broker)
  return node(
    code
      .replace("'orders'", `'${topic}'`)
      .replace("'statistics'", `'${group}'`)
      .replace(/console\.log\(.*\)/, "console.log('event', JSON.stringify(event))"),
  )
}

/** KafkaJS with its default settings, apart from `fromBeginning` if it is given. It prints each value. */
export function kafkaJs(topic, group, subscription = {}) {
  return node(`
    import { Kafka } from 'kafkajs'
    const consumer = new Kafka({ brokers: ['${broker}'] }).consumer({ groupId: '${group}' })
    consumer.on(consumer.events.FETCH_START, () => console.error('fetching'))
    await consumer.subscribe({ topic: '${topic}', ...${JSON.stringify(subscription)} })
    await consumer.run({ eachMessage: async ({ message }) => console.log('event', String(message.value)) })`)
}

/** librdkafka in a consumer group, with its default settings apart from the given ones. It prints each value. */
export function kcat(topic, group, ...settings) {
  const options = settings.flatMap((setting) => ['-X', setting])
  return new Consumer('kcat', ['-b', broker, ...options, '-u', '-Z', '-f', 'event %s\\n', '-G', group, topic])
}

/** Returns the bytes of a topic's first committed value. */
export async function firstValue(topic) {
  const consumer = kafka.consumer({ groupId: `first-of-${topic}`, maxWaitTimeInMs: 200 })
  let value
  try {
    await consumer.subscribe({ topic, fromBeginning: true })
    await consumer.run({ eachMessage: async ({ message }) => (value ??= message.value) })
    await until(() => value, () => `a record in ${topic}`)
    return value
  } finally {
    await consumer.disconnect()
  }
}

export const sql = (statement, ...values) => database.query(statement, values)

/** Publishes an event for each number, with that number as its key and payload. */
export const publish = (name, numbers) =>
  sql(
    `INSERT INTO tailrace.outbox (event_name, ordering_key, payload)
     SELECT $1, n::text, to_json(n) FROM unnest($2::integer[]) AS n`,
    name,
    numbers,
  )

/** Writes a record in a transaction and leaves that open, as a router does that is killed. */
export async function openTransaction(topic, id) {
  const producer = kafka.producer({ transactionalId: id, createPartitioner: Partitioners.DefaultPartitioner })
  producers.push(producer)
  await producer.connect()
  const transaction = await producer.transaction()
  await transaction.send({ topic, messages: [{ partition: 0, value: id }] })
  return transaction
}

export async function closeAll() {
  await Promise.all(consumers.map((consumer) => consumer.stop()))
  await Promise.all([admin, ...producers].map((client) => client.disconnect()))
  await database.end()
}
