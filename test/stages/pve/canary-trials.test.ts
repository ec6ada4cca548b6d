/** Whole runs in which something other than the update keeps a canary from passing. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { RunEvent } from '../../../src/model/run/event.ts';
import { runInlineScenario } from '../../engine/harness.ts';

const qemu = '{ name: pve-qemu-kvm, from: 10.1.2-4, to: 10.2.1-1, older: [10.1.2-4] }';
const several = `${qemu}, { name: qemu-server, to: 9.1.9 }, { name: openssl, from: 3.5.1-1, to: 3.5.4-1 }`;

function run(yaml: string, pending = qemu, settings = '') {
  return runInlineScenario(`intent: A canary must blame an update only for what that update has done
world: three-nodes
due: []
nodes: { pve1: &node { pending: [${pending}] }, pve2: *node, pve3: *node }
config: { guests: { canaries: { 102: db } }, ${settings} }
${yaml}`);
}

type Run = { readonly events: readonly RunEvent[] };
const listPauses = ({ events }: Run) => events.flatMap((event) => (event.type === 'run.paused' ? [event] : []));
const listTrials = ({ events }: Run) =>
  events.flatMap((event) => (event.type === 'step.started' && event.step.includes('/canary-') ? [event.why] : []));
const backup = (takes: string, when = 'apt upgrade begins on pve2') =>
  `{ when: ${when}, person: starts-backup, guest: 102, takes: ${takes} }`;
const allPatched =
  'expect: { run: finished, nodes: { each: { packages-pending: 0 } }, guests: { 102: { running: true, interruptions: 1 } } }';
const untouched = 'nodes: { pve3: { packages-pending: 1 } }, guests: { 102: { running: true, interruptions: 0 } }';
const withAgent = "guests: { 102: { config: { agent: '1' }, inside: {} } }";
const byHand = '{ when: start, person: upgrades, node: pve2 }';
const regression = (symptom: string, name: string, version: string) =>
  `{ when: start, regression: guests-do-not-${symptom}, guests: [102], package: ${name}, version: ${version} }`;
const rollback = '{ when: +10m after run paused, person: rolls-back, node: pve2, package: pve-qemu-kvm }';

test('waits for a backup of the canary', async () => {
  await run(`do: [${backup('25m')}]\n${allPatched}`);
});

test('waits for a backup that begins together with the restart', async () => {
  await run(`do: [${backup('5m', 'pve/pve2/canary-102 started')}]\n${allPatched}`);
});

for (const [person, ending] of [
  ['pauses', 'paused, pause: asked'],
  ['abandons', 'abandoned'],
])
  test(`does not restart the canary if an operator ${person} during its backup`, async () => {
    await run(`do: [${backup('5m')}, { when: +2m after apt upgrade begins on pve2, person: ${person} }]
expect: { run: ${ending}, ${untouched} }`);
  });

test('does not restart the canary if the window closes during its backup', async () => {
  await run(`do: [${backup('45m')}]\nexpect: { run: paused, pause: window.closed, ${untouched} }`, qemu, "windows: ['sun 04:00-04:40']");
});

for (const [title, fault] of [
  ['is stopped', 'person: kills-guest, guest: 102'],
  ['ignores its shutdown', 'guest: 102, does: ignores-shutdown'],
])
  test(`names no suspect if the canary ${title}, and accepts that once for all nodes`, async () => {
    const result = await run(`do:
  - { when: apt upgrade begins on pve2, ${fault} }
  - { when: +5m after run paused, person: accepts, findings: [pve2/canary/102] }
expect: { run: finished, nodes: { each: { packages-pending: 0 } } }`);
    assert.deepEqual(
      listPauses(result).map(({ code, headline }) => [code, headline]),
      [['canary.not-tried', 'the canary vm 102 (db) could not try pve-qemu-kvm 10.2.1-1 on pve2']],
    );
    assert.doesNotMatch(result.history.printed, /rollback|"failure"/);
  });

test('names no suspect if the node loses power during the trial', async () => {
  const result = await run(`${withAgent}
do:
  - ${regression('boot', 'pve-qemu-kvm', '10.2.1-1')}
  - { when: +1m after pve/pve2/canary-102 started, node: pve2, does: power-cycles }
  - { when: +5m after run paused, person: resumes }
expect: { run: paused }`);
  assert.deepEqual(
    listPauses(result).map(({ code }) => code),
    ['canary.not-tried', 'canary.failed'],
  );
});

test('tries a version that the node of the canary already has, before any other node gets it', async () => {
  const result = await run(`${withAgent}\napproved: shown\ndo: [${byHand}]\n${allPatched}`);
  assert.deepEqual(listTrials(result), ['vm 102 (db) tries pve-qemu-kvm 10.2.1-1']);
});

test('keeps a bad version from the other nodes if the node of the canary already has it', async () => {
  const result = await run(`do: [${byHand}, ${regression('start', 'pve-qemu-kvm', '10.2.1-1')}]
expect: { run: paused, pause: canary.failed, nodes: { pve1: { packages-pending: 1 }, pve3: { packages-pending: 1 } } }`);
  const [pause] = listPauses(result);
  assert.match(
    String(pause?.advice ?? ''),
    /^to go back, install the previous pve-qemu-kvm on pve2 with apt, .*: proxroll reject pve-qemu-kvm 10\.2\.1-1; /,
  );
  assert.match(result.history.printed, /"isInstalledByHand":true/);
});

test('does not restart a canary on a node that is no target', async () => {
  await run(`only: [pve3]\ndo: [${byHand}]\nexpect: { run: blocked, ${untouched} }`);
});

test('a guest that cannot move does not hold up a turn that only restarts a canary', async () => {
  await run(`guests: { 105: { name: gpu, on: pve2, memory: 1GiB, config: { hostpci0: '0000:01:00' } } }\ndo: [${byHand}]\n${allPatched}`);
});

test('tries the other suspect again after a rollback, and installs it with the other updates', async () => {
  const result = await run(
    `weeks: 2
do: [${regression('start', 'pve-qemu-kvm', '10.2.1-1')}, ${rollback}]
expect: { run: finished, nodes: { each: { packages-pending: 1 } }, guests: { each: { running: true } } }`,
    several,
  );
  assert.deepEqual(listTrials(result), [
    'vm 102 (db) tries pve-qemu-kvm 10.2.1-1, qemu-server 9.1.9',
    'vm 102 (db) tries qemu-server 9.1.9',
  ]);
});

test('names the other suspect if the canary is still down after the rollback', async () => {
  const { history } = await run(
    `weeks: 2
do: [${regression('start', 'qemu-server', '9.1.9')}, ${rollback}]
expect: { run: blocked, nodes: { pve3: { packages-pending: 3 } } }`,
    several,
  );
  assert.match(history.printed, /no canary VM can try qemu-server 9\.1\.9 .*proxroll rollback pve2 --package qemu-server/);
});

test('does not pass a canary that has not answered since its node got the update', async () => {
  const result = await run(`guests: { 102: { config: { agent: '1' } } }
do: [${byHand}]
expect: { run: paused, pause: canary.not-tried, nodes: { pve3: { packages-pending: 1 } } }`);
  assert.match(listPauses(result)[0]?.evidence ?? '', /^guest-agent does not answer .*, as before its restart$/);
});

const legacyRecords = (failure: string, ...versions: readonly (readonly [string, string])[]) => {
  const canaries = versions.map(([name, version]) => ({ node: 'pve2', vmid: 102, kind: 'qemu', package: name, version, failure }));
  return `state-files: { update-trials.json: '${JSON.stringify({ kernels: [], canaries })}' }`;
};
const newQemu = ['pve-qemu-kvm', '10.2.1-1'] as const;
const newServer = ['qemu-server', '9.1.9'] as const;
const noStart = 'the canary vm 102 (db) does not start on pve2: start failed';

test('forgets a failure that release 0.5.0 stored for a backup', async () => {
  const stored = legacyRecords('the canary vm 102 (db) could not be restarted on pve2: VM is locked (backup)', newQemu);
  await run(`${stored}\ndo: [${byHand}]\n${allPatched}`);
});

test('keeps a real failure that release 0.5.0 stored', async () => {
  await run(`${legacyRecords(noStart, newQemu, newServer)}\ndo: [${byHand}]\nexpect: { run: blocked }`, several);
});

test('tries a suspect that release 0.5.0 stored again, once the other one is rejected', async () => {
  const result = await run(
    `${legacyRecords(noStart, newQemu, newServer)}
rejections: [{ package: pve-qemu-kvm, version: 10.2.1-1 }]
expect: { run: finished, nodes: { each: { packages-pending: 1 } } }`,
    several,
  );
  assert.deepEqual(listTrials(result), ['vm 102 (db) tries qemu-server 9.1.9']);
});
