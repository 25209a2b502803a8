// The HTTP server: customers post to /purchases, and Tailrace's executor posts to /hooks/<name>.
import { readFileSync } from 'node:fs'
import { createServer } from 'node:http'
import { Webhook, WebhookVerificationError } from 'standardwebhooks'
import { once, transaction, Unavailable } from './database.js'
import { hooks, purchase } from './store.js'

const MAX_BODY_BYTES = 1 << 20
const signatures = new Webhook(process.env.WEBHOOK_SECRET)

async function receive (hook, body, headers) {
  // Pass the body as it arrived. This throws unless the signature is right and recent, and then parses the JSON.
  const payload = signatures.verify(body, headers)
  const { 'webhook-id': id, 'ce-type': name } = headers
  // The next deployment may know the name, so its rows wait.
  if (!Object.hasOwn(hooks[hook], name)) throw new Unavailable(`${name} has no handler`)
  // Two subscriptions get an event under the same id, so each hook has its own inbox. The prefix keeps its name apart
  // from the subscription's, which the executor uses.
  const ran = await once(`store-${hook}`, id, db => hooks[hook][name](db, payload, headers))
  console.log(`${name} ${id}: ${ran ? 'done' : 'was done before'}`)
}

async function route (request) {
  if (request.method !== 'POST') return [405]
  const chunks = []
  let size = 0
  for await (const chunk of request) {
    size += chunk.length
    if (size <= MAX_BODY_BYTES) chunks.push(chunk)
  }
  if (size > MAX_BODY_BYTES) return [413]
  const body = Buffer.concat(chunks)

  if (request.url === '/purchases') return [201, await transaction(db => purchase(db, JSON.parse(body)))]
  const hook = Object.keys(hooks).find(hook => request.url === `/hooks/${hook}`)
  if (!hook) return [404]
  await receive(hook, body, request.headers)
  return [204]
}

// The status tells the executor what to do, and it keeps the text of `error` for the operator.
function failure (error) {
  if (error instanceof WebhookVerificationError) return [401, { error: error.message }]
  if (error instanceof Unavailable) return [503, { error: error.message }] // waits, and uses no attempt
  console.error(error)
  return [500, { error: error.message }] // uses an attempt
}

await transaction(db => db.query(readFileSync(new URL('schema.sql', import.meta.url), 'utf8')))

const server = createServer(async (request, response) => {
  const [status, answer] = await route(request).catch(failure)
  response.writeHead(status, answer && { 'content-type': 'application/json' }).end(JSON.stringify(answer))
})
server.listen(process.env.PORT ?? 3000, '127.0.0.1', () => console.log(`Listening on port ${server.address().port}`))
