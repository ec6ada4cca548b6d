/** Whole runs in which a node gets worse after it has rejoined. */
import assert from 'node:assert/strict';
import { test } from 'node:test';
import type { ScenarioResult } from '../../../sim/scenario/runner.ts';
import { runInlineScenario } from '../../engine/harness.ts';
import { cmd, rich } from '../../../src/model/text/rich-text.ts';

const run = (yaml: string) => runInlineScenario(`intent: A node that got worse must hold its update back\nworld: three-nodes\n${yaml}`);
const regression = (fields: string) => `{ when: start, kernel: 6.17.4-2-pve, regression: ${fields} }`;
const listPauses = ({ history }: ScenarioResult) => history.journal.flatMap(({ event }) => (event.type === 'run.paused' ? [event] : []));
const getBlockers = ({ ending }: ScenarioResult) => ('blockers' in ending ? ending.blockers : undefined);

/** The first run patches pve3, and the timer starts a run for pve2 a week later. */
const twoRuns = 'due: [pve2, pve3]\ntargets: [pve3]\nweeks: 2\n';

test('a storage that is lost after a turn pauses the run, and its acceptance lets the run finish as healthy', async () => {
  const result = await run(`due: [pve2, pve3]
config: { after_first_node: wait }
do:
  - { when: +1m after run paused, node: pve3, loses-storage: shared }
  - { when: +5m after run paused, person: resumes }
  - { when: +20m after run paused, person: accepts, findings: [pve3/storage/shared] }
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }`);
  const { headline, evidence, acceptable } = listPauses(result)[1] ?? {};
  assert.equal(headline, 'pve3 got worse after its update: storage shared is not available on pve3');
  assert.equal(evidence, 'storage shared is not available on pve3; suspect: kernel 6.17.4-2-pve');
  assert.deepEqual(
    acceptable?.map(({ id }) => id),
    ['pve3/storage/shared'],
  );
  const end = result.events.at(-1);
  assert.deepEqual(end?.type === 'run.finished' && (end.unhealthy ?? []), []);
});

test('a pool that degrades during the next drain keeps that node from rebooting', async () => {
  await run(`due: [pve2, pve3]
nodes: { pve3: { zfs: healthy } }
do: [${regression('loses-a-pool-disk, after: 80s')}]
expect: { run: paused, pause: check.blocked, nodes: { pve2: { reboots: 0, packages-pending: 0 } } }`);
});

test('a last node that gets worse makes the run unhealthy', async () => {
  const { events } = await run(`due: [pve2]
do: [{ when: pve/pve2/return done, node: pve2, loses-storage: shared }]
expect: { run: finished }`);
  const end = events.at(-1);
  assert.deepEqual(end?.type === 'run.finished' && end.unhealthy, [
    {
      subject: 'pve2',
      problem: rich`storage shared is not available on pve2; suspect: kernel 6.17.4-2-pve; to keep that kernel off all nodes: ${cmd`proxroll rollback pve2`}`,
      causes: [
        { code: 'remark', headline: 'storage shared is not available on pve2; suspect: kernel 6.17.4-2-pve' },
        { code: 'remark', headline: '', advice: rich`to keep that kernel off all nodes: ${cmd`proxroll rollback pve2`}` },
      ],
    },
  ]);
});

for (const symptom of ['fails-unit, unit: pveproxy, after: 2d', 'loses-a-pool-disk, after: 2d', 'crashes, after: 2d'])
  test(`a kernel that ${symptom} is kept from the next run`, async () => {
    const result = await run(`${twoRuns}nodes: { pve3: { zfs: healthy } }
do: [${regression(symptom)}]
expect: { run: blocked, nodes: { pve2: { reboots: 0 } } }`);
    assert.deepEqual(getBlockers(result), ['kernel 6.17.4-2-pve has failed on pve3, and pve2 would boot it']);
  });

test('one crash and a reboot by a person do not hold the kernel back', async () => {
  await run(`${twoRuns}do:
  - { when: +2d after start, node: pve3, does: power-cycles }
  - { when: +3d after start, person: reboots-node, node: pve3 }
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }`);
});

test('a rollback ends the suspicion, and the next run patches the other node without that kernel', async () => {
  await run(`${twoRuns}do:
  - ${regression('fails-unit, unit: pveproxy, after: 2d')}
  - { when: +3d after start, person: rolls-back, node: pve3 }
expect: { run: finished, nodes: { each: { kernel: 6.14.11-4-pve }, pve2: { reboots: 1 } } }`);
});

test('a rollback does not count as done while the node still lacks what it has lost since the update', async () => {
  const result = await run(`due: [pve3]
storages: { scratch: { type: nfs, server: 10.99.0.200 } }
do:
  - { when: +10m after run finished, node: pve3, loses-storage: scratch }
  - { when: +20m after run finished, node: pve3, returns-without-storage: scratch }
  - { when: +1h after run finished, person: rolls-back, node: pve3 }
expect: { run: paused, pause: rejoin.deadline, nodes: { pve3: { kernel: 6.14.11-4-pve } } }`);
  assert.equal(listPauses(result).at(-1)?.evidence, 'storage scratch is not available on pve3');
});

