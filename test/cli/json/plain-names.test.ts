import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advice, list, object, renderJson, text } from '../../../src/cli/json/json-type.ts';
import { createAllStagesService } from '../../builders/all-stages-service.ts';
import { readJournalFixtures } from '../../compatibility/journal-fixtures.ts';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import { runFakeCli } from '../fake-environment.ts';
import { cmd, rich, type RichText } from '../../../src/model/text/rich-text.ts';

test('prints a renamed field under both names, and below each only the names of its generation', () => {
  const row = object<{ readonly why: string; readonly remedy: RichText }>({
    why: [text, 'Why.', { as: 'reason' }],
    remedy: [advice, 'The fix.', { formerly: 'lift' }],
  });
  const rows = [{ why: 'held', remedy: rich`release it: ${cmd`proxroll unhold pve2`}` }];
  const type = object<{ readonly skipped: typeof rows }>({ skipped: [list(row), 'The rows.', { formerly: 'left' }] });
  assert.deepEqual(renderJson(type, { skipped: rows }), {
    skipped: [{ reason: 'held', remedy: 'release it: proxroll unhold pve2', commands: ['proxroll unhold pve2'] }],
    left: [{ why: 'held', lift: 'release it: proxroll unhold pve2', commands: ['proxroll unhold pve2'] }],
  });
});

test('a description does not compile if it differs from its type', () => {
  // @ts-expect-error `b` is not described.
  object<{ readonly a: string; readonly b: string }>({ a: [text, 'A.'] });
  // @ts-expect-error `a` may be missing.
  object<{ readonly a?: string }>({ a: [text, 'A.'] });
  // @ts-expect-error `a` is a number.
  object<{ readonly a: number }>({ a: [text, 'A.'] });
});

test('identifies a guest by its fields in the plan, status and report of a run with every stage', async () => {
  const service = await createAllStagesService();
  const read = async (line: string) => JSON.parse((await service.calls([...line.split(' '), '--json'])).out) as Record<string, unknown>;
  const findGuest = (rows: unknown) => {
    const { machine, node, guest } = (rows as readonly Record<string, unknown>[]).find((row) => row['machine'] === 'ct 110 (dns1)') ?? {};
    return { machine, node, guest };
  };
  const expected = { machine: 'ct 110 (dns1)', node: 'ct 110 (dns1)', guest: { kind: 'lxc', vmid: 110, name: 'dns1' } };
  const planned = await read('plan');
  assert.deepEqual(findGuest((planned['plan'] as Record<string, unknown>)['machines']), expected);

  service.written.set('plan.json', JSON.stringify(planned));
  assert.deepEqual(await read('plan diff plan.json now'), []);

  await service.runs();
  const status = await read('status');
  assert.deepEqual(findGuest(status['nodes']), expected);
  assert.deepEqual([status['serviceActive'], status['carried']], [false, false]);
  assert.deepEqual(findGuest((await read('report'))['nodes']), expected);
  // The harness validates these.
  for (const line of ['history', 'history latest', 'history diff latest latest', 'updates --refresh', 'updates dns1', 'config show'])
    await read(line);
});

/** Lists the paths at which `actual` lacks something of `expected`. */
function listLosses(expected: unknown, actual: unknown, path = ''): readonly string[] {
  if (typeof expected !== 'object' || expected === null || typeof actual !== 'object' || actual === null)
    return expected === actual ? [] : [path];
  return Object.entries(expected).flatMap(([key, value]) => listLosses(value, (actual as Record<string, unknown>)[key], `${path}.${key}`));
}

test('the journals of every release give valid output, and history still prints each event as it is stored', async () => {
  const fixtures = readJournalFixtures();
  assert.ok(fixtures.length > 100);
  for (const { run, text: journal } of fixtures) {
    const { entries, state } = parseJournal(run, journal);
    const actions = { readRun: () => Promise.resolve({ state, entries }), isServiceActive: () => Promise.resolve(false) };
    assert.equal((await runFakeCli(['report', run, '--json'], { actions })).exit, 0);
    const printed = JSON.parse((await runFakeCli(['history', run, '--json'], { actions })).out) as readonly { readonly event: unknown }[];
    const lines = journal.split('\n');
    const losses = printed.flatMap(({ event }, index) => listLosses((JSON.parse(lines[index] ?? '') as { event: unknown }).event, event));
    assert.deepEqual(losses, [], run);
  }
});
