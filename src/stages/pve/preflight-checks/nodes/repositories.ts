/** Checks that the apt repositories match the node's Debian release, are the same on all nodes, and will not be rejected by apt. */
import { oldRelease, releaseCheckCommand } from '../../../../model/cluster/supported-upgrade.ts';
import { formatList } from '../../../../model/text/format.ts';
import type { RepositoryFacts } from '../../../../model/cluster/node.ts';
import {
  buildReadFailureFinding,
  type PreflightCheck,
  type PreflightContext,
  type ReachableNode,
  type PreflightCheckFindings,
} from '../check-context.ts';
import { isNodeExcluded } from '../../../../config/node-settings.ts';
import { isOfficial, isProxmoxVeRepository, isThirdPartyRepository } from '../../../../model/packages/repository-origin.ts';
import { rich } from '../../../../model/text/rich-text.ts';

const debianReleases = ['buster', 'bullseye', 'bookworm', 'trixie', 'forky', 'duke', 'sid'];
/** These suite names switch to the next Debian release when it is published. The Release file gives their current codename. */
const releaseAliases = ['oldstable', 'stable', 'testing', 'unstable'];

export const checkRepositories: PreflightCheck = (context) =>
  context.hosts.flatMap((host) => {
    const { node, facts } = host;
    if (!facts.repositories.known) return buildReadFailureFinding(node, `the repositories of ${node} are unknown`, facts.repositories.why);
    return [
      checkDebianRelease(host, facts.repositories.value),
      checkThirdPartyReleases(host, facts.repositories.value),
      checkSignatures(host, facts.repositories.value),
      compareWithReferenceNode(host, facts.repositories.value, context),
      checkProxmoxRepository(host, facts.repositories.value),
    ].flat();
  });

export const checkSubscription: PreflightCheck = ({ hosts }) =>
  hosts.flatMap(({ node, facts }) => {
    const enterprise = facts.repositories.known ? facts.repositories.value.filter(isEnterprise) : [];
    if (enterprise.length === 0 || (facts.subscribed.known && facts.subscribed.value)) return [];
    if (!facts.subscribed.known)
      return buildReadFailureFinding(
        node,
        `cannot tell whether ${node} has a subscription for its enterprise repository`,
        facts.subscribed.why,
      );
    return {
      severity: 'blocker',
      subject: node,
      headline: `${node} uses the enterprise repository without a subscription`,
      evidence: `${formatList([...new Set(enterprise.map((row) => `${row.uri} ${row.suite}`))])}; no key is installed`,
      advice: 'install the subscription key, or switch to the no-subscription repository',
    };
  });

function checkDebianRelease({ node, facts }: ReachableNode, rows: readonly RepositoryFacts[]): PreflightCheckFindings {
  if (!facts.codename.known) return buildReadFailureFinding(node, `the Debian release of ${node} is unknown`, facts.codename.why);
  const nodeRelease = facts.codename.value;
  const mismatched = rows.filter((row) => {
    const release = findDebianRelease(resolveSuite(row));
    if (release === undefined) return releaseAliases.includes(stripPocket(row.suite)) && suppliesSystemPackages(row);
    return release !== nodeRelease && suppliesSystemPackages(row);
  });
  if (mismatched.length === 0) return [];
  const rowsText = [
    ...new Set(mismatched.map((row) => `${row.uri} ${row.suite}${resolveSuite(row) === row.suite ? '' : ` (${resolveSuite(row)})`}`)),
  ];
  return {
    severity: 'blocker',
    subject: node,
    headline: `${node} would get packages from another Debian release`,
    evidence: `${node} runs ${nodeRelease}; configured: ${formatList(rowsText)}`,
    advice: rich`change these entries under /etc/apt on ${node} to ${nodeRelease}; ${nodeRelease === oldRelease.codename ? rich`to upgrade to the next release instead: ${releaseCheckCommand}` : 'proxroll does not do release upgrades'}`,
  };
}

/**
 * Reports third-party repositories for another Debian release. This is only informational, because vendors often lag behind a new release
 * or use one repository for all releases, and their tools keep working. If such a repository supplies system packages,
 * `checkPendingPackages` reports the resulting downgrade or release change.
 */
function checkThirdPartyReleases({ node, facts }: ReachableNode, rows: readonly RepositoryFacts[]): PreflightCheckFindings {
  const nodeRelease = facts.codename.known ? facts.codename.value : undefined;
  const others = rows.filter(
    (row) => nodeRelease !== undefined && !suppliesSystemPackages(row) && ![undefined, nodeRelease].includes(findDebianRelease(row.suite)),
  );
  if (others.length === 0) return [];
  return {
    severity: 'info',
    subject: node,
    headline: `${node} has third-party repositories for another Debian release`,
    evidence: `${node} runs ${nodeRelease ?? ''}; configured: ${formatList([...new Set(others.map((row) => `${row.uri} ${row.suite}`))])}`,
    advice: '',
  };
}

/**
 * Blocks the run if a repository has no valid signature, because its packages could be tampered with in transit. apt uses such a repository
 * only if it has been configured to accept unsigned repositories.
 */
function checkSignatures({ node }: ReachableNode, rows: readonly RepositoryFacts[]): PreflightCheckFindings {
  const untrusted = rows.filter((row) => row.trusted === false);
  if (untrusted.length === 0) return [];
  return {
    severity: 'blocker',
    subject: node,
    headline: `${node} accepts packages without a valid signature`,
    evidence: `no valid signature: ${formatList([...new Set(untrusted.map((row) => `${row.uri} ${row.suite}`))])}`,
    advice: `on ${node}: install that repository's key (Signed-By) and remove allow-insecure, or disable the repository`,
  };
}

