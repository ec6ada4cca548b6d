import assert from 'node:assert/strict';
import { test } from 'node:test';
import { retireKernelRecord } from '../../../src/gates/kernels/kernel-record.ts';
import { adoptKernel, listSoakedRecords, soakKernel } from '../../../src/gates/kernels/kernel-soak.ts';
import { hasKernelOrLater, judgeLeadNode, listLeadNodePins, listPartlyWithheldSeries } from '../../../src/gates/kernels/lead-node.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { JournaledBoot } from '../../../src/model/kernels/boot-history.ts';
import type { KernelWaitPolicy, LeadNodeDecision } from '../../../src/model/kernels/kernel-waits.ts';
import type { HostFacts } from '../../../src/model/cluster/node.ts';
import type { KernelRecord } from '../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { buildNodeHealthBaseline } from '../../../src/stages/pve/discovery/nodes/node-selectors.ts';
import { clusterState, config, node } from '../../builders/cluster.ts';

const dayMs = 86_400_000;
const [k4, k5, k6] = ['6.14.11-4-pve', '6.14.11-5-pve', '6.14.11-6-pve'];

interface Circumstances {
  readonly errors?: readonly string[];
  readonly isAwaited?: boolean;
  readonly facts?: Partial<HostFacts>;
  /** What a run has recorded about a kernel of the lead node. */
  readonly stored?: Partial<KernelRecord>;
  readonly isLocked?: boolean;
  readonly history?: readonly JournaledBoot[];
  readonly state?: Partial<ClusterState>;
}

type Look = readonly [kernel: string, bootId: string, uptimeDays: number, more?: Circumstances];

const settings = config({ kernel_errors: 'warn', lead_days: 5 });
const running = (kernel: string) => ({ kernel: knownValue({ running: kernel, expected: kernel, installed: [kernel], pinned: false }) });

/** Adds a record as a run does, or changes the one that exists. */
function store(
  records: readonly KernelRecord[],
  stored: Partial<KernelRecord> & Pick<KernelRecord, 'node' | 'kernel'>,
): readonly KernelRecord[] {
  const own = records.find((other) => other.node === stored.node && other.kernel === stored.kernel);
  const others = records.filter((other) => other !== own);
  return [
    ...others.flatMap((other) => (other.node === stored.node && stored.baseline !== undefined ? retireKernelRecord(other) : [other])),
    { stage: 'verified', bootId: 'b', companions: [], ...own, run: 'first', ...stored },
  ];
}

function observe({ records }: ReturnType<typeof soakKernel>, look: Look): ReturnType<typeof soakKernel> {
  const [kernel, bootId, days, { errors = [], isAwaited = true, facts, stored, isLocked = false, history = [], state } = {}] = look;
  const boot = { ...running(kernel), bootId: knownValue(bootId), uptimeS: knownValue(days * 86_400) };
  const services = knownValue({ pveproxy: 'active' });
  const nodes = [
    node('pve1', { facts: running(isAwaited ? '6.8.12-1-pve' : kernel) }),
    node('pve2', { facts: { ...boot, kernelErrors: knownValue(errors), services, ...facts } }),
  ];
  const kernels = stored === undefined ? records : store(records, { node: 'pve2', kernel, ...stored });
  const lock = knownValue(isLocked ? { node: 'pve1', run: 'second', bootId: 'a', sinceMs: 0 } : ('free' as const));
  const cluster = { ...clusterState({ nodes }), lock, updateTrials: knownValue({ kernels, canaries: [] }), ...state };
  const present = buildNodeHealthBaseline('pve2', cluster);
  return soakKernel({ node: 'pve2', kernel, bootId, uptimeMs: days * dayMs, present }, history, cluster, settings);
}

function remember(looks: readonly Look[]): ReturnType<typeof soakKernel> {
  return looks.reduce(observe, { records: [], problems: [] });
}

function listCleanDays(looks: readonly Look[]) {
  return remember(looks).records.flatMap(({ kernel, soak }) => (soak === undefined ? [] : [[kernel, soak.cleanDays]]));
}

