import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunContext } from '../../../src/engine/context/run-context.ts';
import { warnOfEndedWorkloads } from '../../../src/engine/health/ended-workloads.ts';
import { serializeWorkload, type Workload } from '../../../src/model/health/workload.ts';
import { buildReading, buildWorkload } from '../../builders/workloads.ts';

function buildBaseline(...workloads: readonly Partial<Workload>[]): object {
  return { title: 'apps', system: { workloads: workloads.map((fields) => serializeWorkload(buildWorkload(fields))) } };
}

const [bot, wiki, db, idle] = [
  { name: 'bot', startMode: 'manual' },
  { name: 'wiki' },
  { name: 'db' },
  { name: 'idle', state: 'completed' },
] as const;
const job = { name: 'job', startMode: 'on-demand', trigger: 'timer' } as const;
const baseline = buildBaseline(bot, wiki, db, idle, job);
const reading = buildReading({ ...wiki, state: 'stopped' }, { ...db, state: 'failed' }, { ...idle, state: 'stopped' });
const onlyBot = 'not everything came back after its restart: service bot is not running';
const both = `${onlyBot}; service wiki is not running`;
const later = [
  { name: 'unifi' },
  { name: 'machines', getHealthBaseline: () => ({}) },
  { name: 'guests', getHealthBaseline: () => buildBaseline(wiki) },
];
const withTurn = (stage: string): object => ({
  plan: {
    machines: [
      { machine: 'switch', stage: 'unifi' },
      { machine: 'apps', stage },
    ],
  },
});

async function listWarnings(
  more: object,
  perRun: RunContext['perRun'] = { lastWorkloadReadings: new Map([['apps', reading]]) },
): Promise<readonly object[]> {
  const events: object[] = [];
  await warnOfEndedWorkloads({
    perRun: { ...perRun, machineRecords: Promise.resolve([]) },
    runtime: { stages: { later } },
    state: () => ({ baselines: [{ guests: [{ title: 'other' }, baseline] }], warnings: [], ...more }),
    record: ({ advice: _advice, ...event }: { advice: string }) => Promise.resolve(void events.push(event)),
  } as unknown as RunContext);
  return events;
}

const cases: readonly (readonly [string, object, string?])[] = [
  ['a restart for its node', { plan: {} }, both],
  ['a live migration', { baselines: [{ guests: [{ ...baseline, isMigratedLive: true }] }] }],
  ['a baseline without services', { baselines: [{ guests: [{ title: 'apps' }] }] }],
  ['its own turn, which has reported one service', withTurn('guests'), onlyBot],
  ['a turn that has read no services', withTurn('machines'), both],
  ['a turn without a baseline', withTurn('unifi'), both],
  ['a turn of a stage that is turned off', withTurn('exporters'), both],
  ['the same warning', { warnings: [{ subject: 'apps', headline: both }] }],
  [
    'other warnings',
    {
      warnings: [
        { subject: 'other', headline: both },
        { subject: 'apps', headline: onlyBot },
      ],
    },
    both,
  ],
];
for (const [what, state, headline] of cases)
  test(`${headline === undefined ? 'does not warn' : 'warns'} of a guest's stopped services after ${what}`, async () => {
    assert.deepEqual(await listWarnings(state), headline === undefined ? [] : [{ type: 'warned', subject: 'apps', headline }]);
  });

test('does not warn without a reading', async () => assert.deepEqual(await listWarnings({}, {}), []));
