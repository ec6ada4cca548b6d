import type { MachineStep } from '../../../../../src/model/plan/step.ts';
import { knownValue, unknownValue } from '../../../../../src/model/query-result.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import { listChangesToRevert, recordManuallyStoppedGuests } from '../../../../../src/stages/pve/guest-decisions/return/return-review.ts';
import { emptyPackageSet, node, volume } from '../../../../builders/cluster.ts';
import {
  askHaToMove,
  buildChange,
  changed,
  down,
  failed,
  haIgnores,
  justUnder,
  managed,
  minutesAgo,
  movedAway,
  moveHome,
  nas,
  neverRan,
  notBack,
  olderHome,
  on,
  operated,
  pause,
  playRound,
  returnStep,
  shutDown,
  since,
  situate,
  summarise,
  summariseActions,
  task,
  testReturns,
  testRows,
  timedOut,
  type World,
} from '../rounds.ts';
import type { SystemdJobState } from '../../../../../src/stages/debian/systemd-job.ts';
import type { PastEvent } from '../situations.ts';

const slowShutdown = (vmid: number, home: string, ago = 5): readonly PastEvent[] => [
  changed(ago, 'guest-stopped', vmid, { home }),
  ...operated(ago, 'shutdown', home, timedOut, vmid),
];
const back: MachineStep = {
  id: 'machines/truenas/open',
  kind: 'machines:open',
  machine: 'truenas',
  why: 'it was closed',
  awaited: 'its shares',
};
const serverOffline: PastEvent = [
  50,
  { type: 'change.made', change: { kind: 'closed', machine: 'truenas', offlineServices: [], text: '', byHand: '', back } },
];
const onLocalDisk = on('pve1', 102, { configFacts: { volumes: [volume('scsi0', 'local')] } });
const withServer = [on('pve1'), onLocalDisk, nas('pve2'), on('pve2', 103)];

testRows<World>(
  [
    [
      "reverts the changes of the node's guests only",
      { journal: [serverOffline, ...movedAway(), ...shutDown(102), ...shutDown(103, { home: 'pve2' })] },
      '101',
      '102',
    ],
    [
      'reverts the changes that were made for the node',
      { journal: [...shutDown(101, { home: 'pve2', onBehalfOf: 'pve1' }), ...shutDown(102, { home: 'pve2', onBehalfOf: 'pve3' })] },
      '101',
    ],
    [
      'reverts only the guests that the step names',
      { journal: [...movedAway(), ...movedAway(102)], step: { ...returnStep, vmids: [102] } },
      '102',
    ],
    ['starts no guest whose server is still offline', { journal: [serverOffline, ...shutDown(101, { onBehalfOf: 'truenas' })] }],
    [
      'includes the server of a stopped guest while its shutdown is open',
      { guests: withServer, journal: [...shutDown(), ...shutDown(102), ...slowShutdown(100, 'pve2'), ...slowShutdown(103, 'pve2')] },
      '101',
      '102',
      '100',
    ],
    [
      'includes that server while it is being started',
      { guests: withServer, journal: [...shutDown(), ...slowShutdown(100, 'pve2'), ...operated(1, 'start', 'pve2', 'under-way', 100)] },
      '101',
      '100',
    ],
    [
      'leaves a server that was stopped for another node to that node',
      { guests: withServer, journal: [...shutDown(), ...shutDown(100, { home: 'pve2' })] },
      '101',
    ],
    [
      'leaves out a server that no stopped guest needs',
      { guests: withServer, journal: [...movedAway(), ...shutDown(102), ...slowShutdown(100, 'pve2')] },
      '101',
      '102',
    ],
    [
      'finds no server if the guests are unknown',
      { cluster: { guests: unknownValue('no answer') }, journal: [...shutDown(), ...slowShutdown(100, 'pve2')] },
      '101',
    ],
  ],
  (world) => listChangesToRevert(world.step ?? returnStep, situate(world)).map(({ vmid }) => String(vmid)),
);

