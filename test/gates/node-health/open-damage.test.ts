import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listKnownProblems, listNodeVerdicts, listOpenAreas, listWorsenedNodes } from '../../../src/gates/node-health/open-damage.ts';
import type { NodeFacts, HostFacts } from '../../../src/model/cluster/node.ts';
import type { KernelFailure, KernelRecord } from '../../../src/model/kernels/update-trials.ts';
import { knownValue, unknownValue } from '../../../src/model/query-result.ts';
import { clusterState, config, node } from '../../builders/cluster.ts';

const [old, kernel, later] = ['6.14.11-4-pve', '6.14.11-5-pve', '6.14.11-6-pve'];
const baseline = { bootId: 'a', failedUnits: [], activeServices: ['pveproxy'], storages: [], kernelErrors: [] };
const stored: KernelRecord = { node: 'pve3', kernel, run: 'first', stage: 'verified', bootId: 'a', companions: [], baseline };
const runs = (running: string) => ({ kernel: knownValue({ running, expected: running, installed: [running], pinned: false }) });

interface Situation {
  readonly record?: Partial<KernelRecord>;
  readonly second?: Partial<KernelRecord>;
  readonly facts?: Partial<HostFacts>;
  readonly pve3?: Partial<NodeFacts>;
  readonly pve1?: string;
  readonly keys?: object;
  readonly lockedBy?: string;
}

function judge({ record: changes, second, facts, pve3, pve1 = old, keys = {}, lockedBy }: Situation) {
  const healthy = { ...runs(kernel), uptimeS: knownValue(900), services: knownValue({ pveproxy: 'active' }), kernelErrors: knownValue([]) };
  const nodes = [
    node('pve1', { facts: runs(pve1) }),
    node('pve2', { facts: runs(kernel) }),
    node('pve3', { facts: { ...healthy, ...facts }, ...pve3 }),
  ];
  const record = { ...stored, ...changes };
  const kernels = [record, ...(second === undefined ? [] : [{ ...stored, ...second }])];
  const lock = knownValue(lockedBy === undefined ? ('free' as const) : { node: 'pve1', run: lockedBy, bootId: 'a', sinceMs: 0 });
  const cluster = { ...clusterState({ nodes }), lock, updateTrials: knownValue({ kernels, canaries: [] }) };
  const verdicts = listNodeVerdicts(cluster, config(keys));
  return { verdicts, open: listOpenAreas(record, verdicts), worsened: listWorsenedNodes(cluster, config(keys)) };
}

const failed = (cause: KernelFailure['cause'], more: Partial<KernelRecord> = {}) => ({
  record: { failure: { cause, detail: 'seen' }, ...more },
});
const broken = { facts: { services: knownValue({ pveproxy: 'failed' }) } };
const logging = { facts: { kernelErrors: knownValue(['usb 1-4: device descriptor read/64, error -71', 'BUG: soft lockup']) } };
const warn = { kernel_errors: 'warn' };
const lead = { ...warn, lead_node: 'pve3' };
const silent = { record: { failure: { cause: 'went-down', detail: 'seen', silentAtMs: 1 } } } as const;
const off = { pve3: { host: { answered: false, code: 'unreachable', why: 'no route' } } } as const;

