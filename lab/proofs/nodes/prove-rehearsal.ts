/**
 * The `rehearse` proof runs `proxroll rehearse` on the booted cluster. It verifies the prediction, that a saved rehearsal can
 * be replayed, and that rehearsing changes nothing.
 */
import { z } from 'zod';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { readPackageChanges } from '../../verification/evidence.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import { verifySchedule } from '../../operator/schedule.ts';
import { getFirstNodeAddress, captureAsOperator, operatorCommandTimeoutMs } from '../../operator/terminal.ts';
import { printHeading, printSection, formatVerdicts } from '../../verification/report.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster, buildDefaultGuests } from '../../cluster/simulated-cluster.ts';
import type { World } from '../../../sim/world/world.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { NodeProofOptions } from './options.ts';
import type { RunEvidence, Verdict } from '../../verification/verdict.ts';

export interface RehearsalProof {
  readonly verdicts: readonly Verdict[];
  /** The nodes in the order of their turns. */
  readonly order: readonly string[];
}

/** Boots a cluster that has pending upgrades and runs only rehearsals on it. The timer's schedule is verified here too, because it needs no run either. */
export async function proveRehearsal(labRun: LabRun, { suite, nodes, ...plan }: NodeProofOptions): Promise<readonly Verdict[]> {
  const cluster = await LabCluster.make({ suite, nodes, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, buildDefaultGuests(nodes));
  await installProxroll(cluster, plan);
  await publishUpgrade(cluster);
  printHeading(`rehearsals: ${suite}, ${nodes} nodes`);
  const verdicts = [...(await verifyRehearsals(cluster, world)).verdicts, ...(await verifySchedule(cluster))];
  printSection('obligations', formatVerdicts(verdicts));
  return verdicts;
}

const reportSchema = z.object({
  end: z.object({ kind: z.string(), code: z.string().optional() }),
  violatedInvariants: z.array(z.string()),
  turns: z.array(z.object({ machine: z.string() })),
  margins: z.array(z.object({ node: z.string(), votes: z.unknown().optional(), memory: z.unknown().optional() })),
  singleFaults: z.object({ outcomes: z.array(z.object({ violatedInvariants: z.array(z.string()) })) }).optional(),
});

/** The scenario is saved where any user can read it, because a replay must need nothing but this file. */
const savedScenarioPath = '/tmp/never-returns.yaml';

/** Runs several rehearsals on a cluster with pending upgrades, and verifies that they leave it unchanged. */
export async function verifyRehearsals(cluster: LabCluster, world: World): Promise<RehearsalProof> {
  const before = await captureHostState(cluster, world);
  const plain = await captureAsOperator(cluster, 'proxroll rehearse');
  const report = await readRehearsalReport(cluster, 'proxroll rehearse --json');
  const failing = await captureAsOperator(cluster, `proxroll rehearse --fail 'pve2 never-returns' --save ${savedScenarioPath}`);
  const replayed = await captureAsOperator(cluster, `runuser -u nobody -- proxroll rehearse --scenario ${savedScenarioPath}`);
  const everyFault = await readRehearsalReport(cluster, 'proxroll rehearse --every-single-fault --json');
  const after = await captureHostState(cluster, world);
  const names = cluster.nodes.map(({ name }) => name);
  const order = report.turns.map(({ machine }) => machine);
  const lost = everyFault.singleFaults?.outcomes.flatMap(({ violatedInvariants }) => violatedInvariants) ?? ['there is no table'];
  return {
    order,
    verdicts: [
      createVerdict('a rehearsal predicts a finished run that covers every node, with the local node last', [
        ...(plain.exitCode === 0 && report.end.kind === 'finished' ? [] : [`exit code ${plain.exitCode}, ${report.end.kind}`]),
        ...names.filter((name) => !order.includes(name)).map((name) => `no turn for ${name}`),
        ...(order.at(-1) === names[0] ? [] : [`the last one is ${order.at(-1) ?? 'nobody'}`]),
      ]),
      createVerdict(
        'it reports the remaining votes and memory while each node is down',
        names.filter((name) => !report.margins.some((one) => one.node === name && one.votes !== undefined && one.memory !== undefined)),
      ),
      createVerdict(
        'a rehearsal in which a peer never returns pauses with reboot.deadline',
        failing.exitCode === 4 && failing.stdout.includes('[reboot.deadline]') ? [] : [`exit code ${failing.exitCode}`],
      ),
      createVerdict(
        'an unprivileged user can replay the saved scenario with identical output',
        replayed.exitCode === 4 && extractTranscript(replayed.stdout) === extractTranscript(failing.stdout)
          ? []
          : [`exit code ${replayed.exitCode}`],
      ),
      createVerdict('nothing is lost by any single fault', [
        ...(everyFault.exitCode === 0 ? [] : [`exit code ${everyFault.exitCode}`]),
        ...lost,
      ]),
      createVerdict('rehearsing changes nothing on any host', listDifferences(before, after)),
    ],
  };
}

/** Verifies that the real nodes were patched in the order that the rehearsal predicted. */
export function verifyRehearsedOrder(order: readonly string[], { changes }: RunEvidence): Verdict {
  const went = [...new Set(changes.map(({ host }) => host))];
  return createVerdict(
    'the nodes were patched in the order that the rehearsal predicted',
    went.join() === order.join() ? [] : [`${went.join()}, not ${order.join()}`],
  );
}

async function readRehearsalReport(
  cluster: LabCluster,
  script: string,
): Promise<z.infer<typeof reportSchema> & { readonly exitCode: number }> {
  const { exitCode, stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), script, operatorCommandTimeoutMs);
  return { ...reportSchema.parse(JSON.parse(stdout)), exitCode };
}

/** Returns the timeline and the ending of a rehearsal. The date is removed from the run id, because it differs in a replay. */
function extractTranscript(text: string): string {
  const [, ...parts] = text.split(/^(?=T\+)/m);
  return parts.join('').replace(/\b\d{8}-\d{4}-(?=[0-9a-f]{4}\b)/g, '');
}

function listDifferences(before: readonly string[], after: readonly string[]): readonly string[] {
  return [
    ...after.filter((line) => !before.includes(line)).map((line) => `only afterwards: ${line}`),
    ...before.filter((line) => !after.includes(line)).map((line) => `only before: ${line}`),
  ];
}

/** Returns one line for each file, unit and counter in which a change to the hosts would show. */
async function captureHostState(cluster: LabCluster, world: World): Promise<readonly string[]> {
  const onHosts = await Promise.all(
    cluster.nodes.map(async ({ name, address }) => {
      // The lab's own units are ignored because they may still be starting.
      const units = "systemctl list-units --all --plain --no-legend 'proxroll-*' | grep -v '^proxroll-lab-'";
      const probe = `${units}; find /etc/pve /var/lib/proxroll -type f | sort; dpkg --audit`;
      const lines = (await cluster.ssh.run(address, probe)).trimEnd().split('\n');
      return lines.map((line) => `${name}: ${line}`);
    }),
  );
  return [
    ...onHosts.flat(),
    `packages changed: ${(await readPackageChanges(cluster)).length}`,
    `boots: ${cluster.nodes.map(({ name }) => cluster.record.boots(name).length).join(' ')}`,
    `cluster log entries: ${world.log.entries.filter(({ isPrinted }) => isPrinted).length}`,
  ];
}