const waiting = notBack(101);
const givenUp = ['skip 101: the guest is still running although it was asked to shut down', 'reached'];
const isRunning = ['close 101: it is running', 'reached'];
const slowHalt = (ago: number): readonly PastEvent[] => [...movedAway(), ...operated(ago, 'halt', 'pve2', timedOut)];
const reportedHalt = [...slowHalt(20), changed(10, 'guest-moved', 101, { askedAtMs: minutesAgo(20) })];
const movedOffline = [changed(6, 'guest-stopped'), ...operated(5, 'halt', 'pve1'), ...operated(4, 'offline-migration', 'pve1>pve2')];

// Guests that were stopped, or asked to stop.
testReturns([
  ['waits ten minutes for a guest to stop', { guests: [on('pve1')], journal: slowShutdown(101, 'pve1', justUnder(10)) }, waiting],
  [
    'stops waiting for a guest after ten minutes',
    { guests: [on('pve1')], journal: slowShutdown(101, 'pve1', 10) },
    'record guest-stopped 101 home=pve1 askedAtMs=-10min',
    ...givenUp,
  ],
  [
    'stops waiting for a shutdown for the move home after ten minutes',
    { guests: [on('pve2')], journal: slowHalt(10) },
    'record guest-moved 101 home=pve1 to=pve2 askedAtMs=-10min',
    ...givenUp,
  ],
  [
    'does not wait for the lock of a failed rollback',
    { guests: [on('pve1', 101, { ...down, lock: 'rollback' })], journal: shutDown(), tasks: [task('qmrollback', 1)] },
    'skip 101: its rollback did not finish, so only some of its disks may have been rolled back | do not start it before you have completed the rollback on pve1 or restored a backup',
    'reached',
  ],
  [
    'waits for a rollback that is still running',
    { guests: [on('pve1', 101, { ...down, lock: 'rollback' })], journal: shutDown(), tasks: [{ ...task('qmrollback', 1), running: true }] },
    waiting,
  ],
  ['journals an open shutdown only once', { guests: [on('pve2')], journal: reportedHalt }, ...givenUp],
  [
    'forgets an open shutdown once the guest has been restarted',
    { guests: [on('pve2')], journal: reportedHalt, uptimeS: 60 },
    'record guest-moved 101 home=pve1 to=pve2',
    ...moveHome(),
    waiting,
  ],
  [
    'starts a guest that is still listed as running',
    { guests: [on('pve1')], journal: shutDown(), really: 'stopped' },
    'start 101 pve1',
    waiting,
  ],
  [
    'does not start a guest that is still listed as stopped',
    { guests: [on('pve1', 101, down)], journal: shutDown(), really: 'running' },
    ...isRunning,
  ],
  [
    'leaves a guest where it was started if guests do not return',
    { guests: [on('pve2')], journal: movedOffline, config: { return_guests: false } },
    ...isRunning,
  ],
  [
    'does not move a guest that came back while it was stopped',
    { guests: [on('pve1')], journal: [...movedOffline, ...operated(3, 'offline-migration', 'pve2>pve1')] },
    ...isRunning,
  ],
  [
    'leaves a guest that someone moved after the run had failed to',
    { guests: [on('pve2')], journal: [changed(6, 'guest-stopped'), ...operated(4, 'offline-migration', 'pve1>pve2', failed)] },
    ...isRunning,
  ],
  [
    'leaves a guest that reached another node by other means',
    { guests: [on('pve2')], journal: [changed(6, 'guest-stopped'), ...operated(4, 'shutdown', 'pve1>pve2')] },
    ...isRunning,
  ],
]);