function judge(looks: readonly Look[], policy: KernelWaitPolicy = {}, isOff = false) {
  const [, , days = 0, { isAwaited = true } = {}] = looks.at(-1) ?? [];
  const { records, problems } = remember(looks);
  const observed = isOff ? unknownValue('it is off') : knownValue({ uptimeMs: days * dayMs, isAwaited, problems });
  return judgeLeadNode({ node: 'pve2', config: settings, observed, records }, policy);
}

const old: Look = [k4, 'a', 30, { isAwaited: false }];
const hang = { errors: ['e1000e: Detected Hardware Unit Hang'] };
const broken = { facts: { services: knownValue({ pveproxy: 'failed' }) } };
const unreadable = { facts: { services: unknownValue('timeout') } };
const baseline = { bootId: 'a', failedUnits: [], activeServices: ['pveproxy'], storages: [], kernelErrors: [] };
const knowsHang = { ...hang, stored: { baseline: { ...baseline, kernelErrors: hang.errors } } };
const failure = { cause: 'went-down', detail: 'it has stopped answering' } as const;
const booted: Look = [k5, 'b', 0];
const repaired: readonly Look[] = [old, [k5, 'b', 6, broken], [k5, 'b', 7]];
const planned = (lead: Partial<LeadNodeDecision>): KernelWaitPolicy => ({ decided: { lead: { node: 'pve2', ...lead } } });

type Row = readonly [
  title: string,
  looks: readonly Look[],
  state: string,
  passed?: string | undefined,
  kept?: string | undefined,
  policy?: KernelWaitPolicy,
];

