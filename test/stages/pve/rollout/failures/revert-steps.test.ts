import assert from 'node:assert/strict';
import { test } from 'node:test';
import { replayJournalEntries } from '../../../../../src/engine/journal/run-state-reducer.ts';
import type { RunState } from '../../../../../src/engine/journal/run-state.ts';
import type { MachineStep, Step } from '../../../../../src/model/plan/step.ts';
import type { RunEvent, StepGroupId } from '../../../../../src/model/run/event.ts';
import type { PauseCode } from '../../../../../src/model/run/pause.ts';
import type { TemporaryChange } from '../../../../../src/model/run/temporary-change.ts';
import {
  planLateStartsAtResume,
  planRemainingRevertSteps,
  planRevertSteps,
  planRevertStepsAtPause,
  planRevertStepsForNode,
} from '../../../../../src/stages/pve/rollout/failures/revert-steps.ts';

const identify = (vmid: number, home = 'pve2') => ({ vmid, guest: 'qemu', title: `vm ${vmid}`, home }) as const;
const stopped = (vmid: number, home = 'pve2'): TemporaryChange => ({ kind: 'guest-stopped', ...identify(vmid, home) });
const stoppedFor = (onBehalfOf: string, vmid: number, home = 'pve2'): TemporaryChange => ({
  kind: 'guest-stopped',
  ...identify(vmid, home),
  onBehalfOf,
});
const moved: TemporaryChange = { kind: 'guest-moved', ...identify(102), to: 'pve3' };
const haStopped: TemporaryChange = { kind: 'ha-stopped', ...identify(103), requested: 'started' };
const maintenance: TemporaryChange = { kind: 'ha-maintenance', node: 'pve2' };
const noout: TemporaryChange = { kind: 'noout', node: 'pve2' };
const osds: TemporaryChange = { kind: 'osds-stopped', node: 'pve2', osds: [2], bootId: 'b1' };
const guard: TemporaryChange = { kind: 'guard', node: 'pve3', awaited: 'pve1', unit: 'guard' };
const proxlb: TemporaryChange = { kind: 'proxlb', node: 'pve2' };
const rebalance: TemporaryChange = { kind: 'rebalance', node: 'pve1', crs: 'ha=dynamic', during: 'ha=static' };
const open: MachineStep = { id: 'machines/nas/open', kind: 'machines:open', machine: 'nas', why: '', awaited: '' };
const closed: TemporaryChange = { kind: 'closed', machine: 'nas', offlineServices: ['nfs'], text: '', byHand: '', back: open };

/** The events that bring a step of pve2, or of the machine in `fields`, to a status. */
function reach(status: 'waiting' | 'in-flight' | 'done', kind: string, fields: object = {}, wave?: StepGroupId): readonly RunEvent[] {
  const { node } = { node: 'pve2', ...fields };
  const step = { id: `pve/${node}/${kind}`, kind, machine: node, why: '', ...fields } as Step;
  const events: readonly RunEvent[] = [
    { type: 'steps.planned', wave: wave ?? `before:${node}`, steps: [step] },
    { type: 'step.started', step: step.id, why: '', remembered: {} },
    { type: 'step.done', step: step.id, how: 'ran', tookMs: 0 },
  ];
  return events.slice(0, { waiting: 1, 'in-flight': 2, done: 3 }[status]);
}

const endTurn = (node: string): RunEvent => ({ type: 'node.done', machine: node, packages: 1, rebooted: true, left: [] });
const pauseAt = (step: string, code: PauseCode): RunEvent => ({ type: 'run.paused', step, code, headline: '', evidence: '', advice: '' });
const restartCeph = (type: string, node = 'pve2') => reach('in-flight', 'restart-ceph', { node, daemons: [{ type, id: '2', host: node }] });

function buildState(changes: readonly TemporaryChange[], events: readonly RunEvent[], began: object = {}): RunState {
  const all: readonly RunEvent[] = [
    { type: 'run.began', run: '20260301-0400-0a84', node: 'pve1', bootId: 'b1', version: 'test', cluster: 'prod', only: [], ...began },
    ...changes.map((change) => ({ type: 'change.made', change }) as const),
    ...events,
  ];
  return replayJournalEntries(all.map((event, index) => ({ v: 1, seq: index + 1, at: index, event }))) ?? assert.fail('no state');
}