const booted = (minutes: number, startsGuests = false): Required<World>['facts'] => ({
  boot: () => ({ uptimeS: minutes * 60, isRecent: false, startsGuests, pveGuestsState: 'active' }),
});
const stoppedAway: World = { guests: [on('pve2', 101, down)], journal: movedAway() };
const someoneStopped = ['close 101: someone else stopped it on pve2', 'reached'];
const failedReturn = (end: Parameters<typeof operated>[3] = failed): readonly PastEvent[] => [
  ...movedAway(),
  ...operated(9, 'halt', 'pve2'),
  ...operated(8, 'offline-migration', 'pve2>pve1', end),
  ...operated(7, 'start', 'pve2'),
];
const failedAtHome = [
  ...movedAway(),
  ...operated(9, 'halt', 'pve2'),
  ...operated(8, 'offline-migration', 'pve2>pve1'),
  ...operated(7, 'start', 'pve1', failed),
  ...operated(6, 'offline-migration', 'pve1>pve2'),
  ...operated(5, 'start', 'pve2'),
];
const notAgain = [
  'skip 101: the guest was already shut down once for a failed attempt to move it back; not retrying, to avoid more downtime',
  'reached',
];
const staysOnNewer = ['close 101: pve1 runs an older release of Proxmox VE, so the guest cannot migrate back staysOn=pve2', 'reached'];

// Guests that were moved.
testReturns([
  ['accepts a guest that someone has moved home', { guests: [on('pve1')], journal: movedAway() }, 'close 101: it is back', 'reached'],
  ['moves a guest that is still listed as stopped', { ...stoppedAway, really: 'running' }, ...moveHome(), waiting],
  ['starts a guest that went down with its current node', { ...stoppedAway, facts: booted(30) }, 'start 101 pve2', waiting],
  ['lets a booting node start the guest itself', { ...stoppedAway, facts: booted(1, true) }, waiting],
  ['moves a guest that its booted node has just started', { ...stoppedAway, facts: booted(1), really: 'running' }, ...moveHome(), waiting],
  [
    'moves a running guest while its node is starting others',
    { guests: [on('pve2')], journal: movedAway(), facts: booted(1, true) },
    ...moveHome(),
    waiting,
  ],
  [
    'dates a boot against the last arrival',
    { ...stoppedAway, journal: [...movedAway(), ...operated(50, 'start', 'pve2'), ...operated(20, 'start', 'pve2')], facts: booted(30) },
    ...someoneStopped,
  ],
  [
    'does not take a failed move for an arrival',
    { ...stoppedAway, journal: [...movedAway(), ...operated(20, 'live-migration', 'pve2>pve1', failed)], facts: booted(30) },
    'start 101 pve2',
    waiting,
  ],
  [
    'does not start a guest that the run has never moved itself',
    { ...stoppedAway, journal: [changed(60, 'guest-moved')], facts: booted(30) },
    ...someoneStopped,
  ],
  ['keeps a guest on a newer release', { guests: [on('pve2')], journal: movedAway(), cluster: { nodes: olderHome } }, ...staysOnNewer],
  [
    'starts a guest before it is left on a newer release',
    { ...stoppedAway, cluster: { nodes: olderHome }, facts: booted(30) },
    'start 101 pve2',
    waiting,
  ],
  ['does not stop a guest again whose move home has failed', { guests: [on('pve2')], journal: failedReturn() }, ...notAgain],
  ['does not stop a guest again that failed to start at home', { guests: [on('pve2')], journal: failedAtHome }, ...notAgain],
  [
    'does not give up on a guest that is down after a failed return',
    { ...stoppedAway, journal: failedReturn(), facts: booted(1) },
    'start 101 pve2',
    waiting,
  ],
  ['tries again if the failed move never ran', { guests: [on('pve2')], journal: failedReturn(neverRan) }, ...moveHome(), waiting],
  [
    'tries again from another node after a failed move',
    { guests: [on('pve3')], journal: failedReturn() },
    ...moveHome(101, 'pve3>pve1'),
    waiting,
  ],
  [
    'tries again from another node after a failed start',
    { guests: [on('pve3')], journal: failedAtHome },
    ...moveHome(101, 'pve3>pve1'),
    waiting,
  ],
  [
    'tries again after a failed live migration',
    { guests: [on('pve2')], journal: [...movedAway(), ...operated(8, 'live-migration', 'pve2>pve1', failed)] },
    ...moveHome(),
    waiting,
  ],
  [
    'leaves the failures of the current attempt to its own count',
    { guests: [on('pve2')], journal: failedReturn(), memory: { beganAtMs: since(8) } },
    ...moveHome(),
    waiting,
  ],
  [
    'counts a failure from just before the current attempt',
    { guests: [on('pve2')], journal: failedReturn(), memory: { beganAtMs: since(justUnder(8)) } },
    ...notAgain,
  ],
]);

