import assert from 'node:assert/strict';
import { test } from 'node:test';
import { readEarlyShutdownVmids, readFirstGuests } from '../../../../../src/stages/pve/steps/drain/first-guests.ts';
import { EngineHarness } from '../../../../engine/harness.ts';

const [shutDown, migrated] = [
  { vmid: 102, method: 'shutdown' },
  { vmid: 104, method: 'live-migration' },
];
const [vm, container] = ['kind: qemu', 'kind: lxc'];

for (const [what, other, stuck, began, expected] of [
  ['a failed shutdown goes before the restart of a container', container, [shutDown, migrated], { trigger: 'timer' }, [[102, 104], [102]]],
  ['a failed shutdown waits for the reboot if the others move live', vm, [shutDown], { trigger: 'timer' }, [[102], []]],
  ['a failed migration brings no shutdown forward', container, [migrated], { trigger: 'timer' }, [[104], []]],
  ['an HA guest cannot go first', `${vm}, ha: {}`, [{ vmid: 105, method: 'ha-manager' }], { trigger: 'timer' }, [[], []]],
  ['no guest goes first without a failed drain', container, undefined, { trigger: 'timer' }, [[], []]],
  ["no guest goes first in a person's run", container, [shutDown], {}, [[], []]],
] as const)
  test(what, async () => {
    const yaml = `guests: { 104: { kind: qemu, name: app, on: pve2 }, 105: { ${other}, name: wiki, on: pve2 } }
config: { guests: { policy: { all: migrate-or-shutdown, 102: shutdown } } }`;
    const { context } = await EngineHarness.fromScenario(yaml, { began });
    context.perRun.machineRecords = Promise.resolve(
      stuck === undefined ? [] : [{ title: 'pve2', failedDrain: { atMs: 0, headline: '', advice: '', guests: stuck } }],
    );
    assert.deepEqual(
      [(await readFirstGuests('pve2', context)).map(({ vmid }) => vmid), await readEarlyShutdownVmids('pve2', context)],
      expected,
    );
  });
