/** What apt would do is an update and nothing else: no release is crossed, nothing goes that a node cannot be without. */
import { findReleaseUpgrades } from '../../../gates/release-upgrade.ts';
import { counted, inWords } from '../../../model/amounts.ts';
import { downgrades, forbiddenRemovals, surprisingRemovals } from '../../../model/packages.ts';
import { type Check, type Heard, type Said, notKnown, type Told } from './scope.ts';

export const checkPackages: Check = ({ hosts, scope, config }) =>
  [
    scope.when === 'start' && scope.refreshed === true ? differing(hosts) : [],
    hosts.flatMap((host) => ofHost(host, config.allow_removals)),
  ].flat();

function ofHost(host: Heard, allowed: readonly string[]): Told {
  const { node, facts } = host;
  if (!facts.pending.known) return notKnown(node, `what apt would install on ${node} is unknown`, facts.pending.why);
  return [...removals(host, allowed), ...crossings(host), ...olderVersions(host)];
}

/** Told only on fresh lists, as old ones differ by their age. A repository that moved between two refreshes would give the nodes different versions in one run (design 5). */
function differing(hosts: readonly Heard[]): Told {
  const versions = new Map<string, Map<string, string[]>>();
  for (const { node, facts } of hosts)
    for (const { name, to } of facts.pending.known ? facts.pending.value.changes : []) {
      const byVersion = versions.get(name) ?? new Map<string, string[]>();
      versions.set(name, byVersion.set(to, [...(byVersion.get(to) ?? []), node]));
    }
  const moved = [...versions].filter(([, byVersion]) => byVersion.size > 1);
  if (moved.length === 0) return [];
  const texts = moved.map(
    ([name, byVersion]) => `${name} ${[...byVersion].map(([version, nodes]) => `${version} on ${inWords(nodes)}`).join(', ')}`,
  );
  return {
    severity: 'blocker',
    subject: 'cluster',
    what: `the nodes would get different versions of ${counted(moved.length, 'package')}`,
    seen: texts.slice(0, 5).join('; '),
    next: 'a repository has moved, or the nodes use different ones: run apt-get update on all of them and compare their repositories',
  };
}

function removals({ node, facts }: Heard, allowed: readonly string[]): readonly Said[] {
  if (!facts.pending.known || facts.pending.value.removals.length === 0) return [];
  const set = facts.pending.value;
  const running = facts.kernel.known ? facts.kernel.value.running : undefined;
  const forbidden = forbiddenRemovals(set, running);
  const surprising = surprisingRemovals(set, running, allowed);
  const rest = set.removals.filter((name) => !forbidden.includes(name) && !surprising.includes(name));
  return [
    ...said(forbidden, {
      severity: 'blocker',
      subject: node,
      what: `apt on ${node} would remove packages that the node needs`,
      seen: `it would remove ${inWords(forbidden)}`,
      next: `on ${node}: apt-get -s dist-upgrade; compare its repositories with the other nodes and look for held or third-party packages`,
    }),
    ...said(surprising, {
      severity: 'blocker',
      subject: node,
      what: `apt on ${node} would remove ${counted(surprising.length, 'package')} without your permission`,
      seen: inWords(surprising),
      next: `see why, on ${node}: apt-get -s dist-upgrade; add packages that may be removed to allow_removals`,
    }),
    ...said(rest, {
      severity: 'info',
      subject: node,
      what: `apt on ${node} will remove ${counted(rest.length, 'package')}`,
      seen: inWords(rest),
      next: '',
    }),
  ];
}

function said(names: readonly string[], finding: Said): readonly Said[] {
  return names.length === 0 ? [] : [finding];
}

/** apt does that only for a pinned version. */
function olderVersions({ node, facts }: Heard): readonly Said[] {
  const older = facts.pending.known ? downgrades(facts.pending.value) : [];
  return said(
    older.map(({ name }) => name),
    {
      severity: 'blocker',
      subject: node,
      what: `apt on ${node} would downgrade ${counted(older.length, 'package')}`,
      seen: older.map(({ name, from, to }) => `${name} ${from ?? ''} to ${to}`).join('; '),
      next: `on ${node}: apt-cache policy ${older[0]?.name ?? ''}; remove that pin from /etc/apt/preferences.d, or hold the package`,
    },
  );
}

function crossings({ node, facts }: Heard): readonly Said[] {
  if (!facts.pending.known) return [];
  return findReleaseUpgrades(facts.pending.value).map(({ product, name, from, to }) => ({
    severity: 'blocker',
    subject: node,
    what: `apt on ${node} would cross to another release of ${product}`,
    seen: `${name} ${from} to ${to}`,
    next: `a new release is no patch: set the repositories of ${node} back to its own release, or upgrade the cluster by hand first`,
  }));
}