const suspended = [changed(60, 'ha-stopped')];
const haMoved = [changed(60, 'ha-moved')];
const removed = { isHaResource: () => false };
const held = { isHeldInMaintenance: () => true };
const inMaintenance = ['skip 101: pve1 is still in HA maintenance', 'reached'];

// HA guests.
testReturns([
  [
    'starts a suspended guest that someone has removed from HA',
    { guests: [on('pve1', 101, down)], journal: suspended, facts: removed },
    'record guest-stopped 101 home=pve1',
    'start 101 pve1',
    waiting,
  ],
  ['accepts a running guest that someone has removed from HA', { guests: [on('pve1')], journal: suspended, facts: removed }, ...isRunning],
  [
    'waits for the open shutdown of a guest that someone has removed from HA',
    { guests: [on('pve1')], journal: [...suspended, ...operated(5, 'shutdown', 'pve1', timedOut)], facts: removed },
    'record guest-stopped 101 home=pve1',
    waiting,
  ],
  [
    'restores an HA resource that is listed without its HA state',
    { guests: [on('pve1', 101, down)], journal: suspended },
    'ask HA to set 101 started',
    waiting,
  ],
  [
    'does not ask whether a guest with an HA state is a resource',
    { guests: [on('pve1', 101, managed)], journal: suspended, facts: removed, really: 'stopped' },
    waiting,
  ],
  ['accepts a guest that HA has moved home', { guests: [on('pve1', 101, managed)], journal: haMoved }, 'close 101: it is back', 'reached'],
  [
    'waits until the migration of an HA guest has ended',
    { guests: [on('pve1', 101, { ...managed, lock: 'migrate' })], journal: haMoved },
    waiting,
  ],
  [
    'moves a guest itself that someone has removed from HA',
    { guests: [on('pve2')], journal: haMoved },
    'record guest-moved 101 home=pve1 to=pve2',
    ...moveHome(),
    waiting,
  ],
  [
    'leaves an HA guest that someone has stopped',
    { guests: [on('pve2', 101, { ha: { requested: 'stopped', crmState: 'stopped' } })], journal: haMoved },
    ...someoneStopped,
  ],
  [
    'keeps an HA guest on a newer release',
    { guests: [on('pve2', 101, managed)], journal: haMoved, cluster: { nodes: olderHome } },
    ...staysOnNewer,
  ],
  ['asks HA for a guest on the same release', { guests: [on('pve2', 101, managed)], journal: haMoved }, ...askHaToMove(), waiting],
  [
    'gives up on a moved HA guest while its node is held',
    { guests: [on('pve2', 101, managed)], journal: haMoved, facts: held },
    ...inMaintenance,
  ],
  [
    'gives up on a suspended HA guest while its node is held',
    { guests: [on('pve1', 101, haIgnores)], journal: suspended, facts: held },
    ...inMaintenance,
  ],
  [
    'moves other guests to a node that is held',
    { guests: [on('pve2')], journal: movedAway(), facts: held, haNodes: { pve1: { state: 'maintenance' } } },
    ...moveHome(),
    waiting,
  ],
  [
    'pauses for a lost HA guest while its node is held',
    {
      guests: [on('pve1', 101, haIgnores)],
      journal: [...suspended, ...operated(5, 'shutdown', 'pve1', 'under-way')],
      facts: held,
      attempts: { 101: { outcome: { kind: 'lost' } } },
      memory: { pause: pause() },
    },
    'pause: an earlier problem',
  ],
  [
    'does not close the change of a lost guest that is at home',
    { guests: [on('pve1')], journal: movedAway(), attempts: { 101: { outcome: { kind: 'lost' } } }, memory: { pause: pause() } },
    'pause: an earlier problem',
  ],
]);