/** `pve2 return [101]` is a return step that is limited to guest 101. */
function summarise(steps: readonly Step[]): readonly string[] {
  return steps.map((step) => `${step.machine} ${step.kind}${'vmids' in step ? ` [${step.vmids.join(' ')}]` : ''}`);
}

function planAtPause(state: RunState, code: PauseCode, isEnding = false): readonly string[] {
  return summarise(planRevertStepsAtPause(state, code, isEnding, { nowMs: state.lastAtMs, clockChanges: [] }));
}

test('reverts changes in an order in which each step has what it needs', () => {
  const trial: TemporaryChange = { kind: 'kernel-trial', node: 'pve2', bootId: 'b1', by: 'grub', kernel: '6.17', before: '6.14' };
  const steps = planRevertSteps([rebalance, proxlb, stoppedFor('nas', 104, 'pve3'), closed, moved, maintenance, noout, trial, osds, guard]);
  assert.deepEqual(
    steps.map(({ id, kind, machine }) => `${id} ${kind} ${machine}`),
    [
      'put-back/pve1/guard-off guard-off pve1',
      'put-back/pve2/start-osds start-osds pve2',
      'put-back/pve2/keep-kernel keep-kernel pve2',
      'put-back/pve2/protect-off protect-off pve2',
      'put-back/pve2/maintenance-off maintenance-off pve2',
      'put-back/pve2/return return pve2',
      'machines/nas/open machines:open nas',
      'put-back/pve3/return return pve3',
      'put-back/pve2/balancer-on balancer-on pve2',
      'put-back/cluster/balancer-on balancer-on pve1',
    ],
  );
  assert.deepEqual(
    steps.flatMap((step) => ('balancer' in step ? [step.balancer] : [])),
    ['ha-manager'],
  );
});

test('plans a return for every kind of change to a guest, and ends maintenance for a blocked LRM', () => {
  const changes: readonly TemporaryChange[] = [
    stopped(101, 'a'),
    { kind: 'guest-left', ...identify(102, 'b') },
    { ...haStopped, home: 'c' },
    { kind: 'ha-moved', ...identify(104, 'd') },
    { kind: 'lrm-blocked', node: 'e' },
  ];
  assert.deepEqual(summarise(planRevertSteps(changes)), ['e maintenance-off', 'a return', 'b return', 'c return', 'd return']);
});

test('gives a second step to a node whose guests also wait for a server', () => {
  assert.deepEqual(
    planRevertSteps([stopped(101), stoppedFor('nas', 104), closed]).map(({ id }) => id),
    ['put-back/pve2/return', 'machines/nas/open', 'put-back/pve2/start-guests'],
  );
});

for (const [what, server] of [
  ['serves their disks', 'pve3'],
  ['hosts the guest that serves their disks', 'vm 110'],
] as const)
  test(`starts guests after the node that ${what}`, () => {
    const changes = [stoppedFor(server, 101, 'pve1'), stopped(102), stopped(110, 'pve3'), stopped(111, 'pve3')];
    assert.deepEqual(summarise(planRevertSteps(changes)), ['pve3 return', 'pve1 return', 'pve2 return']);
  });

test('reverts the changes of one node and starts the guests that stopped for it, but leaves balancers off', () => {
  const others = [stopped(105, 'pve1'), stoppedFor('nas', 106, 'pve1'), { ...moved, vmid: 107, home: 'pve1', onBehalfOf: 'pve2' }, guard];
  const steps = planRevertStepsForNode('pve2', [
    noout,
    moved,
    proxlb,
    { ...rebalance, node: 'pve2' },
    stoppedFor('pve2', 104, 'pve3'),
    ...others,
  ]);
  assert.deepEqual(summarise(steps), ['pve2 protect-off', 'pve2 return', 'pve3 return']);
});

const prepared = [maintenance, noout, moved, stopped(101), proxlb, guard];
const undoEverything = ['pve1 guard-off', 'pve2 protect-off', 'pve2 maintenance-off', 'pve2 return [101]', 'pve2 balancer-on'];
const keepProtection = ['pve1 guard-off', 'pve2 return [101]', 'pve2 balancer-on'];
const keepGuestsDown = ['pve1 guard-off', 'pve2 balancer-on'];
const rebooting = reach('in-flight', 'reboot');
const nasAt = (status: 'waiting' | 'in-flight' | 'done', word: string) => reach(status, `machines:${word}`, { node: 'nas' });
const nasIsBack = ['nas machines:open', 'pve2 return [104]'];
const offlineNas = [closed, stoppedFor('nas', 104)];

