/** Decides whether guests may return to a node after manual maintenance. */
import { extractPveVersion } from '../../model/migration/migration-obstacles.ts';
import { getMajorVersion } from '../../model/packages/version.ts';
import type { QueryResult } from '../../model/query-result.ts';
import type { PauseReason } from '../../model/run/pause.ts';
import { formatTruncatedList } from '../../model/text/truncated-list.ts';
import type { RecoveryProblem } from '../admission/acceptable-findings.ts';
import { cmd, rich, type RichText } from '../../model/text/rich-text.ts';

export interface MaintainedNodeFacts {
  /** The packages that dpkg has not finished installing. `repair` holds the commands that finish them. */
  readonly unfinishedPackages: QueryResult<
    'none' | { readonly names: readonly string[]; readonly isDpkgRunning: boolean; readonly repair: RichText }
  >;
  /** The version of Proxmox VE before the drain, if it was known. */
  readonly versionBefore: string | undefined;
  readonly version: QueryResult<string>;
  /** True if the node has booted since the drain. A soft reboot does not count, because it keeps the old kernel. */
  readonly hasRebooted: boolean;
  /** The reasons why the node needs a reboot now. They reveal an upgrade that was made after its last boot. */
  readonly rebootReasons: readonly string[];
}

/** Returns why the work on the node is not finished, or `undefined` if nothing shows that. None of these reasons can be overridden. */
export function findUnfinishedMaintenance(node: string, facts: MaintainedNodeFacts): PauseReason | undefined {
  const { unfinishedPackages: packages, versionBefore, version, hasRebooted, rebootReasons } = facts;
  const refuse = (headline: string, evidence: string, fix: RichText) => ({
    headline: `${headline}, so it stays drained`,
    evidence,
    advice: rich`${fix}; then: ${cmd`proxroll undrain ${node}`}`,
  });
  if (!packages.known)
    return refuse(`the state of the packages on ${node} is unknown`, packages.why, rich`on ${node}: ${cmd`dpkg --audit`}`);
  if (packages.value !== 'none') {
    const { names, isDpkgRunning, repair } = packages.value;
    const evidence = `not fully installed: ${formatTruncatedList(names) || 'unnamed packages'}`;
    return isDpkgRunning
      ? refuse(`${node} is still installing packages`, evidence, 'wait until the installation has finished')
      : refuse(`${node} has half-installed packages`, evidence, rich`on ${node}: ${repair}`);
  }
  if (!version.known) return refuse(`the version of Proxmox VE on ${node} is unknown`, version.why, rich`on ${node}: ${cmd`pveversion`}`);
  if (versionBefore === undefined) return undefined;
  const [from, to] = [extractPveVersion(versionBefore), extractPveVersion(version.value)];
  if (getMajorVersion(from) === getMajorVersion(to) || (hasRebooted && rebootReasons.length === 0)) return undefined;
  return refuse(
    `${node} has not rebooted into its new release`,
    [`Proxmox VE was upgraded from ${from} to ${to}`, ...rebootReasons].join('; '),
    `reboot ${node}`,
  );
}

/** What a guest needs from the node that it returns to. */
export interface ReturningGuestNeeds {
  readonly title: string;
  /** The guest's storages and bridges, or `unknown` if its configuration cannot be read. */
  readonly needs: 'unknown' | { readonly storage: readonly string[]; readonly interface: readonly string[] };
}

/**
 * Makes a missing storage or bridge impossible to accept if a returning guest needs it. The HA manager would move such a guest back
 * regardless, and the guest would then fail to start or lose its network.
 */
export function protectReturningGuests(
  problems: readonly RecoveryProblem[],
  guests: readonly ReturningGuestNeeds[],
): readonly RecoveryProblem[] {
  return problems.map((problem) => {
    const { headline, key } = problem;
    if (key?.kind !== 'storage' && key?.kind !== 'interface') return problem;
    const { kind, names } = key;
    const users = guests.filter(({ needs }) => needs === 'unknown' || needs[kind].some((name) => names.includes(name)));
    return users.length === 0 ? problem : { headline: `${headline} (needed by ${formatTruncatedList(users.map(({ title }) => title))})` };
  });
}