test('a storage whose loss a run has accepted does not hold the kernel back in the next run', async () => {
  await run(`${twoRuns}storages: { backup: { type: pbs, server: 10.99.0.200 } }
do:
  - { when: pve3 is asked to reboot, node: pve3, returns-without-storage: backup }
  - { when: +5m after run paused, person: accepts, findings: [pve3/storage/backup] }
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }`);
});

const hang = 'e1000e 0000:00:1f.6 eno1: Detected Hardware Unit Hang';

test('quotes a kernel fault as it was logged, without the noise around it', async () => {
  const result = await run(
    `due: [pve3]\nkernel-noise: true\ndo: [${regression(`logs-error, after: 1s, says: '${hang}'`)}]\nexpect: { run: paused }`,
  );
  assert.equal(listPauses(result)[0]?.evidence, `new kernel errors on pve3: ${hang}; suspect: kernel 6.17.4-2-pve`);
});

test('only warns of a new kernel error that is no evidence of a fault', async () => {
  const { events } = await run(`due: [pve2, pve3]
do: [${regression("logs-error, after: 90s, says: 'usb 2-4: device descriptor read/64, error -71'")}]
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }`);
  const headlines = events.flatMap((event) => (event.type === 'warned' && event.subject === 'pve3' ? [event.headline] : []));
  assert.deepEqual(headlines, ['new kernel errors on pve3: usb 2-4: device descriptor read/64, error -71']);
});

test('offers the repair, the rollback and the acceptance as alternatives', async () => {
  const result = await run(`due: [pve2, pve3]
do: [{ when: pve/pve2/drain started, node: pve3, loses-interface: eno1 }]
expect: { run: paused, nodes: { pve2: { packages-pending: 11 } } }`);
  assert.deepEqual(listPauses(result)[0]?.advice.toString().split('; '), [
    'fix the problems listed above, then: proxroll resume',
    'or, to keep that kernel off all nodes: proxroll rollback pve3',
    'or accept this finding for one run: add --accept pve3/interface/eno1 to proxroll resume',
  ]);
});

for (const symptom of ['loses-link, link: eno1', `logs-error, says: '${hang}'`])
  test(`stops a second kernel that repeats the damage of the first: ${symptom}`, async () => {
    await run(`due: []
trigger: timer
config: { lead_node: pve3 }
weeks: 2
nodes: { pve1: { new-kernel: 6.14.11-5-pve }, pve3: { new-kernel: 6.14.11-5-pve } }
do:
  - { when: start, kernel: 6.14.11-5-pve, regression: ${symptom}, after: 2d }
  - { when: start, kernel: 6.14.11-6-pve, regression: ${symptom}, after: 1s }
  - { when: +3d after start, apt: repository-moves, on: [pve1, pve3], packages: [{ name: proxmox-kernel-6.14.11-6-pve-signed, to: 6.14.11-6 }] }
expect: { run: paused, nodes: { pve3: { reboots: 2 }, pve1: { reboots: 0 } } }`);
  });

test('does not say that a rebooted node waits for a restart because it has lost a storage', async () => {
  const { events } = await run(`due: []
storages: { scratch: { type: nfs, server: 10.99.0.200 } }
nodes:
  pve2:
    pending:
      - { name: proxmox-kernel-6.14, from: 6.14.11-4, to: 6.14.11-5, changelog: [CVE-2026-1001] }
      - { name: proxmox-kernel-6.14.11-5-pve-signed, to: 6.14.11-5, changelog: [CVE-2026-1001] }
config: { upgrade: security }
do: [{ when: pve/pve2/return done, node: pve2, loses-storage: scratch }]
expect: { run: finished, nodes: { pve2: { reboots: 1 } } }`);
  const end = events.at(-1);
  assert.ok(end?.type === 'run.finished');
  assert.deepEqual([end.unhealthy?.length, end.cves?.[0]?.running, end.cves?.[0]?.awaitingRestart], [1, ['CVE-2026-1001'], []]);
});

for (const [title, outage, run, booted] of [
  ['was shut down does not count', 'person: stops-node', 'finished', '6.17.4-2-pve'],
  ['has lost power counts', 'does: down', 'paused', '6.14.11-4-pve'],
] as const)
  test(`the silence of a patched node that ${title} against its kernel`, async () => {
    const { log } = await runInlineScenario(`
intent: Only an outage that nobody has asked for must hold a kernel back
world: three-nodes
due: [pve2, pve3]
do:
  - { when: pve/pve2/drain done, node: pve3, ${outage} }
  - { when: +50m after start, node: pve3, does: switched-on }
  - { when: +70m after start, person: resumes }
expect: { run: ${run}, nodes: { pve2: { kernel: ${booted} } } }
`);
    assert.match(log.join('\n'), /run paused.*pve3: it has stopped answering/);
  });

test('the advice for a storage that no node reaches begins with its server', async () => {
  const result = await run(`due: [pve2, pve3]
storages: { nas: { type: nfs, shared: true, served-by: 120, nodes: [pve2, pve3] } }
guests: { 120: { kind: lxc, name: nas, on: pve1, memory: 1GiB } }
do: [{ when: pve/pve2/upgrade started, person: stops-guest, guest: 120 }]
expect: { run: paused, pause: check.blocked }`);
  assert.match(
    String(listPauses(result)[0]?.advice),
    /^make storage nas available again, because no node reaches it; check its server 10\.98\.0\.120 /,
  );
});
