/** Where packages come from: the own release only, the same on all nodes, and nothing that will be refused. */
import { formatList } from '../../../../model/text/format.ts';
import type { RepositoryFacts } from '../../../../model/cluster/node.ts';
import { unknownFinding, type PreflightCheck, type CheckContext, type ReachableNode, type CheckResult } from '../check-context.ts';

const debianReleases = ['buster', 'bullseye', 'bookworm', 'trixie', 'forky', 'duke', 'sid'];
/** Names that mean another release from one day to the next. Which one it is now, the release file tells. */
const releaseAliases = ['oldstable', 'stable', 'testing', 'unstable'];

export const checkRepositories: PreflightCheck = (context) =>
  context.hosts.flatMap((host) => {
    const { node, facts } = host;
    if (!facts.repositories.known) return unknownFinding(node, `the repositories of ${node} are unknown`, facts.repositories.why);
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
      return unknownFinding(
        node,
        `it is unknown whether ${node} has the subscription that its enterprise repository wants`,
        facts.subscribed.why,
      );
    return {
      severity: 'blocker',
      subject: node,
      what: `${node} uses the enterprise repository without a subscription`,
      seen: `${formatList([...new Set(enterprise.map((row) => `${row.uri} ${row.suite}`))])}; no key is installed`,
      next: `install the subscription key on ${node}, or change it to the no-subscription repository`,
    };
  });

function checkDebianRelease({ node, facts }: ReachableNode, rows: readonly RepositoryFacts[]): CheckResult {
  if (!facts.codename.known) return unknownFinding(node, `the Debian release of ${node} is unknown`, facts.codename.why);
  const own = facts.codename.value;
  const foreign = rows.filter((row) => {
    const release = findDebianRelease(resolveSuite(row));
    if (release === undefined) return releaseAliases.includes(stripPocket(row.suite)) && !isThirdParty(row);
    return release !== own && !isThirdParty(row);
  });
  if (foreign.length === 0) return [];
  const rowsText = [
    ...new Set(foreign.map((row) => `${row.uri} ${row.suite}${resolveSuite(row) === row.suite ? '' : ` (${resolveSuite(row)})`}`)),
  ];
  return {
    severity: 'blocker',
    subject: node,
    what: `${node} would get packages of another Debian release`,
    seen: `${node} runs ${own}; configured: ${formatList(rowsText)}`,
    next: `change these entries below /etc/apt on ${node} to ${own}; a new release is an upgrade of its own, not a patch`,
  };
}

/**
 * Vendors often have nothing for a new release yet, or one repository for all of them, and their tools go on working. Should one hold packages of the
 * system, the check of what apt would do finds them: they would be older, or cross to another release.
 */
function checkThirdPartyReleases({ node, facts }: ReachableNode, rows: readonly RepositoryFacts[]): CheckResult {
  const own = facts.codename.known ? facts.codename.value : undefined;
  const others = rows.filter((row) => own !== undefined && isThirdParty(row) && ![undefined, own].includes(findDebianRelease(row.suite)));
  if (others.length === 0) return [];
  return {
    severity: 'info',
    subject: node,
    what: `${node} has third-party repositories for another Debian release`,
    seen: `${node} runs ${own ?? ''}; configured: ${formatList([...new Set(others.map((row) => `${row.uri} ${row.suite}`))])}`,
    next: '',
  };
}

/** Without checked signatures, packages can be replaced on the way. apt accepts such a repository only when told to. */
function checkSignatures({ node }: ReachableNode, rows: readonly RepositoryFacts[]): CheckResult {
  const untrusted = rows.filter((row) => row.trusted === false);
  if (untrusted.length === 0) return [];
  return {
    severity: 'blocker',
    subject: node,
    what: `${node} accepts packages without a valid signature`,
    seen: `no valid signature: ${formatList([...new Set(untrusted.map((row) => `${row.uri} ${row.suite}`))])}`,
    next: `on ${node}: install the key of that repository (Signed-By) and take allow-insecure away, or disable it`,
  };
}

/** Compared with the own node, or with the first that answered: one node that differs is named once. */
function compareWithReferenceNode(
  { node, facts }: ReachableNode,
  rows: readonly RepositoryFacts[],
  { allHosts, snapshot, config }: CheckContext,
): CheckResult {
  const peers = allHosts.filter((host) => host.facts.repositories.known && !config.excluded_nodes.includes(host.node));
  const model = peers.find((host) => host.node === snapshot.ownNode) ?? peers[0];
  // The own node is the measure of the others; in its own turn it is compared with one of them.
  const other = model?.node === node ? undefined : model;
  if (other?.facts.repositories.known !== true) return [];
  const theirs = other.facts.repositories.value;
  const own = facts.codename.known ? facts.codename.value : undefined;
  const suites = diffSets(listSystemSuites(rows, own), listSystemSuites(theirs, own));
  if (suites !== undefined)
    return {
      severity: 'blocker',
      subject: node,
      what: `the suites of ${node} differ from those of ${other.node}`,
      seen: formatDifference(suites, node, other.node),
      next: `make the entries below /etc/apt on ${node} and ${other.node} alike, so that both get the same packages`,
    };
  const components = diffSets(listComponents(rows), listComponents(theirs));
  if (components === undefined) return [];
  return {
    severity: 'warning',
    subject: node,
    what: `the repositories of ${node} differ from those of ${other.node}`,
    seen: formatDifference(components, node, other.node),
    next: `see whether ${node} and ${other.node} are meant to get different packages`,
  };
}