/**
 * Compares a node's repositories with those of a reference node: the local node if it is reachable, otherwise the first reachable node.
 * Using a single reference means that a node that differs is reported only once.
 */
function compareWithReferenceNode(
  { node, facts }: ReachableNode,
  rows: readonly RepositoryFacts[],
  { allHosts, cluster, config }: PreflightContext,
): PreflightCheckFindings {
  const peers = allHosts.filter((host) => host.facts.repositories.known && !isNodeExcluded(config, host.node));
  const reference = peers.find((host) => host.node === cluster.ownNode) ?? peers[0];
  // The reference node is not compared with itself.
  const other = reference?.node === node ? undefined : reference;
  if (other?.facts.repositories.known !== true) return [];
  const otherRows = other.facts.repositories.value;
  const nodeRelease = facts.codename.known ? facts.codename.value : undefined;
  const suites = diffSets(listSystemSuites(rows, nodeRelease), listSystemSuites(otherRows, nodeRelease));
  if (suites !== undefined)
    return {
      severity: 'blocker',
      subject: node,
      headline: `the apt suites of ${node} differ from those of ${other.node}`,
      evidence: formatDifference(suites, node, other.node),
      advice: `use the same entries under /etc/apt on ${node} and ${other.node}, so that both get the same packages`,
    };
  const components = diffSets(listComponents(rows), listComponents(otherRows));
  if (components === undefined) return [];
  return {
    severity: 'warning',
    subject: node,
    headline: `the repositories of ${node} differ from those of ${other.node}`,
    evidence: formatDifference(components, node, other.node),
    advice: `check whether ${node} and ${other.node} are meant to get different packages`,
  };
}

function checkProxmoxRepository({ node }: ReachableNode, rows: readonly RepositoryFacts[]): PreflightCheckFindings {
  if (rows.some(isProxmoxVeRepository)) return [];
  return {
    severity: 'warning',
    subject: node,
    headline: `${node} has no Proxmox VE repository`,
    evidence:
      rows.length === 0
        ? 'no repository is configured'
        : `it only has ${formatList([...new Set(rows.map(({ component, uri }) => (component === '' ? uri : component)))])}`,
    advice: `add the pve-no-subscription or the pve-enterprise repository on ${node}, or it will get no Proxmox VE updates`,
  };
}

interface SetDifference {
  readonly extra: readonly string[];
  readonly missing: readonly string[];
}

function diffSets(here: ReadonlySet<string>, there: ReadonlySet<string>): SetDifference | undefined {
  const more = [...here].filter((item) => !there.has(item)).sort();
  const less = [...there].filter((item) => !here.has(item)).sort();
  return more.length + less.length === 0 ? undefined : { extra: more, missing: less };
}

function formatDifference({ extra, missing }: SetDifference, here: string, there: string): string {
  return [
    ...(extra.length === 0 ? [] : [`only on ${here}: ${formatList(extra)}`]),
    ...(missing.length === 0 ? [] : [`only on ${there}: ${formatList(missing)}`]),
  ].join('; ');
}

/**
 * Lists the apt suites that supply system packages. Third-party suites are ignored. Backports are ignored too, because apt installs from
 * them only on request (`NotAutomatic` in the Release file). A suite named after the node's Debian release is included regardless of its
 * URL, because the URL may point to a mirror.
 */
function listSystemSuites(rows: readonly RepositoryFacts[], nodeRelease: string | undefined): ReadonlySet<string> {
  const isSystemSuite = (row: RepositoryFacts) => {
    const release = findDebianRelease(resolveSuite(row));
    if (release === undefined || /-backports(-sloppy)?$/.test(row.suite)) return false;
    return suppliesSystemPackages(row) || (row.origin === undefined && [undefined, release].includes(nodeRelease));
  };
  return new Set(rows.filter(isSystemSuite).map(resolveSuite));
}

/** Lists the suites and components that a node uses. The repository of proxroll itself is left out, because only one node needs it. */
function listComponents(rows: readonly RepositoryFacts[]): ReadonlySet<string> {
  return new Set(rows.filter(({ origin }) => origin !== 'proxroll').map((row) => `${resolveSuite(row)} ${row.component}`));
}

/** Resolves an alias such as `stable-security` to its current codename, such as `trixie-security`. */
function resolveSuite(row: RepositoryFacts): string {
  return releaseAliases.includes(stripPocket(row.suite)) && row.codename !== undefined && suppliesSystemPackages(row)
    ? row.codename
    : row.suite;
}

function findDebianRelease(suite: string): string | undefined {
  const name = stripPocket(suite);
  return debianReleases.includes(name) ? name : undefined;
}

/** Returns `trixie` for `trixie-security`, and `buster` for the older form `buster/updates`. */
function stripPocket(suite: string): string {
  return suite.split(/[-/]/)[0] ?? suite;
}

/**
 * Many vendors use the same path and component as a mirror of Debian. A blocker on that guess would also prevent the refresh that settles the
 * question, and apt installs nothing from a repository until then. So the address of an unfetched mirror must say that it is one.
 */
function suppliesSystemPackages(row: RepositoryFacts): boolean {
  if (isThirdPartyRepository(row)) return false;
  const isFetched = row.origin !== undefined || row.trusted !== undefined;
  return isFetched || isOfficial(row) || isProxmoxVeRepository(row) || /\b(mirrors?|ftp\d*)\b|proxmox|\/ceph-/.test(row.uri);
}

function isEnterprise(row: RepositoryFacts): boolean {
  return row.component === 'pve-enterprise' || /^https?:\/\/enterprise\.proxmox\.com\//.test(row.uri);
}
