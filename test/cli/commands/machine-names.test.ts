/** Gives every command that takes a machine each form of its name. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { buildContainer, NightlySite } from '../../engine/records/nightly-site.ts';
import { fix } from '../../stages/lasting-failures/site.ts';

type Call = (...argv: readonly string[]) => Promise<{ readonly exit: number; readonly text: string }>;

async function createSite(): Promise<Call> {
  const guests = { 103: buildContainer('docker', { pending: [fix] }), 110: buildContainer('twin'), 111: buildContainer('twin') };
  const { program } = await NightlySite.create(guests, 'guests.patch: { all: { snapshot: true } }', 'stages: guests');
  await program.calls(['updates', '--refresh']);
  return async (...argv) => {
    const { exit, out, err } = await program.calls([...argv]);
    return { exit, text: `${out}${err}`.replaceAll(/\s+/g, ' ') };
  };
}

const guestForms = ['103', 'docker', 'Docker', 'name:docker', 'ct 103', 'CT 103', 'ct/103', 'lxc/103', 'ct:103', 'ct 103 (docker)'];
const nodeForms = ['pve1', 'PVE1', 'node:pve1', 'node/pve1', 'node pve1'];

/** Each row has the words before the name, and what the command answers for the guest and for the node. */
const commands: readonly (readonly [string, RegExp | undefined, RegExp | undefined])[] = [
  ['run --dry-run', /ct 103 \(docker\) 1 package/, /pve1/],
  ['plan', /ct 103 \(docker\) 1 package/, /pve1/],
  ['plan --node', undefined, /pve1/],
  ['check', /./, /./],
  ['updates', /^ct 103 \(docker\): /, /^pve1: /],
  ['history', /^No stored run has patched ct 103 \(docker\)/, /pve1/],
  ['history node', /^No stored run has patched ct 103 \(docker\)/, /pve1/],
  ['hold', /is on hold/, /is on hold/],
  ['unhold', /on hold/, /on hold/],
  ['reject libexpat1 * --unlisted --machine', /rejected on 103\./, /rejected on pve1\./],
  ['rollback --dry-run', /ct 103 \(docker\)/, /pve1/],
  ['dismiss', /ct 103 \(docker\)/, /pve1/],
  ['why-not', /ct 103 \(docker\)|from being migrated/, /pve1|from being patched/],
  ['guests', /ct 103 \(docker\) pve\d/, undefined],
  ['drain --dry-run', undefined, /pve1/],
  ['undrain --if-needed', undefined, /^pve1 is not drained/],
];

for (const [command, ofGuest, ofNode] of commands)
  test(`${command} takes every form of a name`, async () => {
    const call = await createSite();
    const rows = [
      ...guestForms.map((form) => [form, '103', ofGuest] as const),
      ...nodeForms.map((form) => [form, 'pve1', ofNode] as const),
    ];
    const exits = new Map<string, number>();
    for (const [form, machine, expected] of rows) {
      if (expected === undefined) continue;
      const { exit, text } = await call(...command.split(' '), form);
      assert.match(text, expected, `${form}: ${text}`);
      assert.doesNotMatch(text, /no node|there is no run|ambiguous/, form);
      assert.equal(exit, exits.get(machine) ?? exit, `${form}: ${text}`);
      exits.set(machine, exit);
    }
  });

test('has one error for an unknown name, and one for an ambiguous name', async () => {
  const call = await createSite();
  const takers = commands.flatMap(([command, ofGuest]) => (ofGuest === undefined ? [] : command));
  for (const command of [...takers, 'rehearse']) {
    const argv = command.split(' ');
    // An unknown word may be part of a run's id, and a view can show both twins.
    if (!command.startsWith('history')) {
      assert.match((await call(...argv, 'dokcer')).text, /no node, guest or machine matches dokcer next: did you mean docker\?/, command);
      assert.match((await call(...argv, 'ct 103 (wiki)')).text, /no node, guest or machine matches ct 103 \(wiki\)/, command);
    }
    if (command !== 'updates')
      assert.match((await call(...argv, 'twin')).text, /the name twin is ambiguous .*use one of these instead: 110, 111/, command);
  }
});

test('history suggests the machine that a mistyped name means', async () => {
  const call = await createSite();
  assert.match((await call('history', 'dokcer')).text, /there is no run or machine dokcer next: did you mean docker\?/);
});

test('history takes an entry of machines', async () => {
  const { program } = await NightlySite.create({}, 'machines: { pi: { kind: linux, host: 192.0.2.6 } }', 'stages: guests');
  const { exit, out } = await program.calls(['history', 'PI']);
  assert.equal(exit, 0);
  assert.match(out, /^No stored run .* pi\b/);
});

test('the command that releases a hold works as it is printed', async () => {
  const call = await createSite();
  for (const form of ['ct 103', 'ct 103 (docker)', 'node pve1']) {
    const [, command = ''] = /Release it with: proxroll (.*) $/.exec((await call('hold', form)).text) ?? [];
    assert.match((await call(...command.split(' '))).text, /is no longer on hold/, form);
  }
});
