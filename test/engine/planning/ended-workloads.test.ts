import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findEndedWorkloads } from '../../../src/engine/planning/ended-workloads.ts';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import { ShellError, type Host, type Shell } from '../../../src/ports/shell.ts';
import { clusterState, config, guest } from '../../builders/cluster.ts';
import { buildMachineStep, buildNodeStep, buildTestMachinePlan, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { createAnsweringHost } from '../../support/answering-host.ts';

const cluster = clusterState({ guests: [guest(100, { kind: 'lxc' }), guest(101, { kind: 'lxc', name: 'apps' })] });
const settings = config({ guests: { patch: { apps: true } }, machines: { nas: { kind: 'linux', host: '192.0.2.50' } } });

/** Besides these containers without a restart policy, the machine has one that starts at boot. */
function createShell(...startedByHand: readonly string[]): Shell {
  const names = ['db', ...startedByHand];
  const facts = names.map((name) => `/${name} 0 running "2026-01-01T00:00:00Z" ${name === 'db' ? 'always' : 'no'} x {}`);
  return createAnsweringHost('apps', { 'docker ps': names.join('\n'), 'docker inspect': facts.join('\n'), 'date +%s': '1798747200' }).shell;
}

function planRestart(node: string, fields: object = {}): Partial<Plan> {
  return { machines: [buildTestMachinePlan({ machine: node, steps: [{ ...buildMachineStep('guests:restart'), ...fields }] })] };
}

function find(plan: Partial<Plan>, shell = createShell('bot')): ReturnType<typeof findEndedWorkloads> {
  return findEndedWorkloads(buildTestPlan(plan), cluster, { config: settings, ports: { shell } } as Runtime);
}

const apps = planRestart('apps', { guest: { vmid: 101 } });

test('names at most 50 of the workloads that nothing starts at boot', async () => {
  assert.deepEqual(await find(apps), [{ machine: 'apps', workloads: [{ kind: 'container', name: 'bot' }] }]);
  assert.deepEqual(await find(apps, createShell()), []);
  assert.equal((await find(apps, createShell(...Array.from({ length: 51 }, (_, index) => `bot${index}`))))[0]?.workloads.length, 50);
});

for (const [what, plan] of [
  ['a guest that is not enrolled', planRestart('other', { guest: { vmid: 100 } })],
  ['a deleted guest', planRestart('gone', { guest: { vmid: 999 } })],
  ['a guest that is only frozen', planRestart('apps', { kind: 'guests:backup', guest: { vmid: 101 }, backup: { freeze: 'copy' } })],
  ['a device without SSH', planRestart('switch')],
  ['a node', { nodePlans: [buildTestNodePlan({ node: 'nas', steps: [buildNodeStep('reboot')] })] }],
] as const)
  test(`does not enter ${what}`, async () => assert.deepEqual(await find(plan), []));

test('passes over a machine that does not answer, but not over a bug', async () => {
  const hosts: Host[] = [];
  const failWith = (error: Error): Shell => ({
    ...createShell(),
    runAll: (host) => {
      hosts.push(host);
      return Promise.reject(error);
    },
  });
  assert.deepEqual(await find(planRestart('nas'), failWith(new ShellError('unreachable', 'nas', ['true'], ''))), []);
  assert.deepEqual(hosts, [{ name: 'nas', own: false, ssh: { user: 'root', address: '192.0.2.50' } }]);
  await assert.rejects(find(apps, failWith(new TypeError('bug'))), TypeError);
});