const rows: readonly Row[] = [
  ['a new kernel is on trial, and the lead node keeps it', [old, [k5, 'b', 4.99]], 'running', k4, k5],
  ['it passes after the configured days', [old, [k5, 'b', 5]], 'passed', k5],
  ['it stays passed when the lead node takes the next one', [old, [k5, 'b', 7], [k6, 'c', 0]], 'running', k5, k6],
  ['it stays passed when the lead node reboots later', [old, [k5, 'b', 7], [k5, 'c', 0]], 'passed', k5],
  ['exactly the configured days are enough before the next kernel', [old, [k5, 'b', 5], [k6, 'c', 0]], 'running', k5, k6],
  ['exactly the configured days are enough before a reboot', [old, [k5, 'b', 5], [k5, 'c', 0]], 'passed', k5],
  ['a kernel that was replaced early never passes', [old, [k5, 'b', 4], [k6, 'c', 2]], 'running', k4, k6],
  ['an unexplained reboot restarts the count, and frees the lead node', [old, [k5, 'b', 4], [k5, 'c', 3], [k5, 'c', 4]], 'running', k4],
  ['it can still pass after a reboot', [old, [k5, 'b', 4], [k5, 'c', 5]], 'passed', k5],
  ['a reboot does not count against the next kernel', [old, booted, [k5, 'c', 1], [k6, 'd', 1]], 'running', k4, k6],
  ['a kernel that nobody waits for is not kept', [old, [k5, 'b', 1, { isAwaited: false }]], 'running', k4],
  ['a new error fails it', [old, booted, [k5, 'b', 2, hang]], 'failed', k4],
  ['an error takes a pass back', [old, [k5, 'b', 6], [k5, 'b', 7, hang]], 'failed', k4],
  ['a reboot does not clear an error', [old, [k5, 'b', 2, hang], [k5, 'c', 0], [k5, 'c', 9]], 'failed', k4],
  ['the next kernel starts without the error', [old, [k5, 'b', 2, hang], [k6, 'c', 5]], 'passed', k6],
  ['the same error fails the next kernel too', [old, [k5, 'b', 2, hang], [k6, 'c', 0], [k6, 'c', 5, hang]], 'failed', k4],
  ['an error of an earlier kernel is not new', [[k4, 'a', 30, hang], booted, [k5, 'b', 5, hang]], 'passed', k5],
  ["an error in the run's baseline is not new", [old, [k5, 'b', 0.006, knowsHang], [k5, 'b', 5, knowsHang]], 'passed', k5],
  ['an error that the run accepts later is forgiven', [old, [k5, 'b', 0.006, hang], [k5, 'b', 5, knowsHang]], 'passed', k5],
  ["the run's baseline does not excuse the error of a failed kernel", [old, [k5, 'b', 2, hang], [k6, 'c', 5, knowsHang]], 'failed', k4],
  ['an error of the boot counts if no run has accepted it', [old, [k5, 'b', 0.006, hang]], 'failed', k4],
  ['other damage fails it', [old, [k5, 'b', 6, broken]], 'failed', k4],
  ["the run's baseline shows damage at first sight", [[k5, 'b', 6, { ...broken, stored: { baseline } }]], 'failed'],
  [
    'damage that the run has accepted does not count',
    [old, [k5, 'b', 6, { ...broken, stored: { baseline, acceptedIds: ['pve2/unit/pveproxy.service'] } }]],
    'passed',
    k5,
  ],
  ['a repair restarts the count, and frees the lead node', [...repaired, [k5, 'b', 11.9]], 'running', k4],
  ['it passes the configured days after a repair', [...repaired, [k5, 'b', 12]], 'passed', k5],
  ['damage that returns restarts the count again', [...repaired, [k5, 'b', 9, broken], [k5, 'b', 10], [k5, 'b', 14]], 'running', k4],
  ['unknown health is no repair', [old, [k5, 'b', 1, broken], [k5, 'b', 2, unreadable], [k5, 'b', 8]], 'running', k4],
  ['what a run disturbs does not restart the count', [old, [k5, 'b', 4, { ...broken, isLocked: true }], [k5, 'b', 5]], 'passed', k5],
  [
    'damage that has paused a run restarts the count',
    [old, [k5, 'b', 6, { ...broken, isLocked: true, stored: { failure, baseline } }], [k5, 'b', 7, { stored: { failure: undefined } }]],
    'running',
    k4,
  ],
  ['the next kernel does not release a damaging one', [old, [k5, 'b', 6], [k5, 'b', 7, broken], [k6, 'c', 1]], 'running', k4, k6],
  ['what a run disturbs does not cost a pass', [old, [k5, 'b', 7, { ...broken, isLocked: true }], [k6, 'c', 1]], 'running', k5, k6],
  ['damage does not count once every node has the kernel', [old, [k5, 'b', 6, { ...broken, isAwaited: false }]], 'passed', k5],
  ['a kernel does not pass while the health is unknown', [old, [k5, 'b', 6, unreadable]], 'unknown'],
  ['unknown health does not end a trial', [old, [k5, 'b', 2, unreadable]], 'running', k4, k5],
  ['a recorded failure fails it', [old, [k5, 'b', 6, { stored: { failure } }]], 'failed', k4],
  [
    'a recorded failure takes back an earlier pass',
    [old, [k5, 'b', 6], [k6, 'c', 1, { stored: { kernel: k5, failure } }]],
    'running',
    k4,
    k6,
  ],
  ['a plan leaves other damage to the checks', [old, [k5, 'b', 6, broken]], 'passed', k5, undefined, planned({ passedKernel: k5 })],
  ['an error right after a further reboot counts', [old, booted, [k5, 'c', 0, hang]], 'failed', k4],
  [
    'an error is accepted once all nodes have the kernel',
    [old, [k5, 'b', 2, hang], [k5, 'b', 3, { isAwaited: false }], [k6, 'c', 5, hang]],
    'passed',
    k6,
  ],
  ['going back withdraws the later kernel', [old, [k5, 'b', 6], [k4, 'c', 0]], 'passed', k4],
  ['without a record, a clean uptime counts', [[k5, 'b', 6]], 'passed', k5],
  [
    'without a record, errors restart the count',
    [
      [k5, 'b', 6, hang],
      [k5, 'b', 10, hang],
    ],
    'running',
    undefined,
    k5,
  ],
  [
    'without a record, errors do not fail it',
    [
      [k5, 'b', 6, hang],
      [k5, 'b', 11, hang],
    ],
    'passed',
    k5,
  ],
  [
    'a restarted count does not outlive its boot',
    [
      [k5, 'b', 6, hang],
      [k5, 'c', 5],
    ],
    'passed',
    k5,
  ],
  ['a notice looks ahead to the start', [old, [k5, 'b', 4]], 'passed', k5, undefined, { aheadMs: dayMs }],
  ['a plan gets no later kernel', [old, [k5, 'b', 6]], 'passed', k4, k5, planned({ passedKernel: k4, keptKernel: k5 })],
  ['a plan without a kernel gets none', [old, [k5, 'b', 6]], 'passed', undefined, undefined, planned({})],
  ['a plan keeps its kernel', [old, [k5, 'b', 6], [k6, 'c', 0]], 'running', k5, undefined, planned({ passedKernel: k5 })],
  ['a plan loses a kernel that has failed', [old, [k5, 'b', 6, hang]], 'failed', k4, undefined, planned({ passedKernel: k5 })],
  ['a plan loses a kernel that has not passed as predicted', [old, [k5, 'b', 4]], 'running', k4, undefined, planned({ passedKernel: k5 })],
  [
    'a notice keeps the prediction that was approved',
    [old, [k5, 'b', 4]],
    'passed',
    k5,
    undefined,
    { ...planned({ passedKernel: k5 }), aheadMs: dayMs },
  ],
  ['a plan for another lead node decides nothing', [old, [k5, 'b', 6]], 'passed', k5, undefined, planned({ node: 'pve3' })],
];