function checkProxmoxRepository({ node }: ReachableNode, rows: readonly RepositoryFacts[]): CheckResult {
  if (
    rows.some((row) => /^(pve-enterprise|pve-no-subscription|pve-test|pvetest)$/.test(row.component) || /\/debian\/pve\/?$/.test(row.uri))
  )
    return [];
  return {
    severity: 'warning',
    subject: node,
    what: `${node} has no Proxmox VE repository`,
    seen: rows.length === 0 ? 'no repository is configured' : `it has ${formatList([...new Set(rows.map((row) => row.component))])}`,
    next: `add the pve-no-subscription or the pve-enterprise repository on ${node}, else it gets no updates of Proxmox VE`,
  };
}

interface SetDifference {
  readonly more: readonly string[];
  readonly less: readonly string[];
}

function diffSets(here: ReadonlySet<string>, there: ReadonlySet<string>): SetDifference | undefined {
  const more = [...here].filter((word) => !there.has(word)).sort();
  const less = [...there].filter((word) => !here.has(word)).sort();
  return more.length + less.length === 0 ? undefined : { more, less };
}

function formatDifference({ more, less }: SetDifference, here: string, there: string): string {
  return [
    ...(more.length === 0 ? [] : [`only on ${here}: ${formatList(more)}`]),
    ...(less.length === 0 ? [] : [`only on ${there}: ${formatList(less)}`]),
  ].join('; ');
}

/**
 * Suites of the system itself, named after a Debian release: what a vendor calls those of its tools says nothing about it. Of backports apt installs
 * only what somebody asked for (`NotAutomatic` in their release file). A suite of the own release counts from any address, as mirrors have any.
 */
function listSystemSuites(rows: readonly RepositoryFacts[], own: string | undefined): ReadonlySet<string> {
  const isOfSystem = (row: RepositoryFacts) => {
    const release = findDebianRelease(resolveSuite(row));
    if (release === undefined || /-backports(-sloppy)?$/.test(row.suite)) return false;
    return !isThirdParty(row) || (row.origin === undefined && [undefined, release].includes(own));
  };
  return new Set(rows.filter(isOfSystem).map(resolveSuite));
}

/** Our own repository is on one node alone, as proxroll is. */
function listComponents(rows: readonly RepositoryFacts[]): ReadonlySet<string> {
  return new Set(rows.filter(({ origin }) => origin !== 'proxroll').map((row) => `${resolveSuite(row)} ${row.component}`));
}

/** `trixie-security` for `stable-security`, while that is what it means. */
function resolveSuite(row: RepositoryFacts): string {
  return releaseAliases.includes(stripPocket(row.suite)) && row.codename !== undefined && !isThirdParty(row) ? row.codename : row.suite;
}

function findDebianRelease(suite: string): string | undefined {
  const name = stripPocket(suite);
  return debianReleases.includes(name) ? name : undefined;
}

/** `trixie` of `trixie-security` and of the older `buster/updates`. */
function stripPocket(suite: string): string {
  return suite.split(/[-/]/)[0] ?? suite;
}

/** Whether neither Debian nor Proxmox made it. Its release file says so, whatever its address looks like; where apt has none yet, the address must do. */
function isThirdParty(row: RepositoryFacts): boolean {
  // A release file that apt has read and that names no origin is a vendor's: these two name themselves.
  if (row.origin !== undefined || row.trusted !== undefined) return !/^(Debian|Proxmox)\b/i.test(row.origin ?? '');
  return !isOfficial(row) && !looksLikeMirror(row);
}

/** Debian or Proxmox VE from somebody else's server, told by its path and its components. */
function looksLikeMirror({ uri, component }: RepositoryFacts): boolean {
  if (/^(pve-|pvetest$)/.test(component) || /proxmox|\/debian\/(pve|ceph-\w+)\/?$/.test(uri)) return true;
  return /^(main|contrib|non-free(-firmware)?)$/.test(component) && /\/debian(-security)?\/?$/.test(uri);
}

function isOfficial(row: RepositoryFacts): boolean {
  return /\b(debian\.org|proxmox\.com)\b/.test(row.uri);
}

function isEnterprise(row: RepositoryFacts): boolean {
  return row.component === 'pve-enterprise' || /^https?:\/\/enterprise\.proxmox\.com\//.test(row.uri);
}
