/** Whole runs in which an update fails on the first node. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import fc from 'fast-check';
import { SimDisk } from '../../../sim/runtime/store.ts';
import { VirtualClock } from '../../../sim/runtime/virtual-clock.ts';
import { runScenario, type ScenarioResult } from '../../../sim/scenario/runner.ts';
import { parseScenario } from '../../../sim/scenario/scenario.ts';
import { readUpdateTrials } from '../../../src/stages/pve/discovery/kernels/update-trials.ts';
import { runInlineScenario } from '../../engine/harness.ts';
import { runProxrollAgent } from '../../sim/scenario-agent.ts';
import { cmd, rich } from '../../../src/model/text/rich-text.ts';

const intent = 'intent: A bad update must stop at one node\nworld: three-nodes\n';
const run = (yaml: string) => runInlineScenario(`${intent}${yaml}`);
const lateError = "{ when: start, regression: logs-error, kernel: 6.17.4-2-pve, says: 'eno1: Unit Hang', after:";
const kernelRefusal = ['kernel 6.17.4-2-pve has failed on pve3, and pve1 and pve2 would boot it'];

const pending = '{ pending: [{ name: pve-qemu-kvm, to: 10.2.1-1 }, { name: lxc-pve, to: 6.0.9-1 }] }';
const qemuDue = `due: []\nnodes: { pve1: ${pending}, pve2: ${pending}, pve3: ${pending} }\n`;
const hangingCanary = `guests: { 102: { config: { agent: '1' }, inside: {} } }
do:
  - { when: start, regression: guests-do-not-boot, guests: [102], package: pve-qemu-kvm, version: 10.2.1-1 }
`;

/** The operator cancels the run at its first pause, and the timer starts the next one. */
async function cancelAndStartAgain(yaml: string): Promise<ScenarioResult> {
  const scenario = parseScenario(`${intent}trigger: timer\n${yaml}\nexpect: { run: blocked }`, 'inline scenario');
  const resumePolicy = { afterMs: 1_200_000, times: 2, repair: () => 'start-over' as const };
  const result = await runScenario(scenario, runProxrollAgent, { resumePolicy });
  assert.deepEqual(result.problems, []);
  assert.equal(result.earlierEndings[1]?.kind, 'abandoned');
  return result;
}

const getBlockers = ({ ending }: ScenarioResult) => ('blockers' in ending ? ending.blockers : undefined);
const listPauses = ({ history }: ScenarioResult) => history.journal.flatMap(({ event }) => (event.type === 'run.paused' ? [event] : []));

test('the timer does not boot a kernel that hung in a cancelled run', async () => {
  const result = await cancelAndStartAgain(`do:
  - { when: start, regression: hangs-at-boot, kernel: 6.17.4-2-pve }
  - { when: +10m after run paused, node: pve3, does: boots-the-kernel-before-and-keeps-it }`);
  assert.deepEqual(getBlockers(result), kernelRefusal);
});

test('a cancellation notices the errors that a kernel has logged during the pause', async () => {
  const result = await cancelAndStartAgain(`config: { after_first_node: wait }\ndo: [${lateError} 10m }]`);
  assert.deepEqual(getBlockers(result), kernelRefusal);
});

test('the timer does not install a QEMU on which the canary of a cancelled run failed', async () => {
  const result = await cancelAndStartAgain(`${qemuDue}config: { guests: { canaries: { 102: db } } }\n${hangingCanary}`);
  assert.deepEqual(getBlockers(result), ['canary 102 has failed on pve2, and pve1 and pve3 would get the same update']);
});

test('a plain resume after kernel errors brings the guests back, but does not decide for the other nodes', async () => {
  const result = await run(`do:
  - { when: pve3 is asked to reboot, node: pve3, returns-with-kernel-error: 'nvme nvme0: timeout' }
  - { when: +5m after run paused, person: resumes }
expect: { run: paused, pause: check.blocked, nodes: { pve2: { reboots: 0, packages-pending: 11 } }, guests: { each: { at-home: true } } }`);
  assert.deepEqual(
    listPauses(result).map(({ acceptable }) => acceptable?.map(({ id }) => id)),
    [['pve3/failed-kernel/6.17.4-2-pve'], ['pve3/failed-kernel/6.17.4-2-pve']],
  );
});

test('errors that begin during the next drain keep that node from rebooting', async () => {
  await run(`do: [${lateError} 80s }]
expect: { run: paused, pause: node.kernel-error, nodes: { pve2: { reboots: 0, packages-pending: 0 } } }`);
});

test('with kernel_errors: warn, late errors are logged once for each node', async () => {
  const { events } = await run(`due: [pve2, pve3]\nconfig: { kernel_errors: warn }\ndo: [${lateError} 40s }]\nexpect: { run: finished }`);
  assert.deepEqual(
    events.flatMap((event) => (event.type === 'warned' ? [event.headline] : [])),
    ['new kernel errors on pve3: eno1: Unit Hang', 'new kernel errors on pve2: eno1: Unit Hang'],
  );
});

test('errors on the last node make the run unhealthy', async () => {
  const { events } = await run(`due: [pve2]\ndo: [${lateError} 40s }]\nexpect: { run: finished }`);
  const end = events.at(-1);
  assert.deepEqual(end?.type === 'run.finished' && end.unhealthy, [
    {
      subject: 'pve2',
      problem: rich`its kernel has logged new errors: eno1: Unit Hang; suspect: kernel 6.17.4-2-pve; to keep that kernel off all nodes: ${cmd`proxroll rollback pve2`}`,
      causes: [
        { code: 'remark', headline: 'its kernel has logged new errors: eno1: Unit Hang; suspect: kernel 6.17.4-2-pve' },
        { code: 'remark', headline: '', advice: rich`to keep that kernel off all nodes: ${cmd`proxroll rollback pve2`}` },
      ],
    },
  ]);
});

