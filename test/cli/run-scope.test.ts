/** A problem blocks only the runs that it concerns. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { Fault } from '../../sim/faults/fault.ts';
import { guestFaults } from '../../sim/faults/guest.ts';
import { parseWorldFile } from '../../sim/scenario/yaml/parse-world.ts';
import { Exit } from '../../src/cli/errors/exit-codes.ts';
import { SimulatedProgram } from './simulated-program.ts';

const patch = "guests.patch: { 'type:ct': true }\n";
const [allOn, oneOff] = ['pve2: {}, pve3: {}', 'pve2: {}, pve3: { off: true }'];

function open(config: string, nodes = allOn, more = ''): Promise<SimulatedProgram> {
  const world = `
nodes: { pve1: {}, ${nodes} }
guests:
  110: { kind: lxc, name: wiki, on: pve1, inside: { pending: [{ name: libc6, from: '1', to: '2' }] } }
${more}`;
  const schedules = 'schedules: { nightly: { schedule: daily 03:00, targets: type:ct } }';
  return SimulatedProgram.make({ world: parseWorldFile(world, 'world.yaml'), ownNode: 'pve1', config: `${config}\n${schedules}` });
}

const { ok, blocked } = Exit;
for (const [title, config, nodes, ...exits] of [
  ['a node that is off', patch, oneOff, ok, blocked],
  ['a lost quorum', patch, 'pve2: { off: true }, pve3: { off: true }', blocked, blocked],
  ['the policy of a deleted VM', `${patch}guests.policy: { 140: shutdown }`, allOn, ok, blocked],
  ['a mistyped exclusion', "guests.patch: { 'type:ct': true, wikki: never }", allOn, blocked, ok],
  ['the entry of a removed node', `${patch}nodes.pve4.patch: false`, allOn, ok, ok],
  ['the mistyped entry of a node', `${patch}nodes.pev2.reboot: never`, allOn, ok, blocked],
  ['a removed lead node', `${patch}lead_node: pve4`, allOn, ok, blocked],
] as const)
  test(`with ${title}, the checks for containers and for a node exit with ${exits.join(' and ')}`, async () => {
    const program = await open(config, nodes);
    const results = [await program.calls(['check', 'type:ct']), await program.calls(['check', 'pve2'])];
    assert.deepEqual(
      results.map(({ exit }) => exit),
      exits,
      results.map(({ out }) => out).join(),
    );
  });

for (const [title, more] of [
  ['has no guests', ''],
  ['has a container', '  111: { kind: lxc, name: spare, on: pve3, inside: {} }'],
  ['is part of an HA cluster', '  120: { kind: qemu, name: db, on: pve2, ha: {} }'],
] as const)
  test(`the container schedule runs while a node is off that ${title}`, async () => {
    const program = await open(patch, oneOff, more);
    const { exit, out, err } = await program.calls(['run', '--yes', '--schedule', 'nightly']);
    assert.deepEqual([exit, program.world.guest(110).inside?.apt.installed.get('libc6')], [ok, '2'], `${out}${err}`);
  });

test('a schedule whose guests are not selected gets the line for guests.patch', async () => {
  const program = await open('');
  const { out, err } = await program.calls(['plan', '--schedule', 'nightly']);
  assert.match(`${out}${err}`, /^ *proxroll updates 110$/m);
  assert.match((await program.calls(['updates', '110'])).out.replaceAll(/\s+/g, ' '), /guests: .*patch: .*wiki.* snapshot: if-possible/);
});

test('the quorum device is not patched while its vote stands in for a node that is off', async () => {
  const device = `quorum: { qdevice: {} }
machines: { 10.99.0.250: { name: pi, pending: [{ name: libc6, from: '1', to: '2' }], services: [corosync-qnetd.service] } }`;
  const program = await open(`${patch}machines: { pi: { kind: linux, host: 10.99.0.250 } }`, 'pve2: { off: true }', device);
  const { out, err } = await program.calls(['run', '--yes', 'wiki', 'pi']);
  assert.equal(program.world.guest(110).inside?.apt.installed.get('libc6'), '2', `${out}${err}`);
  assert.deepEqual(
    program.world.log.commands.filter(({ machine, action }) => machine === 'pi' && ['upgrade', 'reboot'].includes(action)),
    [],
  );
});

test('an HA guest in the error state is skipped, and blocks only the runs that include its node', async () => {
  const program = await open('guests.patch: all', allOn, '  120: { kind: qemu, name: db, on: pve2, ha: {} }');
  guestFaults.failsInHa(120).inject({ world: program.world } as Parameters<Fault['inject']>[0]);
  for (const [target, exit] of [
    ['wiki', ok],
    ['pve2', blocked],
    ['pve3', ok],
  ] as const)
    assert.equal((await program.calls(['check', target])).exit, exit, target);
  assert.match((await program.calls(['check', 'db'])).out, /the HA manager could not start or move vm 120 \(db\)/);
});
