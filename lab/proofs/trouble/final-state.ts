/** This file verifies the state that every run must end in, whichever faults were injected. */
import { verifyTemporaryChangesReverted } from '../../verification/after-run.ts';
import {
  verifyGuestsRunOnOriginalNodes,
  findOverlappingTurns,
  findOwnNodeNotPatchedLast,
  findUpgradesDuringAbsence,
  findQuorumLosses,
  createVerdict,
  findWrongKernels,
  findWrongVersions,
} from '../../verification/verdict.ts';
import { getFirstNodeAddress } from '../../operator/terminal.ts';
import { pauseCodes } from '../../../src/model/run/pause.ts';
import type { Interval } from '../../verification/evidence.ts';
import type { LabCluster } from '../../cluster/lab-cluster.ts';
import type { RunEvidence, Verdict } from '../../verification/verdict.ts';
import type { RunEndSummary } from '../../operator/resume.ts';
import type { ClusterFixture } from './fixture.ts';

export interface InjectedFaults {
  /** The nodes that the run had to patch. The default is all nodes. */
  readonly patched?: readonly string[];
  /** The node whose power was cut. Its guests lost power with it. */
  readonly unplugged?: string;
  /** The periods in which a node's link was cut. */
  readonly cuts?: readonly (Interval & { readonly host: string })[];
}

/** Verifies that the run patched everything and reverted all of its temporary changes. */
export async function verifyFinalState(
  fixture: ClusterFixture,
  evidence: RunEvidence,
  ending: RunEndSummary,
  faults: InjectedFaults = {},
): Promise<readonly Verdict[]> {
  const { cluster } = fixture;
  const patched = faults.patched ?? evidence.hosts;
  const patchedEvidence: RunEvidence = {
    ...evidence,
    hosts: patched,
    after: pickHosts(evidence.after, patched),
    kernels: pickHosts(evidence.kernels, patched),
  };
  const absencesAndOutages = [...evidence.away, ...(faults.cuts ?? [])];
  return [
    createVerdict('the run ended as finished', ending.phase === 'finished' ? [] : [`it is ${ending.phase}`]),
    createVerdict(
      'every pause stated its reason and what to do',
      ending.pauses.filter(({ code, advice }) => !isPauseCode(code) || advice === '').map(({ code, headline }) => `${code}: ${headline}`),
    ),
    createVerdict('every package of the new release is on every node to be patched', findWrongVersions(patchedEvidence)),
    createVerdict(
      'dpkg --audit is clean on every node',
      [...evidence.audit].filter(([, text]) => text.trim() !== '').map(([host, text]) => `${host}: ${text}`),
    ),
    createVerdict('every node to be patched was rebooted exactly once', findWrongRebootCounts(cluster, patched)),
    createVerdict('boot IDs changed only through that reboot or an injected fault', findUnexpectedBoots(cluster, evidence)),
    createVerdict('every patched node runs the new kernel', findWrongKernels(patchedEvidence)),
    ...verifyGuestsRunOnOriginalNodes(evidence),
    createVerdict(
      faults.unplugged === undefined ? 'no VM was interrupted' : `no VM was interrupted but those that lost power with ${faults.unplugged}`,
      findInterruptedVms(fixture, faults.unplugged),
    ),
    createVerdict('no node was patched while another was down', findUpgradesDuringAbsence(evidence)),
    createVerdict('no two nodes were being patched or down at the same time', findOverlappingTurns(patchedEvidence)),
    createVerdict(
      'the node that runs proxroll was patched last',
      patched.includes(evidence.hosts[0] ?? '') ? findOwnNodeNotPatchedLast(evidence) : [],
    ),
    createVerdict(
      'quorum was lost only on a node that the lab isolated',
      findQuorumLosses({ ...evidence, away: toAbsences(absencesAndOutages) }),
    ),
    ...(await verifyTemporaryChangesReverted(cluster)),
    await verifyNoTransientUnits(cluster),
    await verifyNoTemporaryChanges(cluster),
    await verifyJournalsIntact(cluster),
  ];
}

