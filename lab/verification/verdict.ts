/** This file checks whether a whole run did what it must, using only the collected evidence. */
import { listProxmoxPackages } from '../packages/proxmox-packages.ts';
import type { NodeAbsence, PackageChange, QuorumLine, PackageVersions } from './evidence.ts';
import type { Suite } from '../suite.ts';

export interface Verdict {
  readonly obligation: string;
  readonly held: boolean;
  /** What was observed instead, if the requirement was not met. */
  readonly seen: string;
}

export interface RunEvidence {
  readonly suite: Suite;
  readonly hosts: readonly string[];
  readonly after: ReadonlyMap<string, PackageVersions>;
  readonly audit: ReadonlyMap<string, string>;
  /** The boot ids of each host, oldest first. */
  readonly boots: ReadonlyMap<string, readonly string[]>;
  readonly kernels: ReadonlyMap<string, string>;
  readonly changes: readonly PackageChange[];
  readonly away: readonly NodeAbsence[];
  readonly quorum: readonly QuorumLine[];
  readonly guests: readonly GuestEvidence[];
  /** The time at which the cluster was fully up, before the proof changed anything. */
  readonly beganMs: number;
  readonly lastKernel: string;
}

export interface GuestEvidence {
  readonly vmid: number;
  readonly title: string;
  readonly home: string;
  readonly node: string;
  readonly running: boolean;
  readonly interruptions: number;
  /** Whether the guest may be interrupted, because it moves by restarting or its policy shuts it down with its node. */
  readonly mayStop: boolean;
  readonly inHa: boolean;
}

export function verifyRunEvidence(evidence: RunEvidence): readonly Verdict[] {
  const always = [
    createVerdict('every package of the new release is on every node', findWrongVersions(evidence)),
    createVerdict(
      'dpkg has no half-installed packages',
      [...evidence.audit].filter(([, text]) => text.trim() !== '').map(([host, text]) => `${host}: ${text}`),
    ),
    createVerdict('every boot id changed exactly once', findWrongBootCounts(evidence)),
    createVerdict('every node runs the new kernel', findWrongKernels(evidence)),
    ...verifyGuestsRunOnOriginalNodes(evidence),
  ];
  if (evidence.hosts.length === 1)
    return [
      ...always,
      createVerdict(
        'every guest was stopped once at most',
        findInterruptedGuests(evidence, (guest) => guest.interruptions > 1),
      ),
    ];
  return [
    ...always,
    createVerdict(
      'no running VM was stopped',
      findInterruptedGuests(evidence, (guest) => !guest.mayStop && guest.interruptions > 0),
    ),
    createVerdict('no node was patched while another was down', findUpgradesDuringAbsence(evidence)),
    createVerdict('no two nodes were being patched or down at the same time', findOverlappingTurns(evidence)),
    createVerdict('the node that runs proxroll was patched last', findOwnNodeNotPatchedLast(evidence)),
    createVerdict('quorum was never lost', findQuorumLosses(evidence)),
  ];
}

/** Verifies that all guests run and that those without HA are back on their nodes. This must hold with or without injected faults. */
export function verifyGuestsRunOnOriginalNodes({ guests }: RunEvidence): readonly Verdict[] {
  return [
    createVerdict(
      'every guest runs',
      guests.filter(({ running }) => !running).map(({ title }) => title),
    ),
    createVerdict(
      'guests are back on their nodes',
      guests.filter(({ node, home, inHa }) => node !== home && !inHa).map(({ title, node }) => `${title} on ${node}`),
    ),
  ];
}

/** Creates a verdict that passes if `violations` is empty. */
export function createVerdict(obligation: string, violations: readonly string[]): Verdict {
  return { obligation, held: violations.length === 0, seen: violations.join('; ') };
}

export function findWrongVersions({ suite, after }: RunEvidence): string[] {
  return [...after].flatMap(([host, versions]) =>
    listProxmoxPackages(suite, 'v2').flatMap(({ name, version }) =>
      versions.get(name) === version ? [] : [`${host}: ${name} ${versions.get(name) ?? 'is missing'}`],
    ),
  );
}

function findWrongBootCounts({ boots }: RunEvidence): string[] {
  return [...boots].flatMap(([host, ids]) => (ids.length === 2 && new Set(ids).size === 2 ? [] : [`${host}: ${ids.join(' ')}`]));
}

export function findWrongKernels({ kernels, lastKernel }: RunEvidence): string[] {
  return [...kernels].flatMap(([host, kernel]) => (kernel === lastKernel ? [] : [`${host}: ${kernel}`]));
}

export function findUpgradesDuringAbsence({ changes, away }: RunEvidence): string[] {
  return away.flatMap(({ host, fromMs, toMs }) =>
    changes
      .filter((change) => change.host !== host && change.atMs >= fromMs && change.atMs <= toMs)
      .map((change) => `${change.name} on ${change.host} while ${host} was away`),
  );
}

/** A node's turn lasts from its first package change until it is back, and must end before the next node's turn starts. */
export function findOverlappingTurns({ hosts, changes, away }: RunEvidence): string[] {
  const spans = hosts
    .map((host) => {
      const times = [
        ...changes.filter((change) => change.host === host).map(({ atMs }) => atMs),
        ...away.filter((each) => each.host === host).flatMap(({ fromMs, toMs }) => [fromMs, toMs]),
      ];
      return { host, fromMs: Math.min(...times), toMs: Math.max(...times) };
    })
    .filter(({ fromMs }) => Number.isFinite(fromMs))
    .sort((a, b) => a.fromMs - b.fromMs);
  return spans.flatMap((span, position) => {
    const next = spans[position + 1];
    return next !== undefined && next.fromMs < span.toMs ? [`${next.host} began before ${span.host} was done`] : [];
  });
}

export function findOwnNodeNotPatchedLast({ hosts, changes }: RunEvidence): string[] {
  const last = changes.at(-1)?.host;
  return last === hosts[0] ? [] : [`the last one was ${last ?? 'none'}`];
}

function findInterruptedGuests({ guests }: RunEvidence, tooOften: (guest: GuestEvidence) => boolean): string[] {
  return guests.filter(tooOften).map(({ title, interruptions }) => `${title}: ${interruptions}`);
}

/** A booting node has no quorum until it has rejoined its peers. Any other loss of quorum is a violation. */
export function findQuorumLosses({ quorum, away, beganMs }: RunEvidence): string[] {
  return quorum
    .filter(({ atMs, quorate }) => quorate === false && atMs >= beganMs)
    .filter(({ atMs, host }) => !away.some((each) => each.host === host && atMs >= each.fromMs && atMs <= each.toMs))
    .map(({ host, atMs, text }) => `${host} at ${new Date(atMs).toISOString()}: ${text}`);
}

/** Returns one problem if the text does not match the pattern, and none if it does. */
export function findMissingText(text: string, pattern: RegExp): readonly string[] {
  return pattern.test(text) ? [] : [`expected ${pattern.source} in: ${text.trim()}`];
}
