/**
 * The `guests` proof puts one guest of each kind on three nodes that all need a reboot. At first the guests that cannot move
 * have no policy, so proxroll must name each of them and change nothing. Then each gets a policy, and what happens to it is
 * compared with the plan.
 */
import { writeFile } from 'node:fs/promises';
import { join } from 'node:path';
import { LabCluster } from '../../cluster/lab-cluster.ts';
import { readPackageChanges } from '../../verification/evidence.ts';
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import { installProxroll, publishUpgrade } from '../../operator/install.ts';
import { getFirstNodeAddress, runAsOperator, runAsOperatorOrThrow } from '../../operator/terminal.ts';
import { printHeading, printSection, formatTable, formatVerdicts } from '../../verification/report.ts';
import { runServiceToEnd } from '../../operator/service.ts';
import { readLatestJournalEntries } from '../../verification/journal.ts';
import { createVerdict } from '../../verification/verdict.ts';
import { attachSimulatedCluster } from '../../cluster/simulated-cluster.ts';
import {
  guestKindsClusterSpec,
  buildConfigWithPolicies,
  buildConfigWithoutPolicies,
  guestKindSpecsByVmid,
  labGuestKinds,
  type LabGuestKind,
} from './kinds.ts';
import { guestOutcomes, type GuestOutcomeRow } from './outcomes.ts';
import { listDeviationsFromPlan, observeGuests, describeObservedGuest, type PlannedEvacuation } from './observations.ts';
import type { Finding } from '../../../src/model/run/finding.ts';
import type { Plan } from '../../../src/model/plan/plan.ts';
import type { LabRun } from '../../isolation/lab-run.ts';
import type { Suite } from '../../suite.ts';
import type { Verdict } from '../../verification/verdict.ts';

/**
 * Runs the proof.
 *
 * @param record Whether to overwrite `outcomes.json` instead of comparing with it.
 */
export async function proveGuests(labRun: LabRun, deb: string, suite: Suite, record: boolean): Promise<readonly Verdict[]> {
  printHeading(`guests, ${suite}`);
  const cluster = await LabCluster.make({ suite, nodes: 3, firmwareMs: 2_000 }, labRun);
  await cluster.start();
  const world = await attachSimulatedCluster(cluster, guestKindSpecsByVmid, guestKindsClusterSpec);
  await installProxroll(cluster, { deb });
  await publishUpgrade(cluster);

  printHeading(`${suite}: nothing is allowed`);
  // Without an explicit default, one finding would suggest another default for all these guests, and omit their single obstacles.
  await writeConfig(cluster, [...buildConfigWithoutPolicies(), '  default: migrate']);
  const changesBefore = (await readPackageChanges(cluster)).length;
  const factsBefore = world.log.entries.length;
  const refusals = await readGuestBlockers(cluster);
  const began = await runServiceToEnd(cluster);
  const facts = world.log.entries.slice(factsBefore).filter(({ isPrinted }) => isPrinted);
  const verdicts: Verdict[] = [
    createVerdict('no run starts while guests block their nodes', began.phase === 'finished' ? ['it finished'] : []),
    createVerdict('the blocked run changes nothing', [
      ...facts.map(({ subject, text }) => `${subject} ${text}`),
      ...(await readPackageChanges(cluster)).slice(changesBefore).map(({ host, name }) => `${name} on ${host}`),
    ]),
    ...labGuestKinds.map((kind) => verifyGuestBlocker(kind, refusals.get(kind.vmid) ?? '')),
  ];

  printHeading(`${suite}: each as its policy says`);
  await writeConfig(cluster, buildConfigWithPolicies());
  for (const { vmid, guest } of labGuestKinds)
    if (guest.lock !== undefined) await runAsOperatorOrThrow(cluster, `qm unlock ${vmid}`, guest.on);
  await runAsOperator(cluster, 'proxroll plan');
  const startedMs = Date.now();
  const ended = await runServiceToEnd(cluster);
  const plan = (await readLatestJournalEntries(cluster.node('pve1')))
    .flatMap(({ event }) => (event.type === 'plan.made' ? [event.plan] : []))
    .at(-1);
  if (plan === undefined) throw new Error('no run was begun');
  const seen = await observeGuests(cluster, world, startedMs);
  const sinceS = (Date.now() - startedMs) / 1000;
  const rows: GuestOutcomeRow[] = [];
  verdicts.push(
    createVerdict('the run finished', ended.phase === 'finished' ? [] : [`it is ${ended.phase}`]),
    createVerdict(
      'every node was rebooted once',
      cluster.nodes.filter(({ name }) => cluster.record.boots(name).length !== 2).map(({ name }) => name),
    ),
    ...(await verifyTemporaryChangesReverted(cluster)),
  );
  for (const kind of labGuestKinds) {
    const { vmid, title, guest, policy } = kind;
    const one = seen.get(vmid);
    const planned = findPlannedEvacuation(vmid, plan);
    const was = { home: guest.on, kind: guest.kind ?? 'qemu', status: guest.status ?? 'running' } as const;
    verdicts.push(createVerdict(`${title}: the outcome matches the plan`, listDeviationsFromPlan(one, planned, was, sinceS)));
    rows.push({
      guest: title,
      refused: refusals.get(vmid) ?? '',
      policy: policy === undefined ? 'migrate (default)' : `${policy.is} (${policy.by})`,
      planned: planned.way ?? '',
      seen: one === undefined ? 'gone' : describeObservedGuest(one, guest.on),
    });
  }
  verdicts.push(await verifyHaStatesRestored(cluster));
  await runAsOperator(cluster, 'proxroll changes');
  printSection(
    'journalctl -u proxroll',
    await cluster.ssh.run(getFirstNodeAddress(cluster), 'journalctl -u proxroll -u proxroll-resume --no-pager --output=short'),
  );
  if (record) await guestOutcomes.record(suite, rows);
  else verdicts.push(...(await guestOutcomes.compare(suite, rows)));
  printSection(
    `what became of each guest on ${suite}`,
    formatTable(
      ['guest', 'policy', 'plan', 'seen'],
      rows.map((row) => [row.guest, row.policy, row.planned, row.seen]),
    ),
  );
  printSection(`obligations of guests on ${suite}`, formatVerdicts(verdicts));
  return verdicts;
}

