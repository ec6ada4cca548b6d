import assert from 'node:assert/strict';
import { test } from 'node:test';
import { summarizeSchedules } from '../../../src/web/status-api/schedule-summary.ts';
import { installUnattended, newKernel } from '../../engine/schedules/unattended-site.ts';
import { auditor, tokenSecret } from '../fake-proxmox-login.ts';
import { serveProgramPages } from '../program-pages.ts';
import { SimulatedProgram } from '../../cli/simulated-program.ts';

async function readDashboard(site: { program: SimulatedProgram; type: (command: string) => Promise<unknown> }): Promise<string> {
  await site.type('web summarize');
  const pages = await serveProgramPages(site.program, { 'dashboard@pve!status': { '/': auditor } });
  const headers = { authorization: `PVEAPIToken=dashboard@pve!status=${tokenSecret}` };
  const response = await pages.answers({ method: 'GET', path: '/api/status', headers, body: '', from: '192.0.2.7' });
  await pages.close();
  return 'body' in response ? response.body : assert.fail('the response is a stream');
}

test('a schedule whose timer is off is failing once it is stale', () => {
  const schedules = [{ name: 'nightly', times: [], requiresApproval: false, staleAtMs: 5 }];
  assert.equal(summarizeSchedules(schedules, [], false, 4).failingSchedules, 0);
  assert.equal(summarizeSchedules(schedules, [], false, 6).failingSchedules, 1);
});

test('the next run is the first one after a hold of several nights', async () => {
  const site = await installUnattended({ nodes: { pve1: {} } });
  await site.type('hold --cluster --until 2026-04-09');
  assert.match(await readDashboard(site), /"nextRunAt": ?"2026-04-09T01:00:00.000Z"/);
});

test('a single server that may not shut its guests down needs attention until it has rebooted', async () => {
  const site = await installUnattended({ nodes: { pve1: { newKernel } } });
  await site.until(10);
  assert.match(await readDashboard(site), /"state": ?"problems"/);
  site.world.boot.reboot(site.world.node('pve1'));
  await site.until(11);
  assert.match(await readDashboard(site), /"needsAttention": ?false/);
});

for (const [what, config, runsByTimer, state, exit] of [
  ['a configured schedule that never ran', 'schedule: sun 04:00', [], 'not-patching', 6],
  ['the default schedule, once the timer has run it', '', [true], 'not-patching', 6],
  ['a site that has gone back to runs by hand', '', [true, false], 'ok', 0],
] as const)
  test(`the state is ${state} after nine days without the timer for ${what}`, async () => {
    const program = await SimulatedProgram.make({ world: { nodes: { pve1: {} } }, ownNode: 'pve1', config });
    const type = (command: string) => program.calls(command.split(' '));
    for (const isTimer of runsByTimer) {
      program.startedByTimer = isTimer;
      await program.runs();
      await program.clock.pass(120_000);
    }
    program.startedByTimer = false;
    await type('updates --refresh');
    assert.equal((await type('status')).exit, 0);
    await program.clock.pass(9 * 86_400_000);
    await type('updates --refresh');
    assert.equal(/"state": ?"(.*?)"/.exec(await readDashboard({ program, type }))?.[1], state);
    assert.equal((await type('status')).exit, exit);
  });
