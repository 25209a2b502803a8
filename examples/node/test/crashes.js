// Runs the service and an executor, kills each in the middle of its work, and checks that every effect happened once.
// Started by examples/run, on an empty database. TAILRACE names the program, if it is not that of the checkout.
import assert from 'node:assert/strict'
import { spawn } from 'node:child_process'
import { randomBytes, randomUUID } from 'node:crypto'
import { setTimeout as delay } from 'node:timers/promises'
import pg from 'pg'
import { Webhook } from 'standardwebhooks'

const CUSTOMERS = ['ada', 'bob', 'cleo']
const newSecret = () => `whsec_${randomBytes(32).toString('base64')}`
const env = { TAILRACE_JAVA_OPTS: process.env.QUICK_START ?? '', ...process.env, WEBHOOK_SECRET: newSecret(), PORT: '0' }
const running = new Map()
const logs = { service: '', executor: '' }
const db = new pg.Client()

const column = async (text, ...values) => (await db.query({ text, values, rowMode: 'array' })).rows.map(row => row[0])
const value = async (text, ...values) => (await column(text, ...values))[0]
const post = (path, body, headers) => fetch(`http://127.0.0.1:${env.PORT}${path}`, { method: 'POST', body, headers })

async function until (what, condition) {
  for (const deadline = Date.now() + 300_000; !await condition(); await delay(100)) {
    for (const [name, { child }] of running) assert.equal(child.exitCode ?? child.signalCode, null, `The ${name} ended.`)
    assert.ok(Date.now() < deadline, `Gave up waiting until ${what}.`)
  }
}

function start (name, program, ...args) {
  const child = spawn(program, args, { env, stdio: ['ignore', 'pipe', 'pipe'] })
  for (const stream of [child.stdout, child.stderr]) stream.on('data', text => { logs[name] += text })
  running.set(name, { child, ended: new Promise(resolve => child.on('close', resolve)) })
}

async function kill (name, signal = 'SIGKILL') {
  const { child, ended } = running.get(name)
  running.delete(name)
  child.kill(signal)
  await ended
}

const startExecutor = () => start('executor', env.TAILRACE ?? '../../tailrace', 'run', 'executor', '--config', 'tailrace.yml')

async function startService () {
  const earlier = logs.service.length
  const port = () => logs.service.slice(earlier).match(/Listening on port (\d+)\n/)?.[1]
  start('service', process.execPath, 'service.js')
  await until('the service listens', port)
  env.PORT = port()
}

// A gate is an advisory lock, for which a trigger waits. It holds the service at a known point without changing its code.
// PostgreSQL finishes a commit that has begun, even if its client has died meanwhile.
const BEFORE_COMMIT = 1
const IN_COMMIT = 2
const GATED = ['store.ledger', 'store.shipment']
const WAITING = "FROM pg_locks WHERE locktype = 'advisory' AND objsubid = 2 AND classid = $1 AND NOT granted"

async function createGates () {
  await db.query(`CREATE FUNCTION store.gate() RETURNS trigger LANGUAGE plpgsql AS
    'BEGIN PERFORM pg_advisory_xact_lock_shared(TG_ARGV[0]::int, TG_RELID::int); RETURN NULL; END'`)
  for (const table of GATED) {
    await db.query(`
      CREATE TRIGGER before_commit AFTER INSERT ON ${table} FOR EACH ROW EXECUTE FUNCTION store.gate(${BEFORE_COMMIT});
      CREATE CONSTRAINT TRIGGER in_commit AFTER INSERT ON ${table} INITIALLY DEFERRED
        FOR EACH ROW EXECUTE FUNCTION store.gate(${IN_COMMIT})`)
  }
}

const closeGate = gate => column('SELECT pg_advisory_lock($1, t::oid::int) FROM unnest($2::regclass[]) t', gate, GATED)
const openGates = () => column('SELECT pg_advisory_unlock_all()')

function postSigned (secret, id = randomUUID(), name = 'store.ship') {
  const now = new Date()
  const body = '{"id": 0}'
  return post('/hooks/jobs', body, {
    'ce-type': name,
    'webhook-id': id,
    'webhook-timestamp': Math.floor(now / 1000),
    'webhook-signature': new Webhook(secret).sign(id, now, body)
  })
}

async function refusesWhatItCannotDo () {
  assert.equal((await post('/hooks/jobs', '{"id": 0}')).status, 401)
  assert.equal((await postSigned(newSecret())).status, 401)
  assert.equal((await postSigned(env.WEBHOOK_SECRET, randomUUID(), 'store.unknown')).status, 503)

  const id = randomUUID()
  await closeGate(BEFORE_COMMIT)
  const first = postSigned(env.WEBHOOK_SECRET, id)
  await until('the request is at the gate', () => value(`SELECT true ${WAITING}`, BEFORE_COMMIT))
  assert.equal((await postSigned(env.WEBHOOK_SECRET, id)).status, 503)
  await column(`SELECT pg_terminate_backend(pid) ${WAITING}`, BEFORE_COMMIT)
  assert.equal((await first).status, 503)
  await openGates()
  assert.deepEqual(await column('SELECT purchase FROM store.shipment'), [])
  console.log('A wrong signature gets 401. An unknown name, a request that still runs, and a lost database, get 503.')
}