for (const [title, looks, state, passed, kept, policy] of rows)
  test(`lead node: ${title}`, () => {
    const { trial, decision } = judge(looks, policy);
    assert.deepEqual([trial.state, decision.node, decision.passedKernel, decision.keptKernel], [state, 'pve2', passed, kept]);
  });

type EndedBoot = readonly [bootId: string, kernel: string | undefined, shutDownAfterDays?: number];

const bootRows: readonly (readonly [title: string, recorded: Look, ended: readonly EndedBoot[], days: number, hasRebooted: boolean])[] = [
  [
    'adds a boot that was shut down',
    booted,
    [
      ['a', k4, 30],
      ['b', k5, 2],
    ],
    3,
    false,
  ],
  ['adds a recorded boot whose start has left the journal', booted, [['b', undefined, 2]], 3, false],
  [
    'adds boots that were never observed',
    old,
    [
      ['a', k4, 30],
      ['b', k5, 2],
      ['c', k5, 1],
    ],
    4,
    false,
  ],
  ['leaves out the time before it began', [k5, 'b', 6, hang], [['b', k5, 8]], 3, false],
  [
    'begins again after a crash',
    booted,
    [
      ['b', k5, 2],
      ['c', k5],
      ['d', k5, 1],
    ],
    2,
    true,
  ],
  [
    'begins again after a crash of a boot that was never observed',
    old,
    [
      ['a', k4, 30],
      ['b', k5],
    ],
    1,
    true,
  ],
  [
    'begins again after a boot of an unknown kernel',
    booted,
    [
      ['b', k5, 2],
      ['c', undefined, 1],
    ],
    1,
    true,
  ],
  ['begins again if the recorded boot has left the journal', booted, [['c', k5, 1]], 2, true],
];

for (const [title, recorded, ended, days, hasRebooted] of bootRows)
  test(`the trial ${title}`, () => {
    const history = [...ended, ['now', k5] as EndedBoot].map(([bootId, kernel, upDays]): JournaledBoot => ({
      bootId,
      firstEntryMs: 0,
      lastEntryMs: 0,
      ...(kernel === undefined ? {} : { kernel }),
      ...(upDays === undefined ? { ending: 'abrupt' } : { ending: 'orderly', finalUptimeMs: upDays * dayMs }),
    }));
    const { trial } = judge([recorded, [k5, 'now', 1, { history }]]);
    assert.deepEqual(trial, { state: 'running', kernel: k5, ranMs: days * dayMs, hasRebooted });
  });

test('a lead node that is off vouches for nothing, except within a run that may be rebooting it', () => {
  const looks: readonly Look[] = [old, [k5, 'b', 6]];
  assert.deepEqual(judge(looks, {}, true), { trial: { state: 'unknown', why: 'it is off' }, decision: { node: 'pve2' } });
  assert.equal(judge(looks, planned({ passedKernel: k5 }), true).decision.passedKernel, k5);
  assert.deepEqual(judge([], planned({ passedKernel: k5 })).decision, { node: 'pve2' });
});

