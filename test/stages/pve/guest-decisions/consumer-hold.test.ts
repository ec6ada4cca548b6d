import assert from 'node:assert/strict';
import { test } from 'node:test';
import { PauseError } from '../../../../src/model/run/pause.ts';
import { listHeldConsumers, stopBootedConsumers } from '../../../../src/stages/pve/guest-decisions/consumer-hold.ts';
import { decideGuestActions } from '../../../../src/stages/pve/guest-decisions/decide.ts';
import { volume } from '../../../builders/cluster.ts';
import { drainStep } from './drain/drain-table.ts';
import {
  changed,
  down,
  failed,
  movedAway,
  nas,
  notBack,
  offline,
  on,
  operated,
  pause,
  playReturn,
  playRound,
  shutDown,
  situate,
  summarise,
  summariseActions,
  testRows,
  timedOut,
  type World,
} from './rounds.ts';

const bootedAgo = (minutes: number) => ({
  boot: () => ({ uptimeS: minutes * 60, isRecent: false, startsGuests: false, pveGuestsState: 'active' }),
});
const server = nas('pve2');
const stoppedConsumer = shutDown(101, { onBehalfOf: 'pve2' });
const serverChange = changed(20, 'guest-stopped', 100, { home: 'pve2' });
const openRequest = [serverChange, ...operated(20, 'shutdown', 'pve2', timedOut, 100)];
const held: World = {
  guests: [on('pve1'), server],
  journal: [...stoppedConsumer, ...openRequest],
  config: { guests: { policy: { 101: 'shutdown' } }, attempts: { guest: 2 } },
  facts: bootedAgo(10),
};
const withConsumer = (overrides: Parameters<typeof on>[2]): World => ({ ...held, guests: [on('pve1', 101, overrides), server] });
const after = (...events: NonNullable<World['journal']>): World => ({ ...held, journal: [...stoppedConsumer, ...openRequest, ...events] });
const stopsAgain = [
  'warn vm 101: is being shut down again, because pve1 has booted and started it while vm 100 (nas), which has its disks, may still shut down | ',
  'shutdown 101 pve1',
];

testRows<World>(
  [
    ['shuts a consumer down that a boot has started', held, ...stopsAgain],
    ['does so while the server restarts', { ...held, journal: [changed(60, 'guest-stopped'), serverChange] }, ...stopsAgain],
    [
      "does so while the server's shutdown command runs",
      { ...held, journal: [...stoppedConsumer, serverChange, ...operated(20, 'shutdown', 'pve2', 'under-way', 100)] },
      ...stopsAgain,
    ],
    ['leaves a consumer that was started without a boot', { ...held, facts: bootedAgo(61) }],
    ['leaves a consumer that a boot does not start', withConsumer({ configFacts: { onBoot: false } })],
    ['leaves a consumer that is still stopped', withConsumer(down)],
    ['leaves a locked consumer', withConsumer({ lock: 'backup' })],
    ['leaves a guest with other storage', withConsumer({ configFacts: { volumes: [volume('scsi0', 'local-lvm')] } })],
    ['leaves a guest that the run has not stopped', { ...held, journal: [...movedAway(), ...openRequest] }],
    ['leaves a consumer whose policy has changed', { ...held, config: {} }],
    [
      'leaves a consumer that something depends on',
      { ...held, facts: { ...held.facts, gate: () => ({ kind: 'wait', why: 'a backup', fix: 'wait' }) } },
    ],
    ['leaves a consumer whose server has restarted', { ...held, uptimeS: 300 }],
    ['leaves a consumer once the process has to end', { ...held, isEnding: true }],
    ['ignores a consumer that has been deleted', { ...held, guests: [server] }],
    ['does not ask an offline node', { ...held, cluster: { nodes: offline('pve1') }, facts: { boot: () => assert.fail() } }],
    [
      'reads nothing once the server has stopped',
      { ...held, journal: [...stoppedConsumer, ...shutDown(100, { home: 'pve2' })], facts: { cluster: () => assert.fail() } },
    ],
    ['waits for its own shutdown', after(...operated(1, 'shutdown', 'pve1', 'under-way'))],
    ['repeats a shutdown that the guest has missed', after(...operated(5, 'shutdown', 'pve1', timedOut)), ...stopsAgain],
    ['gives up after the last attempt', after(...operated(8, 'shutdown', 'pve1', timedOut), ...operated(4, 'shutdown', 'pve1', failed))],
    ['leaves a consumer that was started after its second shutdown', after(...operated(5, 'shutdown', 'pve1'))],
    ['shuts a consumer down after a second boot', after(...operated(15, 'shutdown', 'pve1')), ...stopsAgain],
  ],
  (world) => summarise(playRound({ goal: 'consumers-stopped' }, situate(world))).slice(0, -1),
);