const pauses: readonly [when: string, changes: readonly TemporaryChange[], events: readonly RunEvent[], expected: readonly string[]][] = [
  ['before the upgrade', prepared, [...reach('in-flight', 'drain'), ...reach('waiting', 'upgrade')], undoEverything],
  ['while another node upgrades', prepared, reach('in-flight', 'upgrade', { node: 'pve3' }), undoEverything],
  ['after the turn of the node', prepared, [...reach('done', 'upgrade'), endTurn('pve2')], undoEverything],
  ['after noout was set', prepared, reach('done', 'protect'), keepProtection],
  ['after the upgrade', prepared, reach('done', 'upgrade'), keepProtection],
  [
    'after the upgrade, while another node is busy',
    prepared,
    [...reach('done', 'upgrade'), ...reach('in-flight', 'upgrade', { node: 'pve3' })],
    keepProtection,
  ],
  ['during the upgrade', prepared, reach('in-flight', 'upgrade'), keepGuestsDown],
  [
    'during the upgrades of two nodes',
    prepared,
    [...reach('in-flight', 'upgrade'), ...reach('in-flight', 'upgrade', { node: 'pve3' })],
    keepGuestsDown,
  ],
  ['during the reboot', prepared, rebooting, keepGuestsDown],
  ['while the node rejoins', prepared, [...reach('done', 'reboot'), ...reach('in-flight', 'rejoin')], keepProtection],
  ...(['reboot.refused', 'window.closed', 'asked', 'reboot.unsafe'] as const).map((code): (typeof pauses)[number] => [
    `after ${code} has held the reboot back`,
    prepared,
    [...rebooting, pauseAt('pve/pve2/reboot', code)],
    keepProtection,
  ]),
  ['after the reboot has timed out', prepared, [...rebooting, pauseAt('pve/pve2/reboot', 'reboot.deadline')], keepGuestsDown],
  ['during the reboot, after a pause at another step', prepared, [pauseAt('pve/pve2/drain', 'asked'), ...rebooting], keepGuestsDown],
  [
    'after a pause has interrupted the upgrade',
    prepared,
    [...reach('in-flight', 'upgrade'), pauseAt('pve/pve2/upgrade', 'asked')],
    keepGuestsDown,
  ],
  [
    'after the upgrade, with a stopped HA guest',
    [maintenance, noout, haStopped],
    reach('done', 'upgrade'),
    ['pve2 maintenance-off', 'pve2 return [103]'],
  ],
  ['during the upgrade, with a stopped HA guest', [maintenance, haStopped], reach('in-flight', 'upgrade'), []],
  ['while the OSDs restart', [maintenance, noout], restartCeph('osd'), ['pve2 maintenance-off']],
  ['while a monitor restarts', [noout], restartCeph('mon'), ['pve2 protect-off']],
  ['while the OSDs of another node restart', [noout], restartCeph('osd', 'pve3'), ['pve2 protect-off']],
  ['before the OSDs restart', [noout], restartCeph('osd').slice(0, 1), ['pve2 protect-off']],
  ['with a blocked LRM', [{ kind: 'lrm-blocked', node: 'pve2' }], [], []],
  [
    'with a blocked LRM and a stopped HA guest',
    [{ kind: 'lrm-blocked', node: 'pve2' }, haStopped],
    reach('done', 'upgrade'),
    ['pve2 maintenance-off', 'pve2 return [103]'],
  ],
  ...['upgrade', 'dnf-upgrade', 'restart', 'update-app', 'settings'].flatMap((word): typeof pauses => [
    [`during the step ${word} of a server`, offlineNas, nasAt('in-flight', word), []],
    [`after the step ${word} of a server`, offlineNas, nasAt('done', word), nasIsBack],
  ]),
  ...['shut-down', 'roll-back', 'start'].flatMap((word): typeof pauses => [
    [`before the rollback step ${word} of a server`, offlineNas, nasAt('waiting', word), []],
    [`after the rollback step ${word} of a server`, offlineNas, nasAt('done', word), nasIsBack],
  ]),
  ['while a server is verified', offlineNas, nasAt('in-flight', 'prove'), nasIsBack],
];
for (const [when, changes, events, expected] of pauses)
  test(`reverts only what is safe at a pause ${when}`, () => {
    assert.deepEqual(planAtPause(buildState(changes, events), 'check.blocked'), expected);
  });

