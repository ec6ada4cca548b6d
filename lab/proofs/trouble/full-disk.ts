/**
 * The `full-disk` proof fills the disk that holds /var/lib/proxroll, once during a run and once before a start. That disk is a
 * small tmpfs and would not survive a reboot, so the node that runs proxroll is not patched.
 */
import { readPackageChanges } from '../../verification/evidence.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../../operator/terminal.ts';
import { pollUntil } from '../../hosts/ssh.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { resumeUntilFinished, skipRepair, startService } from '../../operator/resume.ts';
import { verifyJournalsIntact, verifyFinalState } from './final-state.ts';
import { createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { Verdict } from '../../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const folder = '/var/lib/proxroll';

/** Unlike head, cat keeps writing until the last byte is used. Its error is expected. */
const fillDiskScript = `cat /dev/zero >${folder}/ballast 2>/dev/null || true`;

/** This shell expression expands to the path of the most recently written journal. */
const latestJournalPath = `$(ls -t ${folder}/runs/*/journal.jsonl | head -n 1)`;

export async function proveFullDisk(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const fixture = await createClusterFixture(plan, { config: ['nodes: { pve1: { patch: false } }'] });
  const { cluster } = fixture;
  await runAsOperatorOrThrow(cluster, `mkdir -p -m 0700 ${folder} && mount -t tmpfs -o size=2M,mode=0700 tmpfs ${folder}`);
  const startedMs = Date.now();
  await startService(cluster);
  await runWhenStepStarts(fixture, 'pve/pve2/upgrade', `${fillDiskScript}; cp ${latestJournalPath} /root/journal-then`);
  logWithElapsedTime(fixture, `${folder} filled to the last byte; in flight: pve/pve2/upgrade`);
  await waitForInactiveService(fixture);
  const verdictsWhileStopped = await verifyStopOnFullDisk(fixture);

  await runAsOperatorOrThrow(cluster, `rm ${folder}/ballast && df --output=avail,target ${folder}`);
  await runAsOperator(cluster, 'proxroll resume');
  const ending = await resumeUntilFinished(fixture, skipRepair);
  const kept = await cluster.ssh.try(
    getFirstNodeAddress(cluster),
    `cmp -n $(stat -c %s /root/journal-then) /root/journal-then ${latestJournalPath}`,
  );
  const evidence = await gatherAndPrintEvidence(fixture, startedMs);
  return [
    ...verdictsWhileStopped,
    createVerdict(
      'after space is freed, the journal continues with its earlier entries intact',
      kept.exitCode === 0 ? [] : [`${kept.stdout}${kept.stderr}`],
    ),
    ...(await verifyFinalState(fixture, evidence, ending, { patched: ['pve2', 'pve3'] })),
    ...(await verifyStartOnFullDisk(fixture)),
  ];
}

/** Verifies that no run starts without space for its journal, and that the refused start does not block the next one. */
async function verifyStartOnFullDisk(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster, world } = fixture;
  const facts = world.log.entries.length;
  const packages = (await readPackageChanges(cluster)).length;
  await runAsOperatorOrThrow(cluster, `${fillDiskScript}; df --output=avail,target ${folder}`);
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  await waitForInactiveService(fixture);
  const output = await readLastServiceResult(fixture);
  const status = await captureAsOperator(
    cluster,
    'proxroll status --json | grep \'"verdict"\' && proxroll history verify && proxroll changes',
  );
  await runAsOperatorOrThrow(cluster, `rm ${folder}/ballast`);
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  await waitForInactiveService(fixture);
  const later = await readLastServiceResult(fixture);
  const lock = await runOnOwnNode(fixture, 'ls /etc/pve/priv/lock');
  const changed = (await readPackageChanges(cluster)).slice(packages).map(({ host, name }) => `${name} on ${host}`);
  const happened = world.log.entries.slice(facts).flatMap((fact) => (fact.isPrinted ? [`${fact.subject} ${fact.text}`] : []));
  return [
    createVerdict('with a full disk a start is refused with exit code 3', output.exitCode === '3' ? [] : [`exit code ${output.exitCode}`]),
    createVerdict('it says that the disk is full and what to do', findMissingDiskAdvice(output.log)),
    createVerdict(
      'after the refusal, proxroll status, history verify and changes still work',
      status.exitCode === 0 ? [] : [`${status.stdout}${status.stderr}`],
    ),
    createVerdict('the next start succeeds after space is freed', later.exitCode === '0' ? [] : [later.log]),
    createVerdict('nothing was touched and no lock was left', [
      ...changed,
      ...happened,
      ...lock.split('\n').filter((name) => name === 'proxroll'),
    ]),
  ];
}

