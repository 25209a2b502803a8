// Installs the tables through a Knex migration, and compares them with those of db migrate. Started by examples/run.
import assert from 'node:assert/strict';
import { execFileSync } from 'node:child_process';
import { mkdtempDisposableSync, readFileSync, writeFileSync } from 'node:fs';
import { tmpdir } from 'node:os';
import { join } from 'node:path';
import { test } from 'node:test';
import knex from 'knex';

const FUNCTIONS = `SELECT oid::regprocedure::text AS name, pg_get_functiondef(oid) AS definition
    FROM pg_proc WHERE pronamespace = 'tailrace'::regnamespace`;

const tailrace = (...args) => execFileSync(process.env.TAILRACE, args, { encoding: 'utf8' });
const connect = (database) => knex({ client: 'pg', connection: { database } });

async function functionsOf(database) {
  const { rows } = await database.raw(FUNCTIONS);
  return new Map(rows.map((row) => [row.name, row.definition]));
}

test('Knex installs the same functions as db migrate', async (t) => {
  using temporary = mkdtempDisposableSync(join(tmpdir(), 'tailrace-knex-'));
  const directory = temporary.path;
  const [server, byKnex, byVerb] = [process.env.PGDATABASE, 'by_knex', 'by_verb'].map(connect);
  t.after(() => Promise.all([server, byKnex, byVerb].map((database) => database.destroy())));
  await server.raw('CREATE DATABASE by_knex');
  await server.raw('CREATE DATABASE by_verb');

  writeFileSync(join(directory, 'tailrace.sql'), tailrace('db', 'script', '--only', 'tables'));
  writeFileSync(
    join(directory, '1_tailrace.cjs'),
    `exports.up = (knex) => knex.raw(require('fs').readFileSync(__dirname + '/tailrace.sql', 'utf8'));
     exports.down = () => {};`,
  );
  await byKnex.migrate.latest({ directory, loadExtensions: ['.cjs'] });

  const config = join(directory, 'tailrace.yml');
  writeFileSync(config, readFileSync(process.env.TAILRACE_CONFIG, 'utf8').replace(/database: \S+/, 'database: by_verb'));
  tailrace('db', 'migrate', '--only', 'tables', '--config', config);

  const [expected, actual] = await Promise.all([byVerb, byKnex].map(functionsOf));
  assert.ok(expected.has('tailrace.insert_on_dead(uuid)'));
  assert.equal(actual.size, expected.size);
  assert.deepEqual(
    [...expected.keys()].filter((name) => actual.get(name) !== expected.get(name)),
    [],
  );
});
