import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listDisruptedGuests } from '../../../src/model/plan/disrupted-guests.ts';
import { computePlanDigest, diffPlans } from '../../../src/model/plan/plan-digest.ts';
import type { DisruptedGuest, GuestEvacuation, NodePlan } from '../../../src/model/plan/plan.ts';
import { addDisruptedGuests, addHooks, replaceMachinePlans, replaceNodePlan } from '../../../src/model/plan/revise-plan.ts';
import { buildMachineStep, buildPackageSet, buildTestMachinePlan, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';

const evacuated = (vmid: number, method: GuestEvacuation['method']): GuestEvacuation => ({
  vmid,
  title: `ct ${vmid}`,
  method,
  ...(method === 'restart-migration' ? { restarts: true } : {}),
});
const disrupted = (vmid: number, effect: DisruptedGuest['effect']): DisruptedGuest => ({ vmid, title: `ct ${vmid}`, effect });
const node = (changes: Partial<NodePlan>) => buildTestPlan({ nodePlans: [buildTestNodePlan(changes)] });

test('a plan without a list of disruptions covers only the guests that it names as interrupted', () => {
  const guests = [
    evacuated(101, 'live-migration'),
    evacuated(102, 'block'),
    evacuated(103, 'shutdown'),
    evacuated(104, 'restart-migration'),
    { ...evacuated(105, 'ha-manager'), restarts: true as const },
  ];
  assert.deepEqual(listDisruptedGuests(buildTestNodePlan({ guests })), [
    disrupted(103, 'stop'),
    disrupted(104, 'restart'),
    disrupted(105, 'restart'),
  ]);
  const dependants = [102, 101].map((vmid) => ({ kind: 'lxc' as const, vmid, title: `ct ${vmid}` }));
  const steps = [
    buildMachineStep('machines:look'),
    ...['shut-guests', 'start-guests'].map((kind) => ({ ...buildMachineStep(`machines:${kind}`), dependants })),
  ];
  assert.deepEqual(listDisruptedGuests(buildTestMachinePlan({ steps })), [disrupted(101, 'stop'), disrupted(102, 'stop')]);
});

test('only a disrupted guest that the plan does not name otherwise changes the digest', () => {
  const guests = [evacuated(101, 'shutdown'), evacuated(103, 'live-migration')];
  const old = node({ guests });
  assert.equal(computePlanDigest(node({ guests, disrupts: [disrupted(101, 'stop')] })), computePlanDigest(old));
  const wider = node({ guests, disrupts: [disrupted(101, 'stop'), disrupted(102, 'stop')] });
  assert.deepEqual(diffPlans(old, wider), [{ about: 'pve2', change: 'new', what: 'shuts down ct 102' }]);
  assert.deepEqual(
    diffPlans(wider, node({ guests, disrupts: [disrupted(102, 'restart')] })).map(({ what }) => what),
    ['shuts down ct 102', 'restarts ct 102'],
  );
});

test("a node's new plan keeps its migrations and every guest that was named before", () => {
  const out = [{ vmid: 101, title: 'ct 101', from: 'pve2', to: 'pve3', bytes: 1 }];
  const pve3 = buildTestNodePlan({ node: 'pve3', guests: [evacuated(103, 'live-migration')] });
  const pve2 = buildTestNodePlan({ out, guests: [evacuated(101, 'restart-migration'), evacuated(102, 'live-migration')] });
  const set = buildPackageSet({ removals: ['libold1'] });
  const fresh = buildTestNodePlan({
    set,
    guests: [evacuated(102, 'shutdown'), evacuated(103, 'live-migration'), evacuated(130, 'live-migration')],
  });
  assert.deepEqual(replaceNodePlan(buildTestPlan({ nodePlans: [pve3, pve2] }), fresh).nodePlans, [
    pve3,
    {
      ...fresh,
      out,
      guests: [evacuated(101, 'restart-migration'), evacuated(102, 'shutdown'), evacuated(130, 'live-migration')],
      disrupts: [disrupted(101, 'restart')],
    },
  ]);
});

test('adding disrupted guests keeps the harsher effect of each', () => {
  const plan = node({ disrupts: [disrupted(102, 'stop'), disrupted(103, 'restart'), disrupted(104, 'restart')] });
  const added = [disrupted(101, 'restart'), disrupted(102, 'restart'), disrupted(103, 'stop')];
  assert.deepEqual(addDisruptedGuests(plan, 'pve2', added).nodePlans[0]?.disrupts, [
    disrupted(101, 'restart'),
    disrupted(102, 'stop'),
    disrupted(103, 'stop'),
    disrupted(104, 'restart'),
  ]);
});

test('adding hooks replaces their commands and keeps their machines', () => {
  assert.deepEqual(addHooks(buildTestPlan(), []), buildTestPlan());
  const note = { name: 'note', after: ['/bin/note'], subjects: ['the run'] };
  const plan = buildTestPlan({ hooks: [{ name: 'pool', before: ['/bin/old'], subjects: ['pve10', 'pve3'] }] });
  assert.deepEqual(addHooks(plan, [{ name: 'pool', before: ['/bin/new'], subjects: ['pve2', 'pve3'] }, note]).hooks, [
    { name: 'pool', before: ['/bin/new'], subjects: ['pve2', 'pve3', 'pve10'] },
    note,
  ]);
});

test('replaces only the machines of the given stages that the run has not begun', () => {
  const machine = (name: string, gets: string, stage = 'guests') => buildTestMachinePlan({ machine: name, plannedWork: [gets], stage });
  const skipped = (subject: string, why: string) => ({ subject, why });
  const plan = buildTestPlan({
    machines: [machine('begun', 'old'), machine('waiting', 'old'), machine('down', 'old'), machine('attic', 'old', 'unifi')],
    skippedMachines: [skipped('pve3', 'old'), skipped('new', 'old'), skipped('off', 'old'), skipped('guests', 'old')],
  });
  const fresh = {
    machines: [machine('begun', 'new'), machine('waiting', 'new'), machine('new', 'new')],
    skippedMachines: [skipped('down', 'new'), skipped('off', 'new'), skipped('done', 'new')],
  };
  const { machines, skippedMachines } = replaceMachinePlans(plan, fresh, ['guests'], new Set(['begun', 'done']));
  assert.deepEqual(machines, [machine('begun', 'old'), machine('attic', 'old', 'unifi'), machine('waiting', 'new'), machine('new', 'new')]);
  assert.deepEqual(skippedMachines, [skipped('pve3', 'old'), skipped('down', 'new'), skipped('off', 'new')]);
});
