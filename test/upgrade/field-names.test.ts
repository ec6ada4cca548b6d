import assert from 'node:assert/strict';
import { readdirSync, readFileSync } from 'node:fs';
import { test } from 'node:test';
import { fromStoredEvent, storedNames } from '../../src/upgrade/field-names.ts';
import type { RunEvent } from '../../src/model/run/event.ts';
import { createServiceWithPausedRun } from '../builders/paused-service.ts';

function readFiles(folder: string, extension: string): readonly (readonly [path: string, text: string])[] {
  const url = new URL(folder, import.meta.url);
  return readdirSync(url, { recursive: true, encoding: 'utf8' })
    .filter((path) => path.endsWith(extension))
    .map((path) => [path, readFileSync(new URL(path, url), 'utf8')]);
}

test('translates an event', () => {
  const event: RunEvent = {
    type: 'change.made',
    change: { kind: 'guest-stopped', vmid: 101, onBehalfOf: 'nas', guest: 'qemu', title: 'vm 101', home: 'pve1' },
  };
  const line =
    '{"type":"loan.taken","loan":{"kind":"guest-stopped","vmid":101,"sake":"nas","guest":"qemu","title":"vm 101","home":"pve1"}}';
  assert.deepEqual(fromStoredEvent(JSON.parse(line)), event);
});

test('leaves keys alone that a step or a user chose', () => {
  const remembered = { loan: 'a', change: 'b', next: 'c', advice: 'd' };
  const event: RunEvent = { type: 'step.started', step: 'pve/next/drain', why: '', remembered };
  const line = '{"type":"step.started","step":"pve/next/drain","why":"","remembered":{"loan":"a","change":"b","next":"c","advice":"d"}}';
  assert.deepEqual(fromStoredEvent(JSON.parse(line)), event);
});

test('leaves no old name in any event of any release', () => {
  const lines = readFiles('../journals/', '.jsonl').flatMap(([, text]) => text.split('\n').slice(0, -1));
  assert.ok(lines.length > 1000);
  for (const line of lines) {
    const { event } = JSON.parse(line) as { readonly event: object };
    const translated = fromStoredEvent(event);
    assert.doesNotMatch(JSON.stringify(translated), /"(loan|sake|doors|told)":|"type":"loan/);
    assert.doesNotMatch(JSON.stringify(translated), /"(tracks|way)":/);
    assert.doesNotMatch(JSON.stringify(translated), /"(seen|next)":/);
    assert.doesNotMatch(JSON.stringify(translated), /"(lift|gets|elsewhere|unseen)":/);
  }
});

test('no old name reaches the state folder', async () => {
  const service = await createServiceWithPausedRun();
  const files = [...service.disk.files].filter(([path]) => /\.jsonl?$/.test(path));
  assert.ok(files.length > 5);
  for (const [path, text] of files) assert.doesNotMatch(text, /"(loans?|sake|doors|told|tracks|way|seen|next|lift|gets)":|"loan\./, path);
});

test('no type in src declares a field with a stored name', () => {
  // These words also have an ordinary meaning, or name stored fields that are not translated.
  const ordinary = ['what', 'next', 'left', 'silent', 'word'];
  const banned = Object.values(storedNames).filter((name) => !ordinary.includes(name));
  const declaration = new RegExp(`readonly (${banned.join('|')})\\??:`, 'g');
  const found = readFiles('../../src/', '.ts').flatMap(([path, text]) =>
    (text.match(declaration) ?? []).map((field) => `${path}: ${field}`),
  );
  // Commander names that field after the option --lift.
  assert.deepEqual(found, ['cli/commands/reject.ts: readonly lift?:']);
});