test('a node that crashes on its new kernel keeps it from the next', async () => {
  const result = await run(`config: { after_first_node: wait }
do:
  - { when: +1m after run paused, node: pve3, does: power-cycles }
  - { when: +20m after run paused, person: resumes }
expect: { run: paused, pause: check.blocked, nodes: { pve2: { reboots: 0 } } }`);
  assert.match(
    listPauses(result)[1]?.evidence ?? '',
    /^pve3: it has gone down once without a shutdown, .*; suspect: kernel 6\.17\.4-2-pve$/,
  );
});

test('a pin between two runs keeps the kernel from a node that was on hold', async () => {
  const result = await run(`weeks: 2
due: [pve2, pve3]
do:
  - { when: start, person: holds, node: pve2, because: busy }
  - { when: +2d after start, person: pins-previous-kernel, node: pve3 }
  - { when: +3d after start, person: lets-go, node: pve2 }
expect: { run: blocked, nodes: { pve2: { reboots: 0 } } }`);
  assert.deepEqual(getBlockers(result), ['kernel 6.17.4-2-pve has failed on pve3, and pve2 would boot it']);
});

test('a rejected kernel that is already installed is not booted', async () => {
  const result = await run(`due: []
nodes: { pve2: { kernels: [6.17.4-2-pve] } }
rejections: [{ package: proxmox-kernel-6.17, version: 6.17.4-2 }]
expect: { run: blocked }`);
  assert.deepEqual(getBlockers(result), ['pve2 would boot the rejected kernel 6.17.4-2-pve']);
});

test('after the rollback that the pause advises, the next run patches the other nodes without that kernel', async () => {
  await run(`weeks: 2
do:
  - ${lateError} 20s }
  - { when: +5m after run paused, person: rolls-back, node: pve3 }
expect: { run: finished, nodes: { each: { kernel: 6.14.11-4-pve }, pve2: { reboots: 1 } }, guests: { each: { running: true } } }`);
});

test('the rollback that the pause advises brings back a canary that does not start', async () => {
  await run(`${qemuDue}config: { guests: { canaries: { 102: db } } }
do:
  - { when: start, regression: guests-do-not-start, guests: [102], package: pve-qemu-kvm, version: 10.2.1-1 }
  - { when: +20m after run paused, person: rolls-back, node: pve2, package: pve-qemu-kvm }
expect: { run: finished, guests: { 102: { running: true, at-home: true } } }`);
});

test('a plain resume checks a failed canary again', async () => {
  const result = await run(`${qemuDue}config: { guests: { canaries: { 102: db } } }
${hangingCanary}  - { when: +5m after run paused, person: resumes }
expect: { run: paused, nodes: { pve3: { packages-pending: 2 } } }`);
  assert.deepEqual(
    listPauses(result).map(({ code }) => code),
    ['canary.failed', 'canary.failed'],
  );
});

test('a container that has restarted on its way back is not restarted again, and neither is a canary on a later node', async () => {
  await run(`${qemuDue}guests:
  201: { kind: lxc, name: one, on: pve3, memory: 1GiB }
  202: { kind: lxc, name: two, on: pve2, memory: 1GiB }
config: { guests: { canaries: { 201: one, 102: db, 103: mail } } }
expect: { run: finished, guests: { 201: { interruptions: 2 }, 103: { interruptions: 1 }, 102: { interruptions: 0 } } }`);
});

test('a canary is restarted once, although the process is killed meanwhile', async () => {
  await run(`${qemuDue}config: { guests: { canaries: { 102: db } } }
do: [{ when: +3s after pve/pve2/canary-102 started, kill: agent, restart-after: 60s }]
expect: { run: finished, guests: { 102: { running: true, interruptions: 1 } } }`);
});

test('no node gets the update if the run has given up on the node of the canary', async () => {
  await run(`${qemuDue}config: { limits: { failed_nodes: 1 }, guests: { canaries: { 102: db } } }
do: [{ when: start, guest: 102, does: refuses-migration }]
expect: { run: paused, pause: check.blocked, nodes: { each: { packages-pending: 2 } } }`);
});

for (const [title, canaries] of [
  ['runs on the node that is patched last', '101: web'],
  ['has another name', '102: shop'],
  ['does not exist', '999: gone'],
])
  test(`the update waits if the canary ${title}`, async () => {
    const result = await run(`${qemuDue}config: { guests: { canaries: { ${canaries} } } }\nexpect: { run: blocked }`);
    assert.equal(getBlockers(result)?.[0], 'no canary VM can try pve-qemu-kvm 10.2.1-1 before the other nodes are patched');
  });

test('a missing canary does not hold up other updates', async () => {
  await run(`due: []
nodes: { pve2: { pending: [{ name: curl, to: 8.14.1-3 }] } }
config: { guests: { canaries: { 999: gone } } }
expect: { run: finished }`);
});

test('a damaged record is unknown', async () => {
  const disk = new SimDisk(new VirtualClock());
  const property = fc.asyncProperty(fc.oneof(fc.string(), fc.json()), async (text) => {
    disk.files.set('update-trials.json', text);
    assert.deepEqual(await readUpdateTrials(disk.open()), { known: false, why: 'update-trials.json is damaged' });
  });
  await fc.assert(property, { seed: 58 });
});