for (const [code, expected] of [
  ['reboot.unsafe', ['pve2 start-osds']],
  ['reboot.deadline', []],
  ['host.silent', []],
] as const)
  test(`${expected.length > 0 ? 'starts' : 'does not start'} stopped OSDs at the pause ${code}`, () => {
    assert.deepEqual(planAtPause(buildState([osds, noout], rebooting), code), expected);
  });

test('reverts nothing while a node is drained', () => {
  const state = buildState(prepared, [pauseAt('pve/pve2/manual', 'node.drained')], { manualNode: 'pve2' });
  assert.deepEqual(planAtPause(state, 'node.drained'), []);
});

for (const wave of ['before:pve2', 'after:pve2', 'turn:pve2'] as const)
  test(`keeps the preparations if the administrator pauses in the group ${wave}`, () => {
    const state = buildState([...prepared, closed], [...reach('done', 'refresh', {}, 'refresh'), ...reach('done', 'drain', {}, wave)]);
    assert.deepEqual(planAtPause(state, 'asked'), ['pve1 guard-off', 'pve2 return [101]', 'nas machines:open']);
    assert.deepEqual(planAtPause(state, 'asked', true), ['pve1 guard-off', 'nas machines:open']);
  });

test('ends HA maintenance at a requested pause if an HA guest has to start', () => {
  const state = buildState([maintenance, noout, haStopped], reach('done', 'drain'));
  assert.deepEqual(planAtPause(state, 'asked'), ['pve2 maintenance-off', 'pve2 return [103]']);
});

test('reverts everything if the administrator pauses between two nodes', () => {
  const state = buildState(prepared, [...reach('done', 'refresh', {}, 'refresh'), ...reach('done', 'drain'), endTurn('pve2')]);
  assert.deepEqual(planAtPause(state, 'asked'), undoEverything);
});

const guestAt = (status: 'in-flight' | 'done', vmid: number, wave: StepGroupId = `turn:vm ${vmid}`) =>
  reach(status, 'guests:restart', { node: `vm ${vmid}`, guest: { kind: 'qemu', vmid } }, wave);
const leave = (vmid: number, from: string): RunEvent => ({
  type: 'guest.leaving',
  vmid,
  kind: 'qemu',
  title: `vm ${vmid}`,
  from,
  to: 'pve1',
  how: 'live-migration',
});

const remaining: readonly [what: string, changes: readonly TemporaryChange[], events: readonly RunEvent[], expected: readonly string[]][] =
  [
    ['everything but the balancers', [noout, moved, stopped(101), proxlb, rebalance], [], ['pve2 protect-off', 'pve2 return']],
    ['nothing of a server that is being patched', [noout, moved, ...offlineNas], [], ['pve2 protect-off', 'pve2 return [102]']],
    ['no noout that protects restarting OSDs', [noout], restartCeph('osd'), []],
    ['no guest that its own step has stopped', [stopped(101), stopped(105)], guestAt('in-flight', 101), ['pve2 return [105]']],
    ['no move of a guest whose own step is running', [moved], guestAt('in-flight', 102), []],
    ['the move of a guest whose own step is done', [moved], guestAt('done', 102), ['pve2 return']],
    ['a guest whose own step is done', [stopped(101)], [...guestAt('done', 101), ...rebooting], ['pve2 return']],
    ['no guest that is being rolled back', [stopped(101)], [...rebooting, endTurn('pve3'), ...guestAt('done', 101, 'undo:vm 101')], []],
    [
      'a guest whose rollback is over',
      [stopped(101)],
      [...guestAt('done', 101, 'undo:vm 101'), endTurn('pve3'), endTurn('vm 101')],
      ['pve2 return'],
    ],
    [
      'an interrupted move, once for each node',
      [moved, { ...noout, node: 'pve3' }],
      [leave(102, 'pve2'), leave(103, 'pve3')],
      ['pve3 protect-off', 'pve2 return', 'pve3 return'],
    ],
    ['no move that has ended', [], [leave(103, 'pve3'), { type: 'guest.arrived', vmid: 103, title: 'vm 103', on: 'pve1', tookMs: 1 }], []],
  ];
