/** Tests what becomes of a kernel after its lead node got worse, and what the administrator is told. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import { publishPackages } from '../../sim/packages/apt.ts';
import { SimulatedProgram } from './simulated-program.ts';

const [old, kernel] = ['6.14.11-4-pve', '6.14.11-5-pve'];
const dayMs = 86_400_000;

async function patchLeadNode(config = '') {
  const due = { newKernel: kernel, pending: [], links: ['eno1', 'eno2', 'vmbr0'] };
  const program = await SimulatedProgram.make({
    world: { nodes: { pve1: due, pve2: due, pve3: due } },
    ownNode: 'pve1',
    config: `lead_node: pve3\nlead_days: 3\n${config}`,
  });
  const { world, clock } = program;
  const read = async (line: string) => (await program.calls(line.split(' '))).out.replaceAll(/\s+/g, ' ');
  await read('run --yes');
  /** Returns the level of the verdict after the refresh, and the notifications. The timer is off, so the waiting nodes always need attention. */
  const refreshAfter = async (days: number) => {
    await clock.pass(days * dayMs);
    const messages: string[] = [];
    program.onTold = (_receiver, { kind, severity, outcome }) => messages.push(`${kind} ${severity}: ${outcome}`);
    await read('updates --refresh');
    const { updates } = JSON.parse((await program.calls(['status', '--json'])).out) as { readonly updates: { readonly level: string } };
    return [updates.level, ...messages];
  };
  return { program, world, read, refreshAfter, lead: world.node('pve3') };
}

test('the trial begins again after a run has rebooted the damaged lead node', async () => {
  const { program, world, read, refreshAfter, lead } = await patchLeadNode();
  await refreshAfter(4);
  lead.downLinks.add('eno2');
  publishPackages(lead, [{ name: 'libc6', to: '2.41-14' }]);
  program.startedByTimer = true;
  await program.runs();
  program.startedByTimer = false;
  assert.equal(lead.downLinks.size, 0);
  for (const [days, expected] of [
    [1, old],
    [3, kernel],
  ] as const) {
    await refreshAfter(days);
    await read('run pve2 --yes');
    assert.equal(world.node('pve2').runningKernel, expected);
  }
});

test("the reboot of proxroll's own node does not restart the trial", async () => {
  const { program, world, read, refreshAfter } = await patchLeadNode();
  await refreshAfter(2);
  publishPackages(world.node('pve1'), [{ name: 'libc6', to: '2.41-14' }]);
  await program.runs();
  assert.deepEqual(await refreshAfter(1.5), ['attention']);
  await read('run pve2 --yes');
  assert.equal(world.node('pve2').runningKernel, kernel);
});

test('a node that got worse is reported at the beginning, weekly, at the end and at a relapse', async () => {
  const { world, read, refreshAfter, lead } = await patchLeadNode();
  // This site patches by hand, and would otherwise also be told that its timer is off.
  await read('hold --cluster --until 2030-01-01');
  lead.downLinks.add('eno2');
  assert.deepEqual(await refreshAfter(1), ['broken', 'unhealthy error: new: pve3, got worse']);
  assert.deepEqual(await refreshAfter(1), ['broken']);
  assert.deepEqual(await refreshAfter(6), ['broken', 'unhealthy error: still open: pve3, got worse']);
  lead.downLinks.clear();
  assert.deepEqual(await refreshAfter(1), ['attention', 'problems info: resolved: pve3, formerly "got worse"']);
  lead.downLinks.add('eno2');
  assert.deepEqual(await refreshAfter(1), ['broken', 'unhealthy error: new: pve3, got worse']);
  world.boot.cutPower(lead, 'power', false);
  assert.deepEqual(await refreshAfter(1), ['broken']);
});

for (const setting of ['pause', 'warn'])
  test(`with kernel_errors: ${setting}, the command that check prints releases an innocent kernel`, async () => {
    const { program, world, read, refreshAfter, lead } = await patchLeadNode(`kernel_errors: ${setting}`);
    lead.kernelErrors.push('e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang:');
    await refreshAfter(1);
    const findings = await read('check');
    assert.match(findings, /pve3 got worse on kernel \S+ \[node-health\]/);
    await read(`${/run --now( --accept \S+)?/.exec(findings)?.[0]} --yes`);
    await program.ends();
    assert.equal(world.node('pve1').runningKernel, kernel);
    assert.equal((await refreshAfter(1))[0], 'ok');
  });