const rows: readonly (readonly [title: string, Situation, problems: string, open: string, isWorse: boolean])[] = [
  ['a healthy node', {}, '', '', false],
  ['a failed service', broken, 'service', 'service', true],
  ['a failed service in the run that patched the node', { ...broken, lockedBy: 'first' }, 'service', 'service', false],
  ['a failed service in another run', { ...broken, lockedBy: 'second' }, 'service', 'service', true],
  ['an accepted kernel', { ...broken, record: { acceptedIds: [`pve3/failed-kernel/${kernel}`] } }, 'service', '', false],
  ['a fault that a reboot has erased', failed('errors'), 'kernel-log', 'kernel-log', true],
  ['a fault that is still in the log', { ...failed('errors'), ...logging }, 'kernel-log', 'kernel-log', true],
  ['a fault beside other damage', { ...failed('errors'), ...broken }, 'kernel-log,service', 'kernel-log,service', true],
  [
    'a fault and an unreadable log',
    { ...failed('errors'), facts: { kernelErrors: unknownValue('timeout') } },
    'kernel-log',
    'kernel-log',
    true,
  ],
  ['a fault that only warns', { ...failed('errors'), ...logging, keys: warn }, '', '', false],
  ['such a fault on the lead node', { ...logging, keys: lead }, 'kernel-log', 'kernel-log', true],
  ['a failed unit on the lead node', { facts: { failedUnits: knownValue(['other.service']) }, keys: lead }, '', '', false],
  ['a repaired failure', failed('unhealthy'), '', '', false],
  ['a node that has fallen back', { ...failed('fell-back'), facts: runs(old) }, 'boot', 'boot', false],
  ['a node that is off after crashes', { ...failed('went-down'), ...off }, 'boot', 'boot', false],
  ['a silent node that may have been shut down', { ...silent, ...off }, '', '', false],
  ['a silence that nothing explains', silent, 'boot', 'boot', true],
  ['such a silence beside other damage', { ...silent, ...broken }, 'boot,service', 'boot,service', true],
  ['a superseded failure', { ...failed('errors'), second: { kernel: later }, facts: runs(later) }, '', '', false],
  ['a later kernel on another node', { ...failed('errors'), second: { node: 'pve1', kernel: later } }, 'kernel-log', 'kernel-log', true],
  ['a kernel that every node runs', { ...failed('errors'), pve1: kernel }, '', '', false],
  [
    'an open area of such a kernel',
    { ...failed('errors', { openAreas: ['kernel-log'] }), ...broken, pve1: kernel },
    'kernel-log',
    'kernel-log',
    true,
  ],
  [
    'another area of such a kernel',
    { ...failed('errors', { openAreas: ['service'] }), ...broken, pve1: kernel },
    'service',
    'service',
    true,
  ],
  ['a fault that was rolled back', failed('errors', { stage: 'planned', openAreas: ['pool'] }), '', 'pool,kernel-log', false],
  ['crashes that were rolled back', failed('went-down', { stage: 'planned' }), '', 'boot', false],
  ['a kernel that was never booted', { record: { stage: 'planned' } }, '', '', false],
  ['a record without a baseline', failed('errors', { baseline: undefined }), 'kernel-log', '', true],
];

for (const [title, situation, problems, openAreas, isWorse] of rows)
  test(`open damage: ${title}`, () => {
    const { verdicts, open, worsened } = judge(situation);
    const areas = listKnownProblems(stored, verdicts).map(({ area }) => area);
    assert.deepEqual([areas.join(), open.join(), worsened], [problems, openAreas, isWorse ? ['pve3'] : []]);
  });

test('a problem counts only against its own node and kernel', () => {
  const { verdicts } = judge(broken);
  for (const other of [{ node: 'pve2' }, { kernel: later }]) assert.deepEqual(listKnownProblems({ ...stored, ...other }, verdicts), []);
  assert.deepEqual(judge({ ...broken, second: { kernel: old } }).verdicts.length, 1);
});

test('a node that is off is watched only for its latest kernel', () =>
  assert.deepEqual(
    judge({ ...off, second: { kernel: later } }).verdicts.map(({ record }) => record.kernel),
    [later],
  ));

test('a fault of the lead node is not a warning as well', () => {
  const { verdicts } = judge({ facts: { ...logging.facts, failedUnits: knownValue(['other.service']) }, keys: lead });
  assert.deepEqual(
    verdicts[0]?.verdict.warnings.map(({ area }) => area),
    ['unit'],
  );
});

test('a verdict that rests on the record has nothing else', () => {
  const verdict = { problems: [{ area: 'boot', headline: 'seen' }], warnings: [], accepted: [] };
  for (const situation of [{ facts: runs(old) }, { pve1: kernel }])
    assert.deepEqual(judge({ ...failed('fell-back', { openAreas: ['boot'] }), ...situation }).verdicts[0]?.verdict, verdict);
});