test('the trial says what happened', () => {
  assert.deepEqual(judge([old, booted, [k5, 'c', 2]]).trial, { state: 'running', kernel: k5, ranMs: 172_800_000, hasRebooted: true });
  assert.deepEqual(judge([old, [k5, 'b', 2, hang], [k5, 'b', 3, hang]]).trial, { state: 'failed', kernel: k5, ...hang, problems: [] });
});

test('the record has each error once, and no clean run for a kernel that has failed', () => {
  const acpi = 'ACPI Error: AE_NOT_FOUND';
  const looks: readonly Look[] = [
    [k4, 'a', 30, { isAwaited: false, errors: [acpi] }],
    [k5, 'b', 0, { errors: [acpi] }],
    [k5, 'b', 6, { errors: [acpi] }],
    [k5, 'b', 7, { errors: [acpi, ...hang.errors] }],
  ];
  const { faults, soak } = remember([...looks, ...looks.slice(-1)]).records.at(-1) ?? {};
  assert.deepEqual(faults, ['e1000e: Detected Hardware Unit Hang']);
  assert.deepEqual(soak, { bootId: 'b', startUptimeMs: 0, hasRebooted: false, cleanDays: undefined });
  assert.deepEqual(listCleanDays(looks)[0], [k4, 30]);
});

test('a lead node without a record vouches for nothing', () =>
  assert.deepEqual(judge([]), { trial: { state: 'unknown', why: 'it has not been observed yet' }, decision: { node: 'pve2' } }));

for (const [title, installed, expected] of [
  ['only an earlier one', [k4], false],
  ['that kernel', [k4, k5], true],
  ['only a later one', [k6], true],
  ['only a later kernel of Debian', ['6.16.3+deb13-amd64'], false],
] as const)
  test(`a node ${expected ? 'does not wait' : 'waits'} for a kernel if it has ${title}`, () => {
    assert.equal(hasKernelOrLater(installed, k5), expected);
  });

test('the record stays small, and never forgets an error that is still in the log', () => {
  const errors = (prefix: string) =>
    Array.from({ length: 600 }, (_, index) => `BUG: ${prefix}${index}`.replace(/\d/g, (digit) => 'ghijklmnop'.charAt(Number(digit))));
  const looks = Array.from({ length: 20 }, (_, index): Look => [
    `6.14.11-${index}-pve`,
    `${index}`,
    0,
    { errors: errors(`${index}:`), isAwaited: false },
  ]);
  const kept = remember([...looks, ['6.14.11-19-pve', '19', 1, { errors: errors('19:') }]]);
  const last = kept.records.at(-1);
  assert.deepEqual([last?.baseline?.kernelErrors?.length, last?.faults, kept.records.length], [1100, undefined, 12]);
  assert.equal(remember([old, [k5, 'b', 1, { errors: errors('') }]]).records.at(-1)?.faults?.length, 500);
});

const image = (release: string) => ({ name: `proxmox-kernel-${release}-signed`, to: release.replace('-pve', ''), origin: '' });
const newSeries = [
  { name: 'proxmox-default-kernel', to: '2.1.0', origin: '' },
  { name: 'proxmox-kernel-7.0', to: '7.0.2-2', origin: '' },
  image('7.0.2-2-pve'),
];
const offered = ['6.14.11-7', '6.14.11-6', '6.14.11-5', '6.14.11-4', '6.14.11-3', '7.0.2-2', '7.0.2-1'];
const newest = [image('6.14.11-7-pve')];
const pins614 = (...revisions: number[]) => revisions.map((revision) => `proxmox-kernel-6.14 6.14.11-${revision}`);