/** Verifies that no transient unit of a run is left on any node. Units that have an installed unit file are not transient. */
export async function verifyNoTransientUnits(cluster: LabCluster): Promise<Verdict> {
  const left = await Promise.all(
    cluster.nodes.map(async ({ name, address }) => {
      const list = async (command: string) => {
        const output = await cluster.ssh.run(address, `systemctl ${command} --all --plain --no-legend --no-pager 'proxroll-*'`);
        return output.split('\n').flatMap((line) => (line === '' ? [] : [line.split(/ +/)]));
      };
      const installed = new Set((await list('list-unit-files')).filter(([, state]) => state !== 'transient').map(([unit]) => unit));
      const transient = (await list('list-units')).filter(([unit = '']) => !installed.has(unit.replace(/@.*\./, '@.')));
      return transient.map((words) => `${name}: ${words.join(' ')}`);
    }),
  );
  return createVerdict('no transient unit of a run is left on any node', left.flat());
}

export async function verifyNoTemporaryChanges(cluster: LabCluster): Promise<Verdict> {
  const output = (await cluster.ssh.run(getFirstNodeAddress(cluster), 'proxroll changes')).trim();
  const [first, ...rest] = output.split('\n');
  // What a rollback has saved stays until a person deletes it, and is listed below.
  const copies = output.match(/\bproxroll-\d{8}-\S+/g) ?? [];
  const listsOnlySavedStates = rest.length === 0 || (copies.length > 0 && copies.every((name) => name.endsWith('-saved')));
  return createVerdict(
    'proxroll changes: no temporary changes are in place',
    first === 'No temporary changes are in place.' && listsOnlySavedStates ? [] : [output],
  );
}

export async function verifyJournalsIntact(cluster: LabCluster): Promise<Verdict> {
  const { exitCode, stdout, stderr } = await cluster.ssh.try(getFirstNodeAddress(cluster), 'proxroll history verify');
  return createVerdict('proxroll history verify: every journal is intact', exitCode === 0 ? [] : [`${stdout}${stderr}`.trim()]);
}

/** Counts only orderly reboots, and not power cuts. */
function findWrongRebootCounts({ record }: LabCluster, patched: readonly string[]): string[] {
  return patched.flatMap((host) => {
    const { length } = record.entries.filter((entry) => entry.type === 'went-down' && entry.host === host && entry.how === 'reboot');
    return length === 1 ? [] : [`${host}: ${length} times`];
  });
}

/** Expects exactly one boot, with a new boot id, for each time that a host was powered on. */
function findUnexpectedBoots({ record }: LabCluster, { boots }: RunEvidence): string[] {
  return [...boots].flatMap(([host, ids]) => {
    const { length } = record.entries.filter((entry) => entry.type === 'powered-on' && entry.host === host);
    return ids.length === length && new Set(ids).size === length ? [] : [`${host}: powered on ${length} times, booted ${ids.join(' ')}`];
  });
}

function findInterruptedVms({ world }: ClusterFixture, unplugged: string | undefined): string[] {
  return world.guests.all.flatMap((guest) => {
    if (guest.kind === 'lxc') return [];
    const unexpected = guest.interruptions.filter(({ cause }) => !(unplugged !== undefined && cause === 'power-loss'));
    return unexpected.map(({ why }) => `${guest.title}: ${why}`);
  });
}

function toAbsences(intervals: readonly (Interval & { readonly host: string })[]): RunEvidence['away'] {
  return intervals;
}

function pickHosts<T>(of: ReadonlyMap<string, T>, hosts: readonly string[]): ReadonlyMap<string, T> {
  return new Map([...of].filter(([host]) => hosts.includes(host)));
}

function isPauseCode(code: string): boolean {
  return pauseCodes.some((known) => known === code);
}