/** Verifies that the run stopped before doing anything that it could not write to its journal. */
async function verifyStopOnFullDisk(fixture: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster, world } = fixture;
  const output = await readLastServiceResult(fixture);
  const status = await captureAsOperator(cluster, 'proxroll status; proxroll changes');
  const begun = await runOnOwnNode(fixture, `grep -ho '"type":"step.started","step":"[^"]*"' ${latestJournalPath} | cut -d'"' -f8`);
  console.log(`steps that the journal says were begun: ${begun.trim().split('\n').join(', ')}`);
  const whole = await verifyJournalsIntact(cluster);
  return [
    createVerdict('the run stops with exit code 4 when the disk is full', output.exitCode === '4' ? [] : [`exit code ${output.exitCode}`]),
    createVerdict('it also reports a full disk and what to do in the middle of a run', findMissingDiskAdvice(output.log)),
    createVerdict(
      'proxroll status and proxroll changes still work',
      /pve2/.test(status.stdout) ? [] : [`${status.stdout}${status.stderr}`],
    ),
    createVerdict('every change was recorded in the journal first', findUnjournaledActions(fixture, begun.split('\n'))),
    createVerdict('the other node was not touched', [
      ...(await readPackageChanges(cluster)).flatMap(({ host, name }) => (host === 'pve3' ? [name] : [])),
      ...world.guests.all.flatMap(({ home, node, title }) => (home === 'pve3' && node !== home ? [`${title} is on ${node}`] : [])),
    ]),
    { ...whole, obligation: 'the journal is whole, although the disk is full' },
  ];
}

/** Returns the reboots, migrations and HA maintenance changes that happened without a matching step in the journal. */
function findUnjournaledActions({ cluster, world }: ClusterFixture, begun: readonly string[]): string[] {
  const reboots = cluster.record.entries.flatMap((entry) => (entry.type === 'went-down' ? [`pve/${entry.host}/reboot`] : []));
  const others = world.log.entries.flatMap(({ event }) => {
    if (event.type === 'ha.maintenance') return [`pve/${event.node}/maintenance-${event.on ? 'on' : 'off'}`];
    if (event.type === 'migration.started')
      return [`pve/${world.guest(event.vmid).home}/${event.from === world.guest(event.vmid).home ? 'drain' : 'return'}`];
    return [];
  });
  // An HA guest starts moving when its node enters maintenance, which is before that node's drain step starts.
  const announced = (step: string) =>
    begun.includes(step) || (step.endsWith('/drain') && begun.includes(step.replace(/drain$/, 'maintenance-on')));
  return [...new Set([...reboots, ...others])].filter((step) => !announced(step));
}

function findMissingDiskAdvice(log: string): string[] {
  return /full/.test(log) && /free space/.test(log) ? [] : [log];
}

async function readLastServiceResult(fixture: ClusterFixture): Promise<{ readonly log: string; readonly exitCode: string }> {
  await runAsOperator(fixture.cluster, 'journalctl --unit=proxroll --output=cat --no-pager --lines=12');
  const log = await runOnOwnNode(
    fixture,
    'journalctl --output=cat --no-pager _SYSTEMD_INVOCATION_ID=$(systemctl show --property=InvocationID --value proxroll.service)',
  );
  return { log, exitCode: (await runOnOwnNode(fixture, 'systemctl show --property=ExecMainStatus --value proxroll.service')).trim() };
}

/** Runs a command on pve1 as soon as a step starts. The wait runs on the node, because the lab cannot see the tmpfs from outside. */
async function runWhenStepStarts(fixture: ClusterFixture, step: string, script: string): Promise<void> {
  const wait = `until grep -qs '"type":"step.started","step":"${step}"' ${folder}/runs/*/journal.jsonl; do sleep 0.02; done`;
  await fixture.cluster.ssh.run(getFirstNodeAddress(fixture.cluster), `${wait}; ${script}`, 5 * 60_000);
}

async function waitForInactiveService(fixture: ClusterFixture): Promise<void> {
  await pollUntil('the service to end', 5 * 60_000, async () =>
    /^(inactive|failed)$/.test((await runOnOwnNode(fixture, 'systemctl is-active proxroll.service || true')).trim()) ? true : undefined,
  );
}
