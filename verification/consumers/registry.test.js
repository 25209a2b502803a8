// Checks that a registry's client reads what a router encodes. That router has a database and a namespace of its own.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { once } from 'node:events'
import { mkdtempSync, rmSync, writeFileSync } from 'node:fs'
import { tmpdir } from 'node:os'
import { join } from 'node:path'
import { after, before, describe, it } from 'node:test'
import { SchemaRegistry } from '@kafkajs/confluent-schema-registry'
import pg from 'pg'
import { admin, closeAll, firstValue, sql, until } from './clients.js'

const here = (path) => join(import.meta.dirname, path)
const directory = mkdtempSync(join(tmpdir(), 'tailrace-registry-'))
const config = join(directory, 'tailrace.yml')
const children = []

const payloads = {
  // The total has more digits than a double can hold.
  avro: '{"orderId": 4711, "total": 1234567890123456.78, "refund": "-19.99", "note": "Grüße", "at": "2026-01-02T03:04:05.678Z", "state": "PAID"}',
  json: '{"orderId": 4711, "note": "Grüße", "items": [{"sku": "a", "count": 2}]}',
  proto: '{"order_id": "9007199254740993", "note": "Grüße", "items": [{"sku": "a", "count": -2}], "state": "PAID"}',
}
const topic = (format) => `encoded.events.${format}`
const values = {}
let url

function start(program, ...args) {
  const env = { ...process.env, TAILRACE_JAVA_OPTS: process.env.QUICK_START }
  const child = Object.assign(spawn(program, args, { env }), { log: '' })
  for (const stream of [child.stdout, child.stderr]) stream.setEncoding('utf8').on('data', (text) => (child.log += text))
  child.ended = once(child, 'close')
  children.push(child)
  return child
}

/** Waits for something that needs the child to run. */
const whileRuns = (child, condition) =>
  until(
    () => (child.exitCode === null ? condition() : assert.fail(`${child.spawnfile} has ended:\n${child.log}`)),
    () => `${condition}. ${child.spawnfile} printed:\n${child.log}`,
  )

const tailrace = (...args) => start(here('../../tailrace'), ...args, '--config', config)

async function succeeds(child) {
  const [code] = await child.ended
  assert.equal(code, 0, child.log)
}

function configure(contracts) {
  const { PGHOST: host, PGPORT: port, PGUSER: user, KAFKA_BOOTSTRAP_SERVERS: broker } = process.env
  const settings = {
    namespace: 'encoded',
    source: { host, port, user, database: 'encoded', sslmode: 'disable' },
    kafka: { 'bootstrap-servers': broker },
    topics: { partitions: 1, replication: 1, 'min-insync-replicas': 1 },
    router: { 'state-directory': join(directory, 'state') },
    http: { enabled: false },
    contracts,
  }
  writeFileSync(config, JSON.stringify(settings))
}

async function startRegistry() {
  const options = ['-Xmx256m', ...process.env.QUICK_START.split(' '), '-Dquarkus.http.host=127.0.0.1', '-Dquarkus.http.port=0']
  const registry = start('java', ...options, '-jar', process.env.REGISTRY_JAR)
  const address = () => registry.log.match(/Listening on: (http:\S+)\s/)?.[1]
  await whileRuns(registry, address)
  url = `${address()}/apis/ccompat/v6`
}

async function insertEvents() {
  await sql('CREATE DATABASE encoded')
  configure()
  await succeeds(tailrace('db', 'migrate'))
  const database = new pg.Client({ database: 'encoded' })
  await database.connect()
  for (const [format, payload] of Object.entries(payloads)) {
    await database.query(`INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ($1, 'k', $2)`, [`${format}.order-placed`, payload])
  }
  await database.end()
}

/** The client gives a decimal as its bytes: the unscaled value, in two's complement. */
const unscaled = (bytes) => BigInt.asIntN(8 * bytes.length, BigInt(`0x${bytes.toString('hex')}`))

function assertAvro({ total, refund, ...rest }) {
  assert.deepEqual([unscaled(total), unscaled(refund)], [123456789012345678n, -1999n])
  assert.deepEqual(rest, { orderId: 4711, note: 'Grüße', at: Date.parse('2026-01-02T03:04:05.678Z'), state: 'PAID', channel: 'web' })
}

describe('registry clients', () => {
  before(async () => {
    await Promise.all([startRegistry(), insertEvents(), admin.connect()])
    configure({ directory: here('contracts'), registry: { url, topics: [topic('*')] } })
    const parts = tailrace('run', 'engine', 'router')
    await succeeds(tailrace('contracts', 'publish'))
    await Promise.all(
      Object.keys(payloads).map(async (format) => {
        await whileRuns(parts, async () => (await admin.listTopics()).includes(topic(format)))
        values[format] = await firstValue(topic(format))
      }),
    )
  })

  after(async () => {
    for (const child of children) child.kill('SIGKILL')
    await Promise.all([closeAll(), ...children.map((child) => child.ended)])
    rmSync(directory, { recursive: true })
  })

  const kafkaJs = (format) => new SchemaRegistry({ host: url }).decode(values[format])

  it("KafkaJS's client reads Avro", async () => assertAvro(await kafkaJs('avro')))

  it("KafkaJS's client reads JSON Schema", async () => assert.deepEqual(await kafkaJs('json'), JSON.parse(payloads.json)))

  it("KafkaJS's client reads Protobuf", async () => {
    const expected = { orderId: '9007199254740993', note: 'Grüße', items: [{ sku: 'a', count: -2 }], state: 'PAID' }
    assert.deepEqual((await kafkaJs('proto')).toJSON(), expected)
  })
})