async function writeConfig(cluster: LabCluster, lines: readonly string[]): Promise<void> {
  await writeFile(join(cluster.node('pve1').host.root, 'etc/proxroll/config.yaml'), lines.map((line) => `${line}\n`).join(''));
  await runAsOperatorOrThrow(cluster, 'cat /etc/proxroll/config.yaml; proxroll config check');
}

/** Returns the blocker that `proxroll check` reports for each guest, by vmid. */
async function readGuestBlockers(cluster: LabCluster): Promise<ReadonlyMap<number, string>> {
  await runAsOperator(cluster, 'proxroll check');
  const { stdout } = await cluster.ssh.try(getFirstNodeAddress(cluster), 'proxroll check --json', 60_000);
  const { findings } = JSON.parse(stdout) as { readonly findings: readonly Finding[] };
  const blockers = findings.filter(({ severity }) => severity === 'blocker' || severity === 'unknown');
  return new Map(
    labGuestKinds.flatMap(({ vmid }) => {
      const finding = blockers.find((each) =>
        new RegExp(`(^|cannot move: .*)(vm|ct) ${vmid}\\b`).test(/^pve\d$|^cluster$/.test(each.subject) ? each.headline : each.subject),
      );
      // A finding about several guests ends with their names, which are left out.
      const what = finding?.headline.replace(/(cannot move): .*$/, '$1') ?? '';
      const text = finding === undefined ? '' : `${what}${finding.evidence === '' ? '' : `: ${finding.evidence}`}`;
      // The guest's name is removed because the row already starts with it.
      return text === ''
        ? []
        : [[vmid, text.replace(/^(vm|ct) \d+ \(g\d+\) (on pve\d )?/, '').replace(/; its policy is migrate$/, '')] as const];
    }),
  );
}

function verifyGuestBlocker({ title, refused: expected }: LabGuestKind, blocker: string): Verdict {
  const held = expected === undefined ? blocker === '' : expected.test(blocker);
  const obligation = expected === undefined ? 'it does not block its node' : `it blocks its node: ${expected.source}`;
  return createVerdict(`${title}: ${obligation}`, held ? [] : [blocker === '' ? 'no blocker was reported' : blocker]);
}

function findPlannedEvacuation(vmid: number, plan: Plan): PlannedEvacuation {
  const track = plan.nodePlans.find(({ guests }) => guests.some((guest) => guest.vmid === vmid));
  return {
    way: track?.guests.find((guest) => guest.vmid === vmid)?.method,
    to: track?.out?.find((move) => move.vmid === vmid)?.to,
  };
}

/** Verifies that every HA resource has the same requested state as before the run. */
async function verifyHaStatesRestored(cluster: LabCluster): Promise<Verdict> {
  const answer = await cluster.ssh.run(getFirstNodeAddress(cluster), 'pvesh get /cluster/ha/resources --output-format json', 60_000);
  const resources = JSON.parse(answer) as readonly { readonly sid: string; readonly state: string }[];
  const wrong = labGuestKinds.flatMap(({ vmid, guest, title }) => {
    if (guest.ha === undefined) return [];
    const now = resources.find(({ sid }) => sid === `${guest.kind === 'lxc' ? 'ct' : 'vm'}:${vmid}`)?.state;
    return now === guest.ha.state ? [] : [`${title}: ${now ?? 'gone'}`];
  });
  return createVerdict('every HA service has the same requested state as before', wrong);
}
