import pg from 'pg'

// Reads PGHOST, PGPORT, PGDATABASE, PGUSER and PGPASSWORD.
const pool = new pg.Pool({ connectionTimeoutMillis: 5000 })
// Without these listeners, a lost connection would end the process.
pool.on('error', () => {})
pool.on('connect', client => client.on('error', () => {}))

/** The work could not be done now, through no fault of its own. */
export class Unavailable extends Error {}

function unavailable (cause) {
  throw new Unavailable('the database is unavailable', { cause })
}

/** Runs `work` with a connection, and commits unless it throws. */
export async function transaction (work) {
  const db = await pool.connect().catch(unavailable)
  try {
    await db.query('BEGIN')
    const result = await work(db)
    await db.query('COMMIT')
    return result
  } catch (error) {
    // A rollback fails only if the connection is lost.
    await db.query('ROLLBACK').catch(unavailable)
    throw error
  } finally {
    db.release()
  }
}

/** Runs `work` in a transaction, unless the inbox `name` has this id already. Returns whether it ran. */
export function once (name, id, work) {
  return transaction(async db => {
    const { rows: [{ state }] } = await db.query('SELECT tailrace.begin_delivery($1, $2) AS state', [name, id])
    if (state === 'DONE') return false
    if (state !== 'RUN') throw new Unavailable(`the inbox says ${state}`)
    await work(db)
    await db.query('SELECT 1 FROM tailrace.complete_delivery($1, $2)', [name, id])
    return true
  })
}
