import assert from 'node:assert/strict';
import { test } from 'node:test';
import { listBrokenInvariants } from '../../../sim/invariants/index.ts';
import { runScenario } from '../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { runProxrollAgent } from '../scenario-agent.ts';

const planGrows = `intent: A confirmed run must do more than its plan only if that is accepted
world: three-nodes
due: [pve2]
approved: shown
config: { guests: { policy: { all: shutdown } } }
expect: { run: finished }
do:
  - { when: pve/pve2/fetch started, guest: 130, appears-on: pve2 }
  - { when: pve/pve2/fetch done, apt: repository-moves, on: [pve2], packages: [{ name: lxcfs, to: 6.9.9 }] }
  - { when: pve/pve2/fetch done, person: refreshes-lists, node: pve2 }
`;

test('allows a package and a guest beyond the confirmed plan only if the operator has accepted them', async () => {
  const paused = await runScenario(parseScenario(planGrows, 'grows'), runProxrollAgent);
  const [id = ''] = /plan\/[0-9a-f]{12}/.exec(paused.log.join('\n')) ?? [];
  const accepts = `${planGrows}  - { when: +1m after run paused, person: accepts, findings: [${id}] }\n`;
  const { problems, history } = await runScenario(parseScenario(accepts, 'accepts'), runProxrollAgent);
  assert.deepEqual(problems, []);

  const processes = history.processes.map((process) => ({ ...process, accept: [] }));
  assert.deepEqual(listBrokenInvariants({ ...history, processes }), [
    'invariant 21 (nothing changes without the required approval): lxcfs 6.9.9 was installed on pve2, but is not in the approved plan',
    'invariant 36 (an approved plan names every guest that the run stops): vm 130 (vm130) was shut down, but the approved plan does not announce that',
  ]);
});

const curl = "pending: [{ name: curl, from: '1', to: '2' }]";

async function runApproved(world: string, config: string) {
  const text = `intent: The timer must follow its approval
world: three-nodes
due: []
${world}
trigger: timer
approved: stored
config: { timer: approved-plans, ${config} }
expect: { run: finished }
`;
  const { problems, history } = await runScenario(parseScenario(text, 'approved'), runProxrollAgent);
  assert.deepEqual(problems, []);
  return history;
}

for (const { protection, world, approved, executed, violation } of [
  {
    protection: 'snapshot',
    world: `guests: { 201: { kind: lxc, name: app, on: pve1, inside: { ${curl} } } }`,
    approved: 'guests: { patch: { app: { snapshot: true } } }',
    executed: 'guests: { patch: { app: { snapshot: false } } }',
    violation: 'ct 201 (app) was changed without the snapshot that the approved plan contains',
  },
  {
    protection: 'drain',
    world: `nodes: { pve2: { ${curl} } }`,
    approved: 'drain: always',
    executed: 'drain: when-rebooting',
    violation: 'pve2 was upgraded while guests 102 were running there, although the approved plan moves them away first',
  },
])
  test(`reports a run that follows its configuration but drops an approved ${protection}`, async () => {
    const [{ admission }, history] = [await runApproved(world, approved), await runApproved(world, executed)];
    assert.deepEqual(listBrokenInvariants({ ...history, admission }), [
      `invariant 21 (nothing changes without the required approval): ${violation}`,
    ]);
  });

test("judges a rollback by its own confirmation, and not by the earlier run's", async () => {
  const text = `intent: A rollback must follow the plan that was confirmed for it
world: three-nodes
approved: shown
due: []
nodes: { pve2: { pending: [{ name: curl, from: '1', to: '2', older: ['1'] }] } }
do:
  - { when: +1h after run finished, person: rolls-back, node: pve2, package: curl }
expect: { run: finished }
`;
  const { problems, history } = await runScenario(parseScenario(text, 'rollback'), runProxrollAgent);
  assert.deepEqual(problems, []);
  const [update, rollback] = history.admission.approvals;
  assert.ok(update !== undefined && rollback !== undefined);
  const judge = (...approvals: (typeof update)[]) => listBrokenInvariants({ ...history, admission: { ...history.admission, approvals } });

  assert.deepEqual(judge(update), []);
  assert.deepEqual(judge(update, { ...rollback, plan: update.plan }), [
    'invariant 21 (nothing changes without the required approval): curl 1 was installed on pve2, but is not in the approved plan',
  ]);
});

test("allows a guest's requested rollback to stop it only if the confirmed plan has that step", async () => {
  const text = `intent: A guest's rollback must follow the plan that was confirmed for it
world: three-nodes
approved: shown
due: []
guests: { 120: { kind: lxc, name: shop, on: pve2, inside: { services: [nginx.service], update-command: { breaks: [nginx.service] } } } }
config: { guests: { patch: { 120: { name: shop, snapshot: keep, update: update-shop } } } }
do: [{ when: +1h after run finished, person: rolls-back, guest: 120 }]
expect: { run: finished }
`;
  const { problems, history } = await runScenario(parseScenario(text, 'guest rollback'), runProxrollAgent);
  assert.deepEqual(problems, []);

  const approvals = history.admission.approvals.map(({ plan, ...approval }) => {
    const machines = plan.machines?.map((turn) => ({ ...turn, steps: turn.steps.filter(({ kind }) => kind !== 'guests:shut-down') }));
    return { ...approval, plan: { ...plan, machines: machines ?? [] } };
  });
  assert.deepEqual(listBrokenInvariants({ ...history, admission: { ...history.admission, approvals } }), [
    'invariant 36 (an approved plan names every guest that the run stops): ct 120 (shop) was shut down, but the approved plan does not announce that',
  ]);
});
