import assert from 'node:assert/strict';
import { test } from 'node:test';
import { agentFaults } from '../../../sim/faults/agent.ts';
import type { FaultContext } from '../../../sim/faults/fault.ts';
import { threeNodeWorld } from '../../../sim/world/presets.ts';
import { createTestWorld } from '../test-world.ts';

const minuteMs = 60_000;

test("pvesr prints the time that the node's clock showed at the last sync", async () => {
  const guests = { 102: { on: 'pve2', storage: 'local', replicas: { pve3: { ageMs: 5 * minuteMs } } } };
  const { world, clock, run } = createTestWorld({ ...threeNodeWorld, guests });
  const readLastSync = async () => /_(\d\d:\d\d):/.exec((await run('pve2', 'env TZ=UTC pvesr status')).stdout)?.[1];
  const jump = (ms: number) => agentFaults.clockJumps(ms).inject({ world } as FaultContext);
  jump(120 * minuteMs);
  assert.equal(await readLastSync(), '03:55', 'a jump does not change the time of an earlier sync');
  await run('pve2', 'pvesr schedule-now 102-0');
  await clock.pass(minuteMs);
  assert.equal(await readLastSync(), '06:00', 'a requested sync');
  await clock.pass(15 * minuteMs);
  assert.equal(await readLastSync(), '06:15', 'a scheduled sync');
  jump(-60 * minuteMs);
  assert.equal(await readLastSync(), '06:15', 'the clock is set back');
});
