import assert from 'node:assert/strict';
import { test } from 'node:test';
import { advanceSettling, type HealthSample, type Settling } from '../../../../src/stages/os-patching/verdict/startup-grace-period.ts';
import { patchShop } from '../shop-run.ts';

type Timeline = (atS: number) => Partial<HealthSample>;

/** Samples once a second a machine that lacks the service `db`, and returns the verdict with its time in seconds. */
function watch(timeline: Timeline): readonly [string, number] {
  let last: Settling | undefined;
  for (let atS = 0; ; atS++) {
    const sample = { atMs: atS * 1000, damage: 'no db', missingServices: ['db'], startup: { isBooting: false, jobs: [] } };
    last = advanceSettling(last, { ...sample, ...timeline(atS) }, 1_200_000);
    if (last.verdict === 'healthy' || last.verdict === 'broken') return [last.verdict, atS];
  }
}

const booting = { startup: { isBooting: true, jobs: [] } };
const job = (service: string, id = 1): Partial<HealthSample> => ({ startup: { isBooting: false, jobs: [{ service, id: `${id}` }] } });
const timelines: readonly (readonly [string, Timeline, string, number])[] = [
  ['a service that nothing starts', () => ({}), 'broken', 60],
  ['a service that is still missing after the boot', (atS) => (atS <= 300 ? booting : {}), 'broken', 360],
  ['a port that is still closed after the boot', (atS) => ({ missingServices: [], ...(atS <= 300 ? booting : {}) }), 'broken', 480],
  ['a port whose service starts slowly', (atS) => (atS < 600 ? { missingServices: [], ...job('app') } : { damage: '' }), 'healthy', 610],
  ['a service that starts at the last moment', (atS) => (atS < 1199 ? job('db') : { damage: '' }), 'healthy', 1209],
  ['a service whose start never ends', () => job('db'), 'broken', 1200],
  ['a service that crashes at each start', (atS) => job('db', Math.floor(atS / 5)), 'broken', 64],
  ['a dead service while another one starts', () => job('apt-daily'), 'broken', 60],
  ['a working machine whose boot never ends', () => ({ damage: '', ...booting }), 'healthy', 10],
];
for (const [title, timeline, verdict, atS] of timelines)
  test(`calls ${title} ${verdict} after ${atS} s`, () => assert.deepEqual(watch(timeline), [verdict, atS]));

for (const [system, after, expected] of [
  ['debian', '125s', 0],
  ['alpine', '5m', 0],
  ['debian', '25m', 1],
] as const)
  test(`${expected === 0 ? 'keeps' : 'rolls back'} the update of ${system} if a service needs ${after} to start`, async () => {
    const faults = [`when: start, guest: 120, starts-late: nginx.service, after: ${after}`];
    const { guest, report, rollbacks } = await patchShop({ inside: `system: ${system}`, faults });
    assert.deepEqual([rollbacks, guest.inside?.apt.upgradable.length, report === ''], [expected, expected, expected === 0]);
    assert.equal(guest.interruptions.length, 1 + expected);
  });