for (const [what, changes, events, expected] of remaining)
  test(`in its final attempt, reverts ${what}`, () => {
    assert.deepEqual(summarise(planRemainingRevertSteps(buildState(changes, events))), expected);
  });

test('keeps the inherited maintenance of a node if its rollback pauses before its first step, but starts the stopped guests', () => {
  const rollback = { kind: 'kernel', node: 'pve2', from: '2-pve', to: '1-pve', rejects: [], inherited: [maintenance, noout, stopped(104)] };
  assert.deepEqual(planAtPause(buildState([], [], { rollback }), 'asked'), ['pve2 return [104]']);
});

const rollback = { kind: 'kernel', node: 'pve2', from: '2-pve', to: '1-pve', rejects: [] };
const asked = (change: TemporaryChange, fields: object = {}) => ({ ...change, askedAtMs: 1, ...fields }) as TemporaryChange;

const lateStarts: readonly (readonly [what: string, change: TemporaryChange, starts: readonly string[], hasRebooted?: true])[] = [
  ['was asked to stop on another node', asked(stopped(101, 'pve3')), ['pve3 return [101]']],
  ['has stopped in time', stopped(101, 'pve3'), []],
  ['was asked to stop on its node', asked(stopped(101)), []],
  ['was asked to stop on its node, away from home', asked(stopped(101, 'pve3'), { on: 'pve2' }), []],
  ['was asked to stop for its storage', asked(stoppedFor('pve2', 101, 'pve3')), []],
  ['was to come back from another node', asked(moved), ['pve2 return [102]']],
  ['was to come back to its node, which has rebooted', asked(moved), [], true],
  ['was to go from one other node to another', asked(moved, { home: 'pve1' }), ['pve1 return [102]'], true],
  ['was to leave its node', asked(moved, { home: 'pve1', to: 'pve2' }), []],
];

for (const [what, change, starts, hasRebooted] of lateStarts)
  test(`a resumed rollback ${starts.length === 0 ? 'does not start' : 'starts'} a guest that ${what}`, () => {
    const events = hasRebooted ? reach('done', 'reboot') : [];
    const steps = planLateStartsAtResume(buildState([change], events, { rollback: { ...rollback, openShutdowns: [change] } }));
    assert.deepEqual(summarise(steps), starts);
    assert.ok(steps.every((step) => step.kind === 'return' && step.onlyStarts === true));
  });

test('starts no guest at a resume unless a rollback has taken over open shutdowns', () => {
  for (const began of [{}, { rollback }])
    assert.deepEqual(planLateStartsAtResume(buildState([asked(stopped(101, 'pve3'))], [], began)), []);
});

test('starts an offline server again at the end if it may have stopped meanwhile', () => {
  const listIds = (change: TemporaryChange) => planRevertSteps([change, closed]).map(({ id }) => id);
  const once = ['put-back/pve2/return', 'machines/nas/open'];
  assert.deepEqual(listIds(asked(stopped(105), { title: 'nas' })), [...once, 'put-back/pve2/start-guests']);
  assert.deepEqual(listIds({ ...stopped(105), title: 'nas' } as TemporaryChange), once);
  assert.deepEqual(listIds(asked(stopped(105))), once);
});

const autostartOff: TemporaryChange = { kind: 'autostart-off', node: 'pve2', guests: [{ vmid: 104, kind: 'qemu', title: 'vm 104' }] };
for (const [what, status, code, expected] of [
  ['is back', 'done', 'check.blocked', ['pve2 autostart-on']],
  ['is back, and a person pauses', 'done', 'asked', ['pve2 autostart-on']],
  ['has booted its old kernel', 'in-flight', 'reboot.old-kernel', ['pve2 autostart-on']],
  ['may still boot', 'in-flight', 'reboot.deadline', []],
  ['is silent', 'done', 'host.silent', []],
] as const)
  test(`a pause ${expected.length === 0 ? 'leaves "Start at boot" off' : 'turns "Start at boot" on again'} if the node ${what}`, () =>
    assert.deepEqual(planAtPause(buildState([autostartOff], reach(status, 'reboot')), code), expected));
