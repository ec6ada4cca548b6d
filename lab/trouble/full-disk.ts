/**
 * The disk below /var/lib/proxroll is full: in the middle of a run, and at the start of one. It is a small file system of its own,
 * in memory, so the node that carries it is not patched in this run.
 */
import { readPackageChanges } from '../verification/evidence.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow, captureAsOperator } from '../operator/terminal.ts';
import { pollUntil } from '../hosts/ssh.ts';
import { createVerdict } from '../verification/verdict.ts';
import { resumeUntilFinished, skipRepair, startService } from '../operator/resume.ts';
import { verifyJournalsIntact, verifyFinalState } from './final-state.ts';
import { createClusterFixture, runOnOwnNode, logWithElapsedTime } from './fixture.ts';
import { gatherAndPrintEvidence } from './print-evidence.ts';
import type { Verdict } from '../verification/verdict.ts';
import type { ClusterFixture, FaultProofOptions } from './fixture.ts';

const folder = '/var/lib/proxroll';

/** cat, unlike head, goes on until there is no room for one byte more; its complaint is what is wanted. */
const fillDiskScript = `cat /dev/zero >${folder}/ballast 2>/dev/null || true`;

/** Of the run that wrote last, in shell. */
const latestJournalPath = `$(ls -t ${folder}/runs/*/journal.jsonl | head -n 1)`;

export async function proveFullDisk(plan: FaultProofOptions): Promise<readonly Verdict[]> {
  const stage = await createClusterFixture(plan, { config: ['excluded_nodes: [pve1]'] });
  const { cluster } = stage;
  await runAsOperatorOrThrow(cluster, `mkdir -p -m 0700 ${folder} && mount -t tmpfs -o size=2M,mode=0700 tmpfs ${folder}`);
  const startedMs = Date.now();
  await startService(cluster);
  await runWhenStepStarts(stage, 'pve/pve2/upgrade', `${fillDiskScript}; cp ${latestJournalPath} /root/journal-then`);
  logWithElapsedTime(stage, `${folder} filled to the last byte; in flight: pve/pve2/upgrade`);
  await waitForInactiveService(stage);
  const stood = await verifyStopOnFullDisk(stage);

  await runAsOperatorOrThrow(cluster, `rm ${folder}/ballast && df --output=avail,target ${folder}`);
  await runAsOperator(cluster, 'proxroll resume');
  const ending = await resumeUntilFinished(stage, skipRepair);
  const kept = await cluster.ssh.try(
    getFirstNodeAddress(cluster),
    `cmp -n $(stat -c %s /root/journal-then) /root/journal-then ${latestJournalPath}`,
  );
  const evidence = await gatherAndPrintEvidence(stage, startedMs);
  return [
    ...stood,
    createVerdict(
      'after space was made the journal goes on behind the same lines',
      kept.exitCode === 0 ? [] : [`${kept.stdout}${kept.stderr}`],
    ),
    ...(await verifyFinalState(stage, evidence, ending, { patched: ['pve2', 'pve3'] })),
    ...(await verifyStartOnFullDisk(stage)),
  ];
}

/** No run can begin without room for its journal, and none that did not begin may be in the way later. */
async function verifyStartOnFullDisk(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster, world } = stage;
  const facts = world.log.entries.length;
  const packages = (await readPackageChanges(cluster)).length;
  await runAsOperatorOrThrow(cluster, `${fillDiskScript}; df --output=avail,target ${folder}`);
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  await waitForInactiveService(stage);
  const said = await readLastServiceResult(stage);
  const status = await captureAsOperator(cluster, 'proxroll status && proxroll history verify && proxroll loans');
  await runAsOperatorOrThrow(cluster, `rm ${folder}/ballast`);
  await runAsOperator(cluster, 'systemctl start proxroll.service');
  await waitForInactiveService(stage);
  const later = await readLastServiceResult(stage);
  const lock = await runOnOwnNode(stage, 'ls /etc/pve/priv/lock');
  const changed = (await readPackageChanges(cluster)).slice(packages).map(({ host, name }) => `${name} on ${host}`);
  const happened = world.log.entries.slice(facts).flatMap((fact) => (fact.isPrinted ? [`${fact.subject} ${fact.text}`] : []));
  return [
    createVerdict('with a full disk a start is refused with exit code 4', said.exitCode === '4' ? [] : [`exit code ${said.exitCode}`]),
    createVerdict('it says that the disk is full and what to do', findMissingDiskAdvice(said.log)),
    createVerdict(
      'after the refusal proxroll status, history verify and loans still answer',
      status.exitCode === 0 ? [] : [`${status.stdout}${status.stderr}`],
    ),
    createVerdict('with space again the next start works', later.exitCode === '0' ? [] : [later.log]),
    createVerdict('nothing was touched and no lock was left', [
      ...changed,
      ...happened,
      ...lock.split('\n').filter((name) => name === 'proxroll'),
    ]),
  ];
}

