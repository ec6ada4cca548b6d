import assert from 'node:assert/strict';
import { test } from 'node:test';
import { findAffectedBackupJobs, readBackupJobs } from '../../../src/engine/backup-jobs/backup-jobs.ts';
import type { Runtime } from '../../../src/engine/context/runtime.ts';
import type { ClusterState } from '../../../src/model/cluster/cluster-state.ts';
import type { MachineStep } from '../../../src/model/plan/step.ts';
import { formatJobsOutput } from '../../builders/backup-jobs.ts';
import { clusterState, config, guest } from '../../builders/cluster.ts';
import { buildMachineStep, buildTestMachinePlan, buildTestNodePlan, buildTestPlan } from '../../builders/plans.ts';
import { createAnsweringHost } from '../../support/answering-host.ts';
import { forDrain, forRollback } from '../../builders/run-spec.ts';
import type { Rollback } from '../../../src/model/run/rollback.ts';

const guests = [guest(101, { pool: 'shop' }), guest(102, { node: 'pve2' }), guest(103, { unknownGroups: ['pool'] })];
const cluster: ClusterState = { ...clusterState({ guests }), mayHaveBackupJobs: true };
const jobs = formatJobsOutput({
  pool: { schedule: 'daily', pool: 'shop' },
  listed: { schedule: 'daily', vmid: '102' },
  rest: { schedule: 'daily', exclude: '101,102' },
});
const drain = buildTestPlan({ nodePlans: [buildTestNodePlan({ drained: true }), buildTestNodePlan({ node: 'pve1' })] });

function createRuntime(settings: object = {}, answer: string | number = jobs): Runtime {
  return {
    config: { ...config(), ...settings },
    ports: { clock: { now: (): number => 0 }, shell: createAnsweringHost('pve1', { 'jobs.cfg': answer }).shell },
  } as Runtime;
}

async function listAffected(plan = drain, runtime = createRuntime(), state = cluster): Promise<readonly string[]> {
  return (await findAffectedBackupJobs(plan, state, runtime)).map(({ id }) => id);
}

test('finds the guests of each job, including those whose pool is unknown', async () => {
  const result = await readBackupJobs(cluster, createRuntime());
  assert.deepEqual(result.known && result.value.map(({ vmids }) => vmids), [[101, 103], [102], [103]]);
});

test('reads the jobs on the local node, without SSH', async () => {
  const runtime = createRuntime();
  const hosts: unknown[] = [];
  const run: Runtime['ports']['shell']['run'] = (host, ...rest) => {
    hosts.push(host);
    return runtime.ports.shell.run(host, ...rest);
  };
  await readBackupJobs(cluster, { ...runtime, ports: { ...runtime.ports, shell: { ...runtime.ports.shell, run } } });
  assert.deepEqual(hosts, [{ name: 'pve1', own: true }]);
});

test("lists the jobs that a drain or a guest's upgrade could disturb", async () => {
  const steps: readonly MachineStep[] = [{ ...buildMachineStep('guests:upgrade'), guest: { kind: 'qemu', vmid: 101 } }];
  assert.deepEqual(await listAffected(), ['listed']);
  assert.deepEqual(await listAffected(buildTestPlan({ machines: [buildTestMachinePlan({ steps })] })), ['pool']);
});

test('lists none for a manual drain or a rollback, or if the jobs are absent or unreadable', async () => {
  for (const runtime of [createRuntime(forDrain('pve2')), createRuntime(forRollback({ node: 'pve2' } as Rollback)), createRuntime({}, 1)])
    assert.deepEqual(await listAffected(drain, runtime), []);
  assert.deepEqual(await listAffected(drain, createRuntime(), clusterState({ guests })), []);
});