const refused = operated(20, 'shutdown', 'pve1', timedOut);
const stoppedByHand = [on('pve1', 101, down), on('pve1', 102, down)];
const record = 'record guest-stopped 101 home=pve1';
const listsNoGuests = {
  cluster: (): never => {
    throw new Error('the guests were listed');
  },
};

testRows<World>(
  [
    [
      'journals a guest that was stopped by hand after it ignored its shutdown',
      { guests: stoppedByHand, journal: [...operated(30, 'start', 'pve1', 'arrived', 102), ...refused] },
      record,
    ],
    [
      'journals such a guest after a shutdown for a move',
      {
        guests: stoppedByHand,
        journal: [...operated(40, 'start', 'pve1'), ...operated(30, 'start', 'pve1'), ...operated(20, 'halt', 'pve1', timedOut)],
      },
      record,
    ],
    [
      'has HA start such a guest',
      { guests: [on('pve1', 101, { ...down, ha: { requested: 'stopped', crmState: 'stopped' } })], journal: refused },
      'record ha-stopped 101 home=pve1 requested=started',
    ],
    ['starts such a guest itself if HA ignores it', { guests: [on('pve1', 101, { ...down, ...haIgnores })], journal: refused }, record],
    ['does not journal such a guest while it runs', { guests: [on('pve1')], journal: refused }],
    ['does not journal such a guest on another node', { guests: [on('pve2', 101, down)], journal: refused }],
    ['does not journal such a guest twice', { journal: [changed(20, 'guest-stopped'), ...refused], facts: listsNoGuests }],
    [
      'does not journal a guest that refused on another node',
      { journal: operated(20, 'shutdown', 'pve2', timedOut), facts: listsNoGuests },
    ],
    ['does not journal a guest that did shut down', { journal: operated(20, 'shutdown', 'pve1'), facts: listsNoGuests }],
    [
      'does not journal a guest that was stopped after a failed migration',
      { journal: operated(20, 'live-migration', 'pve1>pve2', failed), facts: listsNoGuests },
    ],
  ],
  (world) => summariseActions(recordManuallyStoppedGuests('pve1', situate(world))),
);

const inRollback = (job: SystemdJobState, world: World = {}): World => ({
  guests: [on('pve1', 101, down)],
  journal: [changed(5, 'guest-stopped', 101, { rollbackTo: 'before' })],
  facts: { job: () => job },
  ...world,
});
const leftInRollback =
  'skip 101: its rollback did not finish, so only some of its disks may have been rolled back | fix the cause, then on pve1: qm unlock 101; qm rollback 101 before && qm start 101';
const stoppedForNas = (details: { readonly rollbackTo?: string }, onBehalfOf = 'vm 100 (nas)'): World => ({
  guests: [on('pve1', 101, down), on('pve2', 100, down)],
  journal: [serverOffline, ...shutDown(101, { onBehalfOf }), changed(5, 'guest-stopped', 100, { home: 'pve2', ...details })],
});