// Returns when the executor has recorded the success of each purchase's event and command.
const settled = () => until('all purchases are handled', async () => {
  const statuses = await column(`
    SELECT status FROM tailrace.internal_command WHERE command_name = 'store.ship'
    UNION ALL SELECT d.status FROM tailrace.outbox o
      LEFT JOIN tailrace.delivery d ON d.subscription = 'ledger' AND d.event_id = o.id WHERE o.event_name = 'store.purchased'`)
  assert.ok(!statuses.includes('DEAD'), 'A row became a dead letter.')
  return statuses.every(status => status === 'COMPLETED')
})

// Makes purchases, and lets the crash happen while an event and a command wait at the gate.
async function crashAt (gate, description, crash) {
  const earlier = logs.service.length
  await closeGate(gate)
  for (let round = 1; round <= 5; round++) {
    for (const customer of CUSTOMERS) {
      assert.equal((await post('/purchases', JSON.stringify({ customer, cents: 100 * round }))).status, 201)
    }
  }
  await until('an event and a command are at the gate', () => value(`SELECT count(DISTINCT objid) = 2 ${WAITING}`, gate))
  await crash()
  await openGates()
  await settled()

  const purchases = 'SELECT id FROM store.purchase WHERE customer = ANY ($1) ORDER BY'
  assert.deepEqual(
    await column('SELECT purchase FROM store.shipment ORDER BY purchase'), await column(`${purchases} id`, CUSTOMERS))
  assert.deepEqual(
    await column('SELECT purchase FROM store.ledger ORDER BY customer, line'), await column(`${purchases} customer, id`, CUSTOMERS))
  for (const name of gate === IN_COMMIT ? ['store.purchased', 'store.ship'] : []) {
    const repeated = new RegExp(`^${name} .*: was done before`, 'm')
    await until(`the inbox has recognized a repeated ${name}`, () => repeated.test(logs.service.slice(earlier)))
  }
  console.log(`Killed ${description}: each purchase was shipped once, and booked once and in order.`)
}

async function restartService () {
  await kill('service')
  await openGates()
  await startService()
}

// Makes it look as if no executor had run for three nights, and returns the reports that these nights owe.
async function missThreeNights () {
  // A real night may have passed since the check began.
  await db.query("DELETE FROM tailrace.recurring_occurrence WHERE schedule = 'report'")
  const days = await column(`
    WITH moved AS (
      UPDATE tailrace.recurring_command SET counted_from = counted_from - interval '4 days',
        next_at = (next_at AT TIME ZONE zone - interval '3 days') AT TIME ZONE zone
      WHERE name = 'report' RETURNING (next_at AT TIME ZONE zone)::date - 1 AS first)
    SELECT (first + n)::text FROM moved, generate_series(0, 2) n ORDER BY n`)
  // In UTC, the first of each day's purchases belongs to the day before.
  for (const [n, day] of days.entries()) {
    await db.query(`INSERT INTO store.purchase (customer, cents, placed_at)
      SELECT 'earlier', $2, ($1::date + t) AT TIME ZONE 'Europe/Berlin' FROM unnest('{00:00, 23:59}'::time[]) t`, [day, 10 ** n])
  }
  return days.map((day, n) => `${day} ${2 * 10 ** n}`)
}

// Purchases of the check itself are left out, in case it runs at midnight.
async function reportsEachMissedDay (expected) {
  const reports = () => column(`
    SELECT day || ' ' || cents - (SELECT coalesce(sum(p.cents), 0) FROM store.purchase p
      WHERE customer <> 'earlier' AND (placed_at AT TIME ZONE 'Europe/Berlin')::date = day)
    FROM store.report ORDER BY day LIMIT 3`)
  await until('three nights have run', () => value(
    "SELECT count(*) >= 3 FROM tailrace.list_occurrences('report') WHERE status = 'COMPLETED'"))
  assert.deepEqual(await reports(), expected)
  console.log('Each of three missed nights reported its own day.')
}

try {
  await db.connect()
  await startService()
  startExecutor()
  await createGates()
  await refusesWhatItCannotDo()
  await crashAt(BEFORE_COMMIT, 'the service before its commit', restartService)
  await crashAt(IN_COMMIT, 'the service between its commit and its answer', restartService)
  await until('the schedule is planned', () => value("SELECT next_at FROM tailrace.list_schedules('{report}')"))
  let reports
  await crashAt(IN_COMMIT, 'the executor while it waited for answers', async () => {
    await kill('executor')
    reports = await missThreeNights()
    startExecutor()
  })
  await reportsEachMissedDay(reports)
} catch (error) {
  for (const [name, log] of Object.entries(logs)) console.error(`The ${name} logged:\n${log.split('\n').slice(-40).join('\n')}`)
  throw error
} finally {
  // An executor that stops cleanly leaves its group, so the next example's need not wait for it.
  await Promise.all([...running.keys()].map(name => kill(name, 'SIGTERM')))
  await db.end()
}