for (const [title, node, changes, lead, partly, pins] of [
  ['nothing has passed', 'pve1', newest, {}, ['6.14'], pins614(7, 6, 5)],
  ['only the version that has passed is left', 'pve1', newest, { passedKernel: k6 }, ['6.14'], pins614(7, 5)],
  ['the newest version has passed', 'pve1', newest, { passedKernel: '6.14.11-7-pve' }, [], []],
  ['the lead node takes every kernel', 'pve2', newest, {}, [], []],
  ['the lead node keeps its kernel', 'pve2', newest, { keptKernel: k4 }, ['6.14'], pins614(7, 6, 5)],
  ['an update of an older series does not boot', 'pve1', [image('6.8.12-9-pve')], {}, [], []],
  ['a new series waits as a whole', 'pve1', newSeries, { passedKernel: k4 }, [], ['proxmox-kernel-7.0 *', 'proxmox-default-kernel 2.1.0']],
  [
    'a new series has passed in an earlier version',
    'pve1',
    [...newest, ...newSeries],
    { passedKernel: '7.0.2-1-pve' },
    ['7.0'],
    ['proxmox-kernel-7.0 7.0.2-2'],
  ],
  [
    'an optional series leaves the default package alone',
    'pve1',
    [...newSeries, image('6.17.1-1-pve')],
    { passedKernel: k4 },
    [],
    ['proxmox-kernel-7.0 *', 'proxmox-default-kernel 2.1.0', 'proxmox-kernel-6.17 *'],
  ],
] as const)
  test(`pins for the lead node: ${title}`, () => {
    const [kernels, decision] = [
      { node, installed: [k4], changes },
      { node: 'pve2', ...lead },
    ];
    assert.deepEqual(listPartlyWithheldSeries(kernels, decision), partly);
    assert.deepEqual(
      listLeadNodePins(kernels, decision, offered).map((pin) => `${pin.package} ${pin.version}`),
      pins,
    );
  });

test('a pending kernel is withheld even if apt lists no versions, and the pin says why', () => {
  const pin = { package: 'proxmox-kernel-6.14', version: '6.14.11-7', cause: 'lead-node' };
  const listPins = (node: string) => listLeadNodePins({ node, installed: [k4], changes: newest }, { node: 'pve2', keptKernel: k4 }, []);
  assert.deepEqual(listPins('pve1'), [{ ...pin, reason: 'it has not passed its trial on pve2' }]);
  assert.deepEqual(listPins('pve2'), [{ ...pin, reason: 'the other nodes wait for the kernel that pve2 runs' }]);
});

test('a kernel has one clean run, and none once the lead node has gone back from it', () => {
  assert.deepEqual(listCleanDays([old, booted, [k5, 'b', 6]]).flat(), [k4, 30, k5, 6]);
  assert.deepEqual(listCleanDays([old, [k5, 'b', 6], [k4, 'c', 0]]), [[k4, 30]]);
});

test('unknown health does not cost a kernel its clean run', () =>
  assert.deepEqual(listCleanDays([old, [k5, 'b', 6, unreadable]]).at(-1), [k5, 6]));

test('the record of another node stays as it is, and says nothing about the lead node', () => {
  const soak = { bootId: 'x', startUptimeMs: 0, hasRebooted: false, cleanDays: 9 };
  const stored = { ...knowsHang.stored, node: 'pve3', failure, soak, faults: ['BUG: soft lockup'] };
  assert.equal(judge([old, [k5, 'b', 6, { stored }]]).trial.state, 'passed');
  assert.equal(judge([old, [k5, 'b', 1, { stored }]]).trial.state, 'running');
  assert.equal(
    judge([
      [k4, 'a', 30, { stored }],
      [k5, 'b', 6, hang],
    ]).trial.state,
    'failed',
  );
  assert.deepEqual(remember([[k5, 'b', 1, { stored }]]).records[0], {
    kernel: k5,
    run: 'first',
    stage: 'verified',
    bootId: 'b',
    companions: [],
    ...stored,
  });
});

test('the baseline of a later kernel excuses no fault that the running one has logged', () =>
  assert.equal(
    judge([old, [k5, 'b', 6, hang], [k5, 'b', 6, { ...hang, stored: { ...knowsHang.stored, kernel: k6 } }]]).trial.state,
    'failed',
  ));

test('a kernel stays on trial while its successor is only installed', () =>
  assert.equal(judge([old, booted, [k5, 'b', 6, { ...broken, stored: { baseline, kernel: k6 } }]]).trial.state, 'failed'));