testReturns([
  ['does not start an unlocked guest whose rollback is unfinished', inRollback({ kind: 'absent' }), leftInRollback, 'reached'],
  ['waits for the job of a rollback', inRollback({ kind: 'working' }), waiting],
  [
    'starts a guest once the job of its rollback has succeeded',
    inRollback({ kind: 'succeeded' }),
    'record guest-stopped 101 home=pve1',
    'remove succeeded proxroll-guest-101-r1-0 on pve1',
    'start 101 pve1',
    waiting,
  ],
  [
    'leaves a guest running that somebody has started after its rollback',
    inRollback({ kind: 'absent' }, { guests: [on('pve1')] }),
    ...isRunning,
  ],
  [
    'does not wait for a rollback on a node that is offline',
    inRollback({ kind: 'working' }, { cluster: { nodes: [node('pve1', { online: false }), node('pve2')] } }),
    leftInRollback,
    'reached',
  ],
  [
    'does not start the consumer of a server whose rollback is unfinished',
    stoppedForNas({ rollbackTo: 'before' }),
    'skip 101: its disks are on vm 100 (nas), whose rollback did not finish',
    'reached',
  ],
  ['starts the consumer of another server', stoppedForNas({ rollbackTo: 'before' }, 'omv'), 'start 101 pve1', waiting],
  ['starts the consumer of a server that is not in a rollback', stoppedForNas({}), 'start 101 pve1', waiting],
  [
    'warns of a shutdown that has expired before it was reported',
    { guests: [on('pve1')], journal: [changed(31, 'guest-stopped')] },
    'warn vm 101: was asked to shut down and may still do so, but the run no longer waits for that | if you find it stopped and need it, on pve1: qm start 101',
    ...isRunning,
  ],
]);

const startedAway = operated(5, 'start', 'pve2');
const noout: TemporaryChange = { kind: 'noout', node: 'pve1' };
const lateShutdowns = [noout, buildChange('guest-moved')];

testRows<readonly [openShutdowns: readonly TemporaryChange[] | undefined, journal: readonly PastEvent[]]>(
  [
    ['a rollback does not stop a guest again whose last shutdown was late', [lateShutdowns, startedAway], ...notAgain],
    [
      'a rollback moves that guest if it never had to be started',
      [lateShutdowns, operated(5, 'start', 'pve2', failed)],
      ...moveHome(),
      waiting,
    ],
    [
      'a rollback moves a guest if only another one was late',
      [[noout, buildChange('guest-moved', 102)], startedAway],
      ...moveHome(),
      waiting,
    ],
    ['a rollback without open shutdowns moves a guest that it has started', [undefined, startedAway], ...moveHome(), waiting],
  ],
  ([openShutdowns, journal]) => {
    const situation = situate({ guests: [on('pve2')], journal: [...movedAway(), ...journal] });
    const rollback = { kind: 'kernel', node: 'pve1', from: '2-pve', to: '1-pve', rejects: [], runsPreviousKernel: true } as const;
    const run = { ...situation.run, rollback: openShutdowns === undefined ? rollback : { ...rollback, openShutdowns } };
    return summarise(playRound({ goal: 'home', step: returnStep }, { ...situation, run }));
  },
);

/** The guest needs QEMU 11.1, and pve1 has 10.0. */
function withPendingQemu(to: string): World {
  const pending = knownValue({ ...emptyPackageSet, changes: [{ name: 'pve-qemu-kvm', from: '10.0.2-4', to, origin: 'Proxmox' }] });
  const nodes = [node('pve1', { facts: { pending } }), node('pve2'), node('pve3')];
  return { guests: [on('pve2', 101, { configFacts: { machine: 'pc-q35-11.1' } })], journal: movedAway(), cluster: { nodes } };
}
const tooOld = 'it cannot migrate back to pve1: its machine version is pc-q35-11.1, but that node only has QEMU 10.0.2-4';

testReturns([
  [
    'keeps the move open if the updates of its node will let the guest return',
    withPendingQemu('11.1.3-1'),
    `skip 101: until pve1 is patched, ${tooOld}`,
    'reached',
  ],
  ['makes the move permanent if they will not', withPendingQemu('10.1.2-1'), `close 101: ${tooOld} staysOn=pve2`, 'reached'],
]);
