// Publishes events with plain INSERTs and reads them from Kafka. Run it with: examples/run node
import assert from 'node:assert/strict'
import { randomUUID } from 'node:crypto'
import { Consumer, FetchIsolationLevels, stringDeserializers } from '@platformatic/kafka'
import pg from 'pg'

setTimeout(() => assert.fail('The events did not arrive. Check `tailrace status`.'), 120_000).unref()

const order = `order-${randomUUID()}`
const database = new pg.Client() // reads PGHOST, PGPORT, PGDATABASE, PGUSER and PGPASSWORD
await database.connect()
for (const [status, outcome] of [['placed', 'COMMIT'], ['cancelled', 'ROLLBACK'], ['paid', 'COMMIT']]) {
  await database.query('BEGIN')
  // The application's own changes belong in this transaction.
  await database.query(
    'INSERT INTO tailrace.outbox (event_name, ordering_key, payload) VALUES ($1, $2, $3)',
    [`orders.${status}`, order, { status }])
  await database.query(outcome)
}
await database.end()

const topics = ['dev.events.orders']
const consumer = new Consumer({
  clientId: 'orders',
  groupId: order,
  bootstrapBrokers: process.env.KAFKA_BOOTSTRAP_SERVERS.split(','),
  deserializers: stringDeserializers
})
// Tailrace creates the topic with its first event.
while (!await consumer.metadata({ topics, forceUpdate: true }).catch(error => console.log(`Waiting: ${error.message}`))) {
  await new Promise(resolve => setTimeout(resolve, 500))
}
const records = await consumer.consume({
  topics,
  mode: 'earliest',
  maxWaitTime: 500,
  // Otherwise records of aborted Kafka transactions appear as duplicates.
  isolationLevel: FetchIsolationLevels.READ_COMMITTED
})
const statuses = []
for await (const record of records) {
  if (record.key !== order) continue
  console.log(record.key, record.value)
  statuses.push(JSON.parse(record.value).status)
  if (statuses.length === 2) break
}
await consumer.close(true)
assert.deepEqual(statuses, ['placed', 'paid'])
