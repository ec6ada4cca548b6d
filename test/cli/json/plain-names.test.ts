import assert from 'node:assert/strict';
import { test } from 'node:test';
import { object, text } from '../../../src/cli/json/json-type.ts';
import { createAllStagesService } from '../../builders/all-stages-service.ts';
import { readJournalFixtures } from '../../compatibility/journal-fixtures.ts';
import { parseJournal } from '../../../src/engine/journal/journal.ts';
import { runFakeCli } from '../fake-environment.ts';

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
    const { machine, guest } = (rows as readonly Record<string, unknown>[]).find((row) => row['machine'] === 'ct 110 (dns1)') ?? {};
    return { machine, guest };
  };
  const expected = { machine: 'ct 110 (dns1)', guest: { kind: 'lxc', vmid: 110, name: 'dns1' } };
  const planned = await read('plan');
  assert.deepEqual(findGuest((planned['plan'] as Record<string, unknown>)['machines']), expected);

  service.written.set('plan.json', JSON.stringify(planned));
  assert.deepEqual(await read('plan diff plan.json now'), []);

  await service.runs();
  const status = await read('status');
  assert.deepEqual(findGuest(status['nodes']), expected);
  assert.deepEqual(status['serviceActive'], false);
  assert.deepEqual(findGuest((await read('report'))['nodes']), expected);
  // The harness validates these.
  for (const line of ['history', 'history latest', 'history diff latest latest', 'updates --refresh', 'updates dns1', 'config show'])
    await read(line);
});

test('the journals of every release give valid output, and history prints each event', async () => {
  const fixtures = readJournalFixtures();
  assert.ok(fixtures.length > 100);
  for (const { run, text: journal } of fixtures) {
    const { entries, state } = parseJournal(run, journal);
    const actions = { readRun: () => Promise.resolve({ state, entries }), isServiceActive: () => Promise.resolve(false) };
    assert.equal((await runFakeCli(['report', run, '--json'], { actions })).exit, 0);
    const printed = JSON.parse((await runFakeCli(['history', run, '--json'], { actions })).out) as readonly { readonly event: unknown }[];
    assert.equal(printed.length, journal.split('\n').length - 1, run);
  }
});

test('every document gives the identity beside the title of a guest', async () => {
  const service = await createAllStagesService();
  const counts = { named: 0, missing: [] as string[] };
  const check = async (line: string): Promise<void> => {
    JSON.parse((await service.calls([...line.split(' '), '--json'])).out, (key, value: unknown) => {
      const fields = (typeof value === 'object' && value !== null ? value : {}) as Readonly<Record<string, unknown>>;
      if (!['machine', 'subject', 'name', 'title'].some((name) => /^(ct|vm) \d+ \(\S+\)$/.test(String(fields[name])))) return value;
      counts.named += 1;
      if ((fields['vmid'] ?? fields['guest']) === undefined) counts.missing.push(`${line}: ${key}: ${Object.keys(fields).join()}`);
      return value;
    });
  };
  for (const line of ['check', 'plan', 'plan 110', 'why-not']) await check(line);
  await service.runs();
  for (const line of ['status', 'report', 'history', 'history diff latest latest', 'updates']) await check(line);
  assert.deepEqual(counts.missing, []);
  assert.ok(counts.named > 30, `${counts.named}`);
});
