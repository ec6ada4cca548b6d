import assert from 'node:assert/strict';
import { test } from 'node:test';
import {
  describeStoppedAutostartGuests,
  findStopCause,
  formatStartOrderAdvice,
  listLateServers,
  listUnwantedStarts,
  listWokenGuests,
  startsAtBoot,
} from '../../../src/gates/boot-safety/guest-autostart.ts';
import type { TaskFacts } from '../../../src/model/cluster/task.ts';
import type { GuestFacts } from '../../../src/model/guests/guest.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, guest } from '../../builders/cluster.ts';
import { withPlainText } from '../../support/plain-text.ts';

type GuestFields = Parameters<typeof guest>[1];

const stopped = (vmid: number, more: GuestFields = {}): GuestFacts => guest(vmid, { status: knownValue({ kind: 'stopped' }), ...more });
const unreadable: GuestFields = { config: unknownValue('unreadable') };

for (const [what, fields, expected] of [
  ['with "Start at boot"', {}, true],
  ['without "Start at boot"', { configFacts: { onBoot: false } }, false],
  ['whose configuration is unreadable', unreadable, false],
  ['that is a template', { template: true }, false],
  ['that HA manages', { ha: { requested: 'started', crmState: 'started' } }, false],
  ['that HA ignores', { ha: { requested: 'ignored', crmState: 'ignored' } }, true],
] as const)
  test(`a boot ${expected ? 'starts' : 'does not start'} a guest ${what}`, () => assert.equal(startsAtBoot(guest(101, fields)), expected));

for (const [what, evidence, cause] of [
  ['nothing speaks against it', {}, 'owner'],
  ['an earlier run has shut it down', { hasOpenShutdown: true, lastRequest: 'stop' }, 'earlier-run'],
  ['it was asked to stop during the turn', { hasRunDuringTurn: true, lastRequest: 'stop' }, 'owner'],
  ['it has stopped during the turn without a request', { hasRunDuringTurn: true }, 'possible-failure'],
  ['a rollback finds that it was asked to start', { isDamageUnknown: true }, 'possible-failure'],
  ['a rollback finds no request since the boot', { isDamageUnknown: true, lastRequest: 'none' }, 'owner'],
] as const)
  test(`the cause of a guest's stop is ${cause} if ${what}`, () => {
    const usual = { hasOpenShutdown: false, hasRunDuringTurn: false, isDamageUnknown: false, lastRequest: 'start' } as const;
    assert.equal(findStopCause({ ...usual, ...evidence }), cause);
  });

const locked = stopped(101, { lock: 'backup' });

test('blocks a reboot that would start a stopped guest which a backup has left locked', () => {
  const others = [stopped(102), stopped(103, { lock: 'backup', node: 'pve2' }), guest(104, { lock: 'backup' })];
  assert.deepEqual(withPlainText(listUnwantedStarts('pve1', clusterState({ guests: [locked, ...others] }), [])), [
    {
      check: 'restart-risk',
      severity: 'blocker',
      subject: 'pve1',
      headline: 'a reboot of pve1 would start vm 101, which is stopped',
      evidence: 'a backup has left it locked, so its "Start at boot" cannot be turned off',
      advice: 'make sure that no backup is using it, then on pve1: qm unlock 101',
    },
  ]);
});

test('accepts a locked guest that is meant to start, or whose backup still runs', () => {
  const cluster = clusterState({ guests: [locked] });
  const tasks = knownValue([{ id: '101', type: 'vzdump', node: 'pve1' } as TaskFacts]);
  assert.deepEqual(listUnwantedStarts('pve1', cluster, [101]), []);
  assert.deepEqual(listUnwantedStarts('pve1', { ...cluster, openShutdownVmids: [101] }, []), []);
  assert.deepEqual(listUnwantedStarts('pve1', { ...cluster, tasks }, []), []);
});

test('says that a reboot wakes a hibernated VM', () => {
  const findings = listWokenGuests('pve1', clusterState({ guests: [{ ...locked, lock: 'suspended' }, stopped(102)] }));
  assert.deepEqual(
    findings.map(({ severity, headline }) => `${severity}: ${headline}`),
    ['warning: a reboot of pve1 wakes vm 101'],
  );
});

test('says which stopped guests a reboot starts', () => {
  const cluster = clusterState({ guests: [locked, stopped(102), stopped(103), stopped(104, { configFacts: { onBoot: false } })] });
  assert.deepEqual(describeStoppedAutostartGuests('pve1', cluster, false), [
    'vm 102 and vm 103 stay stopped: "Start at boot" is off during the reboot',
  ]);
  assert.deepEqual(describeStoppedAutostartGuests('pve1', { ...cluster, openShutdownVmids: [103] }, false), [
    'vm 102 stays stopped: "Start at boot" is off during the reboot',
    'the reboot starts vm 103, which an earlier run has shut down',
  ]);
  assert.deepEqual(describeStoppedAutostartGuests('pve1', cluster, true), [
    'the reboot starts these stopped guests only if they may have failed: vm 102 and vm 103',
  ]);
});

const second: GuestFields = { configFacts: { startOrder: 2 } };
const lateServers: readonly (readonly [what: string, client: GuestFields, server: GuestFields, vmids: readonly number[]])[] = [
  ['starts first, with a delay', second, { configFacts: { startOrder: 1, startDelayS: 60 } }, []],
  ['starts first, without a delay', second, { configFacts: { startOrder: 1 } }, [102]],
  ['has the order of its client', second, { configFacts: { startOrder: 2, startDelayS: 60 } }, [102]],
  ['has no order', second, { configFacts: { startDelayS: 60 } }, [102]],
  ['does not start at boot', second, { configFacts: { startOrder: 1, startDelayS: 60, onBoot: false } }, [102]],
  ['runs on another node', second, { node: 'pve2' }, []],
  ['serves a guest that does not start at boot', { configFacts: { onBoot: false } }, {}, []],
];
for (const [what, clientFields, serverFields, vmids] of lateServers)
  test(`a file server is ${vmids.length === 0 ? 'not ' : ''}late if it ${what}`, () => {
    const client = guest(101, clientFields);
    const late = listLateServers(client, [{ vmid: 101 }, { vmid: 102 }], [client, guest(102, serverFields), guest(103)]);
    assert.deepEqual(
      late.map(({ vmid }) => vmid),
      vmids,
    );
  });

const startOrders: readonly (readonly [what: string, client: GuestFields, server: GuestFields, commands: string])[] = [
  ['guests without an order', {}, {}, 'qm set 102 --startup order=1,up=120'],
  ['an unreadable server', {}, unreadable, 'qm set 102 --onboot 1 --startup order=1,up=120'],
  [
    'guests with the same order',
    { kind: 'lxc', configFacts: { startOrder: 3 } },
    { configFacts: { startOrder: 3, startDelayS: 30, shutdownS: 90 } },
    'qm set 102 --startup order=3,up=30,down=90; pct set 101 --startup order=4',
  ],
];
for (const [what, client, server, commands] of startOrders)
  test(`advises a start order for ${what}`, () =>
    assert.equal(
      String(formatStartOrderAdvice(guest(101, client), guest(102, server))),
      `to let the server start first, on pve1: ${commands}`,
    ));
