/** Verifies that `proxroll updates NAME` says why a machine is or is not patched, as `run` and `why-not` do. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite } from '../../engine/records/nightly-site.ts';
import type { SimulatedProgram } from '../simulated-program.ts';
import { fix } from '../../stages/lasting-failures/site.ts';

const patch = 'guests.patch: { type:ct: { snapshot: true }, tag:no-update: never, 106: false, 107: former, mute: true }';

async function createProgram(): Promise<SimulatedProgram> {
  const guests = {
    101: buildContainer('wiki', { pending: [fix] }),
    102: buildContainer('off', {}, { status: 'stopped' }),
    105: buildContainer('proxy', {}, { tags: ['no-update'] }),
    106: buildContainer('shop'),
    107: buildContainer('renamed'),
    120: buildContainer('crm', { pending: [fix] }, { kind: 'qemu', config: { agent: '1' } }),
    121: buildContainer('mute', {}, { kind: 'qemu' }),
    122: buildContainer('deaf', {}, { kind: 'qemu' }),
  };
  return (await NightlySite.create(guests, patch, 'stages: guests')).program;
}

async function print(program: SimulatedProgram, ...argv: string[]): Promise<string> {
  const { out, err } = await program.calls(argv);
  return `${out}${err}`.replaceAll(/\s+/g, ' ');
}

test('gives the reason of run in updates, and first in why-not', async () => {
  const program = await createProgram();
  const reasons = {
    proxy: /guests\.patch\.tag:no-update is set to never .*remove the tag from the guest/,
    shop: /guests\.patch\.106 is set to false .*remove that entry/,
    renamed: /guests\.patch expects the name former.*change the name in that entry to renamed/,
    crm: /no entry in guests\.patch selects it/,
  };
  for (const [name, reason] of Object.entries(reasons)) {
    assert.match(await print(program, 'updates', name), reason);
    assert.match(await print(program, 'run', name, '--dry-run'), reason);
    assert.match(await print(program, 'why-not', name), new RegExp(`^\\w+ \\d+ \\(${name}\\) (it is not patched: )?${reason.source}`));
  }
});

test('says what selects a guest, when it is due, and what keeps a run away', async () => {
  const program = await createProgram();
  await program.calls(['updates', '--refresh']);
  assert.match(await print(program, 'updates', 'wiki'), /due only when you start a run/);
  program.nextStartMs = Date.UTC(2026, 2, 2, 3);
  assert.match(
    await print(program, 'updates', 'wiki'),
    /selected by guests\.patch\.type:ct next run includes it \(schedule nightly\) due 2026-03-02 03:00 \(nightly\)/,
  );
  assert.match(await print(program, 'updates', 'off'), /next run skips it: the guest is stopped/);
  assert.match(await print(program, 'updates', 'mute'), /next run skips it: .*guest agent/);
  assert.match(await print(program, 'updates', 'deaf'), /no entry in guests\.patch selects it obstacle .*guest agent/);
  await program.calls(['hold', 'wiki', '--reason', 'exams']);
  assert.match(await print(program, 'updates', 'wiki'), /next run skips it: .*on hold.*exams/);
  await program.calls(['hold', 'pve1', '--reason', 'new disks']);
  assert.match(await print(program, 'updates', 'pve1'), /next run skips it: held by .*new disks/);
});

test('leads from the refusal for a new VM to a line that patches it with a snapshot', async () => {
  const program = await createProgram();
  await program.calls(['updates', '--refresh']);
  program.world.addGuest(130, buildContainer('erp', { pending: [fix] }, { kind: 'qemu', config: { agent: '1' } }));
  assert.match(await print(program, 'run', 'erp', '--dry-run'), /proxroll setup .*proxroll updates 130/);
  const readLines = async (command: string) => /^guests:\n[^]*/m.exec((await program.calls([command, '130'])).out)?.[0];
  const lines = await readLines('updates');
  assert.match(lines ?? '', /^ {4}erp: \{ snapshot: if-possible/m);
  assert.equal(await readLines('guests'), lines);
  program.config += `\n${lines}`;
  assert.match(await print(program, 'plan', 'erp'), /snapshot first|automatic rollback/);
  assert.match(await print(program, 'updates', 'erp'), /selected by guests\.patch\.erp next run includes it/);
});
