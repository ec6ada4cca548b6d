import { knownValue } from '../../../../../src/model/query-result.ts';
import { gib } from '../../../../../src/model/text/format.ts';
import { node } from '../../../../builders/cluster.ts';
import {
  down,
  failed,
  justUnder,
  managed,
  movedAway,
  moveHome,
  neverRan,
  notBack,
  offline,
  on,
  operated,
  since,
  testReturns,
  type World,
} from '../rounds.ts';

const waiting = notBack(101);
const away: World = { guests: [on('pve2')], journal: movedAway() };
const halted = [...movedAway(), ...operated(5, 'halt', 'pve2')];
const midMove: World = { guests: [on('pve2', 101, down)], journal: halted };
const failedAtHome: World = {
  guests: [on('pve1', 101, down)],
  journal: [...halted, ...operated(4, 'offline-migration', 'pve2>pve1'), ...operated(3, 'start', 'pve1', failed)],
};
const homeOffline = { nodes: offline('pve1') };
const policy = (name: string): unknown => ({ guests: { policy: { all: name } } });
const blockedFor = (minutes: number): Required<World>['attempts'] => ({ 101: { blockedSinceMs: since(minutes) } });
const verdict = (kind: 'wait' | 'refuse'): Required<World>['facts'] => ({ gate: () => ({ kind, why: 'it is needed', fix: 'wait' }) });
const nameServers = knownValue([{ address: '192.0.2.53', vmid: 101 }]);
const overdue: World = { ...away, attempts: blockedFor(5) };
const olderQemu = knownValue({ 'pve-manager': '9.0.3', 'pve-qemu-kvm': '9.2.0-1', 'qemu-server': '9.0.16', 'pve-container': '6.0.9' });
const withHome = (facts: NonNullable<Parameters<typeof node>[1]>['facts'] & {}): Required<World>['cluster'] => ({
  nodes: [node('pve1', { facts }), node('pve2'), node('pve3')],
});
const fullHome = withHome({ memory: knownValue({ totalBytes: 64 * gib, availableBytes: gib }) });

testReturns([
  [
    'restarts a container to move it home',
    { guests: [on('pve2', 201)], journal: movedAway(201) },
    ...moveHome(201, 'pve2>pve1', 'restart-migration'),
    notBack(201),
  ],
  [
    'shuts a VM with the policy restart down where it is',
    { ...away, config: policy('restart') },
    ...moveHome(101, 'pve2', 'halt'),
    waiting,
  ],
  [
    'announces the restart of a container, and then decides again',
    { guests: [on('pve2', 201)], journal: movedAway(201), isUnprepared: true },
    'begin-disruption',
    'decide-again',
    ...moveHome(201, 'pve2>pve1', 'restart-migration'),
    notBack(201),
  ],
  [
    'hands a guest to HA that someone has added to it',
    { ...away, guests: [on('pve2', 101, managed)] },
    'record ha-moved 101 home=pve1',
    waiting,
  ],
  [
    'moves a guest home although its node has receive_guests: false',
    { ...away, config: { nodes: { pve1: { receive_guests: false } } } },
    ...moveHome(),
    waiting,
  ],
  ['moves a guest home to an older QEMU', { ...away, cluster: withHome({ versions: olderQemu }) }, ...moveHome(), waiting],
  [
    'moves a guest home to a node in HA maintenance',
    { ...away, haNodes: { pve1: { state: 'maintenance' } }, facts: { isHeldInMaintenance: () => true } },
    ...moveHome(),
    waiting,
  ],
  ['moves a guest home to a node that was as full before', { ...away, cluster: fullHome }, ...moveHome(), waiting],
  [
    'does not move a guest home to a node that others have filled',
    { ...away, guests: [on('pve2'), on('pve1', 150)], cluster: fullHome },
    'remember 101 blockedSinceMs=now',
    waiting,
  ],

  ['notes when a guest cannot move home', { ...away, cluster: homeOffline }, 'remember 101 blockedSinceMs=now', waiting],
  ['waits five minutes for the way home to clear', { ...away, cluster: homeOffline, attempts: blockedFor(justUnder(5)) }, waiting],
  [
    'gives up with all reasons after five minutes',
    { ...overdue, cluster: homeOffline, facts: verdict('refuse') },
    'skip 101: pve1: it is offline; it is needed',
    'reached',
  ],
  [
    'does not move a guest whose policy has changed',
    { ...overdue, config: policy('shutdown') },
    'skip 101: pve1: the policy for this guest does not allow migration',
    'reached',
  ],
  ['gives up on a guest that the gate keeps waiting', { ...overdue, facts: verdict('wait') }, 'skip 101: pve1: it is needed', 'reached'],
  ['lets a name server wait longer for the other one', { ...overdue, facts: verdict('wait'), cluster: { nameServers } }, waiting],
  [
    'gives up on a name server that the gate refuses',
    { ...overdue, facts: verdict('refuse'), cluster: { nameServers } },
    'skip 101: pve1: it is needed',
    'reached',
  ],
  [
    'gives up on a name server that has another obstacle',
    { ...overdue, facts: verdict('wait'), cluster: { nameServers, ...homeOffline } },
    'skip 101: pve1: it is offline; it is needed',
    'reached',
  ],

  [
    'does not ask the gate about a guest that is already down',
    { ...midMove, facts: verdict('refuse') },
    ...moveHome(101, 'pve2>pve1', 'offline-migration'),
    waiting,
  ],
  [
    'continues an offline move while its node is starting guests',
    { ...midMove, facts: { boot: () => ({ uptimeS: 60, isRecent: true, startsGuests: true, pveGuestsState: 'activating' }) } },
    ...moveHome(101, 'pve2>pve1', 'offline-migration'),
    waiting,
  ],
  [
    'starts a stopped guest where it is if it cannot move home',
    { ...midMove, cluster: homeOffline },
    'remember 101 fallbackReason=pve1: it is offline',
    'start 101 pve2',
    waiting,
  ],
  ['starts a stopped guest that someone has moved home', { ...midMove, guests: [on('pve1', 101, down)] }, 'start 101 pve1', waiting],
  [
    'starts a guest where it is after a failed offline migration',
    { ...midMove, journal: [...halted, ...operated(4, 'offline-migration', 'pve2>pve1', failed)] },
    'start 101 pve2',
    waiting,
  ],
  [
    'starts a guest where it is once its offline migration is given up, even if that never ran',
    {
      ...midMove,
      journal: [...halted, ...operated(4, 'offline-migration', 'pve2>pve1', neverRan)],
      attempts: { 101: { fallbackReason: 'no job' } },
    },
    'start 101 pve2',
    waiting,
  ],
  ['repeats a failed start at home', failedAtHome, 'start 101 pve1', waiting],
  [
    'moves a guest that does not start at home to where it last ran',
    { ...failedAtHome, attempts: { 101: { fallbackReason: 'no start' } } },
    'offline-migration 101 pve1>pve2',
    waiting,
  ],
]);