test('a baseline without kernel errors excuses none', () => {
  const { kernelErrors: _errors, ...unread } = baseline;
  assert.equal(judge([old, [k5, 'b', 6, { ...hang, stored: { baseline: unread } }]]).trial.state, 'failed');
});

test('a new baseline has each error once', () => {
  const look: Look = [k4, 'a', 30, { isAwaited: false, errors: ['ACPI Error'] }];
  assert.deepEqual(remember([look, look]).records[0]?.baseline?.kernelErrors, ['ACPI Error']);
});

for (const [title, stored, services] of [
  ['follows the node if no run has taken it', { run: 'none' }, []],
  ['stays while damage is open', { run: 'none', openAreas: ['service'] }, ['pveproxy']],
  ['stays for a rollback', {}, ['pveproxy']],
] as const)
  test(`once no node waits, the baseline ${title}`, () => {
    const { records } = remember([old, booted, [k5, 'b', 1, { ...broken, isAwaited: false, stored }]]);
    assert.deepEqual(
      records.map((record) => record.baseline?.activeServices),
      [undefined, services],
    );
  });

test('a kernel that was installed by hand inherits what was accepted', () => {
  const stored = { baseline, acceptedIds: ['pve2/unit/pveproxy.service'] };
  assert.equal(judge([old, [k5, 'b', 1, { ...broken, stored }], [k6, 'c', 5, broken]]).trial.state, 'passed');
});

test('only one record of a node has a baseline', () => {
  const found = { node: 'pve2', kernel: k5, bootId: 'b', baseline };
  const adopt = (stored: Partial<KernelRecord>) =>
    adoptKernel(store([], { node: 'pve2', kernel: k6, ...stored }), found).map((one) => `${one.kernel} ${one.run} ${one.baseline?.bootId}`);
  assert.deepEqual(adoptKernel([], found), [{ ...found, run: 'none', stage: 'verified', companions: [] }]);
  assert.deepEqual(adopt({ baseline }), [`${k6} first a`, `${k5} none undefined`]);
  assert.deepEqual(adopt({}), [`${k6} first undefined`, `${k5} none a`]);
  assert.deepEqual(adopt({ kernel: k5 }), [`${k5} first a`]);
});

test('crashes count even after a plan has chosen the kernel', () => {
  const crash = { bootId: 'b', endedAtMs: 0 };
  const state = { bootFindings: { pve2: { unexplained: [crash, crash] } } };
  const { trial } = judge([old, [k5, 'b', 6, { state }]], planned({ passedKernel: k5 }));
  assert.deepEqual(trial, {
    state: 'failed',
    kernel: k5,
    errors: [],
    problems: ['it has gone down 2 times without a shutdown, last in boot b'],
  });
});

test('the trial names a stored problem once', () => {
  const detail = 'pveproxy on pve2 is failed';
  const { trial } = judge([old, [k5, 'b', 6, { ...broken, stored: { baseline, failure: { cause: 'unhealthy', detail } } }]]);
  assert.deepEqual(trial, { state: 'failed', kernel: k5, errors: [], problems: [detail] });
});

test('the soaks of a node are ordered by version', () => {
  const { records } = remember([old, booted]);
  assert.deepEqual(
    listSoakedRecords([...records].reverse(), 'pve2').map(({ kernel }) => kernel),
    [k4, k5],
  );
  assert.deepEqual(listSoakedRecords(records, 'pve3'), []);
});

test('a fault costs the clean days during a run too, and beside other damage', () =>
  assert.deepEqual(listCleanDays([old, [k5, 'b', 6, { ...hang, ...broken, isLocked: true }]]).at(-1), [k5, undefined]));

test('a kernel that a run has disturbed does not pass at that moment', () =>
  assert.equal(judge([old, [k5, 'b', 6, { ...broken, isLocked: true }]]).decision.passedKernel, k4));

test('the fault of an earlier lead node leaves the baseline alone', () => {
  const stored = { node: 'pve3', kernel: k4, faults: hang.errors };
  assert.equal(
    judge([
      [k4, 'a', 30, hang],
      [k5, 'b', 6, { ...hang, stored }],
    ]).trial.state,
    'passed',
  );
});