test('prepares the shutdown in the turn for which the consumer was stopped', () => {
  const [first] = stopBootedConsumers(situate({ ...held, isUnprepared: true }))?.actions ?? [];
  assert.deepEqual(first, { kind: 'begin-disruption', guest: on('pve1'), turn: 'pve2' });
});

test('a return shuts the consumer down instead of taking it for restored', () => {
  const lines = summarise(playReturn(held));
  assert.deepEqual([...lines.slice(0, 2), lines.at(-1)], [...stopsAgain, notBack(101)]);
});

test('a return that has to pause only warns', () => {
  const [first] = summarise(playReturn({ ...held, memory: { pause: pause() } }));
  assert.match(first ?? '', /^warn vm 101: is running, but its disks are on vm 100 \(nas\), which may still shut down/);
});

test('follows only the shutdown of a held consumer', () => {
  const listPolled = (...journal: NonNullable<World['journal']>) => {
    const polled: number[] = [];
    const operation = ({ vmid }: { readonly vmid: number }) => {
      polled.push(vmid);
      return { job: { kind: 'working' }, watchedMs: 0, targetOfflineMs: 0 } as const;
    };
    const { outcome } = playRound({ goal: 'consumers-stopped' }, situate({ ...after(...journal), facts: { ...held.facts, operation } }));
    assert.deepEqual(outcome, { kind: 'unchanged' });
    return [...new Set(polled)];
  };
  assert.deepEqual(
    listPolled(...operated(1, 'shutdown', 'pve1', 'under-way'), ...operated(1, 'shutdown', 'pve1', 'under-way', 102)),
    [101],
  );
  assert.deepEqual(listPolled(...operated(1, 'start', 'pve1', 'under-way')), []);
});

for (const [code, stops] of [
  ['drain.deadline', true],
  ['hook.failed', false],
] as const)
  test(`a drain that pauses with ${code} ${stops ? 'first shuts the consumer down' : 'does not run the hook of the consumer again'}`, () => {
    const memory = { pause: new PauseError(code, { headline: 'h', evidence: 'e', advice: 'a' }) };
    const { actions } = decideGuestActions({ goal: 'off-node', step: drainStep }, situate({ ...held, memory }));
    assert.deepEqual(summariseActions(actions), stops ? stopsAgain : []);
  });

test('a drain that is asked to pause first shuts the consumer down', () => {
  const situation = situate({ ...held, facts: { ...held.facts, request: () => 'pause' } });
  assert.deepEqual(summariseActions(decideGuestActions({ goal: 'off-node', step: drainStep }, situation).actions), stopsAgain);
});

test('counts only the failed shutdowns since the consumer was stopped', () => {
  const earlier = [...operated(90, 'shutdown', 'pve1', failed), ...operated(80, 'shutdown', 'pve1', failed)];
  const journal = [...earlier, changed(60, 'guest-stopped', 101, { onBehalfOf: 'pve2' }), ...openRequest];
  assert.deepEqual(summariseActions(stopBootedConsumers(situate({ ...held, journal }))?.actions ?? []), stopsAgain);
});

test('finds the consumer in the current list of guests, and ignores it if it is gone', () => {
  const { cachedCluster } = situate(held);
  const decide = (...guests: NonNullable<World['guests']>) =>
    summariseActions(stopBootedConsumers(situate({ ...held, cachedCluster, guests }))?.actions ?? []);
  assert.deepEqual([decide(server, on('pve1')), decide(server)], [stopsAgain, []]);
});

test('holds no consumer for a server that has been deleted', () => {
  assert.deepEqual(listHeldConsumers(situate({ ...held, guests: [on('pve1')] })), []);
});