/** The run could not write down what it would do next, so it has not done it. */
async function verifyStopOnFullDisk(stage: ClusterFixture): Promise<readonly Verdict[]> {
  const { cluster, world } = stage;
  const said = await readLastServiceResult(stage);
  const status = await captureAsOperator(cluster, 'proxroll status; proxroll loans');
  const begun = await runOnOwnNode(stage, `grep -ho '"type":"step.started","step":"[^"]*"' ${latestJournalPath} | cut -d'"' -f8`);
  console.log(`steps that the journal says were begun: ${begun.trim().split('\n').join(', ')}`);
  const whole = await verifyJournalsIntact(cluster);
  return [
    createVerdict('the run stops with exit code 4 when the disk is full', said.exitCode === '4' ? [] : [`exit code ${said.exitCode}`]),
    createVerdict('it says that the disk is full and what to do, in mid-run too', findMissingDiskAdvice(said.log)),
    createVerdict(
      'proxroll status and proxroll loans still answer',
      /pve2/.test(status.stdout) ? [] : [`${status.stdout}${status.stderr}`],
    ),
    createVerdict('nothing happened that the journal does not announce', findUnjournaledActions(stage, begun.split('\n'))),
    createVerdict('the other node was not touched', [
      ...(await readPackageChanges(cluster)).flatMap(({ host, name }) => (host === 'pve3' ? [name] : [])),
      ...world.guests.all.flatMap(({ home, node, title }) => (home === 'pve3' && node !== home ? [`${title} is on ${node}`] : [])),
    ]),
    { ...whole, obligation: 'the journal is whole, although the disk is full' },
  ];
}

/** Upgrades, reboots, moves and HA maintenance in the world, each of which must be announced by a step of its node. */
function findUnjournaledActions({ cluster, world }: ClusterFixture, begun: readonly string[]): string[] {
  const reboots = cluster.record.entries.flatMap((entry) => (entry.type === 'went-down' ? [`pve/${entry.host}/reboot`] : []));
  const others = world.log.entries.flatMap(({ event }) => {
    if (event.type === 'ha.maintenance') return [`pve/${event.node}/maintenance-${event.on ? 'on' : 'off'}`];
    if (event.type === 'migration.started')
      return [`pve/${world.guest(event.vmid).home}/${event.from === world.guest(event.vmid).home ? 'drain' : 'return'}`];
    return [];
  });
  // A move of an HA guest follows from its node's maintenance, before that node's drain looks at it.
  const announced = (step: string) =>
    begun.includes(step) || (step.endsWith('/drain') && begun.includes(step.replace(/drain$/, 'maintenance-on')));
  return [...new Set([...reboots, ...others])].filter((step) => !announced(step));
}

function findMissingDiskAdvice(log: string): string[] {
  return /full/.test(log) && /free space/.test(log) ? [] : [log];
}

async function readLastServiceResult(stage: ClusterFixture): Promise<{ readonly log: string; readonly exitCode: string }> {
  await runAsOperator(stage.cluster, 'journalctl --unit=proxroll --output=cat --no-pager --lines=12');
  const log = await runOnOwnNode(
    stage,
    'journalctl --output=cat --no-pager _SYSTEMD_INVOCATION_ID=$(systemctl show --property=InvocationID --value proxroll.service)',
  );
  return { log, exitCode: (await runOnOwnNode(stage, 'systemctl show --property=ExecMainStatus --value proxroll.service')).trim() };
}

/** Runs a line on the carrier in the moment a step begins; the lab cannot see the small file system from outside. */
async function runWhenStepStarts(stage: ClusterFixture, step: string, script: string): Promise<void> {
  const wait = `until grep -qs '"type":"step.started","step":"${step}"' ${folder}/runs/*/journal.jsonl; do sleep 0.02; done`;
  await stage.cluster.ssh.run(getFirstNodeAddress(stage.cluster), `${wait}; ${script}`, 5 * 60_000);
}

async function waitForInactiveService(stage: ClusterFixture): Promise<void> {
  await pollUntil('the service to end', 5 * 60_000, async () =>
    /^(inactive|failed)$/.test((await runOnOwnNode(stage, 'systemctl is-active proxroll.service || true')).trim()) ? true : undefined,
  );
}
